// Public client libraries work with the agent as they are. install.sh installs them.
import {join} from 'node:path'
import {execa} from 'execa'
import t from 'tap'
import {call, testAgents, until} from '../helpers/agents.js'
import {ROOT} from '../helpers/paths.js'

const BUILD = join(ROOT, 'test/.build/libraries')
const PROGRAMS = {
  Go: [`${BUILD}/go`],
  Python: [`${BUILD}/python/bin/python`, 'flows.py'],
  Java: ['java', '-cp', `${BUILD}/java/*`, 'java/Flows.java'],
} as const
const EXPECTED = [
  'passing before a report: 0',
  'port: 80',
  'services left: 0',
  'value: one',
  'check-and-set: true false',
  'renewed: 60s',
  'locks: true false true',
]

t.test('services, health, keys, sessions and locks work through a client agent', async t => {
  const agents = testAgents(t, '71.81')
  const server = await agents.start('s1', '-server', '-bootstrap')
  const {ip, url} = await agents.start('c2', `-join=${server.ip}`)
  await until(
    'the client in the catalog',
    async () => /"wan"/.exec((await call(url, '/v1/catalog/node/c2')).text)?.[0],
  )
  for (const [language, [program, ...args]] of Object.entries(PROGRAMS)) {
    const env = {CONSUL_HTTP_ADDR: `${ip}:8500`, no_proxy: '*'}
    const {stdout, stderr} = await execa(program, args, {
      cwd: join(ROOT, 'test/libraries'),
      env,
      stdin: 'ignore',
      reject: false,
    })
    t.same(stdout.toLowerCase().split('\n'), EXPECTED, language, {stderr})
  }
})
