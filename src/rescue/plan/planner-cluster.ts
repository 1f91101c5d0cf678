import type {YesNoUnknown} from '../cluster/yes-no-unknown.js'
import type {Configuration, Server} from '../../common/configuration.js'
import {voters} from '../../common/configuration.js'
import type {LogEnd, ServerAddress, ServerId} from '../../common/ids.js'
import {serverAddress, serverId} from '../../common/ids.js'
import {valueOf} from '../../common/reading.js'
import {formatHostPort, parseHostPort} from '../../formats/address.js'
import {canonicalIp, isSameAddress} from '../../formats/address-bytes.js'
import type {Member} from '../../products/facts.js'
import type {ClusterState} from '../cluster/cluster-state.js'
import {buildClusterState, gossipViews} from '../cluster/cluster-state.js'
import {isMember} from '../cluster/gossip-member.js'
import type {LeaderState} from '../cluster/leader.js'
import {datacenterOf} from '../cluster/lineages.js'
import type {RaftState} from '../cluster/raft-state.js'
import type {ServerState} from '../cluster/server-state.js'
import {hasAddressId, matchesPeer, usesNodeId} from '../cluster/server-state.js'
import {voterStatus} from '../cluster/voter-status.js'
import type {FleetObservation, ServerObservation} from '../observe/observation.js'

/** A server of the fleet and its entry in the peer set that a plan is about. */
export interface PlannerServer {
  readonly host: string
  readonly observed: ServerObservation
  /** What is known about it. The other fields repeat the parts that plans use most. */
  readonly state: ServerState
  readonly reached: boolean
  /** Whether its process runs. */
  readonly running: YesNoUnknown
  readonly legacy: boolean
  /** The ID that it uses for itself when it starts. */
  readonly id: ServerId | undefined
  readonly peer: Server | undefined
  /** Its peer entry has its address but not the ID that it uses. So it votes, but never starts an election. */
  readonly otherId: boolean
  /** The other ID is the node ID of another machine, which this one has replaced. */
  readonly replaced: boolean
  /** Whether it is certainly the server of its peer entry, with the data that this server had. */
  readonly certain: boolean
  /** The address that its entry must have. Undefined if it is not certain (safety rule S20). */
  readonly address: ServerAddress | undefined
  readonly nodeName: string | undefined
  readonly datacenter: string | undefined
  readonly disk: RaftState
  readonly current: RaftState
  /** The last entry of its log, from the log store if it was read, else from the API. */
  readonly end: LogEnd | undefined
  readonly empty: boolean
  readonly committed: number
}

/** The judgment of the cluster, with the servers matched to the peers that a plan is about. */
export interface PlannerCluster {
  readonly state: ClusterState
  readonly fleet: FleetObservation
  readonly servers: readonly PlannerServer[]
  /** Every server in any peer set that was read, without duplicates. */
  readonly peers: readonly Server[]
  readonly leader: LeaderState
  /** Hosts that the operator gave a new address, each with its peer ID and new address. */
  readonly newAddresses: ReadonlyMap<string, NewAddress>
}

/** The peer ID of a host and the address that it will have. */
export interface NewAddress {
  readonly peerId: string
  readonly address: ServerAddress
}

/** The host part of `host:port`, without the brackets of IPv6. */
export function hostPart(address: string): string {
  return parseHostPort(address)?.host ?? address.replace(/^\[|\]$/g, '')
}

/** `host:port`, with brackets around IPv6. */
export function joinAddress(host: string, port: number): ServerAddress {
  return serverAddress(formatHostPort(host, port))
}

/** All gossip members that running servers report, each with the host that reports it. */
export function membersSeen({
  state,
}: Pick<PlannerCluster, 'state'>): readonly {readonly by: string; readonly member: Member}[] {
  return gossipViews(state).flatMap(({server, members}) => members.map(member => ({by: server.host, member})))
}

