import type {Configuration} from '../../common/configuration.js'
import {voters} from '../../common/configuration.js'
import type {Hint} from '../../common/hint.js'
import {compareNames, listNames} from '../../common/text.js'
import {isSameAddress} from '../../formats/address-bytes.js'
import {apiAccessHint, apiProblem} from '../cluster/api-access.js'
import {countsRemovedVoters} from '../cluster/cluster-state.js'
import {hasDeletedStore} from '../cluster/deleted-store.js'
import {canEmptyVotersMislead} from '../cluster/empty-voters.js'
import {findQuorumSide} from '../cluster/quorum-side.js'
import {findOtherKeys} from '../cluster/gossip-keys.js'
import {unansweredText} from '../cluster/leader.js'
import {canRunTogether, groupByLineage} from '../cluster/lineages.js'
import type {FleetObservation} from '../observe/observation.js'
import type {PeersFixIntent, PlanResult} from './plan.js'
import {hasQuorum, quorumSize} from '../../common/quorum.js'
import {unsupportedText} from '../../products/registry.js'
import type {PlanContext, PlanRequest} from './context.js'
import {checkDuplicateHosts} from './reachability.js'
import {checkStartFailures, compareEnds, findStoppedQuorum, lackCommits, planStart} from './start.js'
import {findLastLeaver, planLastLeaver} from './last-leaver.js'
import {findMissingFromGossip, planJoin} from './join.js'
import {exportCommand, planKeepQuorum, planKeepSide} from './keep-side.js'
import {planLiveList} from './live-list.js'
import {timeOffline} from '../cluster/time-offline.js'
import {serversOfOtherCluster} from '../cluster/other-cluster.js'
import type {ServerState} from '../cluster/server-state.js'
import {mayLeadAnother} from '../cluster/sides.js'
import {checkOtherCauses} from './other-causes.js'
import {checkOneLive, legacyRemoval, orderRemovals, planOnline, removalTargets, upVoterIds} from './online.js'
import type {PeerSetBefore} from './peer-sets.js'
import {believedSet, peerSetBefore} from './peer-sets.js'
import {duplicateEntries, planReaddress} from './readdress.js'
import {planRecovery} from './recovery.js'
import {repeatChoices} from './repeat-choices.js'
import type {Refusal, Target} from './select.js'
import {isRefusal, refuse, select, selectAll} from './select.js'
import type {PlannerServer, PlannerCluster} from './planner-cluster.js'
import {hasUnreadLog, leaderName, plannerClusterOf, votersUp, serverNearLeader} from './planner-cluster.js'
import {rankSurvivors} from './survivors.js'

/**
 * Plans a change of the peer set by the least invasive method that works: nothing, starting stopped servers, a gossip
 * join, a removal through the leader, an edit of peers.json in Consul up to 0.6, the same peers.json for all survivors,
 * recovery of the best log alone. Refuses if a safety rule forbids the change (see ../SAFETY.md).
 */
export function planPeersFix(
  fleet: FleetObservation,
  intent: PeersFixIntent,
  context: PlanContext,
): PlanResult {
  const unsupported = unsupportedText(fleet.product)
  if (unsupported !== undefined) return refuse('UNSUPPORTED_PRODUCT', unsupported)
  const cluster = plannerClusterOf(fleet)
  const request = {cluster, intent, context}
  const duplicates = checkDuplicateHosts(cluster)
  if (duplicates !== undefined) return duplicates
  const words = [...intent.remove, ...intent.declaredDead, ...intent.keep]
  if (intent.readdress.length > 0 && words.length > 0)
    return refuse('MIXED_CHANGE', 'One plan cannot change addresses and remove servers.', [
      {why: 'Correct the addresses first. Remove servers when the cluster has a leader'},
    ])
  const known = selectAll(cluster, words)
  if (isRefusal(known)) {
    // If every peers.json is empty, only old log entries may name the server. The recovery reads them.
    if (cluster.leader.exists === 'yes' || !cluster.servers.some(server => server.legacy)) return known
  }
  const deleted = checkDeletedStores(cluster)
  if (deleted !== undefined) return deleted
  if (cluster.state.sides.length > 1) return repeatChoices(planKeepSide(request), cluster, intent)
  const quorumSide =
    intent.remove.length + intent.declaredDead.length === 0 ? findQuorumSide(cluster.state) : undefined
  if (quorumSide !== undefined) return repeatChoices(planKeepQuorum(request, quorumSide), cluster, intent)
  const removed = selectAll(cluster, [...intent.remove, ...intent.declaredDead])
  const unclear = checkLeaderKnown(cluster, isRefusal(removed) ? [] : removed, context)
  if (unclear !== undefined) return repeatChoices(unclear, cluster, intent)
  const result = cluster.leader.exists === 'yes' ? planWithLeader(request) : planWithoutLeader(request)
  return repeatChoices(result, cluster, intent)
}

