import type {Configuration, Server} from '../../common/configuration.js'
import {voters} from '../../common/configuration.js'
import type {ProductName} from '../../common/product-name.js'
import {faultTolerance, hasQuorum, quorumSize} from '../../common/quorum.js'
import {read} from '../../common/reading.js'
import type {Member} from '../../products/facts.js'
import type {FleetObservation, ServerObservation} from '../observe/observation.js'
import {isMember} from './gossip-member.js'
import {withGossipAddresses} from './host-addresses.js'
import type {LeaderState} from './leader.js'
import {findLeader} from './leader.js'
import type {BestPeerSet} from './peer-set.js'
import {bestPeerSet, canOneWin, effectivePeerSet} from './peer-set.js'
import type {ServerState} from './server-state.js'
import {buildServerState, matchesPeer} from './server-state.js'
import type {Side} from './sides.js'
import {findSides} from './sides.js'
import type {VoterStatus} from './voter-status.js'
import {voterStatus} from './voter-status.js'

/** What a diagnosis needs besides the observation. */
export interface DiagnosisContext {
  readonly nowMs: number
  readonly ourVersion: string
  /** False if the data of the servers was left out on purpose. Then the verdict does not mention it; true by default. */
  readonly comparesData?: boolean
}

/** A voter of the peer set, and its server if that is one of the observed hosts. */
export interface VoterState {
  readonly peer: Server
  readonly server: ServerState | undefined
  readonly status: VoterStatus
}

/** The voters of the best-known peer set, counted by status. */
export interface VoterCounts {
  readonly total: number
  readonly quorum: number
  readonly up: number
  readonly startable: number
  readonly unknown: number
  /** How many more voters can fail before the quorum is lost. Negative if it is lost already. */
  readonly faultTolerance: number
}

/** An observation, judged once. Rules read this instead of the raw readings where they can. */
export interface ClusterState {
  readonly fleet: FleetObservation
  readonly context: DiagnosisContext
  readonly servers: readonly ServerState[]
  readonly peerSet: BestPeerSet | undefined
  readonly voters: readonly VoterState[]
  /** Undefined if no peer set is known. */
  readonly voterCounts: VoterCounts | undefined
  readonly leader: LeaderState
  /** The clusters, if there are two or more. The one that had a quorum all along comes first. */
  readonly sides: readonly Side[]
}

/** The server that a peer is. An ID counts more than an address, because addresses are reused. */
export function findServer(
  servers: readonly ServerState[],
  peer: Server,
): {readonly server: ServerState; readonly by: 'id' | 'address'} | undefined {
  const matches = servers.map(server => ({server, by: matchesPeer(server, peer)}))
  const byId = matches.filter(({by}) => by === 'id')
  const exact = byId.find(({server}) => server.raftAddress === peer.address) ?? byId[0]
  if (exact !== undefined) return {server: exact.server, by: 'id'}
  const byAddress = matches.find(({by}) => by === 'address')
  return byAddress === undefined ? undefined : {server: byAddress.server, by: 'address'}
}

function voterStates(
  servers: readonly ServerState[],
  configuration: Configuration,
  leader: LeaderState,
): readonly VoterState[] {
  return voters(configuration).map(peer => {
    const server = findServer(servers, peer)?.server
    return {peer, server, status: voterStatus(peer, server, leader, servers)}
  })
}

export function countVoters(states: readonly VoterState[]): VoterCounts {
  const count = (status: VoterStatus): number => states.filter(voter => voter.status === status).length
  const up = count('up')
  return {
    total: states.length,
    quorum: quorumSize(states.length),
    up,
    startable: count('startable'),
    unknown: count('unknown'),
    faultTolerance: faultTolerance(states.length, up),
  }
}

/**
 * If so many voters report no leader that the others are no quorum, there is none, whatever the others would say: a leader
 * needs the votes and the acknowledgments of a quorum.
 */
function withoutQuorum(
  leader: LeaderState,
  configuration: Configuration,
  servers: readonly ServerState[],
): LeaderState {
  if (leader.exists !== 'unknown' || leader.address !== undefined) return leader
  const mayHaveLeader = (peerSet: Configuration): boolean => {
    const all = voters(peerSet)
    const others = all.filter(peer => {
      const server = findServer(servers, peer)?.server
      return server === undefined || !leader.serversWithoutLeader.includes(server)
    })
    return hasQuorum(all.length, others.length)
  }
  // A server counts votes by its own peer set.
  const ownSets = leader.unanswered.flatMap(server => effectivePeerSet(server) ?? [])
  return [configuration, ...ownSets].some(mayHaveLeader) ? leader : {...leader, exists: 'no', doubt: ''}
}

/** If the product of a server was not read, it is the product of the cluster. */
function withProduct(server: ServerObservation, product: ProductName): ServerObservation {
  if (server.product.kind === 'read') return server
  return {
    ...server,
    product: read(product, {host: server.host, via: 'inventory', what: 'product of the cluster'}),
  }
}

/** Judges an observation: who is the leader, which peer set counts, and what each voter can do. */
export function buildClusterState(
  fleet: FleetObservation,
  context: DiagnosisContext = {nowMs: fleet.finishedAtMs, ourVersion: ''},
): ClusterState {
  const servers = withGossipAddresses(fleet.servers).map(server =>
    buildServerState(withProduct(server, fleet.product)),
  )
  const reported = findLeader(servers)
  const peerSet = bestPeerSet(servers, reported)
  const leader = peerSet === undefined ? reported : withoutQuorum(reported, peerSet.configuration, servers)
  const states = peerSet === undefined ? [] : voterStates(servers, peerSet.configuration, leader)
  const voterCounts = states.length === 0 ? undefined : countVoters(states)
  const sides = findSides(servers, leader)
  return {fleet, context, servers, peerSet, voters: states, voterCounts, leader, sides}
}

/** The gossip members that each running server reports. */
export function gossipViews(
  cluster: ClusterState,
): readonly {readonly server: ServerState; readonly members: readonly Member[]}[] {
  return cluster.servers.flatMap(server =>
    server.members === undefined ? [] : [{server, members: server.members}],
  )
}

/** The name of a voter for people: its host, else its node name in gossip, else its address. */
export function voterName(cluster: ClusterState, voter: VoterState): string {
  return voter.server?.host ?? peerName(cluster, voter.peer)
}

/** The name of a peer for people, as `voterName` has it. */
export function peerName(cluster: ClusterState, peer: Server): string {
  const host = findServer(cluster.servers, peer)?.server.host
  if (host !== undefined) return host
  for (const {members} of gossipViews(cluster)) {
    const member = members.find(candidate => isMember(candidate, peer))
    if (member !== undefined) return member.name
  }
  return peer.address
}

/** Whether all voters are there and still cannot elect a leader, because they never learned that others were removed. */
export function countsRemovedVoters(cluster: ClusterState): boolean {
  const there = cluster.voters.flatMap(({status, server}) =>
    status === 'up' || status === 'startable' ? (server ?? []) : [],
  )
  return (
    cluster.leader.exists !== 'yes' &&
    there.length > 0 &&
    there.length === cluster.voters.length &&
    !canOneWin(there)
  )
}
