import {valueOf} from '../../common/reading.js'
import {listNames} from '../../common/text.js'
import type {ContentsComparison} from '../../products/contents.js'
import type {RaftStats} from '../../products/facts.js'
import type {ClusterState} from '../cluster/cluster-state.js'
import {termsByIndex} from '../cluster/lineages.js'
import type {ServerState} from '../cluster/server-state.js'
import {coverageText, divergentKeyText, sidesText} from './contents-text.js'
import type {CheckInput, CheckedServer, Expectation} from './expectation.js'
import {pendingOrWrong} from './expectation.js'
import type {Check} from './verification.js'

const result = (name: string, state: Check['state'], text: string): Check => ({
  name,
  host: undefined,
  state,
  text,
})

const raftOf = ({observed}: CheckedServer): RaftStats | undefined => valueOf(observed.api.self)?.raft
/** Whether the token of quorate may not read the agent. Another try does not help. */
const isRefused = ({observed}: CheckedServer): boolean =>
  observed.api.self.kind === 'unread' && observed.api.self.why === 'denied'
const namesOf = (servers: readonly CheckedServer[]): string => listNames(servers.map(({host}) => host.host))

/** The checks that compare servers with each other. */
export function checkCluster(input: CheckInput): readonly Check[] {
  return [
    checkLeader(input),
    checkRoles(input),
    checkGossip(input),
    ...checkLeft(input),
    checkLogs(input),
    ...checkBestLog(input),
    checkData(input),
    checkWrites(input),
  ]
}

/** All servers must report the same leader, and it must be in the planned peer set. */
function checkLeader(input: CheckInput): Check {
  const reported = new Map<string, string[]>()
  const withoutLeader: CheckedServer[] = []
  for (const server of input.servers) {
    const leader = server.state.namedLeader
    if (leader === undefined || leader === '') withoutLeader.push(server)
    else reported.set(leader, [...(reported.get(leader) ?? []), server.host.host])
  }
  const [leader, ...others] = reported.keys()
  if (leader === undefined) return result('leader', 'pending', 'no server reports a leader')
  if (others.length > 0) {
    const reports = [...reported].map(([address, hosts]) => `${listNames(hosts)} report ${address}`)
    return result(
      'leader',
      pendingOrWrong(input),
      `the servers report different leaders: ${reports.join('; ')}`,
    )
  }
  if (withoutLeader.length > 0)
    return result('leader', 'pending', `no leader is reported yet by ${namesOf(withoutLeader)}`)
  if (input.latest.leader.exists === 'no')
    return result('leader', 'pending', `${leader} is no longer the leader`)
  if (input.expectation.servers.some(({address}) => String(address) === leader))
    return result('leader', 'ok', `all servers report ${leader} as the leader`)
  return result('leader', pendingOrWrong(input), `the leader ${leader} is not in the planned peer set`)
}

/** One server must be the leader and all others followers. */
function checkRoles(input: CheckInput): Check {
  const {servers} = input
  const unread = servers.filter(server => raftOf(server) === undefined)
  const leaders = servers.filter(server => server.state.role === 'leader')
  if (leaders.length > 1) {
    // Two leaders in one term belong to two clusters. In different terms, the old leader may not know the new one yet.
    const terms = new Set(leaders.map(server => server.state.term))
    const state = terms.size < leaders.length ? 'wrong' : pendingOrWrong(input)
    return result('roles', state, `${namesOf(leaders)} each report that they are the leader`)
  }
  if (unread.length > 0 && unread.every(isRefused))
    return result('roles', 'unknown', `quorate may not read the roles of ${namesOf(unread)}`)
  if (unread.length > 0) return result('roles', 'pending', `the roles of ${namesOf(unread)} were not read`)
  const [leader] = leaders
  if (leader === undefined) return result('roles', 'pending', 'no server is the leader')
  const others = servers.filter(server => !['leader', 'follower'].includes(server.state.role ?? ''))
  if (others.length > 0) {
    const roles = others.map(server => `${server.host.host} is a ${server.state.role ?? '?'}`)
    return result('roles', 'pending', listNames(roles))
  }
  return result('roles', 'ok', `${leader.host.host} is the leader; followers: ${servers.length - 1}`)
}

/** How the gossip pool of a server differs from its peer set. Undefined if they agree. */
function gossipDifference(
  {observed, current: {configuration}, members}: ServerState,
  {absent}: Expectation,
): {readonly isKnown: boolean; readonly text: string} | undefined {
  if (configuration === undefined || members === undefined)
    return {isKnown: false, text: 'its gossip or its peer set was not read'}
  const ownDatacenter = valueOf(observed.api.self)?.datacenter
  const alive = new Set(
    members
      .filter(member => member.server && member.status === 'alive')
      .filter(
        ({datacenter}) =>
          ownDatacenter === undefined || datacenter === undefined || datacenter === ownDatacenter,
      )
      .map(({raftAddress}) => String(raftAddress)),
  )
  const peers = new Set(configuration.servers.map(({address}) => String(address)))
  const notAlive = [...peers].filter(
    address => !alive.has(address) && !absent.some(other => other.address === address),
  )
  const notPeers = [...alive].filter(address => !peers.has(address))
  if (notAlive.length === 0 && notPeers.length === 0) return undefined
  const parts = [
    ...(notAlive.length > 0 ? [`${listNames(notAlive)} in the peer set but not alive in gossip`] : []),
    ...(notPeers.length > 0 ? [`${listNames(notPeers)} alive in gossip but not in the peer set`] : []),
  ]
  return {isKnown: true, text: parts.join('; ')}
}

