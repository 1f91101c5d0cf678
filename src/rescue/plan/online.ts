import {productFor} from '../../products/registry.js'
import type {Configuration, Server} from '../../common/configuration.js'
import {voters} from '../../common/configuration.js'
import type {Condition, OpenRisk, PeersFixIntent, Phase, PlanResult} from './plan.js'
import type {PlanHost} from '../../hosts/actions/plan-host.js'
import {hasQuorum, quorumSize} from '../../common/quorum.js'
import {valueOf} from '../../common/reading.js'
import {listNames} from '../../common/text.js'
import {SERVICE_MANAGERS} from '../../hosts/services/registry.js'
import {apiAccessHint, apiProblem} from '../cluster/api-access.js'
import {isMember} from '../cluster/gossip-member.js'
import type {VoterStatus} from '../cluster/voter-status.js'
import {assemblePlan} from './assemble.js'
import type {PlanContext, PlanRequest} from './context.js'
import {nothingLost} from './data-statement.js'
import {findUnfencedServers, excludedRecordStep} from './unfenced.js'
import {checkFenceable, checkManageable, checkUnmasked, deadHost, planHost, startsAtBoot} from './hosts.js'
import {reasonForSigkill} from './recovery-phases.js'
import {deadUncheckedRisk} from './recovery-risks.js'
import type {Refusal, Target} from './select.js'
import {isRefusal, refuse, selectAll, targetName, wordFor} from './select.js'
import type {PlannerServer, PlannerCluster} from './planner-cluster.js'
import {
  answers,
  findServer,
  leaderName,
  leads,
  membersSeen,
  votersUp,
  serverNearLeader,
} from './planner-cluster.js'
import type {StepDraft} from './steps.js'
import {
  PhaseList,
  awaitStep,
  stoppedConditions,
  stopPhases,
  fencePhase,
  lockPhase,
  unlockPhase,
} from './steps.js'
import {checkStoresKept} from './stores-kept.js'

const CHANGED_WITHIN_MS = 30_000
/**
 * After a force-leave, the reconcile loop of the leader removes the peer within a minute (Consul
 * agent/consul/leader.go).
 */
const RECONCILED_WITHIN_MS = 90_000
const LEADER_WITHIN_MS = 60_000
const VERIFIED_WITHIN_MS = 150_000

/** A server to remove, and how quorate asks the leader to remove it. */
export interface Removal {
  readonly target: Target
  readonly peer: Server
  /** The server, if it was reached. The plan stops and fences it, so that the leader does not add it again (S11). */
  readonly live: PlannerServer | undefined
  readonly how: 'operator-api' | 'force-leave'
  /** The name of the server in gossip, which the plan makes it leave. Undefined if gossip need not forget it. */
  readonly node: string | undefined
}

/** How Consul up to 0.6 can remove a dead server from the peer set while there is a leader. */
export type LegacyRemoval =
  {readonly kind: 'force-leave'; readonly node: string} | {readonly kind: 'live-list'}

/**
 * Consul up to 0.6 has no command to remove a peer. If gossip reports the server as failed, a force-leave makes the
 * leader remove it. If gossip does not know the server or reports that it left, only an edit of peers.json removes it.
 */
export function legacyRemoval(cluster: PlannerCluster, peer: Server): LegacyRemoval {
  const known = membersSeen(cluster).find(({member}) => isMember(member, peer) && member.status === 'failed')
  return known === undefined ? {kind: 'live-list'} : {kind: 'force-leave', node: known.member.name}
}

/** IDs of the voters that certainly take part, and of the leader. */
export function upVoterIds(cluster: PlannerCluster, before: Configuration): ReadonlySet<string> {
  const leader = before.servers.find(({address}) => address === cluster.leader.address)
  const up = votersUp(cluster, before).map(server => String(server.peer?.id))
  return new Set(leader === undefined ? up : [...up, String(leader.id)])
}

