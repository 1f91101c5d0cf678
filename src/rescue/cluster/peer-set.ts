import type {Configuration} from '../../common/configuration.js'
import {sameServers, voters} from '../../common/configuration.js'
import {compareLogEnds, serverId} from '../../common/ids.js'
import {quorumSize} from '../../common/quorum.js'
import {valueOf} from '../../common/reading.js'
import type {LeaderState} from './leader.js'
import type {ServerState} from './server-state.js'
import {isAmong, matchesPeer} from './server-state.js'
import type {YesNoUnknown} from './yes-no-unknown.js'
import {toYesNoUnknown} from './yes-no-unknown.js'

/**
 * Why a peer set was chosen. `leader`: the leader has it. `agreed`: a quorum of its own voters has it. `only`: no server
 * has another one. `best-log`: the servers disagree, and the server with the best log has it.
 */
export type PeerSetBasis = 'leader' | 'agreed' | 'only' | 'best-log'

/** The peer set by which the voters of the cluster are counted. */
export interface BestPeerSet {
  readonly configuration: Configuration
  readonly basis: PeerSetBasis
  /** The servers that have this peer set. */
  readonly reportedBy: readonly ServerState[]
}

function withoutDuplicates({servers, ...configuration}: Configuration): Configuration {
  const firstIndex = (address: string): number => servers.findIndex(peer => peer.address === address)
  return {...configuration, servers: servers.filter((peer, index) => firstIndex(peer.address) === index)}
}

/**
 * The peer set by which a server counts votes. Undefined if it is unknown or empty. Consul up to 0.6 always counts itself,
 * even if its list does not contain it (`NewRaft` in its hashicorp/raft removes the own address and adds itself).
 */
export function effectivePeerSet(server: ServerState): Configuration | undefined {
  const {legacy, raftAddress, peerSet} = server
  if (peerSet === undefined || peerSet.servers.length === 0) return undefined
  if (!legacy) return peerSet
  const configuration = withoutDuplicates(peerSet)
  const containsItself = configuration.servers.some(peer => matchesPeer(server, peer) === 'id')
  if (containsItself || raftAddress === undefined) return configuration
  const self = {id: serverId(raftAddress), address: raftAddress, suffrage: 'voter'} as const
  return {...configuration, servers: [...configuration.servers, self]}
}

/**
 * Whether a server that is alone in its peer set can elect itself. Consul up to 0.6 needs a bootstrap setting for that
 * (`runFollower` in its hashicorp/raft: EnableSingleNode disabled, and no known peers).
 */
export function canElectItself({legacy, observed}: ServerState): YesNoUnknown {
  if (!legacy) return 'yes'
  const config = valueOf(observed.config)
  return toYesNoUnknown(config && (config.bootstrap === true || config.bootstrapExpect === 1))
}

/**
 * False if none of these servers can win an election with only their votes. A candidate counts by its own peer set, which can
 * be older and larger than that of the cluster.
 */
export function canOneWin(servers: readonly ServerState[]): boolean {
  return servers.some(candidate => {
    const own = effectivePeerSet(candidate)
    if (own === undefined) return true
    const votes = voters(own).filter(peer => servers.some(server => isAmong(server, [peer]) !== 'no'))
    return votes.length >= quorumSize(voters(own).length)
  })
}

/** Servers with the same peer set. */
interface PeerSetGroup {
  readonly configuration: Configuration
  readonly reportedBy: readonly ServerState[]
}

/** Groups servers by their peer set, in the order of the fleet. Servers without one are left out. */
export function groupByPeerSet(servers: readonly ServerState[]): readonly PeerSetGroup[] {
  const groups: {configuration: Configuration; reportedBy: ServerState[]}[] = []
  for (const server of servers) {
    const configuration = effectivePeerSet(server)
    if (configuration === undefined) continue
    const group = groups.find(other => sameServers(other.configuration, configuration))
    if (group === undefined) groups.push({configuration, reportedBy: [server]})
    else group.reportedBy.push(server)
  }
  return groups
}

/** Whether a quorum of the voters in a peer set has this peer set. */
function hasOwnQuorum({configuration, reportedBy}: PeerSetGroup): boolean {
  const all = voters(configuration)
  const agreeing = all.filter(peer => reportedBy.some(server => isAmong(server, [peer]) === 'yes'))
  return all.length > 0 && agreeing.length >= quorumSize(all.length)
}

/** Puts the group with the best log first. If the logs are equal, the newer peer set comes first. */
function compareGroups(a: PeerSetGroup, b: PeerSetGroup): number {
  const [endA, endB] = [a, b].map(({reportedBy}) =>
    reportedBy
      .flatMap(({end}) => (end === undefined ? [] : [end]))
      .sort(compareLogEnds)
      .at(-1),
  )
  if (endA === undefined || endB === undefined) return Number(endA === undefined) - Number(endB === undefined)
  return compareLogEnds(endB, endA) || (b.configuration.index ?? 0) - (a.configuration.index ?? 0)
}

/** Chooses the peer set of the cluster. Undefined if none was read, or if the servers disagree and a log is unknown. */
export function bestPeerSet(servers: readonly ServerState[], leader: LeaderState): BestPeerSet | undefined {
  const groups = groupByPeerSet(servers)
  const leading = leader.exists === 'yes' ? leader.server : undefined
  const ofLeader = groups.find(({reportedBy}) => leading !== undefined && reportedBy.includes(leading))
  if (ofLeader !== undefined) return {...ofLeader, basis: 'leader'}
  const [agreed, ...others] = groups.filter(hasOwnQuorum)
  if (agreed !== undefined && others.length === 0) return {...agreed, basis: 'agreed'}
  const logsAreKnown = groups.every(({reportedBy}) => reportedBy.some(({end}) => end !== undefined))
  if (groups.length > 1 && !logsAreKnown) return undefined
  const [best] = [...groups].sort(compareGroups)
  if (best === undefined) return undefined
  return {...best, basis: groups.length === 1 ? 'only' : 'best-log'}
}
