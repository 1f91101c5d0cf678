// Two sides with different data, although there is only one leader.
import type {Configuration} from '../../common/configuration.js'
import {voters} from '../../common/configuration.js'
import {hasQuorum} from '../../common/quorum.js'
import type {ClusterState} from './cluster-state.js'
import {relateLogs} from './lineages.js'
import {effectivePeerSet, groupByPeerSet} from './peer-set.js'
import type {ServerState} from './server-state.js'
import {isAmong} from './server-state.js'
import type {Side} from './sides.js'
import {countIn} from './sides.js'

/** The side that can go on alone. Its `leader` only names it: the side may have to elect one when the others have stopped. */
export interface QuorumSide {
  readonly side: Side
  readonly others: readonly ServerState[]
}

const areQuorum = (servers: readonly ServerState[], peerSet: Configuration): boolean =>
  hasQuorum(voters(peerSet).length, countIn(servers, peerSet))

/** Undefined unless the data of some servers differs from that of a quorum. */
export function findQuorumSide(cluster: ClusterState): QuorumSide | undefined {
  const leader = cluster.leader.server
  const led = leader && effectivePeerSet(leader)
  if (
    cluster.leader.exists !== 'yes' ||
    leader === undefined ||
    led === undefined ||
    cluster.sides.length > 1
  )
    return undefined
  return findClaimedSide(cluster) ?? findSideWithEqualData(cluster, leader, led)
}

/**
 * A smaller cluster with an unrelated log has added servers of this one to its own peer set. Their leaders then unseat each
 * other, so it says nothing which of them leads now.
 */
function findClaimedSide({servers}: ClusterState): QuorumSide | undefined {
  const running = servers.filter(({role}) => role !== undefined)
  const isStranger = (server: ServerState, own: readonly ServerState[]): boolean =>
    own.some(member => member !== server && relateLogs(member, server).kind === 'unrelated')
  for (const {configuration: peerSet, reportedBy: own} of groupByPeerSet(running)) {
    const others = running.filter(
      server =>
        isAmong(server, peerSet.servers) === 'no' &&
        own.some(member => isAmong(member, server.peerSet?.servers ?? []) === 'yes') &&
        isStranger(server, own),
    )
    const leader = own.find(({role}) => role === 'leader') ?? own[0]
    if (leader === undefined || others.length === 0 || others.length >= own.length) continue
    if (areQuorum(own, peerSet) && !own.some(member => isStranger(member, own)))
      return {side: {leader, servers: own, peerSet, hadQuorum: true}, others}
  }
  return undefined
}

/** All servers follow one log, but the comparison of their keys found a minority with other values. */
function findSideWithEqualData(
  {fleet, servers}: ClusterState,
  leader: ServerState,
  peerSet: Configuration,
): QuorumSide | undefined {
  const groups = (fleet.contents?.divergent?.sides ?? []).map(hosts =>
    servers.filter(({host}) => hosts.includes(host)),
  )
  const follows = (server: ServerState): boolean =>
    server.namedLeader === leader.namedLeader && relateLogs(leader, server).kind === 'same'
  const group = groups.find(
    same => areQuorum(same, peerSet) && same.every(server => server === leader || follows(server)),
  )
  const first = group?.includes(leader) === true ? leader : group?.[0]
  if (group === undefined || first === undefined || groups.length < 2) return undefined
  return {
    side: {leader: first, servers: group, peerSet, hadQuorum: true},
    others: groups.filter(other => other !== group).flat(),
  }
}
