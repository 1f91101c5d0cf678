import {assertNever} from '../../common/assert.js'
import {hasQuorum} from '../../common/quorum.js'
import {valueOf} from '../../common/reading.js'
import {printable} from '../../common/text.js'
import type {ClusterState, DiagnosisContext, VoterCounts} from '../cluster/cluster-state.js'
import {buildClusterState} from '../cluster/cluster-state.js'
import type {SourcedTime} from '../cluster/leaderless-since.js'
import {leaderlessSince} from '../cluster/leaderless-since.js'
import {noLogsText} from '../cluster/log-text.js'
import {serversOfOtherCluster} from '../cluster/other-cluster.js'
import {mayLeadAnother} from '../cluster/sides.js'
import type {FleetObservation} from '../observe/observation.js'
import {uncomparedDataText} from './contents.js'
import type {Finding} from './finding.js'
import type {RankedFix} from './order.js'
import {orderFindings, rankFixes, withoutGuesses} from './order.js'
import {checkPlannedFixes} from './planned-fixes.js'
import {applyRule} from './rule.js'
import {RULES} from './rules/index.js'
import {listServers, votersUpText} from './text.js'

/**
 * The state of a cluster at one moment. `at-risk`: it works, but one more failure stops it. `two-clusters`: there are two
 * leaders, each with a quorum of its own. `no-leader`: enough voters are up for a quorum, but no leader serves.
 */
export type Verdict =
  'healthy' | 'at-risk' | 'degraded' | 'two-clusters' | 'quorum-lost' | 'no-leader' | 'inconclusive'

/** What doctor reports about an observation. Views print it, and `--json` contains it. */
export interface Diagnosis {
  readonly verdict: Verdict
  /** Name of the exit status, as in the table of exit codes. */
  readonly exit: 'ok' | 'degraded' | 'quorum-lost' | 'inconclusive'
  /** The verdict as text, with the voter counts that it follows from. */
  readonly sentence: string
  /** Since when there is no leader. */
  readonly since: SourcedTime | undefined
  /** Causes before their effects, otherwise the most severe first. */
  readonly findings: readonly Finding[]
  /** The safest first. */
  readonly fixes: readonly RankedFix[]
  readonly cluster: ClusterState
}

/**
 * Whether a finding makes a cluster with a leader degraded. A host that only quorate cannot reach does not: the leader
 * still has it.
 */
function degradesCluster({severity, code, subjects}: Finding, {voters}: ClusterState): boolean {
  if (code === 'UNREACHABLE')
    return voters.some(
      ({server, status}) =>
        status === 'cut-off' &&
        subjects.some(subject => subject.kind === 'server' && subject.host === server?.host),
    )
  return severity === 'fatal' || severity === 'error'
}

/** The verdict on a cluster with a leader. It is healthy only if it certainly survives the next failure. */
function ledVerdict(cluster: ClusterState, findings: readonly Finding[]): Verdict {
  if (findings.some(finding => degradesCluster(finding, cluster))) return 'degraded'
  if (findings.some(({code}) => code === 'QUORUM_AT_RISK')) return 'at-risk'
  return (cluster.voterCounts?.faultTolerance ?? 0) > 0 ? 'healthy' : 'inconclusive'
}

function verdictOf(cluster: ClusterState, findings: readonly Finding[]): Verdict {
  const codes = new Set(findings.map(({code}) => code))
  if (cluster.sides.length > 1) return 'two-clusters'
  if (codes.has('QUORUM_LOST')) return 'quorum-lost'
  if (codes.has('NO_LEADER') || codes.has('LEADER_NOT_ESTABLISHED')) return 'no-leader'
  if (cluster.leader.exists === 'yes') return ledVerdict(cluster, findings)
  if (cluster.voterCounts !== undefined) return 'inconclusive'
  // No server has a peer set. Either that is known of each one that can lead, or none was read.
  const nobodyCanLead = cluster.servers.every(
    server => server.peerSet?.servers.length === 0 || server.running === 'no',
  )
  return codes.has('PEER_SET_EMPTY') && (cluster.leader.exists === 'no' || nobodyCanLead)
    ? 'no-leader'
    : 'inconclusive'
}