const secondsText = (ms: number): string => `${Math.round(ms / 1000)} s`

/**
 * Gossip and the peer set must agree on every server for one reconcile interval. In each round, the leader removes peers
 * that gossip does not know (`reconcile` in agent/consul/leader.go; safety rule S6).
 */
function checkGossip(input: CheckInput): Check {
  const {reconcileMs} = input.context
  const name = 'gossip'
  const differences = input.servers.flatMap(({host, state}) => {
    const difference = gossipDifference(state, input.expectation)
    return difference === undefined ? [] : [{...difference, host, text: `${host.host}: ${difference.text}`}]
  })
  const refused = input.servers.filter(({observed: {api}, state}) =>
    api.members.kind === 'unread' ? api.members.why === 'denied' : state.members === undefined,
  )
  if (refused.length > 0 && differences.every(({host}) => refused.some(server => server.host === host)))
    return result(name, 'unknown', `quorate may not read the gossip of ${namesOf(refused)}`)
  if (differences.length > 0) {
    const state = differences.some(({isKnown}) => isKnown) ? pendingOrWrong(input) : 'pending'
    return result(name, state, differences.map(({text}) => text).join('; '))
  }
  const hosts = input.expectation.hosts.map(({host}) => host)
  const agrees = ({servers}: ClusterState): boolean =>
    hosts.every(host => {
      const server = servers.find(candidate => candidate.host === host)
      return server !== undefined && gossipDifference(server, input.expectation) === undefined
    })
  let sinceMs = input.latest.fleet.startedAtMs
  for (const sample of [...input.samples].reverse()) {
    if (!agrees(sample)) break
    sinceMs = sample.fleet.startedAtMs
  }
  const agreedMs = input.latest.fleet.finishedAtMs - sinceMs
  const text = `gossip and the peer set have had the same servers for ${secondsText(agreedMs)}`
  return agreedMs >= reconcileMs
    ? result(name, 'ok', text)
    : result(name, 'pending', `${text} of ${secondsText(reconcileMs)}`)
}

/** Every server must know that the servers left that the plan made leave. Else a leader can add them again. */
function checkLeft(input: CheckInput): readonly Check[] {
  const nodes = input.expectation.plan.phases
    .flatMap(({steps}) => steps)
    .flatMap(({action}) => (action.do === 'force-leave' ? [action.node] : []))
  if (nodes.length === 0) return []
  const name = 'left'
  const known = input.servers.flatMap(({host, state}) =>
    (state.members ?? [])
      .filter(member => nodes.includes(member.name) && member.status !== 'left')
      .map(member => `gossip of ${host.host} reports ${member.name} as ${member.status}`),
  )
  return [
    known.length === 0
      ? result(name, 'ok', `${listNames(nodes)} left gossip on all servers`)
      : result(name, pendingOrWrong(input), known.join('; ')),
  ]
}

/** Each server must have the entries that the leader had in the sample before, or in this one if it is the first. */
function checkLogs(input: CheckInput): Check {
  const leader = input.servers.find(server => server.state.role === 'leader')
  const refused = input.servers.filter(isRefused)
  if (refused.length > 0)
    return result('logs', 'unknown', `quorate may not read the log positions of ${namesOf(refused)}`)
  if (leader === undefined) return result('logs', 'pending', 'there is no leader to compare logs with')
  const before = input.samples.at(-2)?.servers.find(({host}) => host === leader.host.host)
  const raftBefore = before === undefined ? undefined : valueOf(before.observed.api.self)?.raft
  const goal = Number((raftBefore?.role === 'leader' ? raftBefore : raftOf(leader))?.lastLogIndex ?? 0)
  const behind = input.servers.filter(server => Number(raftOf(server)?.lastLogIndex ?? 0) < goal)
  if (behind.length === 0) return result('logs', 'ok', `all logs reach index ${goal}`)
  const positions = behind.map(
    server =>
      `the log of ${server.host.host} ends at index ${raftOf(server)?.lastLogIndex ?? '?'} of ${goal}`,
  )
  return result('logs', pendingOrWrong(input), positions.join('; '))
}

/**
 * Equal data on all servers does not show that the best log was kept. Raft replaces entries that were never committed, and
 * also committed ones if a voter has lost its disk. The logs do not tell which it was, so the operator must hear of it.
 */
