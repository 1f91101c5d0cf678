import type {Test} from 'tap'
import t from 'tap'
import {leaderKeyOf} from '../../../src/agent/discovery/leader-key.js'
import type {LeaderKey} from '../../../src/agent/discovery/leader-key.js'
import {parseProvider} from '../../../src/agent/discovery/provider-text.js'
import {Agents, call, until} from '../../helpers/agents.js'
import {startEtcd} from '../../helpers/etcd.js'
import {serverDirectory} from '../../helpers/server-directory.js'

const keyOf = (text: string): LeaderKey => {
  const provider = parseProvider(text)
  const key = typeof provider === 'string' ? undefined : leaderKeyOf(provider)
  if (key === undefined) throw new Error(`${text} names no key`)
  return key
}

const SOON = ['-hcl=retry_interval = "500ms"', '-hcl=autopilot { server_stabilization_time = "1s" }']

/** Three servers that only know the key become one cluster, and the key follows the leader. */
async function cluster(t: Test, agents: Agents, provider: string): Promise<void> {
  const key = keyOf(provider)
  const flags = ['-server', `-retry-join=${provider}`, ...SOON]
  const names = ['s1', 's2', 's3']
  await Promise.all(names.map(name => agents.start(name, ...flags)))
  const leader = await agents.leader()
  await until('three voters', async () => {
    const {text} = await call(`http://${leader.replace(/:\d+$/, '')}:8500`, '/v1/operator/raft/configuration')
    return text.match(/"Voter":true/g)?.length === 3 ? true : undefined
  })
  const leading = [...agents.running.values()].find(({ip}) => leader.startsWith(`${ip}:`))
  t.match(await key.read(), {
    id: leading?.agent.nodeId,
    addr: `${leading?.ip}:8301`,
    api_addr: leading?.url,
  })
  await agents.start('c4', ...flags.slice(1))
  const others = () => [...agents.running.values()].filter(({name}) => name !== leading?.name)
  await agents.stop(leading?.name ?? '')
  await until('the key to name another leader', async () => {
    const record = await key.read()
    return others().some(({ip}) => record?.addr === `${ip}:8301`) ? true : undefined
  })
  t.equal((await call(others()[0]?.url ?? '', '/v1/kv/a', 'PUT', 'b')).text, 'true')
}

t.test('with etcd, the first server that creates the key bootstraps the cluster', async t => {
  const {directory, atEnd} = serverDirectory(t)
  const agents = new Agents(directory, '71.67')
  atEnd(() => agents.stopAll())
  const client = await startEtcd({directory, atEnd}, '127.71.67.9')
  await cluster(t, agents, `provider=etcd-kv address=${client} key=fleet`)
})

t.test('the same with the keys of another cluster', async t => {
  const {directory, atEnd} = serverDirectory(t)
  const [store, agents] = [new Agents(directory, '71.68'), new Agents(directory, '71.69')]
  atEnd(async () => {
    await agents.stopAll()
    await store.stopAll()
  })
  const {ip} = await store.start('k1', '-server', '-bootstrap')
  await store.leader()
  await cluster(t, agents, `provider=consul-kv address=${ip}:8500`)
})

t.test('a server without data does not bootstrap if the key names it', async t => {
  const {directory, atEnd} = serverDirectory(t)
  const agents = new Agents(directory, '71.70')
  atEnd(() => agents.stopAll())
  const {ip} = await agents.start('k1', '-server', '-bootstrap')
  await agents.leader()
  const id = '11111111-2222-3333-4444-555555555555'
  const provider = `provider=consul-kv address=${ip}:8500`
  await keyOf(provider).write({id, addr: `${agents.ip('s2')}:8301`, api_addr: ''})
  const flags = ['-server', `-node-id=${id}`, `-retry-join=${provider}`, ...SOON]
  const {url, lines} = await agents.start('s2', ...flags)
  await until('the reason', () => lines.some(line => line.includes('which has no data')) || undefined)
  t.equal((await call(url, '/v1/status/leader')).text, '""')
})