/**
 * Turns targets into removals, in a safe order: servers that are not running come first, the leader comes last. Refuses if
 * the servers that are up would not be a quorum after any removal.
 */
export function orderRemovals(
  cluster: PlannerCluster,
  before: Configuration,
  targets: readonly Target[],
  upIds: ReadonlySet<string>,
): readonly Removal[] | Refusal {
  const removals: Removal[] = []
  for (const target of targets) {
    const removal = removalOf(cluster, target)
    if (isRefusal(removal)) return removal
    removals.push(removal)
  }
  const place = ({live}: Removal): number =>
    live === undefined ? 0 : live.running !== 'yes' ? 1 : leads(cluster, live) ? 3 : 2
  const inOrder = [...removals].sort((a, b) => place(a) - place(b))
  const removed = inOrder.flatMap(({live}) => live?.host ?? [])
  const lastCopy = removed.length === 0 ? undefined : checkStoresKept(cluster, removed)
  return lastCopy ?? checkQuorumKept(cluster, before, inOrder, upIds, canLeave) ?? inOrder
}

/** Whether a server can end by itself and stay down. Up to Consul 0.6, the last server would not elect itself. */
function canLeave({live}: Removal): boolean {
  const service = live === undefined || live.legacy ? undefined : valueOf(live.observed.service)
  return service !== undefined && SERVICE_MANAGERS[service.manager].blocksRestarts === true
}

/** Refuses a plan that removes several servers that were reached. Each of them needs a healthy cluster. */
export function checkOneLive(cluster: PlannerCluster, removals: readonly Removal[]): Refusal | undefined {
  const live = removals.filter(removal => removal.live !== undefined).map(({target}) => target)
  if (live.length < 2) return undefined
  return refuse(
    'BREAKS_QUORUM',
    `${listNames(live.map(targetName))} still answer. Remove them one at a time.`,
    live.map(target => ({
      why: `Remove ${targetName(target)} alone`,
      run: ['peers', 'fix', '--remove', wordFor(cluster, target)],
    })),
  )
}

function removalOf(cluster: PlannerCluster, target: Target): Removal | Refusal {
  const {peer, server} = target
  const name = targetName(target)
  if (peer === undefined)
    return refuse('UNKNOWN_SERVER', `${name} is not in the peer set.`, [
      {why: 'List the servers', run: ['peers', 'list']},
    ])
  const live = server?.reached === true ? server : undefined
  const how = live === undefined ? answers(cluster, peer) : undefined
  if (how !== undefined)
    return refuse(
      'DEAD_BUT_ANSWERS',
      `${name} does not answer quorate, but ${how}. The leader would add it again.`,
      [{why: `Give quorate access to ${name}, or stop it first`}],
    )
  const way = legacyRemoval(cluster, peer)
  const node = way.kind === 'force-leave' ? way.node : undefined
  const legacy = cluster.servers.some(other => other.legacy)
  if (!legacy) return {target, peer, live, how: 'operator-api', node: live?.nodeName ?? node}
  return {target, peer, live, how: 'force-leave', node: node ?? server?.nodeName}
}

/** Refuses if the servers that are up would not be a quorum during or after any removal (S11). */
export function checkQuorumKept(
  cluster: PlannerCluster,
  before: Configuration,
  removals: readonly Removal[],
  upIds: ReadonlySet<string>,
  mayLeave: (removal: Removal) => boolean = () => false,
): Refusal | undefined {
  let all = voters(before)
  let up = all.filter(({id}) => upIds.has(String(id)))
  for (const removal of removals) {
    const {peer, target} = removal
    if (!all.some(({id}) => id === peer.id)) continue
    const name = targetName(target)
    const down = all.filter(server => !up.includes(server) && server.id !== peer.id)
    const othersUp = up.filter(({id}) => id !== peer.id)
    const leaves = all.length === 2 && up.length === 2 && mayLeave(removal)
    if (!leaves && othersUp.length < up.length && !hasQuorum(all.length, othersUp.length))
      return breaksQuorum(cluster, `Removing ${name}`, down, `with ${name} stopped, ${upOf(othersUp, all)}`)
    all = all.filter(({id}) => id !== peer.id)
    up = othersUp
    if (!hasQuorum(all.length, up.length))
      return breaksQuorum(cluster, `Removing ${name}`, down, `afterwards, ${upOf(up, all)}`)
  }
  return undefined
}

