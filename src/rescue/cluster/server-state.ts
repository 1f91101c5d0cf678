import {formatHostPort, isIpAddress, parseHostPort} from '../../formats/address.js'
import {canonicalIp, isSameAddress} from '../../formats/address-bytes.js'
import type {Configuration, Server} from '../../common/configuration.js'
import {triedAddresses} from './host-addresses.js'
import {currentRaftState, raftStateOnDisk, isLegacy, newestSnapshot} from './raft-state.js'
import type {LogEnd, ServerAddress} from '../../common/ids.js'
import {serverAddress} from '../../common/ids.js'
import type {ServerObservation} from '../observe/observation.js'
import type {Member, RaftStats} from '../../products/facts.js'
import type {Source} from '../../common/reading.js'
import {isAbsent, valueOf} from '../../common/reading.js'
import type {RaftState} from './raft-state.js'
import {productOf} from './product-of.js'
import {runningOf} from './running.js'
import type {StartFailure} from './start-failure.js'
import {neededRepair, startFailureOf} from './start-failure.js'
import type {YesNoUnknown} from './yes-no-unknown.js'

/** What the readings of one server mean together. */
export interface ServerState {
  readonly observed: ServerObservation
  readonly host: string
  /** Whether it is Consul up to 0.6, which keeps its peer set in peers.json. */
  readonly legacy: boolean
  /** Whether its process runs. A paused process (state T) counts as running, because it keeps its data locked. */
  readonly running: YesNoUnknown
  /** Whether it has a log or a snapshot. `no` means an empty server. */
  readonly hasData: YesNoUnknown
  /** Why it does not run, if its last start failed. */
  readonly startFailure: StartFailure | undefined
  /**
   * Whether a start brings its vote back: the host is reached, the process is stopped, the data is readable, and the last
   * start did not fail.
   */
  readonly startable: YesNoUnknown
  /** The last entry in its log or snapshot. */
  readonly end: LogEnd | undefined
  /** What it would start with, from its files alone. */
  readonly disk: RaftState
  /** What it has now: what it reports, or else what its files have. */
  readonly current: RaftState
  /** Entries up to this index are known to be committed, according to the server itself. 0 if nothing is known. */
  readonly committed: number
  readonly peerSet: Configuration | undefined
  readonly peerSetSource: Source | undefined
  readonly role: RaftStats['role'] | undefined
  readonly term: number | undefined
  /** The leader that it reports. The empty text means that it reports no leader, undefined that it was not read. */
  readonly namedLeader: ServerAddress | '' | undefined
  /** Its list of gossip members. Undefined if it was not read, or if access control has shortened it. */
  readonly members: readonly Member[] | undefined
  readonly nodeId: string | undefined
  readonly nodeName: string | undefined
  readonly raftPort: number | undefined
  /** The address of its Raft port, from gossip, its settings or the only address of its host. */
  readonly raftAddress: ServerAddress | undefined
  /** All addresses that its host certainly has. Undefined if they were not read. */
  readonly ownAddresses: ReadonlySet<string> | undefined
}

/** The address, unless it is a wildcard or a name. */
const specificIp = (address: string | undefined): string | undefined =>
  address !== undefined && isIpAddress(address) && !['0.0.0.0', '::'].includes(address) ? address : undefined

function startableOf(
  server: ServerObservation,
  running: YesNoUnknown,
  hasData: YesNoUnknown,
  failure: StartFailure | undefined,
): YesNoUnknown {
  if (running === 'yes' || hasData === 'no' || neededRepair(server, failure) !== undefined) return 'no'
  if (server.store.kind === 'unread' && ['corrupt', 'unsupported'].includes(server.store.why)) return 'no'
  if (valueOf(server.traces)?.some(trace => trace.kind === 'fenced')) return 'no'
  // A recovery file changes the peer set at the next start. Consul up to 0.6 does not start with a damaged peers.json.
  const file = valueOf(server.peersFile)
  if (file !== undefined && (!isLegacy(server) || !['list', 'empty'].includes(file.dialect))) return 'no'
  if (running === 'unknown' || hasData === 'unknown') return 'unknown'
  if (file === undefined && !isAbsent(server.peersFile)) return 'unknown'
  return server.reached.kind === 'read' ? 'yes' : 'unknown'
}

/** Where the peer set was read, in the same order as in `currentRaftState`. */
function sourceOfPeerSet(server: ServerObservation, legacy: boolean, configuration: Configuration): Source {
  if (valueOf(server.api.self)?.raft?.latestConfiguration !== undefined) return server.api.self.source
  if (server.api.raftConfiguration.kind === 'read') return server.api.raftConfiguration.source
  if (legacy)
    return server.api.statusPeers.kind === 'read' ? server.api.statusPeers.source : server.peersFile.source
  const store = valueOf(server.store)
  const inLog = store?.configurations.some(entry => entry.index === configuration.index)
  return inLog === true ? server.store.source : server.snapshots.source
}

