import {readFileSync, rmSync} from 'node:fs'
import {join} from 'node:path'
import t from 'tap'
import {Agents, testAgents, call, until} from '../helpers/agents.js'
import type {TestAgent} from '../helpers/agents.js'

const QUICK = '-hcl=autopilot { server_stabilization_time = "300ms" }'
const DRAIN = '-hcl=performance { leave_drain_time = "50ms" raft_multiplier = 1 }'

interface Listed {
  readonly Address: string
  readonly Node: string
  readonly Voter: boolean
  readonly Leader: boolean
}

async function configuration({url}: TestAgent): Promise<readonly Listed[]> {
  const {text} = await call(url, '/v1/operator/raft/configuration?stale')
  return (JSON.parse(text) as {Servers: Listed[]}).Servers
}

const peersFile = ({dataDir}: TestAgent): string => readFileSync(join(dataDir, 'raft', 'peers.json'), 'utf8')

async function three(agents: Agents, ...flags: readonly string[]): Promise<readonly TestAgent[]> {
  const started: TestAgent[] = []
  for (const name of ['s1', 's2', 's3'])
    started.push(
      await agents.start(
        name,
        '-server',
        '-bootstrap-expect=3',
        DRAIN,
        QUICK,
        ...(name === 's1' ? [] : [`-join=${agents.ip('s1')}`]),
        ...flags,
      ),
    )
  await agents.leader()
  return started
}

void t.test(
  'a server that leaves exits with 0, is removed from the peer set and has the gossip status left',
  async t => {
    const agents = testAgents(t, '71.2')
    const all = await three(agents)
    const leader = await agents.leader()
    const leading = all.find(({ip}) => leader.startsWith(`${ip}:`)) as TestAgent
    const [follower, other] = all.filter(agent => agent !== leading) as [TestAgent, TestAgent]
    await follower.agent.leave()
    t.equal(await follower.agent.stopped, 0)
    agents.running.delete(follower.name)
    await until('two servers in the configuration', async () =>
      (await configuration(other)).length === 2 ? true : undefined,
    )
    await leading.agent.leave()
    t.equal(await leading.agent.stopped, 0)
    agents.running.delete(leading.name)
    await until('one server in the configuration', async () =>
      (await configuration(other)).length === 1 ? true : undefined,
    )
    await agents.leader()
    t.match(await call(other.url, '/v1/kv/x', 'PUT', 'y'), {status: 200}, 'the last one goes on alone')
    const members = JSON.parse((await call(other.url, '/v1/agent/members')).text) as {
      Name: string
      Status: number
    }[]
    t.same(
      members.filter(({Name}) => Name !== other.name).map(({Status}) => Status),
      [3, 3],
    )
    const nodes = JSON.parse((await call(other.url, '/v1/catalog/nodes')).text) as unknown[]
    t.equal(nodes.length, 1, 'and out of the catalog')
  },
)

void t.test(
  'a new server becomes a voter after it was stable, and a stopped server stays a peer',
  async t => {
    const agents = testAgents(t, '71.3')
    const [first] = await three(agents)
    if (first === undefined) throw new Error('no server')
    await call(first.url, '/v1/kv/before', 'PUT', 'it came')
    const late = await agents.start('s4', '-server', QUICK, DRAIN, `-join=${agents.ip('s2')}`)
    await until('a fourth voter', async () =>
      (await configuration(first)).filter(({Voter}) => Voter).length === 4 ? true : undefined,
    )
    t.match(await call(late.url, '/v1/kv/before?raw&stale'), {status: 200, text: 'it came'})
    await late.agent.stop()
    t.equal(await late.agent.stopped, 1)
    agents.running.delete('s4')
    t.equal((await configuration(first)).length, 4)
    const health = await until('serfHealth is critical', async () => {
      const {text} = await call(first.url, '/v1/health/node/s4')
      const checks = JSON.parse(text) as {CheckID: string; Status: string}[]
      return checks.some(({Status}) => Status === 'critical') ? checks : undefined
    })
    t.match(health, [{CheckID: 'serfHealth', Status: 'critical'}])
    await until('the dead server is cleared away', async () =>
      (await configuration(first)).length === 3 ? true : undefined,
    )
  },
)