/** `1 of 3 voters is up and 2 are needed` */
export const upOf = (up: readonly Server[], all: readonly Server[]): string =>
  `${up.length} of ${all.length} voters ${up.length === 1 ? 'is' : 'are'} up and ${quorumSize(all.length)} are needed`

/** Refuses a change because too few voters would be up. `change` is what does it, such as `Removing server1`. */
export function breaksQuorum(
  cluster: PlannerCluster,
  change: string,
  down: readonly Server[],
  arithmetic: string,
): Refusal {
  const targets = down.map(peer => ({peer, server: findServer(cluster, peer)}))
  const statusOf = ({peer}: Target): VoterStatus =>
    cluster.state.voters.find(voter => voter.peer.id === peer?.id)?.status ?? 'unknown'
  // A server that runs can vote, even if quorate may not ask it.
  const unasked = targets.filter(target => target.server?.running === 'yes' && statusOf(target) === 'unknown')
  if (unasked.length > 0) {
    const names = listNames(unasked.map(targetName))
    const [problem] = unasked.flatMap(({server}) => (server && apiProblem(server.state)) ?? [])
    return refuse(
      'UNKNOWN_FACT',
      `${change} could lose the quorum: ${names} ${unasked.length === 1 ? 'runs' : 'run'}, but quorate could not find out whether ${unasked.length === 1 ? 'it votes' : 'they vote'}.`,
      [
        problem === undefined
          ? {why: 'Find out why', run: ['doctor']}
          : apiAccessHint(problem.kind, ['doctor']),
      ],
    )
  }
  const isSilent = targets.some(target => statusOf(target) === 'unknown')
  const [are, them, they] =
    down.length === 1
      ? [isSilent ? 'does not answer' : 'is down', 'it', 'it is']
      : [isSilent ? 'do not answer' : 'are down', 'them', 'they are']
  const names = listNames(targets.map(targetName))
  return refuse('BREAKS_QUORUM', `${change} would lose the quorum: ${arithmetic}.`, [
    down.length === 0
      ? {why: 'Add a server first'}
      : {
          why: `${names} ${are}. Bring ${them} back, or remove ${them} first if ${they} permanently lost`,
          run: ['remove-server', ...targets.map(target => wordFor(cluster, target))],
        },
  ])
}

/** Plans to remove servers through the leader. */
export function planOnline(
  request: PlanRequest,
  before: Configuration,
  removals: readonly Removal[],
): PlanResult {
  const {cluster, context} = request
  const noApi = removals.some(removal => removal.how === 'operator-api') && operatorApiMissing(cluster)
  if (noApi) return refuse('UNSUPPORTED_PRODUCT', 'This version cannot remove a peer through its leader.')
  for (const {live} of removals) {
    const refusal =
      live === undefined ? undefined : (checkManageable(live) ?? checkUnmasked(live) ?? checkFenceable(live))
    if (refusal !== undefined) return refusal
  }
  const removedIds = new Set(removals.map(removal => String(removal.peer.id)))
  const after: Configuration = {servers: before.servers.filter(server => !removedIds.has(String(server.id)))}
  const removedHosts = new Set(
    removals.flatMap(removal => (removal.live === undefined ? [] : [removal.live.host])),
  )
  // A server that does not follow the leader cannot show what the leader did, and does not count as up.
  const remaining = votersUp(cluster, before).filter(server => !removedHosts.has(server.host))
  const via = remaining.find(server => server === serverNearLeader(cluster)) ?? remaining[0]
  if (via === undefined)
    return refuse(
      'UNKNOWN_FACT',
      'quorate did not reach a running server through which it could ask the leader.',
    )
  const upAfter = voters(after).filter(server => remaining.some(other => other.peer?.id === server.id)).length
  const hosts: PlanHost[] = [
    ...remaining.map(server => planHost(cluster, server, 'unchanged')),
    ...removals.map(removal =>
      removal.live === undefined
        ? deadHost(cluster, removal.peer, removal.target.server)
        : planHost(cluster, removal.live, 'excluded'),
    ),
  ]
  const plan = assemblePlan(request, {
    method: 'online',
    reason: `there is a leader (${leaderName(cluster)}) that can remove servers`,
    before,
    after,
    data: nothingLost(
      'Nothing is lost: the cluster keeps or elects a leader through Raft, and no remaining log is changed.',
    ),
    hosts,
    risks: [...deadRisks(cluster, removals), ...onlineRisks(after, upAfter)],
    checks: onlineChecks(removals),
    phases: id => onlinePhases({id, removals, before, remaining, via, hosts, cluster}, context),
  })
  return {kind: 'plan', plan, saferOptions: []}
}

