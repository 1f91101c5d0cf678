import {mkdirSync, writeFileSync} from 'node:fs'
import {join} from 'node:path'
import t from 'tap'
import type {Test} from 'tap'
import {loadAgentOptions} from '../../../src/agent/settings/load-options.js'
import {resolveAddresses} from '../../../src/agent/settings/resolve-addresses.js'
import {signalCausesLeave} from '../../../src/agent/signals.js'
import {AgentSettings} from '../../../src/agent/settings/config.js'
import {readAgentConfig} from '../../../src/agent/settings/config-read.js'
import {QuorateError} from '../../../src/common/errors.js'

const load = (...argv: string[]) => loadAgentOptions(argv, () => '/dev-dir')
const server = ['-server', '-data-dir', '/d']

function problemsOf(...argv: string[]): readonly string[] {
  try {
    load(...argv)
  } catch (error) {
    if (error instanceof QuorateError && error.code === 'AGENT_CONFIG_INVALID')
      return error.details['problems'] as string[]
    throw error
  }
  return []
}

t.test('without settings, an agent is a client on loopback with Consul’s ports', async t => {
  const {options, warnings} = load('-data-dir', '/d')
  t.match(options, {
    server: false,
    datacenter: 'dc1',
    bootstrap: false,
    bootstrapExpect: 0,
    ports: {server: 8300, serfLan: 8301, serfWan: 8302, http: 8500, cli: -1},
    addresses: {bind: '127.0.0.1', advertise: '127.0.0.1', serfLanBind: '127.0.0.1'},
    raft: {
      protocol: 3,
      heartbeatTimeoutMs: 1000,
      electionTimeoutMs: 1000,
      leaderLeaseTimeoutMs: 500,
    },
    gossip: {lan: {probeIntervalMs: 1000, suspicionMultiplier: 4}, wan: {probeIntervalMs: 5000}},
    reconnectTimeoutMs: {lan: 259_200_000},
  })
  t.same(options.addresses.http, [{kind: 'tcp', host: '127.0.0.1', port: 8500}])
  t.same(
    warnings.filter(warning => !warning.includes('node name')),
    [],
  )
})

t.test('SIGINT and SIGTERM follow the settings, or the Consul version of the Raft protocol', async t => {
  const ends = (...argv: string[]) => {
    const {options} = load('-data-dir', '/d', ...argv)
    return [signalCausesLeave('SIGINT', options), signalCausesLeave('SIGTERM', options)]
  }
  t.same(ends('-server'), [false, false], 'a server stops')
  t.same(ends(), [true, true], 'a client leaves')
  t.same(ends('-server', '-raft-protocol=0'), [true, false], 'as 0.6 did')
  t.same(ends('-raft-protocol=0'), [true, false])
  t.same(ends('-server', '-hcl', 'leave_on_terminate = true skip_leave_on_interrupt = false'), [true, true])
  t.equal(signalCausesLeave('SIGHUP', load('-data-dir', '/d').options), false)
})

t.test('bootstrap and bootstrap_expect are checked with Consul’s error texts', async t => {
  t.match(problemsOf('-data-dir=/d', '-bootstrap'), [
    /^'bootstrap = true' requires 'server = true' \(-bootstrap\)$/,
  ])
  t.match(problemsOf('-data-dir=/d', '-bootstrap-expect=3'), [
    /^'bootstrap_expect > 0' requires 'server = true'/,
  ])
  t.match(problemsOf(...server, '-bootstrap', '-bootstrap-expect=3'), [/mutually exclusive/])
  t.match(problemsOf(...server, '-bootstrap-expect=-3'), [/^bootstrap_expect cannot be -3\./])
  t.match(problemsOf('-dev', '-bootstrap-expect=3'), [/not allowed in dev mode/])
  const expecting = (count: number) => load(...server, `-bootstrap-expect=${count}`)
  t.match(expecting(1).options, {bootstrap: true, bootstrapExpect: 0})
  t.match(
    expecting(1).warnings.join('\n'),
    /this is the same as Bootstrap mode[^]*do not enable unless necessary/,
  )
  t.match(expecting(2).warnings.join('\n'), /2 servers will provide no failure tolerance/)
  t.match(expecting(3).options, {bootstrap: false, bootstrapExpect: 3})
  t.notMatch(expecting(3).warnings.join('\n'), /even number/)
  t.match(expecting(4).warnings.join('\n'), /even number[^]*expecting 4 servers/)
})

