import type {Configuration} from '../../common/configuration.js'
import {unseenServersRisk} from './unseen-servers.js'
import {sameServers, voters} from '../../common/configuration.js'
import {compareLogEnds} from '../../common/ids.js'
import {listNames} from '../../common/text.js'
import type {PeersFixIntent, Phase, PlanResult} from './plan.js'
import {hasQuorum, quorumSize} from '../../common/quorum.js'
import {isAbsent, valueOf} from '../../common/reading.js'
import {isSameAddress} from '../../formats/address-bytes.js'
import {mayBeOutvoted} from '../cluster/empty-voters.js'
import {groupByLineage} from '../cluster/lineages.js'
import {canOneWin} from '../cluster/peer-set.js'
import {neededRepair} from '../cluster/start-failure.js'
import {assemblePlan} from './assemble.js'
import type {PlanRequest} from './context.js'
import {nothingLost} from './data-statement.js'
import {checkManageable, checkUnmasked, needsJoin, planHost} from './hosts.js'
import type {Removal} from './online.js'
import {orderRemovals, removalPhases, removalTargets} from './online.js'
import {believedSet, loggedSets} from './peer-sets.js'
import {awaitCommitPhase} from './recovery-phases.js'
import type {Refusal} from './select.js'
import {isRefusal, refuse, sameTarget, targetName} from './select.js'
import type {PlannerServer, PlannerCluster} from './planner-cluster.js'
import {PhaseList, awaitStep, lockPhase, unlockPhase} from './steps.js'
import {lineageRisk, outvotedRisk, unreadLogRisk} from './recovery-risks.js'
import {
  LEADER_WITHIN_MS,
  VERIFIED_WITHIN_MS,
  joinSteps,
  ranking,
  rejoinOneByOne,
  setOf,
  startStep,
} from './start-steps.js'

/** Whether a server is only stopped: it needs nothing but a start to be the same voter as before. */
export function isOnlyStopped(server: PlannerServer, before: Configuration): boolean {
  if (server.state.startable !== 'yes' || server.empty || server.end === undefined) return false
  if (server.otherId || (checkManageable(server) ?? checkUnmasked(server)) !== undefined) return false
  const set = believedSet(server)
  return set !== undefined && canElectIn(set, before)
}

/** Whether a server with the peer set `set` can take part in elections of `before`: it must know all its voters. */
function canElectIn(set: Configuration, before: Configuration): boolean {
  if (sameServers(set, before)) return true
  const ids = new Set(voters(set).map(server => String(server.id)))
  return voters(before).every(server => ids.has(String(server.id)))
}

/**
 * Refuses if the voters would be a quorum, but some of them fail to start (S15). peers.json does not fix what their own
 * messages name.
 */
export function checkStartFailures(
  cluster: PlannerCluster,
  before: Configuration,
  leaveOut: ReadonlySet<string>,
): Refusal | undefined {
  const found = cluster.servers.filter(
    ({host, peer, otherId, end}) =>
      !leaveOut.has(host) && !otherId && end !== undefined && voters(before).some(({id}) => id === peer?.id),
  )
  // If there is a peers.json, it can be the cause, and a recovery replaces it.
  const repairOf = ({state, observed}: PlannerServer): string | undefined =>
    state.running === 'no' ? neededRepair(observed, state.startFailure) : undefined
  const failing = found.filter(
    server =>
      repairOf(server) !== undefined &&
      (server.legacy
        ? valueOf(server.observed.peersFile)?.dialect === 'list'
        : isAbsent(server.observed.peersFile)),
  )
  const others = found.filter(server => server.running === 'yes' || isOnlyStopped(server, before))
  if (failing.length === 0 || !hasQuorum(voters(before).length, failing.length + others.length))
    return undefined
  const reasons = [...new Set(failing.flatMap(server => repairOf(server) ?? []))]
  const names = listNames(failing.map(({host}) => host))
  return refuse(
    'OTHER_CAUSE',
    `${names} ${failing.length === 1 ? 'does' : 'do'} not start: ${reasons.join('; ')}. The peer set is not the cause.`,
    [{why: `Fix that, then start ${names}. doctor shows how`, run: ['doctor']}],
  )
}

/** Voters that are a quorum as soon as the stopped ones run again. */
export interface StoppedQuorum {
  readonly up: readonly PlannerServer[]
  readonly startable: readonly PlannerServer[]
  /** Whether entries with the same data prove that their logs have one lineage (S17). */
  readonly proven: boolean
  /** Other servers with logs that were not read. */
  readonly unread: readonly PlannerServer[]
}

/**
 * Finds the voters that are up and those that are only stopped. Undefined if they are no quorum together, so that
 * starting servers does not help.
 */
