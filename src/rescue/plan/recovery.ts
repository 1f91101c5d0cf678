import type {Lineage} from '../cluster/lineages.js'
import {groupByLineage} from '../cluster/lineages.js'
import {listNames} from '../../common/text.js'
import {noLogsText} from '../cluster/log-text.js'
import {usesNodeId} from '../cluster/server-state.js'
import {isIpAddress} from '../../formats/address.js'
import type {Configuration, Server} from '../../common/configuration.js'
import {voters} from '../../common/configuration.js'
import type {LogEnd} from '../../common/ids.js'
import type {SaferOption, OpenRisk, PeersFixIntent, Plan, PlanResult} from './plan.js'
import {quorumSize} from '../../common/quorum.js'
import {assemblePlan} from './assemble.js'
import type {PlanRequest} from './context.js'
import type {RecoveryDecision} from './recovery-decision.js'
import {checkAllDeclared, declare} from './declarations.js'
import {findUnfencedServers} from './unfenced.js'
import {checkFenceable, checkManageable, checkUnmasked, checkWritable, deadHost, planHost} from './hosts.js'
import type {PeerSetBefore} from './peer-sets.js'
import {peerSetBefore} from './peer-sets.js'
import type {AddressesById, NewPeersJson} from './recovery-peers-json.js'
import {bootstrapOnce, checkRejoin, makePeersJson} from './recovery-peers-json.js'
import {runsOutside, withFormerPeers} from './outside-servers.js'
import {recoveryChecks, recoveryRisks} from './recovery-risks.js'
import type {RecoveryServer, RecoveryShape} from './recovery-phases.js'
import {recoveryPhases} from './recovery-phases.js'
import type {Refusal} from './select.js'
import {isRefusal, refuse, select, selectLog, targetName} from './select.js'
import type {PlannerServer, PlannerCluster} from './planner-cluster.js'
import {hasUnreadLog, withOnlyPeers} from './planner-cluster.js'
import {findEarlierLeavers} from './start.js'
import {chooseStrategy} from './strategy.js'
import type {RankedSurvivor} from './survivors.js'
import {survivorLog, rankSurvivors} from './survivors.js'
import {betterLogs, stateData} from './recovery-data.js'

/** Plans a recovery without the lost servers, for a cluster without a leader. */
export function planRecovery(
  request: PlanRequest,
  options: {readonly why: string; readonly newAddresses?: AddressesById} = {why: ''},
): PlanResult {
  const {cluster, intent} = request
  // Before the operator chooses between logs, it must be clear which servers are dead.
  const declared = declare(cluster, intent)
  if (isRefusal(declared) && declared.code === 'DEAD_BUT_ANSWERS') return declared
  const lineage = chooseLineage(cluster, intent)
  if (isRefusal(lineage)) return lineage
  const best = rankSurvivors(lineage.members)
  const before = peerSetBefore(best.map(survivor => survivor.server))
  if (before === undefined) return peerSetUnknown(cluster, best)
  const scoped = withOnlyPeers(cluster, scopeOf(before))
  const decision = decide(scoped, before, intent, lineage)
  if (isRefusal(decision)) return decision
  return checkAndMakePlan({...request, cluster: scoped}, decision, options)
}

const scopeOf = (before: PeerSetBefore): readonly Server[] => [
  ...before.configuration.servers,
  ...(before.agreed ? [] : before.others.flatMap(set => set.servers)),
]

const NONE_REMAINS = 'None of the servers that would remain has a log.'

function peerSetUnknown(cluster: PlannerCluster, ranked: readonly RankedSurvivor[]): Refusal {
  const best = ranked[0]
  const unread = cluster.servers.find(hasUnreadLog)
  const refusal = best === undefined && unread !== undefined ? checkWritable(unread) : undefined
  // No other server has a log, so it does not help to leave this one out.
  if (refusal !== undefined) return refuse(refusal.code, refusal.why)
  if (best === undefined && cluster.servers.some(({reached, end}) => reached && (end?.index ?? 0) > 0))
    return refuse('NO_SURVIVOR', NONE_REMAINS)
  if (best === undefined)
    return refuse(
      'NO_SURVIVOR',
      `None of the servers that were reached has a log. ${noLogsText(cluster.servers.map(server => server.observed))}`.trim(),
      [{why: 'See what is wrong with the servers', run: ['doctor']}],
    )
  const why = best.server.disk.problems.join(' ')
  return refuse(
    'PEER_SET_UNKNOWN',
    `The peer set of ${best.server.host} is unknown, and it has the best log. ${why}`.trim(),
  )
}