function checkBestLog({expectation: {plan}, latest: {leader}}: CheckInput): readonly Check[] {
  const [best] = plan.ranking
  if (best?.end === undefined || leader.server?.end === undefined) return []
  const {index, term} = best.end
  const isReplaced = [...termsByIndex(leader.server)].some(([at, itsTerm]) => at <= index && itsTerm > term)
  const text = `the leader lacks the last entries of ${best.host}, up to index ${index}; their writes are lost, and may have been acknowledged`
  return isReplaced ? [result('best log', 'unknown', text)] : []
}

/** If data was not read for one of these reasons, another try does not help. */
const permanentReasons: readonly string[] = ['denied', 'unsupported', 'over-budget']

/**
 * All servers must have the same data. One leader, one peer set and accepted writes do not prove that (safety rule S16).
 * Everything that was committed when the verification began must have been compared. Later changes may be left out.
 */
function checkData(input: CheckInput): Check {
  const name = 'data'
  if (input.servers.length < 2) return result(name, 'ok', 'there is only one server')
  const latest = input.samples.flatMap(({fleet}) => fleet.contents ?? []).at(-1)
  if (latest?.divergent !== undefined) return result(name, 'wrong', differenceText(input, latest))
  const unreadable = input.servers.filter(
    ({observed: {api}}) => api.contents.kind === 'unread' && permanentReasons.includes(api.contents.why),
  )
  if (unreadable.length > 0)
    return result(
      name,
      'unknown',
      `the data of ${namesOf(unreadable)} was not compared: quorate cannot read it`,
    )
  const missing = input.servers.filter(({host}) => latest?.hosts.includes(host.host) !== true)
  if (latest === undefined || missing.length > 0)
    return result(name, 'pending', `the data of ${namesOf(missing)} was not compared yet`)
  if (latest.doubtful > 0)
    return result(
      name,
      'pending',
      `${latest.doubtful} of ${latest.keys} keys look different, and no second reading has confirmed it yet`,
    )
  if (latest.same === latest.keys)
    return result(
      name,
      'ok',
      latest.keys === 0 ? 'no server has keys' : `all ${latest.keys} keys are the same on all servers`,
    )
  const committed = committedAtStart(input)
  if (latest.upTo < committed || latest.same === 0)
    return result(
      name,
      'pending',
      `only ${coverageText(latest)} were compared, but entries up to index ${committed} are committed`,
    )
  return result(
    name,
    'ok',
    `${coverageText(latest)} are the same on all servers, and the others changed during the comparison`,
  )
}

/** The highest commit index in the first sample. */
function committedAtStart({samples}: CheckInput): number {
  const indexes = samples[0]?.fleet.servers.map(({api}) => valueOf(api.self)?.raft?.commitIndex ?? 0) ?? []
  return Math.max(0, ...indexes)
}

function differenceText({servers}: CheckInput, {divergent, keys, upTo}: ContentsComparison): string {
  if (divergent === undefined) return ''
  const keysOf = (name: string): number | undefined => {
    const server = servers.find(({host}) => host.host === name)
    return server === undefined ? undefined : valueOf(server.observed.api.contents)?.keys
  }
  const [example] = divergent.examples
  return [
    `${divergent.keys} of ${keys} keys up to index ${upTo} differ: ${sidesText(divergent.sides, keysOf)}`,
    ...(example === undefined ? [] : [`for example, ${divergentKeyText(example)}`]),
  ].join('; ')
}

/** The leader must accept a write. */
function checkWrites(input: CheckInput): Check {
  const last = input.context.writes.at(-1)
  if (last === undefined) return result('write', 'pending', 'no test key was written yet')
  if (last.result === 'ok') return result('write', 'ok', 'a test key was written, read back and deleted')
  if (last.result === 'not-allowed')
    return result('write', 'unknown', `quorate may not write a test key: ${last.note}`)
  return result(
    'write',
    pendingOrWrong(input),
    `the leader cannot write: ${last.note}${stuckLeaderText(input)}`,
  )
}

/**
 * Whether the commit index of the leader did not move between two samples. Up to Consul 0.6, that happens after an
 * election with old peer lists in the log. Another election may fix it.
 */
function stuckLeaderText({samples, servers}: CheckInput): string {
  const raftIn = (sample: ClusterState | undefined, name: string): RaftStats | undefined => {
    const server = sample?.fleet.servers.find(({host}) => host === name)
    return server === undefined ? undefined : valueOf(server.api.self)?.raft
  }
  for (const {host, state} of servers) {
    const [before, now] = [raftIn(samples.at(-2), host.host), raftIn(samples.at(-1), host.host)]
    if (now?.role !== 'leader' || now.commitIndex >= now.lastLogIndex) continue
    if (before?.commitIndex !== now.commitIndex) continue
    const advice = state.legacy ? '; restart it, because another election may fix that' : ''
    return `; the log of ${host.host} ends at index ${now.lastLogIndex}, but only entries up to ${now.commitIndex} are committed${advice}`
  }
  return ''
}