function uniquePeers(configurations: readonly Configuration[]): Server[] {
  const found = new Map<string, Server>()
  const newestFirst = [...configurations].sort((a, b) => Number(b.index ?? 0) - Number(a.index ?? 0))
  for (const configuration of newestFirst) {
    // A peers.json that was edited by hand can have an empty entry. It names no server.
    for (const server of configuration.servers)
      if (server.id !== '' && !found.has(server.id)) found.set(server.id, server)
  }
  return [...found.values()]
}

/**
 * The peer sets that the servers use now or would use after a start. For Consul up to 0.6 the logs count as well,
 * because peers.json can be empty or edited by hand while the log still names the servers.
 */
function configurationsSeen(servers: readonly ServerState[]): Configuration[] {
  return servers.flatMap(({legacy, observed, current, disk}) => {
    const logged = legacy ? (valueOf(observed.store)?.configurations ?? []) : []
    const all = [current.configuration, disk.configuration, ...logged.map(entry => entry.configuration)]
    return all.filter(set => set !== undefined)
  })
}

/** Judges an observation, and matches its servers with every peer that any of them knows. */
export function plannerClusterOf(fleet: FleetObservation): PlannerCluster {
  const state = buildClusterState(fleet)
  const peers = uniquePeers(configurationsSeen(state.servers))
  const servers = state.servers.map(server => plannerServerOf(server, peers, undefined))
  return {state, fleet, servers, peers, leader: state.leader, newAddresses: new Map()}
}

/**
 * Matches the servers with other peers. A peer can come from a log if every peers.json is empty, as after a graceful
 * leave of all servers of Consul up to 0.6.
 */
export function withPeers(cluster: PlannerCluster, peers: readonly Server[]): PlannerCluster {
  const merged = uniquePeers([{servers: cluster.peers}, {servers: peers}])
  const servers = cluster.state.servers.map(server =>
    plannerServerOf(server, merged, cluster.newAddresses.get(server.host)),
  )
  return {...cluster, servers, peers: merged}
}

/** Matches the servers with these peers alone. */
export const withOnlyPeers = (cluster: PlannerCluster, peers: readonly Server[]): PlannerCluster =>
  withPeers({...cluster, peers: []}, peers)

/** Matches the servers with every peer that was seen. */
export const withAllPeers = (cluster: PlannerCluster): PlannerCluster =>
  withPeers(cluster, uniquePeers(configurationsSeen(cluster.state.servers)))

function plannerServerOf(
  state: ServerState,
  peers: readonly Server[],
  moved: NewAddress | undefined,
): PlannerServer {
  const {observed, disk, current} = state
  const matching = (by: 'id' | 'address'): Server | undefined =>
    peers.find(peer => matchesPeer(state, peer) === by)
  const stated = peers.find(peer => moved !== undefined && String(peer.id) === moved.peerId)
  const byId = matching('id')
  const peer = stated ?? byId ?? matching('address')
  // If the node ID was not read, the peer can well be this server.
  const isIdKnown = peer !== undefined && (hasAddressId(peer) || state.nodeId !== undefined)
  const otherId = stated === undefined && byId === undefined && isIdKnown
  return {
    host: state.host,
    observed,
    state,
    reached: observed.reached.kind === 'read',
    running: state.running,
    legacy: state.legacy,
    id: ownId(state, moved?.address, peer),
    peer,
    otherId,
    replaced: otherId && !hasAddressId(peer),
    certain: isIdKnown && (!otherId || hasAddressId(peer)),
    address: moved?.address ?? entryAddress(state, peer),
    nodeName: state.nodeName,
    datacenter: datacenterOf(observed),
    disk,
    current,
    end: disk.end ?? current.end,
    empty: disk.empty || (disk.end === undefined && current.empty),
    committed: state.committed,
  }
}

/**
 * The address for the entry of a server (safety rule S20). An entry keeps its address if the host still has that address,
 * in the spelling of the server, because an address can be an ID and IDs are compared as text.
 * Otherwise the server has moved, and its own report or its settings name the new one. The address at which quorate
 * reaches the host never counts, because it can belong to another network.
 */