interface ChosenLineage {
  readonly proven: boolean
  readonly members: readonly PlannerServer[]
  /** Servers with an unrelated log. */
  readonly unrelated: readonly PlannerServer[]
}

/** The servers of the only lineage, or of the lineage that the operator chose. */
function chooseLineage(cluster: PlannerCluster, intent: PeersFixIntent): ChosenLineage | Refusal {
  const out = removedServers(cluster, intent)
  if (isRefusal(out)) return out
  const reached = cluster.servers.filter(server => server.reached && !out.includes(server))
  const groups = groupByLineage(reached)
  const [first, ...rest] = groups
  if (first === undefined) return {proven: true, members: [], unrelated: []}
  if (rest.length === 0) return {proven: first.proven, members: first.members, unrelated: []}
  if (intent.lineage === undefined) return refuseUnrelatedLogs(groups)
  const chosen = selectLog(cluster, intent.lineage)
  if (isRefusal(chosen)) return chosen
  const group = groups.find(lineage => lineage.members.some(member => member.host === chosen.server?.host))
  if (group === undefined)
    return refuse('UNKNOWN_SERVER', `${targetName(chosen)} has no log, so it has no lineage to keep.`)
  const unrelated = groups.filter(lineage => lineage !== group).flatMap(lineage => lineage.members)
  return {proven: group.proven, members: group.members, unrelated}
}

function removedServers(cluster: PlannerCluster, intent: PeersFixIntent): readonly PlannerServer[] | Refusal {
  const found: PlannerServer[] = []
  for (const word of [...intent.remove, ...intent.declaredDead]) {
    const target = select(cluster, word)
    if (isRefusal(target)) return target
    if (target.server !== undefined) found.push(target.server)
  }
  return found
}

function refuseUnrelatedLogs(groups: readonly Lineage<PlannerServer>[]): Refusal {
  const lines = groups.map(group => {
    const [best] = rankSurvivors(group.members)
    const end = best === undefined ? 'unknown' : `index ${best.end.index}, term ${best.end.term}`
    const apart = group.reason === undefined ? '' : ` (${group.reason})`
    return `${listNames(group.members.map(server => server.host))}: last entry ${end}${apart}`
  })
  const hints = groups.map(group => {
    const host = group.members[0]?.host ?? ''
    return {why: `Keep the log of ${host}`, run: ['peers', 'fix', '--lineage', host]}
  })
  const isCertain = groups.slice(1).every(({isCertain}) => isCertain)
  return refuse(
    'UNRELATED_LOGS',
    `The servers have ${groups.length} ${isCertain ? 'unrelated logs' : 'logs that may be unrelated'}. ${lines.join('; ')}.`,
    hints,
  )
}