function exitOf(verdict: Verdict): Diagnosis['exit'] {
  switch (verdict) {
    case 'healthy':
      return 'ok'
    case 'at-risk':
    case 'degraded':
      return 'degraded'
    case 'two-clusters':
    case 'quorum-lost':
    case 'no-leader':
      return 'quorum-lost'
    case 'inconclusive':
      return 'inconclusive'
    default:
      return assertNever(verdict)
  }
}

function leaderText({leader: {server, address}}: ClusterState): string {
  const name = server?.host ?? address ?? '?'
  return server?.term === undefined ? `Leader ${name}.` : `Leader ${name}, term ${server.term}.`
}

const toleranceText = (tolerance: number): string =>
  tolerance > 0
    ? `Fault tolerance ${tolerance}.`
    : 'Fault tolerance 0: if one more voter fails, the cluster stops.'

/** Two leaders have two peer sets, and the counts come from only one of them. */
function twoLeadersText({leader: {claimants}}: ClusterState): string {
  const [first] = claimants
  if (claimants.length < 2 || first === undefined) return ''
  return `${listServers(claimants.map(({host}) => host))} each report that they are the leader. The counts are from the peer set of ${first.host}. `
}

/** Servers among the hosts that the counts leave out, because they belong to another cluster than the leader. */
function otherClusterText({servers, leader}: ClusterState): string {
  const others = serversOfOtherCluster(servers, leader).map(({host}) => host)
  if (others.length === 0) return ''
  return `${listServers(others)} ${others.length === 1 ? 'belongs' : 'belong'} to another cluster than the leader, and ${others.length === 1 ? 'is' : 'are'} not counted. `
}

function hiddenLeaderText({servers, leader}: ClusterState): string {
  const hidden = mayLeadAnother(servers, leader).map(({host}) => host)
  return hidden.length === 0 ? '' : `${listServers(hidden)} may lead a second cluster with another peer set. `
}

/** A voter whose disk is full still answers, but the leader cannot count on it. */
function fullDisksText({voters, leader, voterCounts}: ClusterState): string {
  const full = voters.flatMap(({server, status}) => {
    const disk = server === undefined ? undefined : valueOf(server.observed.disk)
    const isFull =
      disk !== undefined && (disk.readOnly || disk.freeInodes === 0 || disk.freeBytes < FULL_BYTES)
    return isFull && status === 'up' && server !== leader.server ? [server?.host ?? ''] : []
  })
  if (voterCounts === undefined || full.length === 0) return ''
  if (hasQuorum(voterCounts.total, voterCounts.up - full.length)) return ''
  return `Writes fail: ${listServers(full)} cannot store them, because the disk is full. `
}

/** The counts if the state of some voters is unknown. */
const partlyKnownText = ({up, total, unknown, quorum}: VoterCounts): string =>
  `${up} of ${total} voters ${up === 1 ? 'is' : 'are'} up, ${unknown} ${unknown === 1 ? 'is' : 'are'} unknown, ${quorum} ${quorum === 1 ? 'is' : 'are'} needed.`

function ledText(cluster: ClusterState): string {
  const counts = cluster.voterCounts
  if (counts === undefined) return `${leaderText(cluster)} The peer set is unknown.`
  if (hasQuorum(counts.total, counts.up)) {
    const upText = counts.unknown === 0 ? votersUpText(counts) : partlyKnownText(counts)
    const tolerance = counts.unknown === 0 ? ` ${toleranceText(counts.faultTolerance)}` : ''
    return `${upText}${tolerance} ${leaderText(cluster)}`
  }
  if (hasQuorum(counts.total, counts.up + counts.unknown))
    return `${partlyKnownText(counts)} A leader needs a quorum, so some of the unknown voters are up. ${leaderText(cluster)}`
  return (
    `${votersUpText(counts)} A leader needs a quorum, so voters failed a moment ago and the leader has not noticed. ` +
    `Run doctor again in 15 s. ${leaderText(cluster)}`
  )
}