export function findStoppedQuorum(
  cluster: PlannerCluster,
  before: Configuration,
  leaveOut: ReadonlySet<string>,
): StoppedQuorum | undefined {
  const votersFound = voters(before).flatMap(server => {
    const state = cluster.servers.find(other => other.peer?.id === server.id)
    return state === undefined || leaveOut.has(state.host) ? [] : [state]
  })
  const up = votersFound.filter(server => {
    const set = believedSet(server)
    return (
      server.running === 'yes' &&
      !server.empty &&
      !server.otherId &&
      set !== undefined &&
      canElectIn(set, before)
    )
  })
  const startable = votersFound.filter(server => isOnlyStopped(server, before))
  if (startable.length === 0 || !hasQuorum(voters(before).length, up.length + startable.length))
    return undefined
  if (!canOneWin([...up, ...startable].map(({state}) => state))) return undefined
  const [lineage, ...others] = groupByLineage([...up, ...startable])
  if (lineage === undefined) return undefined
  // A log that was not read is in no lineage.
  const isEachRead = lineage.members.length === up.length + startable.length
  return {up, startable, proven: lineage.proven && others.length === 0 && isEachRead, unread: []}
}

/**
 * The stopped servers in groups, to be started one after the other. If the servers that lack the latest entries are a quorum, the
 * first group is just enough for a quorum and has the latest log: without its vote, nobody is elected. In Raft's order of logs
 * the others lack nothing that was committed, but after old disks were restored they do.
 */
export function startGroups(
  voting: Configuration,
  {up, startable}: StoppedQuorum,
): readonly (readonly PlannerServer[])[] {
  const ranked = [...rankByEnd(startable)]
  const [best] = rankByEnd([...up, ...startable])
  const behind = [...up, ...startable].filter(({end}) => best !== undefined && compareEnds({end}, best) < 0)
  const all = voters(voting).length
  if (!hasQuorum(all, behind.length)) return [startable]
  const first = Math.max(1, quorumSize(all) - up.length)
  return [ranked.slice(0, first), ranked.slice(first)].filter(group => group.length > 0)
}

/** Compares the ends of two logs as Raft does. A log that was not read comes first. */
export const compareEnds = (a: Pick<PlannerServer, 'end'>, b: Pick<PlannerServer, 'end'>): number =>
  a.end === undefined || b.end === undefined
    ? Number(a.end !== undefined) - Number(b.end !== undefined)
    : compareLogEnds(a.end, b.end)
const rankByEnd = (servers: readonly PlannerServer[]): readonly PlannerServer[] =>
  [...servers].sort((a, b) => compareEnds(b, a))

/**
 * Whether a server that cannot be started with the others has entries that were committed and that a quorum of them lacks, as far
 * as snapshots tell.
 */
export function lackCommits(
  voting: Configuration,
  {up, startable}: StoppedQuorum,
  others: readonly PlannerServer[],
): boolean {
  const serving = [...up, ...startable]
  const committed = Math.max(0, ...others.map(server => server.committed))
  const behind = serving.filter(({end}) => end !== undefined && end.index < committed)
  return hasQuorum(voters(voting).length, behind.length)
}

/**
 * Plans to start servers that are only stopped. The new leader then removes the dead servers that the operator named.
 */
