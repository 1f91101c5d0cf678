import type {ServerAddress} from '../../common/ids.js'
import {valueOf} from '../../common/reading.js'
import {listNames} from '../../common/text.js'
import {parseHostPort} from '../../formats/address.js'
import {canonicalIp, isSameAddress} from '../../formats/address-bytes.js'
import {apiProblem} from './api-access.js'
import type {ServerState} from './server-state.js'
import {isRunningButNotServing} from './server-state.js'
import type {YesNoUnknown} from './yes-no-unknown.js'

/** A follower hears from its leader several times a second, even with slow settings. */
const CONTACT_MAX_MS = 2000
/** Followers can report a dead leader for as long as an election takes: 5 to 13 s in Consul 0.7 to 1.8. */
const ELECTION_MAX_MS = 15_000

/** What the servers report about the leader. */
export interface LeaderState {
  /**
   * Whether there is a leader. `no`: every running server that quorate asked reports that there is none. A running server
   * that did not say makes it `unknown` (safety rule S18).
   */
  readonly exists: YesNoUnknown
  readonly address: ServerAddress | undefined
  /** The server of the leader, if it is one of the observed hosts. */
  readonly server: ServerState | undefined
  /** Servers that report to be the leader, the one with the highest term first. */
  readonly claimants: readonly ServerState[]
  /** Running servers that report no leader. */
  readonly serversWithoutLeader: readonly ServerState[]
  /** Servers that run, or may run, and did not say whether they know a leader. */
  readonly unanswered: readonly ServerState[]
  /** Why it is unknown whether there is a leader, in sentences. Empty if it is known. */
  readonly doubt: string
}

function hasAddress(server: ServerState, address: ServerAddress): boolean {
  if (server.raftAddress !== undefined) return isSameAddress(server.raftAddress, address)
  const at = parseHostPort(address)
  return at !== undefined && server.ownAddresses?.has(canonicalIp(at.host)) === true
}

/**
 * The servers that report to be the leader: by their role, or if that was not read, by the address of the leader. An
 * address proves nothing if another server has the role and names the same one.
 */
function findClaimants(running: readonly ServerState[]): readonly ServerState[] {
  const byRole = running.filter(({role}) => role === 'leader')
  const byAddress = running.filter(
    server =>
      server.role === undefined &&
      server.namedLeader !== undefined &&
      server.namedLeader !== '' &&
      hasAddress(server, server.namedLeader) &&
      !byRole.some(({namedLeader}) => namedLeader === server.namedLeader),
  )
  return [...byRole, ...byAddress].sort((a, b) => (b.term ?? 0) - (a.term ?? 0))
}

/** Whether the leader that followers report is the leader now. It may have died a moment ago. */
function isStillLeader(leader: ServerState | undefined, followers: readonly ServerState[]): YesNoUnknown {
  if (leader?.running === 'no') return 'no'
  if (leader?.role !== undefined && leader.role !== 'leader') return 'no'
  if (leader?.namedLeader === '') return 'no'
  const contactsMs = followers.flatMap(({observed}) => valueOf(observed.api.self)?.raft?.lastContactMs ?? [])
  const lastMs = Math.min(...contactsMs)
  if (lastMs <= CONTACT_MAX_MS) return 'yes'
  return contactsMs.length > 0 && lastMs > ELECTION_MAX_MS ? 'no' : 'unknown'
}

/** The leader addresses that servers report, the one that most report first. */
function reportedLeaders(followers: readonly ServerState[]): readonly ServerAddress[] {
  const counts = new Map<ServerAddress, number>()
  for (const {namedLeader} of followers)
    if (namedLeader !== undefined && namedLeader !== '')
      counts.set(namedLeader, (counts.get(namedLeader) ?? 0) + 1)
  return [...counts].sort((a, b) => b[1] - a[1]).map(([address]) => address)
}

/** Whether a server could know a leader and did not say. One that listens on no Raft port cannot. */
function mayKnowLeader(server: ServerState): boolean {
  if (server.observed.reached.kind === 'unread' || server.namedLeader !== undefined) return false
  if (valueOf(server.observed.config)?.server === false) return false
  return server.running !== 'no' && !isRunningButNotServing(server)
}

/** Finds the leader: a server that reports to be the leader, else one that others are in contact with. */
export function findLeader(servers: readonly ServerState[]): LeaderState {
  const running = servers.filter(server => server.running !== 'no')
  const claimants = findClaimants(running)
  const followers = running.filter(({namedLeader}) => namedLeader !== undefined && namedLeader !== '')
  const serversWithoutLeader = running.filter(({namedLeader}) => namedLeader === '')
  const unanswered = running.filter(mayKnowLeader)
  const reports = {claimants, serversWithoutLeader, unanswered}
  const [claimant] = claimants
  if (claimant !== undefined) {
    const {namedLeader, raftAddress, term} = claimant
    // A term has only one leader.
    const follower = followers.find(server => server.term !== undefined && server.term === term)
    const address = [namedLeader, raftAddress, follower?.namedLeader].find(
      known => known !== undefined && known !== '',
    )
    return {exists: 'yes', address: address || undefined, server: claimant, doubt: '', ...reports}
  }
  const reported = reportedLeaders(followers).map(address => {
    const server = servers.find(candidate => hasAddress(candidate, address))
    const by = followers.filter(({namedLeader}) => namedLeader === address)
    return {address, server, by, exists: isStillLeader(server, by)}
  })
  const best =
    reported.find(({exists}) => exists === 'yes') ?? reported.find(({exists}) => exists === 'unknown')
  if (best !== undefined) {
    const {address, server, by, exists} = best
    const doubt =
      exists === 'unknown'
        ? `${listNames(by.map(({host}) => host))} ${by.length === 1 ? 'reports' : 'report'} ${server?.host ?? address} as the leader, but it does not confirm this.`
        : ''
    return {exists, address, server, doubt, ...reports}
  }
  const none = {address: undefined, server: undefined, ...reports}
  if (unanswered.length > 0) return {exists: 'unknown', doubt: unansweredText(unanswered), ...none}
  if (serversWithoutLeader.length > 0 || followers.length > 0) return {exists: 'no', doubt: '', ...none}
  return {exists: 'unknown', doubt: 'No running server was asked whether it knows a leader.', ...none}
}

/** Which servers did not say whether they know a leader, and why. */
export function unansweredText(servers: readonly ServerState[]): string {
  const reasons = new Map<string, string[]>()
  for (const server of servers) {
    const {host, observed} = server
    const problem = apiProblem(server)
    const leader = problem?.kind === 'off' ? problem.reading : observed.api.leader
    const detail = leader.kind === 'unread' ? (leader.detail ?? leader.why.replaceAll('-', ' ')) : ''
    const reason = detail.replace(/\.$/, '')
    reasons.set(reason, [...(reasons.get(reason) ?? []), host])
  }
  const parts = [...reasons].map(([reason, hosts]) => `${listNames(hosts)} (${reason})`)
  return `It is unknown whether there is a leader, because these servers run but did not say: ${parts.join(', ')}.`
}