function entryAddress(state: ServerState, peer: Server | undefined): ServerAddress | undefined {
  if (peer === undefined) return state.raftAddress
  const {ownAddresses, raftAddress} = state
  if (raftAddress !== undefined && isSameAddress(raftAddress, peer.address)) return raftAddress
  if (ownAddresses === undefined) return raftAddress ?? peer.address
  return ownAddresses.has(canonicalIp(hostPart(peer.address))) ? peer.address : raftAddress
}

/** The ID of a server is its address up to Raft protocol 2, and its node-id from protocol 3 on. */
function ownId(
  state: ServerState,
  moved: ServerAddress | undefined,
  peer: Server | undefined,
): ServerId | undefined {
  const address = moved ?? entryAddress(state, peer)
  const usesId = usesNodeId(state)
  if (usesId === true && state.nodeId !== undefined) return serverId(state.nodeId)
  if (usesId === false) return address === undefined ? undefined : serverId(address)
  return peer?.id ?? (state.nodeId === undefined ? undefined : serverId(state.nodeId))
}

/** Applies the new addresses that the operator gave. */
export function withNewAddresses(
  cluster: PlannerCluster,
  moved: ReadonlyMap<string, NewAddress>,
): PlannerCluster {
  return withPeers({...cluster, newAddresses: moved}, cluster.peers)
}

/** Whether a server was reached and may have a log that was not read. */
export const hasUnreadLog = ({reached, empty, end}: PlannerServer): boolean =>
  reached && !empty && end === undefined

/** The server of a peer, if it is in the fleet. */
export function findServer(cluster: PlannerCluster, peer: Server): PlannerServer | undefined {
  return cluster.servers.find(server => server.peer?.id === peer.id)
}

/** A running server that follows the leader, or the leader itself, if quorate reached one. Requests to the leader go there. */
export function serverNearLeader({leader, servers}: PlannerCluster): PlannerServer | undefined {
  if (leader.exists !== 'yes') return undefined
  const isUsable = (server: PlannerServer): boolean => server.reached && server.running === 'yes'
  return (
    servers.find(server => server.state === leader.server && isUsable(server)) ??
    servers.find(server => server.state.namedLeader === leader.address && isUsable(server))
  )
}

/** Whether a server is the leader. */
export const leads = ({leader}: Pick<PlannerCluster, 'leader'>, {state}: PlannerServer): boolean =>
  leader.server === state

/** The name of the leader for people: its host if it is in the fleet, else its address. */
export function leaderName({leader}: Pick<PlannerCluster, 'leader'>): string {
  return leader.server?.host ?? String(leader.address ?? '?')
}

/**
 * What shows that a server is alive: its process runs on a host that was reached, or gossip of a running server reports
 * it as alive. Undefined if nothing does.
 */
export function answers(cluster: PlannerCluster, peer: Server): string | undefined {
  const server = findServer(cluster, peer)
  if (server?.reached === true && server.running === 'yes') return `its process is running on ${server.host}`
  const alive = membersSeen(cluster).find(
    ({member}) =>
      member.server &&
      member.status === 'alive' &&
      (isMember(member, peer) || canonicalIp(member.address) === canonicalIp(hostPart(peer.address))),
  )
  return alive === undefined ? undefined : `gossip on ${alive.by} reports it as alive`
}

/** The voters that certainly take part (safety rule S19). A running process proves nothing. */
export function votersUp(
  {state, servers}: PlannerCluster,
  configuration: Configuration,
): readonly PlannerServer[] {
  return voters(configuration).flatMap(peer => {
    const server = servers.find(candidate => candidate.peer?.id === peer.id)
    if (server === undefined || server.empty) return []
    return voterStatus(peer, server.state, state.leader, state.servers) === 'up' ? [server] : []
  })
}
