import type {Configuration} from '../../common/configuration.js'
import {sameServers, voters} from '../../common/configuration.js'
import {hasQuorum} from '../../common/quorum.js'
import {valueOf} from '../../common/reading.js'
import type {LeaderState} from './leader.js'
import {effectivePeerSet} from './peer-set.js'
import type {ServerState} from './server-state.js'
import {isAmong} from './server-state.js'

/** One of several clusters that were one: a leader and the servers that follow it. */
export interface Side {
  readonly leader: ServerState
  /** The leader and its followers. */
  readonly servers: readonly ServerState[]
  readonly peerSet: Configuration
  /** Whether its servers are a quorum of the peer set from before the split. Then it never needed a recovery. */
  readonly hadQuorum: boolean
}

/** How many voters of a peer set these servers are. */
export const countIn = (servers: readonly ServerState[], configuration: Configuration): number =>
  voters(configuration).filter(peer => servers.some(server => isAmong(server, [peer]) === 'yes')).length

/** The peer set with the most voters that had servers of every side. Undefined if none is known. */
function originalPeerSet(
  servers: readonly ServerState[],
  sides: readonly (readonly ServerState[])[],
): Configuration | undefined {
  const known = servers.flatMap(server => [
    effectivePeerSet(server),
    ...(valueOf(server.observed.store)?.configurations ?? []).map(entry => entry.configuration),
    ...(valueOf(server.observed.snapshots) ?? []).map(snapshot => snapshot.configuration),
  ])
  return known
    .flatMap(set => set ?? [])
    .filter(set => sides.every(side => countIn(side, set) > 0))
    .sort((a, b) => voters(b).length - voters(a).length)[0]
}

/**
 * Running servers that may lead a cluster of their own: they did not say whether they know a leader, and in their peer set, which
 * differs from that of the known leader, the servers that do not follow that leader are a quorum.
 */
export function mayLeadAnother(servers: readonly ServerState[], leader: LeaderState): readonly ServerState[] {
  const led = leader.server === undefined ? undefined : effectivePeerSet(leader.server)
  if (leader.exists !== 'yes' || led === undefined) return []
  const followers = servers.filter(
    server => server === leader.server || (server.namedLeader ?? '') === leader.address,
  )
  return leader.unanswered.filter(server => {
    const peerSet = effectivePeerSet(server)
    if (server === leader.server || peerSet === undefined || sameServers(peerSet, led)) return false
    const all = voters(peerSet).length
    return all > 0 && hasQuorum(all, all - countIn(followers, peerSet))
  })
}

/**
 * The clusters, if there are two or more. A leader counts only with a quorum of its own peer set behind it: an old leader
 * needs some seconds to notice that it lost its followers. The side that had a quorum all along comes first.
 */
export function findSides(servers: readonly ServerState[], {claimants}: LeaderState): readonly Side[] {
  if (claimants.length < 2) return []
  const sides = claimants.flatMap((leader): readonly Omit<Side, 'hadQuorum'>[] => {
    const peerSet = effectivePeerSet(leader)
    if (peerSet === undefined || leader.namedLeader === '') return []
    const followers = servers.filter(
      server => server === leader || (server.role !== 'leader' && server.namedLeader === leader.namedLeader),
    )
    if (!hasQuorum(voters(peerSet).length, countIn(followers, peerSet))) return []
    return [{leader, servers: followers, peerSet}]
  })
  if (sides.length < 2) return []
  const original = originalPeerSet(
    servers,
    sides.map(side => side.servers),
  )
  return sides
    .map(side => ({
      ...side,
      hadQuorum:
        original !== undefined && hasQuorum(voters(original).length, countIn(side.servers, original)),
    }))
    .sort((a, b) => Number(b.hadQuorum) - Number(a.hadQuorum))
}