export function planStart(request: PlanRequest, before: Configuration, found: StoppedQuorum): PlanResult {
  const {cluster, intent, context} = request
  const serving = [...found.up, ...found.startable]
  const removals = removalsAfterStart(cluster, before, serving, intent)
  if (isRefusal(removals)) return removals
  const removedIds = new Set(removals.map(removal => String(removal.peer.id)))
  const staying: Configuration = {
    servers: before.servers.filter(server => !removedIds.has(String(server.id))),
  }
  const earlierLeavers =
    found.up.length > 0 ? [] : findEarlierLeavers(cluster, before, found.startable, intent)
  const after: Configuration = {servers: [...staying.servers, ...setOf(earlierLeavers).servers]}
  const hosts = [...serving, ...earlierLeavers].map(server => planHost(cluster, server, 'unchanged'))
  const names = listNames(found.startable.map(server => server.host))
  const all = voters(before).length
  const via = serving[0]
  const phases = (id: string): readonly Phase[] => {
    const list = new PhaseList()
    lockPhase(list, hosts)
    const started = [...found.up]
    for (const group of startGroups(before, found)) {
      started.push(...group)
      list.add(
        'start',
        group.map(server => startStep(server)),
      )
      list.add('join', joinSteps(cluster, started, group.filter(needsJoin)))
      list.add('verify', [
        awaitStep('', {is: 'leader', hosts: started.map(({host}) => host)}, LEADER_WITHIN_MS),
      ])
    }
    const everyone = serving.map(server => server.host)
    if (serving.length > 1 && serving.some(server => server.legacy)) awaitCommitPhase(list, everyone)
    if (via !== undefined)
      removalPhases(list, {id, removals, before, remaining: serving, via, cluster}, [], context)
    if (via !== undefined)
      rejoinOneByOne(list, cluster, {via, joined: serving, rest: earlierLeavers, servers: staying.servers})
    list.add('verify', [awaitStep('', {is: 'verified'}, VERIFIED_WITHIN_MS)])
    unlockPhase(list, hosts)
    return list.phases
  }
  const risks = [
    ...(found.proven ? [] : [lineageRisk(serving)]),
    ...(found.unread.length === 0 ? [] : [unreadLogRisk(found.unread.map(({host}) => host))]),
    ...serving.filter(({state}) => mayBeOutvoted(state, cluster.state.servers)).map(outvotedRisk),
    ...unseenServersRisk(cluster, found.startable, before),
  ]
  const isCertain = risks.length === 0
  const plan = assemblePlan(request, {
    method: 'start',
    reason: `${found.up.length} of ${all} voters ${found.up.length === 1 ? 'is' : 'are'} up and ${quorumSize(all)} are needed; ${names} ${found.startable.length === 1 ? 'is' : 'are'} only stopped${earlierLeaversText(earlierLeavers)}`,
    before,
    after,
    data: isCertain
      ? nothingLost('Nothing is lost: stopped servers start with their existing data.')
      : {
          kept: {all: false, upTo: undefined, why: 'Stopped servers start with their existing data.'},
          added: undefined,
          lost: 'unknown',
          sentences: ['Stopped servers start with their existing data.', ...risks.map(({text}) => text)],
        },
    hosts,
    ranking: ranking(serving),
    risks,
    checks: [
      `${names}: stopped, with data and a matching peer set`,
      ...deferredRemovalText(cluster, removals, intent),
    ],
    phases,
  })
  return {kind: 'plan', plan, saferOptions: []}
}

const earlierLeaversText = (left: readonly PlannerServer[]): string =>
  left.length === 0
    ? ''
    : `; ${listNames(left.map(server => server.host))} left earlier and ${left.length === 1 ? 'joins' : 'join'} again`

/**
 * Finds servers that belong to the cluster although its last peer set does not have them. If all servers left
 * gracefully, the peer sets of the last ones lack those that left first. If a startable server did not leave, there
 * are none: a server outside the peer set may have been removed for good.
 */
export function findEarlierLeavers(
  cluster: PlannerCluster,
  before: Configuration,
  startable: readonly PlannerServer[],
  intent: PeersFixIntent,
): readonly PlannerServer[] {
  const gracefully = (server: PlannerServer): boolean => valueOf(server.observed.serfSnapshot)?.left === true
  if (!startable.every(gracefully)) return []
  const targets = removalTargets(cluster, intent)
  const out = isRefusal(targets) ? [] : targets.map(target => target.server?.host)
  const contains = (set: Configuration, {id, address}: PlannerServer): boolean =>
    set.servers.some(
      peer => peer.id === id || (address !== undefined && isSameAddress(peer.address, address)),
    )
  return cluster.servers.filter(
    server =>
      server.reached &&
      server.running === 'no' &&
      !server.empty &&
      !server.legacy &&
      !server.replaced &&
      gracefully(server) &&
      server.id !== undefined &&
      server.address !== undefined &&
      !out.includes(server.host) &&
      !contains(before, server) &&
      loggedSets(server).some(set => contains(set, server)) &&
      checkManageable(server) === undefined &&
      checkUnmasked(server) === undefined &&
      groupByLineage([...startable, server]).length === 1,
  )
}

function removalsAfterStart(
  cluster: PlannerCluster,
  before: Configuration,
  serving: readonly PlannerServer[],
  intent: PeersFixIntent,
): readonly Removal[] | Refusal {
  const targets = removalTargets(cluster, intent)
  if (isRefusal(targets)) return targets
  const dead = targets.filter(target => target.server?.reached !== true && target.peer !== undefined)
  if (cluster.servers.some(server => server.legacy)) return []
  const upIds = new Set(serving.map(server => String(server.peer?.id)))
  return orderRemovals(cluster, before, dead, upIds)
}

/** Names the servers that this plan does not remove. That needs another plan, made when there is a leader. */
function deferredRemovalText(
  cluster: PlannerCluster,
  removals: readonly Removal[],
  intent: PeersFixIntent,
): readonly string[] {
  const targets = removalTargets(cluster, intent)
  if (isRefusal(targets)) return []
  const later = targets.filter(target => !removals.some(removal => sameTarget(removal.target, target)))
  if (later.length === 0) return []
  return [
    `${listNames(later.map(targetName))} ${later.length === 1 ? 'stays' : 'stay'} in the peer set for now; remove ${later.length === 1 ? 'it' : 'them'} when there is a leader`,
  ]
}