t.test('all wrong values are reported at once, each with its source', async t => {
  const one = (says: RegExp, ...argv: string[]) => t.match(problemsOf(...server, ...argv), [says])
  one(/^datacenter can only contain .* \(-datacenter\)$/, '-datacenter', 'a b')
  one(/^encrypt: the key must be base64 of 16, 24 or 32 bytes \(-encrypt\)$/, '-encrypt', 'c2VjcmV0')
  one(/^raft_protocol version 4 is not supported/, '-raft-protocol=4')
  one(
    /^performance\.raft_multiplier cannot be 11\..*\(-hcl:1\)$/,
    '-hcl',
    'performance { raft_multiplier = 11 }',
  )
  one(/^ports\.http: 70000 is not a valid port/, '-http-port=70000')
  one(/^ports\.serf_lan: -1 is not a valid port/, '-serf-lan-port=-1')
  one(/^ports\.https is set, but this agent does not support TLS/, '-https-port=8501')
  one(/^ports\.http and ports\.server cannot both listen on port 8300$/, '-http-port=8300')
  one(/^bind_addr: 'foo' is not an IP address/, '-bind=foo')
  one(/^node_id: 'x' is not a UUID/, '-node-id=x')
  one(/^log_level: 'loud' is not a log level. Use one of trace, /, '-log-level=loud')
  one(/^retry_join: provider aws needs tag_value \(-retry-join\)$/, '-retry-join=provider=aws tag_key=a')
  one(/^node_meta: 'consul-x'/, '-node-meta=consul-x:1')
  one(/^recursors: 'dns\.example' is not an IP address, .* \(-recursor\)$/, '-recursor=dns.example')
  one(/^domain: 'a\.\.b' is not a domain name/, '-domain=a..b')
  one(/^dns_config\.service_ttl: '5' is not a duration/, '-hcl', 'dns_config { service_ttl { "*" = "5" } }')
  one(/^DNS cannot use the Unix socket/, '-hcl', 'addresses { dns = "unix:///run/dns" }')
  one(/^raft_trailing_logs must be more than zero/, '-hcl', 'raft_trailing_logs = 0')
  one(/^raft_trailing_logs must be an integer/, '-hcl', 'raft_trailing_logs = 10240.5')
  t.match(problemsOf('-bind=foo', '-node-id=x'), [/^data_dir cannot be empty/, /bind_addr/, /node_id/])
  t.same(problemsOf(...server, '-log-level', 'WARN', '-log-level=err'), [])
})

t.test(
  'a config directory is read in alphabetical order, later files win, and flags override them',
  async t => {
    const dir = t.testdir({
      conf: {
        'b.hcl': 'retry_join = ["b"]\nlog_level = "debug"\ndata_dir = "from-b"',
        'a.json': '{"retry_join": ["a"], "log_level": "trace", "node_name": "n"}',
        'c.txt': 'not read',
      },
    })
    mkdirSync(join(dir, 'conf', 'd.hcl'))
    const {options} = load('-config-dir', join(dir, 'conf'), '-retry-join=flag', '-node', 'm')
    t.same(options.join.lan.retry, ['flag', 'a', 'b'])
    t.match(options, {logLevel: 'debug', nodeName: 'm', dataDir: join(process.cwd(), 'from-b')})
    t.same(options.sources, [join(dir, 'conf', 'a.json'), join(dir, 'conf', 'b.hcl')])
    writeFileSync(join(dir, 'conf', 'a.json'), '{\n"retry_jion": []}')
    t.match(problemsOf('-config-dir', join(dir, 'conf')), [
      /conf\/a\.json:2:1: unknown key retry_jion; did you mean retry_join\?$/,
    ])
    t.match(problemsOf('-config-file', join(dir, 'none.hcl')), [
      /none\.hcl cannot be read: there is no such file$/,
    ])
    t.match(problemsOf('-config-file', join(dir, 'conf', 'c.txt')), [
      /c\.txt: the name of a config file ends in/,
    ])
  },
)