function operatorApiMissing(cluster: PlannerCluster): boolean {
  const product = productFor(cluster.fleet.product)
  return cluster.servers.some(({observed}) => product.hasPeerRemoval(valueOf(observed.version)) === false)
}

/** Without any list of gossip members, nothing shows whether the servers that were not reached are alive (S21). */
function deadRisks(cluster: PlannerCluster, removals: readonly Removal[]): readonly OpenRisk[] {
  const dead = removals.filter(({live}) => live === undefined)
  return dead.length === 0 || membersSeen(cluster).length > 0
    ? []
    : [deadUncheckedRisk(cluster.servers.filter(({running}) => running === 'yes'))]
}

function onlineRisks(after: Configuration, up: number): readonly OpenRisk[] {
  const tolerance = up - quorumSize(voters(after).length)
  if (tolerance > 0) return []
  const text = `${up} of ${voters(after).length} voters remain up. Losing one more loses the quorum.`
  return [{code: 'NO_FAULT_TOLERANCE', text, mustAccept: false}]
}

function onlineChecks(removals: readonly Removal[]): readonly string[] {
  return [
    removals.length === 1
      ? 'the plan removes 1 server, and the others are a quorum at every step'
      : `the plan removes ${removals.length} servers one at a time, dead servers first, and the others are a quorum at every step`,
    ...removals
      .filter(removal => removal.live !== undefined)
      .map(
        removal =>
          `quorate stops and fences ${targetName(removal.target)} first, so that the leader does not add it again`,
      ),
  ]
}

interface OnlineParts {
  readonly id: string
  readonly removals: readonly Removal[]
  readonly before: Configuration
  /** Running servers that stay in the peer set. */
  readonly remaining: readonly PlannerServer[]
  /** The server through which quorate asks the leader. */
  readonly via: PlannerServer
  readonly hosts: readonly PlanHost[]
  readonly cluster: PlannerCluster
}

function onlinePhases(parts: OnlineParts, context: PlanContext): readonly Phase[] {
  const list = new PhaseList()
  const fenced = parts.hosts.filter(host => host.role === 'excluded')
  const locked = parts.hosts.filter(host => host.role === 'excluded' || host.host === parts.via.host)
  lockPhase(list, locked)
  removalPhases(list, parts, fenced, context)
  list.add('verify', [awaitStep('', {is: 'verified'}, VERIFIED_WITHIN_MS)])
  // A removed server has no data that could harm the cluster, but a boot must not add it again.
  list.add(
    'start',
    fenced.flatMap(({host}) => {
      const removed = parts.removals.find(({live}) => live?.host === host)?.live
      const disable = {host, action: {do: 'disable-service'}, undo: 'enable'} as const
      return [
        ...(removed !== undefined && startsAtBoot(removed) === true ? [disable] : []),
        {host, action: {do: 'unblock-service'}, undo: 'block'} as const,
      ]
    }),
  )
  unlockPhase(list, locked)
  return list.phases
}