/** Refuses if a running server may have the last copy of its data in a deleted file. No backup would include that file. */
function checkDeletedStores({state, leader}: PlannerCluster): Refusal | undefined {
  const found = state.servers.filter(hasDeletedStore)
  if (found.length === 0 || (leader.exists === 'yes' && state.sides.length < 2)) return undefined
  const names = listNames(found.map(({host}) => host))
  return refuse(
    'OTHER_CAUSE',
    `The log store of ${names} is no longer in the data directory. A stop would lose its data.`,
    [
      ...found.map(server => ({why: `Save the keys of ${server.host} in a file`, ...exportCommand(server)})),
      {why: `If possible, bring the other servers back. Otherwise stop ${names}, and run the command again`},
    ],
  )
}

/** Makes the plans for one intent from later observations. */
export const peersFixPlanner = (intent: PeersFixIntent) =>
  Object.assign(
    (fleet: FleetObservation, context: PlanContext): PlanResult => planPeersFix(fleet, intent, context),
    {comparesData: intent.lineage !== undefined},
  )

/**
 * Refuses if it is unknown whether there is a leader (S18). A server that the operator removes need not answer: the plan
 * stops it.
 */
function checkLeaderKnown(
  {leader, servers}: PlannerCluster,
  removed: readonly Target[],
  context: PlanContext,
): Refusal | undefined {
  if (leader.claimants.length > 1)
    return refuse(
      'LEADER_DISPUTED',
      `${listNames(leader.claimants.map(({host}) => host))} each report that they are the leader.`,
      [{why: 'An old leader notices its loss only after some seconds. Wait, then run the command again'}],
    )
  if (leader.exists !== 'unknown') return undefined
  if (leader.address !== undefined)
    return refuse('LEADER_DISPUTED', leader.doubt, [
      {why: 'Servers can report a dead leader for up to 15 s. Wait, then run the command again'},
    ])
  const open = servers.filter(
    server =>
      leader.unanswered.includes(server.state) &&
      !removed.some(target => target.server?.host === server.host),
  )
  if (open.length === 0) return undefined
  const names = open.map(({host}) => host)
  // Such a server waits for a while before it exits. Its API does not answer in that time.
  if (open.every(({observed}) => timeOffline(observed, context.nowMs)?.isRefused === true))
    return refuse(
      'OTHER_CAUSE',
      `${listNames(names)} ${names.length === 1 ? 'refuses' : 'refuse'} to start, because ${names.length === 1 ? 'it was' : 'they were'} away for too long (server_rejoin_age_max). The peer set is not the cause.`,
      [{why: 'See how to move server_metadata.json away. The data stays', run: ['doctor']}],
    )
  const off = open.filter(({state}) => apiProblem(state)?.kind === 'off').map(({host}) => host)
  if (off.length > 0)
    return refuse('LEADER_UNKNOWN', unansweredText(open.map(({state}) => state)), [
      {
        why: `The HTTP API of ${listNames(off)} is off. If the cluster does not work, stop ${off.length === 1 ? 'this server' : 'these servers'}: then quorate can read all that it needs`,
      },
    ])
  const problems = new Set(open.flatMap(({state}) => apiProblem(state)?.kind ?? []))
  const access = [...problems].map(kind => apiAccessHint(kind, ['peers', 'fix']))
  // A server whose certificate is refused works. Only one that gives no answer at all can hang.
  const mayHang = problems.size === 0 || problems.has('slow')
  const others = servers.filter(({host, reached, empty}) => reached && !empty && !names.includes(host))
  // The planner refuses to leave out the best log.
  const canLeaveOut =
    others.length > 0 && open.every(server => others.some(other => compareEnds(other, server) >= 0))
  return refuse('LEADER_UNKNOWN', unansweredText(open.map(({state}) => state)), [
    ...access,
    ...(mayHang ? [hangHint(names, canLeaveOut)] : []),
  ])
}