function decide(
  cluster: PlannerCluster,
  before: PeerSetBefore,
  intent: PeersFixIntent,
  lineage: ChosenLineage,
): RecoveryDecision | Refusal {
  const declared = declare(cluster, intent)
  if (isRefusal(declared)) return declared
  const open = checkAllDeclared(cluster, before.configuration, declared)
  if (open !== undefined) return open
  const inLineage = (server: PlannerServer): boolean =>
    lineage.members.some(member => member.host === server.host)
  // They need not be in the peer set, but theirs can name the survivors. So they are fenced in any case (S1).
  const unrelated = cluster.servers.filter(({host}) => lineage.unrelated.some(member => member.host === host))
  const unreadable = declared.kept.find(server => !server.empty && server.end === undefined)
  if (unreadable !== undefined)
    return checkWritable(unreadable) ?? refuse('UNKNOWN_FACT', `The log of ${unreadable.host} was not read.`)
  const empty = declared.kept.filter(server => server.empty)
  const keptByName = empty.find(server => intent.keep.length > 0 && server.reached)
  if (keptByName !== undefined)
    return refuse('EMPTY_SURVIVOR', `Cannot keep ${keptByName.host}: it has no log.`, [
      {why: `Leave ${keptByName.host} out of --keep. It joins again without data after the recovery`},
    ])
  const formerPeers = cluster.servers.filter(server => server.peer === undefined && inLineage(server))
  const related = withFormerPeers(declared.kept.filter(inLineage), formerPeers, declared)
  const ranked = rankSurvivors(related)
  const best = ranked[0]
  if (best === undefined) return refuse('NO_SURVIVOR', NONE_REMAINS)
  const givenUp = betterLogs(declared, best)
  if (isRefusal(givenUp)) return givenUp
  const strategy = chooseStrategy(ranked.flatMap(survivor => survivorLog(survivor.server) ?? []))
  const alone = strategy.kind === 'best-log-alone'
  const survivors = alone ? [best.server] : ranked.map(survivor => survivor.server)
  const excluded = [
    ...declared.excluded.map(target => ({target, rejoins: false, why: 'named by the operator'})),
    ...related
      .filter(server => !survivors.includes(server))
      .map(server => ({target: {peer: server.peer, server}, rejoins: true, why: strategy.why})),
    ...empty.map(server => ({target: {peer: server.peer, server}, rejoins: true, why: 'it has no log'})),
    ...findEarlierLeavers(cluster, before.configuration, related, intent)
      .filter(
        server =>
          intent.keep.length === 0 && inLineage(server) && ![...related, ...declared.kept].includes(server),
      )
      .map(server => ({target: {peer: server.peer, server}, rejoins: true, why: 'it left earlier'})),
    ...unrelated.map(server => ({
      target: {peer: server.peer, server},
      rejoins: true,
      why: 'it has an unrelated log',
    })),
  ]
  const placed = new Set(
    [...related, ...excluded.flatMap(({target}) => target.server ?? [])].map(({host}) => host),
  )
  // The new leader adds every server that its gossip sees, with whatever data it has.
  const outside = cluster.servers.filter(server => !placed.has(server.host) && runsOutside(server))
  excluded.push(
    ...outside.map(server => ({
      target: {peer: server.peer, server},
      // One with data was removed earlier. One without is new.
      rejoins: server.empty,
      why: 'it runs outside the peer set',
    })),
  )
  const data = stateData({before, declared, ranked, best, unrelated})
  const uncheckedDead =
    declared.dead.length === 0
      ? []
      : related.filter(({running, state}) => running !== 'no' && state.members === undefined)
  return {
    ...{before, declared, ranked, strategy, survivors, excluded, data, givenUp},
    proven: lineage.proven,
    uncheckedDead,
    unreadOthers: cluster.servers.filter(
      server =>
        hasUnreadLog(server) &&
        !declared.kept.includes(server) &&
        !excluded.some(({target}) => target.server?.host === server.host),
    ),
  }
}

function checkAndMakePlan(
  request: PlanRequest,
  decision: RecoveryDecision,
  options: {readonly why: string; readonly newAddresses?: AddressesById},
): PlanResult {
  const {cluster} = request
  for (const server of decision.survivors) {
    const refusal = checkManageable(server) ?? checkUnmasked(server) ?? checkWritable(server)
    if (refusal !== undefined) return refusal
  }
  for (const {target, rejoins} of decision.excluded) {
    if (target.server === undefined) continue
    const refusal =
      checkManageable(target.server) ??
      checkUnmasked(target.server) ??
      checkFenceable(target.server) ??
      (rejoins ? checkRejoin(target.server) : undefined)
    if (refusal !== undefined) return refusal
  }
  const file = makePeersJson(cluster, decision.survivors, options.newAddresses)
  if (isRefusal(file)) return file
  const once = bootstrapOnce(decision.survivors, file)
  if (typeof once === 'object') return once
  const plan = makePlan(request, decision, file, options)
  return {kind: 'plan', plan, saferOptions: saferOptions(decision)}
}

/** If enough dead servers return with their data, nothing is lost. The operator sees this first. */
function saferOptions(decision: RecoveryDecision): readonly SaferOption[] {
  const all = voters(decision.before.configuration)
  const isVoter = (id: string | undefined): boolean => all.some(server => String(server.id) === id)
  const kept = decision.ranked.filter(survivor => isVoter(survivor.server.peer?.id)).length
  const missing = quorumSize(all.length) - kept
  const dead = decision.declared.dead.filter(target => isVoter(target.peer?.id))
  if (missing <= 0 || dead.length < missing || !decision.before.agreed) return []
  const names = listNames(dead.map(targetName))
  const title =
    dead.length === missing
      ? `bring back ${names} with ${missing === 1 ? 'its' : 'their'} data, and nothing is lost`
      : `bring back ${missing} of ${names} with ${missing === 1 ? 'its' : 'their'} data, and nothing is lost`
  return [{title, risk: 'availability', commands: []}]
}