/**
 * Adds a `change` phase for each removal. A server that was reached is stopped and fenced immediately before its
 * removal. Dead servers cannot be fenced, so the remaining servers get a record of them (S2).
 */
export function removalPhases(
  list: PhaseList,
  parts: Omit<OnlineParts, 'id' | 'hosts'> & {readonly id: string},
  fenced: readonly PlanHost[],
  context: PlanContext,
): void {
  const names = parts.remaining.map(server => server.host)
  let servers = parts.before.servers
  for (const removal of parts.removals) {
    const host = fenced.find(host => host.host === removal.live?.host)
    const isOneOfTwo =
      voters({servers}).length === 2 && voters({servers}).some(({id}) => id === removal.peer.id)
    servers = servers.filter(server => server.id !== removal.peer.id)
    if (host !== undefined) {
      if (removal.live !== undefined && leads(parts.cluster, removal.live))
        list.add('change', [{host: host.host, action: {do: 'transfer-leader'}, undo: undefined}])
      // The other voter is no quorum until this one has left
      const leave: readonly StepDraft[] = [
        {
          host: host.host,
          action: {do: 'leave'},
          requires: [{is: 'leader', hosts: [...names, host.host]}],
          undo: 'start',
        },
        awaitStep(parts.via.host, {is: 'configuration', host: parts.via.host, servers}, CHANGED_WITHIN_MS),
      ]
      stopPhases(list, [host], () => reasonForSigkill(removal.live), isOneOfTwo ? leave : [])
      fencePhase(list, [host], stoppedConditions([host], []), parts.id)
    }
    const leading: readonly Condition[] = [{is: 'leader', hosts: names}]
    const withinMs = removal.how === 'force-leave' ? RECONCILED_WITHIN_MS : CHANGED_WITHIN_MS
    if (host !== undefined)
      list.add('verify', [awaitStep('', {is: 'leader', hosts: names}, LEADER_WITHIN_MS)])
    list.add('change', [
      {host: parts.via.host, ...removeAction(removal), requires: leading},
      ...(removal.how === 'operator-api' && removal.node !== undefined
        ? [{host: parts.via.host, action: {do: 'force-leave', node: removal.node} as const, undo: undefined}]
        : []),
      ...names.map(name => awaitStep(name, {is: 'configuration', host: name, servers}, withinMs)),
    ])
  }
  list.add('write', recordSteps(parts, context))
}

/** Writes the record of dead servers where quorate has root. The removal does not need it. */
function recordSteps(
  parts: Pick<OnlineParts, 'id' | 'removals' | 'before' | 'remaining' | 'cluster'>,
  context: PlanContext,
): readonly StepDraft[] {
  const dead = parts.removals
    .filter(removal => removal.live === undefined)
    .map(removal => deadHost(parts.cluster, removal.peer, removal.target.server))
  const excluded = findUnfencedServers(parts.cluster.fleet.cluster, parts.before, dead)
  if (excluded === undefined) return []
  return parts.remaining
    .filter(server => (valueOf(server.observed.reached)?.root ?? 'none') !== 'none')
    .map(server => excludedRecordStep(server.host, excluded, parts.id, context))
}

function removeAction(removal: Removal): Pick<StepDraft, 'action' | 'undo'> {
  const {peer} = removal
  if (removal.how === 'force-leave')
    return {
      action: {do: 'force-leave', node: removal.node ?? String(peer.address)},
      undo: 'add the server again without data',
    }
  const byId = String(peer.id) !== String(peer.address)
  return {
    action: {do: 'remove-peer', id: String(peer.id), address: String(peer.address), byId},
    undo: 'add the server again without data',
  }
}

/** Finds the servers that the operator wants to remove or declares dead. */
export function removalTargets(cluster: PlannerCluster, intent: PeersFixIntent): readonly Target[] | Refusal {
  return selectAll(cluster, [...intent.remove, ...intent.declaredDead])
}