function hangHint(names: readonly string[], canLeaveOut: boolean): Hint {
  const [hang, them] = names.length === 1 ? ['hangs', 'it'] : ['hang', 'them']
  const why = `If ${listNames(names)} ${hang}, restart ${them}`
  if (!canLeaveOut) return {why}
  return {
    why: `${why}, or leave ${them} out`,
    run: ['peers', 'fix', ...names.flatMap(name => ['--remove', name])],
  }
}

/** Refuses if there may be a second cluster that quorate does not see. */
function refuseHiddenLeader(hidden: readonly ServerState[], leader: string): Refusal {
  const problems = new Set(hidden.flatMap(server => apiProblem(server)?.kind ?? []))
  const names = listNames(hidden.map(({host}) => host))
  return refuse(
    'LEADER_UNKNOWN',
    `${leader} is a leader, but ${names} may lead another cluster: ${hidden.length === 1 ? 'it has another peer set, and it' : 'they have another peer set, and they'} did not say.`,
    problems.size === 0
      ? [{why: 'Find out why', run: ['doctor']}]
      : [...problems].map(kind => apiAccessHint(kind, ['peers', 'fix'])),
  )
}

/** The peer set of the leader, or of a server that follows it. */
export function leaderSet(cluster: PlannerCluster): Configuration | undefined {
  const via = serverNearLeader(cluster)
  return via === undefined ? undefined : believedSet(via)
}

function planWithLeader(request: PlanRequest): PlanResult {
  const {cluster, intent} = request
  const otherCause = checkOtherCauses(cluster)
  if (otherCause !== undefined) return otherCause
  const before = leaderSet(cluster)
  if (before === undefined)
    return refuse('PEER_SET_UNKNOWN', 'There is a leader, but its peer set was not read.')
  const name = leaderName(cluster)
  if (intent.keep.length > 0 || intent.readdress.length > 0)
    return refuse('QUORUM_PRESENT', `${name} is the leader. Recovery is not needed and would be unsafe.`, [
      {why: 'To remove a server through the leader, name it', run: ['peers', 'fix', '--remove', 'SERVER']},
    ])
  const otherLineage = checkLineageOfLeader(cluster, intent)
  if (otherLineage !== undefined) return otherLineage
  const targets = removalTargets(cluster, intent)
  if (isRefusal(targets)) return targets
  const apart = serversOfOtherCluster(cluster.state.servers, cluster.leader).map(({host}) => host)
  if (apart.length > 0 && !targets.some(({peer}) => before.servers.some(({id}) => id === peer?.id)))
    return refuse(
      'UNRELATED_LOGS',
      `${listNames(apart)} and the leader ${name} belong to different clusters. quorate repairs one cluster at a time.`,
      [{why: 'Name only the servers of the cluster to repair', run: ['doctor', ...apart]}],
    )
  const hidden = mayLeadAnother(cluster.state.servers, cluster.leader).filter(
    server => !targets.some(target => target.server?.state === server),
  )
  if (hidden.length > 0) return refuseHiddenLeader(hidden, name)
  if (targets.length === 0) return planWithoutRemoval(request, before, name)
  const named = targets.filter(target => before.servers.some(server => server.id === target.peer?.id))
  if (named.length === 0)
    return {
      kind: 'nothing-to-do',
      why: `${name} is the leader, and its peer set does not contain the servers to remove.`,
    }
  const removals = orderRemovals(cluster, before, named, upVoterIds(cluster, before))
  if (isRefusal(removals)) return removals
  const several = checkOneLive(cluster, removals)
  if (several !== undefined) return several
  const needsFileEdit = removals.some(
    removal =>
      removal.how === 'force-leave' &&
      removal.live === undefined &&
      legacyRemoval(cluster, removal.peer).kind === 'live-list',
  )
  return needsFileEdit ? planLiveList(request, before, named) : planOnline(request, before, removals)
}

