import {compareNames} from '../../common/text.js'
import type {FleetObservation} from '../observe/observation.js'
import type {PlanContext} from './context.js'
import {orderRemovals, upVoterIds} from './online.js'
import {leaderSet, planPeersFix} from './peers-fix.js'
import type {Method, Plan, PlanResult} from './plan.js'
import type {PlannerCluster} from './planner-cluster.js'
import {findServer, plannerClusterOf} from './planner-cluster.js'
import type {Refusal} from './select.js'
import {isRefusal, refuse, sameTarget, select, selectAll, targetName, wordFor} from './select.js'

/** Methods that need a leader and keep all data. */
const throughLeader: ReadonlySet<Method> = new Set<Method>(['online', 'live-list'])

/**
 * Plans the next step of removing servers from a cluster with a leader: all that do not answer, or else one that does. The
 * others need a new plan afterwards, because each removal of a running server needs a healthy cluster. Refuses at once if a
 * later removal would lose the quorum (S11).
 */
export function planRemoveServers(
  fleet: FleetObservation,
  servers: readonly string[],
  context: PlanContext,
): PlanResult {
  const cluster = plannerClusterOf(fleet)
  if (cluster.leader.exists === 'no') return noLeader
  if (servers.length === 0) return {kind: 'nothing-to-do', why: 'No server was named.'}
  const remove = nextServers(cluster, servers)
  if (isRefusal(remove)) return remove
  const intent = {remove, readdress: [], declaredDead: [], keep: [], lineage: undefined, proof: undefined}
  const result = planPeersFix(fleet, intent, context)
  return result.kind === 'plan' && !throughLeader.has(result.plan.method) ? noLeader : result
}

const noLeader: Refusal = refuse('NO_LEADER', 'There is no leader that could remove a server.', [
  {why: 'Restore the leader first', run: ['recover']},
])

function nextServers(cluster: PlannerCluster, servers: readonly string[]): readonly string[] | Refusal {
  const targets = selectAll(cluster, servers)
  const before = leaderSet(cluster)
  if (isRefusal(targets) || before === undefined) return isRefusal(targets) ? targets : servers
  const present = targets.filter(({peer}) => before.servers.some(({id}) => id === peer?.id))
  const removals = orderRemovals(cluster, before, present, upVoterIds(cluster, before))
  if (isRefusal(removals)) return removals
  const silent = removals.filter(({live}) => live === undefined)
  const next = silent.length > 0 ? silent : removals.slice(0, 1)
  return next.length === 0 ? servers : next.map(({target}) => wordFor(cluster, target))
}

/** Those of the named servers that the plan leaves in the peer set. */
export function serversLeft(
  fleet: FleetObservation,
  servers: readonly string[],
  {after}: Pick<Plan, 'after'>,
): readonly string[] {
  const cluster = plannerClusterOf(fleet)
  return servers.filter(word => {
    const target = select(cluster, word)
    return !isRefusal(target) && after.servers.some(({id}) => id === target.peer?.id)
  })
}

/** Refuses a replacement whose old server is unknown, or is the new one. Only one of its two plans would run. */
export function checkReplacement(
  fleet: FleetObservation,
  servers: {readonly old: string; readonly new: string},
): Refusal | undefined {
  const cluster = plannerClusterOf(fleet)
  const old = select(cluster, servers.old)
  if (isRefusal(old)) return old
  const next = select(cluster, servers.new.replace(/^.*@/, ''))
  if (isRefusal(next) || !sameTarget(old, next)) return undefined
  return refuse('DUPLICATE_SERVER', `Cannot replace ${targetName(old)} with itself.`, [
    {why: 'To let it join again with empty data, remove it first', run: ['remove-server', servers.old]},
    {why: 'Then add it', run: ['add-server', servers.new]},
  ])
}

/** Whether quorate does not reach a server that the operator named. */
export function isSilent(fleet: FleetObservation, word: string): boolean {
  const target = select(plannerClusterOf(fleet), word)
  return !isRefusal(target) && target.server?.reached !== true
}

/** A server of the peer set, as somebody who wants to remove one must know it. */
export interface RemovableServer {
  /** What a command must name. */
  readonly word: string
  readonly address: string
  readonly state: 'leader' | 'up' | 'silent' | 'down'
}

/** The servers that can be removed, by name. Empty if the peer set of the leader was not read. */
export function removableServers(fleet: FleetObservation): readonly RemovableServer[] {
  const cluster = plannerClusterOf(fleet)
  const up = upVoterIds(cluster, leaderSet(cluster) ?? {servers: []})
  const servers = leaderSet(cluster)?.servers ?? []
  return servers
    .map((peer): RemovableServer => {
      const server = findServer(cluster, peer)
      const word = wordFor(cluster, {peer, server})
      const address = String(peer.address)
      if (peer.address === cluster.leader.address) return {word, address, state: 'leader'}
      if (server?.reached !== true) return {word, address, state: 'silent'}
      const takesPart = up.has(String(peer.id)) || (peer.suffrage !== 'voter' && server.running === 'yes')
      return {word, address, state: takesPart ? 'up' : 'down'}
    })
    .sort((a, b) => compareNames(a.word, b.word))
}