function raftPortOf(server: ServerObservation, peerSet: Configuration | undefined): number | undefined {
  const configured = valueOf(server.config)?.ports.server
  if (configured !== undefined) return configured
  const ports = new Set(peerSet?.servers.map(peer => parseHostPort(peer.address)?.port))
  return ports.size === 1 ? [...ports][0] : undefined
}

/** The Raft address that a server reports about itself in gossip. */
function ownMemberAddress(server: ServerObservation): ServerAddress | undefined {
  const name = valueOf(server.api.self)?.nodeName
  const own = valueOf(server.api.members)?.filter(member => member.server && member.name === name) ?? []
  return own.length === 1 ? own[0]?.raftAddress : undefined
}

/** The address of the Raft port of a server, from gossip, its settings or the only address of its host. */
export function raftAddressOf(
  server: ServerObservation,
  port: number | undefined,
): ServerAddress | undefined {
  const gossiped = ownMemberAddress(server)
  if (gossiped !== undefined) return gossiped
  const config = valueOf(server.config)
  const addresses = valueOf(server.hostAddresses)
  const ip =
    specificIp(config?.advertiseAddress) ??
    specificIp(config?.bindAddress) ??
    (addresses?.length === 1 ? addresses[0] : undefined)
  if (ip === undefined || port === undefined) return undefined
  // The server writes its address in the shortest form
  return serverAddress(formatHostPort(canonicalIp(ip), port))
}

function ownAddressesOf(server: ServerObservation): ReadonlySet<string> | undefined {
  const read = valueOf(server.hostAddresses)
  if (read === undefined) return undefined
  const config = valueOf(server.config)
  const configured = [specificIp(config?.advertiseAddress), specificIp(config?.bindAddress)]
  return new Set([...read, ...configured.filter(address => address !== undefined)].map(canonicalIp))
}

/**
 * The gossip members that a server reports. A server always lists itself, so a list without it was shortened by access
 * control and says nothing about the others (safety rule S21).
 */
function membersOf(server: ServerObservation, nodeName: string | undefined): readonly Member[] | undefined {
  const members = valueOf(server.api.members)
  if (members === undefined || members.length === 0) return undefined
  return nodeName === undefined || members.some(({name}) => name === nodeName) ? members : undefined
}

/**
 * Whether the process runs but its API refuses connections and nothing listens on its Raft port. Consul 1.15 and newer
 * waits like that for a minute before it refuses to start (`checkServerLastSeen`, agent/agent.go). If the process was not
 * seen, it can run in a container, and the open ports of the host say nothing about it.
 */
export function isRunningButNotServing({observed, raftPort}: ServerState): boolean {
  const {api, processes, sockets} = observed
  if ((valueOf(processes) ?? []).length === 0) return false
  if (api.leader.kind === 'read' || api.leader.why !== 'refused' || raftPort === undefined) return false
  return valueOf(sockets)?.some(({protocol, port}) => protocol === 'tcp' && port === raftPort) === false
}

export function buildServerState(server: ServerObservation): ServerState {
  const legacy = isLegacy(server)
  const running = runningOf(server)
  const disk = raftStateOnDisk(server)
  const current = running === 'no' ? disk : currentRaftState(server)
  const hasData = hasDataOf(server, running, current)
  const startFailure = running === 'yes' ? undefined : startFailureOf(server)
  const self = valueOf(server.api.self)
  const config = valueOf(server.config)
  // Consul up to 0.6 does not start with a peers.json in the newer format, so such a file is not its peer set.
  const hasWrongFormat = legacy && running !== 'yes' && valueOf(server.peersFile)?.dialect === 'objects'
  const peerSet = current.configurationKnown && !hasWrongFormat ? current.configuration : undefined
  const raftPort = raftPortOf(server, peerSet)
  const leader = running === 'no' ? undefined : valueOf(server.api.leader)
  const nodeName = self?.nodeName ?? config?.nodeName
  return {
    observed: server,
    host: server.host,
    legacy,
    running,
    hasData,
    startFailure,
    startable: startableOf(server, running, hasData, startFailure),
    end: current.end,
    disk,
    current,
    committed: committedUpTo(server),
    peerSet,
    peerSetSource: peerSet === undefined ? undefined : sourceOfPeerSet(server, legacy, peerSet),
    role: running === 'no' ? undefined : self?.raft?.role,
    term: Math.max(self?.raft?.term ?? -1, valueOf(server.store)?.currentTerm ?? -1) || undefined,
    namedLeader: leader,
    members: running === 'no' ? undefined : membersOf(server, nodeName),
    nodeId: valueOf(server.nodeId) ?? self?.nodeId ?? config?.nodeId,
    nodeName,
    raftPort,
    raftAddress: raftAddressOf(server, raftPort),
    ownAddresses: ownAddressesOf(server),
  }
}