/**
 * Refuses to keep a log that the leader does not have. A server that follows this leader has lost a part of its own log, and
 * keeps the data of that part only until it stops. So its keys are saved first.
 */
function checkLineageOfLeader(cluster: PlannerCluster, {lineage}: PeersFixIntent): Refusal | undefined {
  const chosen = lineage === undefined ? undefined : select(cluster, lineage)
  if (chosen === undefined || isRefusal(chosen)) return chosen
  const {server: kept} = chosen
  const leader = serverNearLeader(cluster)
  if (kept === undefined || leader === undefined || canRunTogether([kept.state, leader.state], []) !== 'no')
    return undefined
  const others = cluster.servers.filter(
    ({running, state}) => running === 'yes' && canRunTogether([kept.state, state], []) === 'no',
  )
  const stopOthers: Hint = {
    why: `To give up the data of that cluster, stop ${listNames(others.map(({host}) => host))}, and keep the log of ${kept.host}`,
    run: ['peers', 'fix', '--lineage', kept.host],
  }
  return refuse(
    'QUORUM_PRESENT',
    `${leaderName(cluster)} is the leader, and its cluster does not have the log of ${kept.host}.`,
    [
      {
        why: `Save the keys of ${kept.host} before any server stops. Then import them into the cluster`,
        ...exportCommand(kept.state),
      },
      ...(kept.state.namedLeader === cluster.leader.address ? [] : [stopOthers]),
    ],
  )
}

function planWithoutRemoval(request: PlanRequest, before: Configuration, leader: string): PlanResult {
  const {cluster} = request
  const notInGossip = findMissingFromGossip(cluster, before)
  const withOtherKey = findOtherKeys(cluster.state.servers).servers
  const unableToJoin = notInGossip.filter(({state}) => withOtherKey.includes(state)).map(({host}) => host)
  if (unableToJoin.length > 0)
    return refuse(
      'OTHER_CAUSE',
      `${listNames(unableToJoin)} cannot join the other servers, because the gossip keys differ.`,
      [{why: 'Give all servers the same primary key. doctor shows which one differs', run: ['doctor']}],
    )
  if (notInGossip.length > 0) return planJoin(request, before, notInGossip)
  const up = votersUp(cluster, before).length
  const all = voters(before).length
  const count = hasQuorum(all, up)
    ? `${up} of ${all} voters are up and ${quorumSize(all)} are needed.`
    : `It has a quorum, but quorate sees only ${up} of ${all} voters.`
  return {kind: 'nothing-to-do', why: `${leader} is the leader. ${count}`}
}

function planWithoutLeader(request: PlanRequest): PlanResult {
  const {cluster, intent} = request
  if (intent.readdress.length > 0) {
    const remove = duplicateEntries(cluster, intent)
    return remove.length === intent.readdress.length
      ? planWithoutLeader({...request, intent: {...intent, readdress: [], remove}})
      : planReaddress(request)
  }
  const last = findLastLeaver(cluster)
  if (last !== undefined) return planLastLeaver(request, last)
  const known = bestSet(cluster)
  if (known === undefined) return planRecovery(request)
  const before = known.configuration
  const targets = removalTargets(cluster, intent)
  const leaveOut = new Set<string>()
  if (!isRefusal(targets))
    for (const target of targets) if (target.server !== undefined) leaveOut.add(target.server.host)
  if (intent.keep.length === 0 && (known.agreed || isOneLineage(cluster, leaveOut))) {
    // One that runs brings its data into the cluster.
    const unread = cluster.servers.filter(
      server =>
        hasUnreadLog(server) && !leaveOut.has(server.host) && (server.running === 'yes' || !known.agreed),
    )
    const found = findStoppedQuorum(cluster, before, leaveOut)
    // Another server can have writes that these lack. Then the operator chooses, or excludes that server.
    const serving = [...(found?.up ?? []), ...(found?.startable ?? [])].map(({state}) => state)
    const together = canRunTogether(serving, cluster.state.servers)
    const others = cluster.servers.filter(
      server =>
        server.reached && !server.empty && !leaveOut.has(server.host) && !serving.includes(server.state),
    )
    const canStart = together !== 'no' && !canEmptyVotersMislead(cluster.state.servers, serving, before)
    if (found !== undefined && canStart && !lackCommits(before, found, others))
      return planStart(request, before, {...found, proven: found.proven && together === 'yes', unread})
  }
  const otherCause =
    checkOtherCauses(cluster) ??
    checkStartFailures(cluster, before, leaveOut) ??
    quorumWithoutLeader(cluster, before, leaveOut)
  return otherCause ?? planRecovery(request)
}