function inconclusiveText(cluster: ClusterState): string {
  const {voterCounts, servers, leader} = cluster
  if (leader.exists === 'yes')
    return `${ledText(cluster)} It is unknown whether the cluster survives a failure.`
  if (voterCounts === undefined) {
    const reached = servers.filter(({observed}) => observed.reached.kind === 'read').length
    const noPeerSet = `Reached ${reached} of ${servers.length} ${servers.length === 1 ? 'host' : 'hosts'}. None reported a peer set, so the quorum is unknown.`
    return `${noPeerSet} ${noLogsText(servers.map(({observed}) => observed))}`.trim()
  }
  return `${partlyKnownText(voterCounts)} ${leader.doubt || 'It is unknown whether there is a leader.'}`
}

/** No answer does not mean dead: voters that quorate does not see can be a quorum. Half are one after a single removal. */
const elsewhereText = (counts: VoterCounts): string =>
  hasQuorum(counts.total, counts.unknown)
    ? ` The state of ${counts.unknown} voters is unknown. They are a quorum and may have a leader in another network partition.`
    : counts.unknown * 2 === counts.total
      ? ' Half of the voters are unknown. If their peer set has changed, they may have a leader.'
      : ''

const SENTENCE_MAX = 2000
/** A server needs more than this for its next entries. */
const FULL_BYTES = 1024 * 1024
const OUTAGE = 'Writes and consistent reads fail.'

function verdictText(cluster: ClusterState, verdict: Verdict): string {
  const counts = cluster.voterCounts
  switch (verdict) {
    case 'two-clusters':
      return `There are ${cluster.sides.length} leaders. Each side accepts writes that the other does not have. Stop your clients from writing. Delete nothing yet.`
    case 'healthy':
    case 'at-risk':
    case 'degraded':
      return `${fullDisksText(cluster)}${otherClusterText(cluster)}${twoLeadersText(cluster)}${hiddenLeaderText(cluster)}${ledText(cluster)} ${uncomparedDataText(cluster)}`.trimEnd()
    case 'quorum-lost':
      return counts === undefined
        ? `There is no leader. ${OUTAGE}`
        : `${votersUpText(counts)} There is no leader. ${OUTAGE}${elsewhereText(counts)}`
    case 'no-leader':
      return counts === undefined
        ? `No server has a peer set, so no leader can be elected. ${OUTAGE}`
        : `${votersUpText(counts)} But no leader serves requests. ${OUTAGE}`
    case 'inconclusive':
      return inconclusiveText(cluster)
    default:
      return assertNever(verdict)
  }
}

/**
 * Diagnoses a cluster: runs every rule and orders the findings and their fixes. Pure: the same observation and context
 * give the same diagnosis. It judges one moment. To know whether a cluster stays without a leader, observe it again.
 */
export function diagnose(fleet: FleetObservation, context: DiagnosisContext): Diagnosis {
  const cluster = buildClusterState(fleet, context)
  const found = orderFindings(RULES.flatMap(rule => applyRule(rule, cluster)))
  const findings = checkPlannedFixes(withoutGuesses(found), fleet, context.nowMs)
  const verdict = verdictOf(cluster, findings)
  return {
    verdict,
    exit: exitOf(verdict),
    // Names and addresses in it come from servers
    sentence: printable(verdictText(cluster, verdict), SENTENCE_MAX),
    since: verdict === 'quorum-lost' || verdict === 'no-leader' ? leaderlessSince(cluster) : undefined,
    findings,
    // Until there is one cluster again, every other fix could change the wrong one.
    fixes: rankFixes(findings.filter(({code}) => verdict !== 'two-clusters' || code === 'TWO_LEADERS')),
    cluster,
  }
}