void t.test('a client forwards requests to servers, and exits with 0 after it leaves', async t => {
  const agents = testAgents(t, '71.4')
  await agents.start('s1', '-server', '-bootstrap', DRAIN)
  const client = await agents.start('c2', `-join=${agents.ip('s1')}`)
  await agents.leader()
  t.match(await call(client.url, '/v1/kv/k', 'PUT', 'by a client'), {status: 200, text: 'true'})
  t.match(await call(client.url, '/v1/kv/k?raw'), {status: 200, text: 'by a client'})
  t.match(await call(client.url, '/v1/status/leader'), {text: `"${agents.ip('s1')}:8300"`})
  const left = call(client.url, '/v1/agent/leave', 'PUT')
  t.match(await left, {status: 200})
  t.equal(await client.agent.stopped, 0)
  agents.running.delete('c2')
})

void t.test(
  'with Raft protocol 0, peers.json is always the current peer set, and null after a leave',
  async t => {
    const agents = testAgents(t, '71.5')
    const all = await three(agents, '-raft-protocol=0')
    const [first] = all as [TestAgent]
    const expected = all.map(({ip}) => `${ip}:8300`).sort()
    await until('the live list', () => {
      try {
        return JSON.stringify((JSON.parse(peersFile(first)) as string[]).sort()) === JSON.stringify(expected)
          ? true
          : undefined
      } catch {
        return undefined
      }
    })
    await call(first.url, '/v1/kv/kept', 'PUT', 'still there')
    for (const one of all) {
      await one.agent.leave()
      t.equal(await one.agent.stopped, 0)
      agents.running.delete(one.name)
      t.equal(peersFile(one), 'null\n')
    }
    const alone = await agents.start('s3', '-server', '-bootstrap', '-raft-protocol=0', DRAIN)
    await agents.leader()
    t.match(await call(alone.url, '/v1/kv/kept?raw'), {status: 200, text: 'still there'})
    t.same(JSON.parse(peersFile(alone)), [`${alone.ip}:8300`])
  },
)

void t.test('with Raft protocols 1 and 2, addresses are the server IDs and all servers vote', async t => {
  for (const [protocol, net] of [
    [1, '71.6'],
    [2, '71.7'],
  ] as const) {
    const agents = new Agents(t.testdir({[String(protocol)]: {}}), net)
    const [first] = (await three(agents, `-raft-protocol=${protocol}`)) as [TestAgent]
    t.match(await call(first.url, '/v1/kv/k', 'PUT', 'v'), {status: 200})
    const {text} = await call(first.url, '/v1/operator/raft/configuration')
    const {Servers} = JSON.parse(text) as {Servers: {ID: string; Address: string}[]}
    t.ok(Servers.length === 3 && Servers.every(({ID, Address}) => ID === Address))
    await agents.stopAll()
  }
})

void t.test('an agent without the gossip key cannot join', async t => {
  const agents = testAgents(t, '71.8')
  const key = '-encrypt=pUqJrVyVRj5jsiYEkM/tFQYfWyJIv4s3XkvDwy7Cu5s='
  const [first] = (await three(agents, key)) as [TestAgent]
  t.match(await call(first.url, '/v1/kv/k', 'PUT', 'v'), {status: 200})
  await t.rejects(agents.start('c9', `-join=${agents.ip('s1')}`), /Failed to join/)
})

t.test('a server that returns with a new ID before gossip has missed it is added at once', async t => {
  const agents = testAgents(t, '71.82')
  const slowGossip = '-hcl=gossip_lan { probe_interval = "60s" }'
  const leader = await agents.start('s1', '-server', '-bootstrap', slowGossip)
  await agents.leader()
  for (const round of ['first', 'second']) {
    const {agent, dataDir} = await agents.start(
      's2',
      '-server',
      '-read-replica',
      `-join=${leader.ip}`,
      slowGossip,
    )
    const peers = async () => (await call(leader.url, '/v1/operator/raft/configuration')).text
    t.ok(await until(`the ${round} ID`, async () => (await peers()).includes(agent.nodeId) || undefined))
    await agents.stop('s2')
    rmSync(dataDir, {recursive: true})
  }
})