/**
 * The highest of commit index, applied index and snapshot index. A forced recovery moves the whole log into a snapshot, also
 * entries that no quorum had. Only an entry of a later leader confirms them, so without one nothing counts as committed.
 */
function committedUpTo(server: ServerObservation): number {
  const raft = valueOf(server.api.self)?.raft
  const snapshot = newestSnapshot(valueOf(server.snapshots) ?? [])
  if (snapshot !== undefined && valueOf(server.store)?.lastIndex === 0) return 0
  return Math.max(
    raft?.commitIndex ?? 0,
    raft?.appliedIndex ?? 0,
    raft?.snapshotIndex ?? 0,
    snapshot?.index ?? 0,
  )
}

function hasDataOf(server: ServerObservation, running: YesNoUnknown, current: RaftState): YesNoUnknown {
  if (!current.empty) return current.end !== undefined || hasSomeData(server) ? 'yes' : 'unknown'
  // Every server creates its log store when it starts. If the file is missing, only the server knows what it has.
  const isFileGone = running === 'yes' && isAbsent(server.store)
  return isFileGone && valueOf(server.api.self)?.raft === undefined ? 'unknown' : 'no'
}

/** Whether the part of its data that was read is not empty. */
function hasSomeData(server: ServerObservation): boolean {
  return (valueOf(server.store)?.lastIndex ?? 0) > 0 || (valueOf(server.snapshots)?.length ?? 0) > 0
}

/** Whether the ID of a peer is its address, as up to Raft protocol 2. */
export function hasAddressId(peer: Server): boolean {
  return String(peer.id) === String(peer.address) || parseHostPort(peer.id) !== undefined
}

/** Whether a server is known by its node ID, as from Raft protocol 3 on. Undefined if that was not read. */
export function usesNodeId({observed, legacy}: ServerState): boolean | undefined {
  if (legacy) return false
  const reported = valueOf(observed.api.self)?.raft?.protocolVersion
  if (reported !== undefined) return reported >= 3
  const config = valueOf(observed.config)
  if (config === undefined) return undefined
  const dialect = productOf(observed).peersFile.dialect(valueOf(observed.version), config.raftProtocol)
  return dialect === undefined ? undefined : dialect === 'objects'
}

/**
 * Whether a peer is this server: by its ID, only by its address, or not. A server looks for its own ID, and compares IDs as
 * text. So an ID in upper case, another spelling of an address, or an address where a node ID belongs is another ID.
 */
export function matchesPeer(server: ServerState, peer: Server): 'id' | 'address' | 'no' | 'unknown' {
  const byId = !hasAddressId(peer) && server.nodeId !== undefined
  if (byId && peer.id === server.nodeId) return 'id'
  const at = parseHostPort(peer.address)
  const isLocated = server.ownAddresses !== undefined || server.raftAddress !== undefined
  const hasAddress =
    (server.raftAddress !== undefined && isSameAddress(peer.address, server.raftAddress)) ||
    // If a host does not answer, only the address is known at which quorate tried to reach it.
    (!isLocated && at !== undefined && triedAddresses(server.observed).has(canonicalIp(at.host))) ||
    (at !== undefined &&
      server.ownAddresses?.has(canonicalIp(at.host)) === true &&
      (server.raftPort === undefined || server.raftPort === at.port))
  if (hasAddress) return isOwnAddressId(server, peer) ? 'id' : 'address'
  if (byId) return 'no'
  if (!hasAddressId(peer) && !isIpAddress(at?.host ?? '')) return 'unknown'
  return isLocated ? 'no' : 'unknown'
}

/** Whether the peer set has another ID for a server than its own. Such a server votes but never starts an election. */
export const hasOtherId = (server: ServerState, peer: Server): boolean =>
  server.nodeId !== undefined && matchesPeer(server, peer) === 'address'

/** Whether a list of peers has this server, by its ID or its address. Unknown if a peer could be it. */
export function isAmong(server: ServerState, peers: readonly Server[]): YesNoUnknown {
  const matches = peers.map(peer => matchesPeer(server, peer))
  if (matches.some(match => match === 'id' || match === 'address')) return 'yes'
  return matches.includes('unknown') ? 'unknown' : 'no'
}

/** Whether a peer at the address of this server has the address as its ID, as the server itself has it. */
function isOwnAddressId(server: ServerState, peer: Server): boolean {
  if (!hasAddressId(peer) || (usesNodeId(server) === true && server.nodeId !== undefined)) return false
  if (server.raftAddress === undefined || String(peer.id) === server.raftAddress) return true
  return server.running === 'yes' && !isSameAddress(peer.id, server.raftAddress)
}