function makePlan(
  request: PlanRequest,
  decision: RecoveryDecision,
  file: NewPeersJson,
  options: {readonly why: string; readonly newAddresses?: AddressesById},
): Plan {
  const {cluster, context} = request
  const entryFor = (place: number): Server | undefined => file.configuration.servers[place]
  const survivors: RecoveryServer[] = decision.survivors.map((server, place) => ({
    server,
    host: planHost(cluster, server, 'survivor', {entry: entryFor(place)}),
  }))
  const excluded: RecoveryServer[] = decision.excluded.flatMap(({target, rejoins}) =>
    target.server === undefined
      ? []
      : [{server: target.server, host: planHost(cluster, target.server, 'excluded', {rejoins})}],
  )
  const dead = decision.declared.dead.flatMap(target =>
    target.peer === undefined ? [] : [deadHost(cluster, target.peer, target.server)],
  )
  const after = afterRejoin(file.configuration, excluded)
  const shape: Omit<RecoveryShape, 'plan'> = {
    survivors,
    excluded,
    configuration: file.configuration,
    fileText: file.text,
    legacy: file.dialect === 'live-list',
    bootstrapOnce: bootstrapOnce(decision.survivors, file) === 'write',
    needsPeersInfo: file.dialect !== 'live-list',
    unfenced: findUnfencedServers(cluster.fleet.cluster, decision.before.configuration, dead),
  }
  const risks: readonly OpenRisk[] = recoveryRisks({
    decision,
    after,
    promoted: file.promoted,
    hostNames: file.configuration.servers
      .map(peer => String(peer.address))
      .filter(address => !isNumeric(address)),
  })
  return assemblePlan(request, {
    method: decision.strategy.kind === 'same-file' ? 'peers-json' : 'best-log-alone',
    reason: methodReason(decision, options.why),
    before: decision.before.configuration,
    after,
    data: decision.data,
    hosts: [...survivors.map(server => server.host), ...excluded.map(server => server.host), ...dead],
    ranking: rankingOf(decision),
    risks,
    checks: recoveryChecks({decision, dialect: file.dialect, survivors}),
    phases: plan => recoveryPhases({...shape, plan}, context),
  })
}

const isNumeric = (address: string): boolean =>
  isIpAddress(address.replace(/:\d+$/, '').replace(/^\[|\]$/g, ''))

function rankingOf(decision: RecoveryDecision): Plan['ranking'] {
  return decision.ranked.map(({server, end, reason}): {host: string; end: LogEnd; reason: string} => ({
    host: server.host,
    end,
    reason,
  }))
}

/**
 * Why servers do not find themselves in the peer set, if it names them by address: since an upgrade to Raft protocol 3 they
 * look for their node ID, or they spell the address in another way. Undefined if they find themselves.
 */
function otherIdsText({survivors}: RecoveryDecision): string | undefined {
  const concerned = survivors.filter(({otherId, replaced}) => otherId && !replaced)
  if (concerned.length === 0) return undefined
  return concerned.some(({state}) => usesNodeId(state) !== false)
    ? 'the peer set names the servers by address, but since the upgrade to Raft protocol 3 they look for their node IDs, so none starts an election'
    : `the peer set writes the address of ${listNames(concerned.map(({host}) => host))} differently than the server does, so the server does not find itself and starts no election`
}

function methodReason(decision: RecoveryDecision, why: string): string {
  const otherIds = otherIdsText(decision)
  if (otherIds !== undefined) return otherIds
  const all = voters(decision.before.configuration)
  const needed = quorumSize(all.length)
  const kept = all.filter(server =>
    decision.ranked.some(survivor => survivor.server.peer?.id === server.id),
  ).length
  const lost =
    decision.before.allLeft === true
      ? `all servers left gracefully and have an empty peers.json, so none starts an election; ${kept} of ${all.length} voters ${kept === 1 ? 'remains' : 'remain'}, including the first that left`
      : `there is no leader: ${kept} of ${all.length} voters ${kept === 1 ? 'remains' : 'remain'} and ${needed} are needed`
  const reason = why === '' ? lost : why
  return decision.strategy.kind === 'same-file' ? reason : `${reason}; ${decision.strategy.why}`
}

function afterRejoin(configuration: Configuration, excluded: readonly RecoveryServer[]): Configuration {
  const back = excluded.flatMap(({server, host}) => {
    if (!host.rejoins || server.id === undefined || server.address === undefined) return []
    return [
      {
        id: server.id,
        address: server.address,
        suffrage: server.peer?.suffrage ?? ('voter' as const),
      },
    ]
  })
  return {servers: [...configuration.servers, ...back]}
}
