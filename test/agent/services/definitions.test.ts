import t from 'tap'
import {readFields} from '../../../src/agent/http/body.js'
import {
  checkTypeJson,
  readCheckDefinition,
  readServiceDefinition,
} from '../../../src/agent/services/definitions.js'

const service = (json: object) => readServiceDefinition(readFields(json), 'n1')
const check = (json: object) => readCheckDefinition(readFields({name: 'c', ...json}))

t.test('a service is read as config files and as clients write it', async t => {
  const fromFile = service({
    name: 'Apache',
    tags: ['HTTP'],
    port: 80,
    check: {script: 'curl localhost >/dev/null 2>&1', interval: '10s'},
  })
  t.match(fromFile, {
    service: {id: 'Apache', service: 'Apache', port: 80, tags: ['HTTP'], node: 'n1'},
    checks: [
      {
        id: 'service:Apache',
        serviceId: 'Apache',
        status: 'critical',
        intervalMs: 10_000,
        probe: {kind: 'script', args: ['/bin/sh', '-c', 'curl localhost >/dev/null 2>&1']},
      },
    ],
  })
  const {checks} = service({
    Name: 'web',
    ID: 'w1',
    Checks: [{TTL: '1h'}, {TCP: 'localhost:80', Interval: 5e9}],
  })
  t.match(checks, [
    {id: 'service:w1:1', probe: {kind: 'ttl', ttlMs: 3_600_000}},
    {id: 'service:w1:2', probe: {kind: 'tcp', address: 'localhost:80'}, intervalMs: 5000},
  ])
})

t.test('a definition that cannot work is refused with the reason', async t => {
  t.throws(() => service({port: 80}), /Missing service name/)
  t.throws(() => check({tcp: 'localhost:80', interval: '1s', ttl: '1h'}), /cannot also have a TTL/)
  t.throws(() => service({name: 'web', port: 99_999}), /service web: port 99999/)
  t.throws(() => service({name: 'web', kind: 'connect-proxy'}), /Connect/)
  t.throws(() => check({}), /check c: it needs args, http, tcp, grpc, ttl, alias_service or alias_node/)
  t.throws(() => check({http: 'localhost', interval: '1s'}), /check c: localhost is not an HTTP URL/)
  t.throws(() => check({tcp: 'localhost:80'}), /check c: it needs an interval/)
  t.throws(() => check({ttl: 'soon'}), /check c: TTL must be a duration/)
  t.throws(
    () => check({udp: 'localhost:80', interval: '1s'}),
    /does not support UDP checks; use args, http or tcp/,
  )
})

t.test('a check is the same after it was saved in the format of Consul', async t => {
  for (const json of [
    {ttl: '15s', deregister_critical_service_after: '90m'},
    {args: ['/bin/true'], interval: '2s', timeout: '500ms', failures_before_critical: 3},
    {http: 'https://localhost/health', method: 'POST', header: {A: ['b']}, body: 'x', interval: '1s'},
    {tcp: '[::1]:80', interval: '1m', tls_skip_verify: true},
    {alias_service: 'web'},
    {alias_node: 'n2', alias_service: 'web'},
  ]) {
    const definition = check(json)
    const saved = JSON.parse(JSON.stringify(checkTypeJson(definition))) as object
    t.same(readCheckDefinition(readFields(saved)), definition)
  }
})

t.test('a check needs no name besides its ID, and Connect can be turned off', async t => {
  t.match(check({name: '', id: 'disk', ttl: '1h'}), {id: 'disk', name: 'disk'})
  t.match(service({name: 'web', connect: {native: false}}), {service: {id: 'web'}})
})