t.test('the advertised address follows the bind address, and templates and Unix sockets work', async t => {
  const ports = {server: 8300, serfLan: 8301, serfWan: 8302, http: 8500, dns: 8600, cli: -1}
  const lan = [
    {name: 'eth0', address: '10.1.2.3'},
    {name: 'eth1', address: '8.8.4.4'},
  ]
  const of = (text: string, interfaces = lan) => {
    const problems: string[] = []
    const settings = new AgentSettings(readAgentConfig(text, 'hcl', 'f').settings)
    return {...resolveAddresses(settings, ports, interfaces, problem => problems.push(problem)), problems}
  }
  t.match(of('advertise_addr = "172.16.20.132"'), {bind: '0.0.0.0', advertise: '172.16.20.132'})
  t.match(of('advertise_addr = "127.0.0.2"'), {bind: '127.0.0.2'})
  t.match(of('bind_addr = "0.0.0.0"'), {bind: '0.0.0.0', advertise: '10.1.2.3', problems: []})
  const two = [...lan, {name: 'eth2', address: '192.168.0.9'}]
  t.match(of('bind_addr = "0.0.0.0"', two).problems, [
    /several private IPv4 addresses \(10\.1\.2\.3, 192\.168\.0\.9\)/,
  ])
  t.match(of('bind_addr = "0.0.0.0"', []).problems, [/no private IPv4 address/])
  t.match(of('bind_addr = "0.0.0.0" advertise_addr = "0.0.0.0"').problems, [
    /advertise_addr cannot be 0\.0\.0\.0/,
  ])
  t.match(of('bind_addr = "{{ GetInterfaceIP \\"eth1\\" }}"'), {
    bind: '8.8.4.4',
    advertise: '8.8.4.4',
    problems: [],
  })
  t.match(of('bind_addr = "{{ GetPrivateIP }}" advertise_addr_wan = "1.2.3.4"'), {
    bind: '10.1.2.3',
    advertiseWan: '1.2.3.4',
  })
  t.match(of('bind_addr = "{{ GetSomething }}"').problems, [/GetSomething.*is not an IP address/])
  t.same(of('client_addr = "127.0.0.1 [::1]"').http, [
    {kind: 'tcp', host: '127.0.0.1', port: 8500},
    {kind: 'tcp', host: '::1', port: 8500},
  ])
  t.same(of('addresses { http = "unix:///run/q.sock" } unix_sockets { mode = "0770" }').http, [
    {kind: 'unix', path: '/run/q.sock', mode: 0o770, user: undefined, group: undefined},
  ])
  t.match(of('client_addr = "localhost"').problems, [/client_addr: 'localhost' is not an IP address/])
})

t.test('DNS has Consul’s defaults, and recursors can have a port', async t => {
  t.match(load(...server).options, {
    addresses: {dns: [{host: '127.0.0.1', port: 8600}]},
    dns: {domain: 'consul', recursors: [], allowStale: true, enableTruncate: false, udpAnswerLimit: 3},
  })
  const {dns} = load(...server, '-recursor=10.0.0.1', '-recursor=[::1]:54', '-domain=Corp.').options
  t.match(dns, {
    domain: 'corp',
    recursors: [
      {host: '10.0.0.1', port: 53},
      {host: '::1', port: 54},
    ],
  })
  t.same(load(...server, '-dns-port=-1').options.addresses.dns, [])
})

t.test('dev mode runs a single fast server without stored data', async t => {
  const {options} = load('-dev')
  t.match(options, {server: true, bootstrap: true, dev: true, dataDir: '/dev-dir', logLevel: 'debug'})
  t.ok(options.raft.heartbeatTimeoutMs < 1000)
})

/** The settings of a directory with one file, and the problems in it. */
function ofDirectory(t: Test, files: Readonly<Record<string, string>>) {
  const argv = ['-config-dir', t.testdir(files)]
  const problems = problemsOf(...argv)
  return {problems, ...(problems.length === 0 ? load(...argv) : {})}
}

t.test('settings in HCL can be in two files (hashicorp/consul#11453)', async t => {
  const found = ofDirectory(t, {
    'consul.hcl':
      'data_dir = "/opt/consul"\nretry_join = ["10.0.0.1"]\nperformance {\n  raft_multiplier = 1\n}\n',
    'server.hcl': 'server = true\nbootstrap_expect = 3\nui_config {\n  enabled = true\n}\n',
  })
  t.match(found, {problems: [], options: {dataDir: '/opt/consul', bootstrapExpect: 3}})
})