/**
 * Whether all logs that were read have one lineage. Then a start is safe even if their peer sets differ, because Raft elects the
 * best log. In Consul up to 0.6 the peer sets are not in the log, so this does not show which one is right.
 */
function isOneLineage({servers}: PlannerCluster, leaveOut: ReadonlySet<string>): boolean {
  const withData = servers.filter(({host, reached, empty}) => reached && !empty && !leaveOut.has(host))
  return withData.every(({legacy}) => !legacy) && groupByLineage(withData).length === 1
}

function bestSet(cluster: PlannerCluster): PeerSetBefore | undefined {
  const holders = cluster.servers.filter(server => server.reached && !server.empty)
  return peerSetBefore(rankSurvivors(holders).map(survivor => survivor.server))
}

/**
 * Refuses if enough voters run with data and the right peer set, but there is no leader (S15). Something else prevents
 * an election, and peers.json would not help.
 */
function quorumWithoutLeader(
  cluster: PlannerCluster,
  before: Configuration,
  leaveOut: ReadonlySet<string>,
): PlanResult | undefined {
  const up = votersUp(cluster, before)
  // Such a server runs, but did not say whether it takes part. If it hangs, a restart is the cure.
  const unanswered = cluster.servers.filter(
    ({state, running}) => running === 'yes' && cluster.leader.unanswered.includes(state),
  )
  const usable = [...up, ...unanswered].filter(
    server =>
      !server.otherId &&
      !leaveOut.has(server.host) &&
      hasSamePeers(server, before) &&
      voters(before).some(({id}) => id === server.peer?.id),
  )
  const all = voters(before).length
  if (!hasQuorum(all, usable.length) || countsRemovedVoters(cluster.state)) return undefined
  const silent = usable.filter(server => !up.includes(server)).map(({host}) => host)
  const moved = usable
    .filter(
      ({peer, address}) =>
        peer !== undefined && address !== undefined && !isSameAddress(peer.address, address),
    )
    .sort((a, b) => compareNames(a.host, b.host))
  if (moved.length > 0)
    return refuse(
      'OTHER_CAUSE',
      `${usable.length} of ${all} voters are running, but the peer set has old addresses for ${listNames(moved.map(server => server.host))}.`,
      [
        {
          why: `Correct the ${moved.length === 1 ? 'address' : 'addresses'} in the peer set`,
          run: [
            'peers',
            'fix',
            ...moved.flatMap(server => [
              '--readdress',
              `${server.peer?.address ?? ''}=${server.address ?? ''}`,
            ]),
          ],
        },
      ],
    )
  return refuse(
    'OTHER_CAUSE',
    `${usable.length} of ${all} voters run with their data and the same peer set, which is a quorum (${quorumSize(all)}), but none is the leader. ` +
      'The peer set is not the cause.',
    [
      ...(silent.length === 0 ? [] : [hangHint(silent, true)]),
      {why: 'Find out whether network, TLS, gossip or settings keep them apart', run: ['doctor']},
    ],
  )
}

/** Whether the server's own peer set contains every other server of `before`. */
function hasSamePeers(state: PlannerServer, before: Configuration): boolean {
  const set = believedSet(state)
  if (set === undefined) return false
  const ids = new Set(set.servers.map(server => String(server.id)))
  return before.servers.every(server => ids.has(String(server.id)) || server.id === state.peer?.id)
}