t.test(
  'access control is refused with its line, and metrics and syslog are not (hashicorp/consul#4090)',
  async t => {
    const settings = {
      server: true,
      data_dir: '/d',
      enable_syslog: true,
      telemetry: {statsite_address: 'x:8125'},
    }
    const text = JSON.stringify(
      {...settings, acl_datacenter: 'dc1', acl_default_policy: 'deny'},
      undefined,
      2,
    )
    t.match(ofDirectory(t, {'config.json': text}).problems, [
      /config\.json:8:3: acl_datacenter is on, but this agent does not support ACLs/,
    ])
    t.same(ofDirectory(t, {'config.json': JSON.stringify(settings)}).problems, [])
  },
)

t.test(
  'a single server can have settings of the web UI and of TLS files, and log to syslog (hashicorp/consul#721)',
  async t => {
    const settings = {
      server: true,
      bootstrap: true,
      data_dir: '/d',
      ui_dir: '/ui',
      ca_file: '/ca.pem',
      enable_syslog: true,
    }
    const {problems, options, warnings} = ofDirectory(t, {'config.json': JSON.stringify(settings)})
    t.same(problems, [])
    t.match(options, {dataDir: '/d', syslogFacility: 16})
    for (const key of ['ui_dir', 'ca_file']) t.match(warnings?.join('\n'), `${key} has no effect`)
  },
)

t.test('a log goes to syslog only if that is enabled, and a wrong facility names the right ones', async t => {
  const facilityOf = (hcl: string) => load('-data-dir=/d', '-hcl', hcl).options.syslogFacility
  t.equal(facilityOf('syslog_facility = "DAEMON"'), undefined)
  t.equal(facilityOf('syslog_facility = "DAEMON" enable_syslog = true'), 3)
  t.match(problemsOf('-data-dir=/d', '-hcl', 'syslog_facility = "local8"'), [
    /'local8' is not a facility. Use one of kern, .*local7/,
  ])
})

t.test('retry_join takes providers, also as the blocks of Consul 0.7', async t => {
  const {options} = load(
    ...['-data-dir', '/d', '-retry-join', '10.0.0.1', '-retry-join', 'provider=dns-srv name=example'],
    ...['-hcl', 'retry_join_ec2 { region = "eu-west-1" tag_key = "consul" tag_value = "a b" }'],
    ...['-hcl', 'retry_join_gce { tag_value = "consul" zone_pattern = "us-.*" }'],
  )
  t.same(options.join.lan.retry, [
    '10.0.0.1',
    {name: 'dns-srv', settings: {name: 'example'}},
    {name: 'aws', settings: {region: 'eu-west-1', tag_key: 'consul', tag_value: 'a b'}},
    {name: 'gce', settings: {zone_pattern: 'us-.*', tag_value: 'consul'}},
  ])
  const refused = (says: RegExp, ...argv: string[]) => t.match(problemsOf(...server, ...argv).join(), says)
  refused(/^retry_join: provider aws needs tag_value$/, '-hcl', 'retry_join_ec2 { tag_key = "a" }')
  refused(/^start_join: use retry_join for a provider/, '-join=provider=dns name=a')
  const key = '-retry-join=provider=etcd-kv'
  refused(/^retry_join: remove bootstrap and bootstrap_expect/, key, '-bootstrap-expect=3')
  refused(/^retry_join: use only one of etcd-kv and consul-kv/, key, '-retry-join=provider=consul-kv')
  refused(
    /^retry_join_wan: consul-kv and etcd-kv are only for retry_join/,
    '-retry-join-wan=provider=etcd-kv',
  )
  refused(/^retry_join: etcd-kv needs raft_protocol 1 or later/, key, '-raft-protocol=0')
})

t.test('the flags for Atlas are accepted, with one line about what to use instead', async t => {
  const {warnings} = load('-data-dir=/d', '-node=a', '-atlas=a/b', '-atlas-join', '-atlas-token', 'x')
  t.match(warnings, [/Atlas was shut down\. Use -retry-join/])
  t.equal(warnings.length, 1)
})

t.test('a misspelled key of a service is refused', async t => {
  const text = 'service { name = "web", chek { ttl = "1h" } }'
  t.match(ofDirectory(t, {'web.hcl': text}).problems.join(), /unknown field "chek" in a service/)
})
