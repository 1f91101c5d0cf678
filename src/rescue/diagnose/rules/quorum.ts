import type {ShownCommand} from '../../../common/hint.js'
import {commitsKept, hasQuorum} from '../../../common/quorum.js'
import {valueOf} from '../../../common/reading.js'
import {compareNames} from '../../../common/text.js'
import type {ClusterState, VoterCounts, VoterState} from '../../cluster/cluster-state.js'
import {countsRemovedVoters, gossipViews, voterName} from '../../cluster/cluster-state.js'
import {isMember} from '../../cluster/gossip-member.js'
import type {FoundLogLine} from '../../cluster/log-lines.js'
import {findLogLines} from '../../cluster/log-lines.js'
import {canElectItself} from '../../cluster/peer-set.js'
import {hasOtherId} from '../../cluster/server-state.js'
import {neededRepair} from '../../cluster/start-failure.js'
import {isStartSafe, startCommands} from '../commands.js'
import {evidenceOf, logLineEvidence, readingEvidence} from '../evidence.js'
import type {Evidence} from '../finding.js'
import type {Risk} from '../../plan/plan.js'
import type {Problem, ProblemFix, Rule} from '../rule.js'
import {listServers, listVoters, votersUpText, votersWith} from '../text.js'

/** The status of each voter. */
function voterEvidence(cluster: ClusterState): readonly Evidence[] {
  const named = cluster.voters.map(voter => ({voter, name: voterName(cluster, voter)}))
  named.sort((a, b) => compareNames(a.name, b.name))
  return named.map(({voter, name}) => {
    const source = voter.server?.observed.reached.source
    return evidenceOf(
      source ?? {host: name, via: 'inventory', what: 'not among the hosts'},
      `${name} ${voter.peer.address}: ${voter.status}`,
    )
  })
}

function startFix(
  cluster: ClusterState,
  {up, total}: VoterCounts,
  voters: readonly VoterState[],
): ProblemFix {
  const servers = voters.flatMap(({server}) => server ?? []).sort((a, b) => compareNames(a.host, b.host))
  const commands = servers.flatMap(({observed}) => startCommands(observed))
  const [refusal] = servers.flatMap(({observed}) => valueOf(observed.service)?.refusal ?? [])
  const reason = refusal === undefined ? '' : `: ${refusal}`
  return {
    risk: 'nothing',
    title: `Start ${listVoters(cluster, voters)}. Then ${up + voters.length} of ${total} voters are up.`,
    detail:
      commands.length === 0
        ? `Nothing is lost. quorate cannot start the server${reason}. Start it as this host does it.`
        : 'Nothing is lost.',
    commands,
  }
}

function removeCommand(voters: readonly VoterState[]): ShownCommand {
  const names = voters.map(({server, peer}) => server?.host ?? String(peer.address)).sort(compareNames)
  return {run: ['peers', 'fix', ...names.flatMap(name => ['--remove', name])]}
}

const dataText = {
  all: 'No committed write is lost.',
  'all-in-best-log':
    'No committed write is lost if the server with the best log leads. The plan makes sure of that.',
  unknown: 'Acknowledged writes may be lost.',
} as const
const riskOfData = {
  all: 'availability',
  'all-in-best-log': 'unacknowledged-writes',
  unknown: 'acknowledged-writes',
} as const satisfies Record<string, Risk>

/** Whether a voter is stopped and has its data, so that a repair of its host brings it back. */
const isRepairable = ({server, status}: VoterState): boolean =>
  status === 'stopped' &&
  server?.observed.store.kind === 'read' &&
  neededRepair(server.observed, server.startFailure) !== undefined

/** Removes every voter that cannot vote and is not repairable, by peers.json recovery. */
function recoveryFixes(cluster: ClusterState, {total}: VoterCounts): readonly ProblemFix[] {
  const kept = votersWith(cluster, 'up', 'startable')
  const removed = cluster.voters.filter(voter => !kept.includes(voter) && !isRepairable(voter))
  if (kept.length === 0 || removed.length === 0) return []
  const data = commitsKept(total, kept.length)
  // The plan lets an empty server join again, so only the others are lost.
  const lost = removed.filter(({status}) => status !== 'empty')
  if (lost.length === 0)
    return [
      {
        risk: riskOfData[data],
        title: `Continue with ${listVoters(cluster, kept)}. ${listVoters(cluster, removed)} ${removed.length === 1 ? 'joins' : 'join'} again without data.`,
        detail: dataText[data],
        commands: [{run: ['peers', 'fix']}],
      },
    ]
  // The fix before this one names the voters that do not answer.
  const isAllUnknown = lost.length > 1 && lost.every(({status}) => status === 'unknown')
  const names = isAllUnknown ? (lost.length === 2 ? 'both' : `all ${lost.length}`) : listVoters(cluster, lost)
  const [are, them] = lost.length === 1 ? ['is', 'it'] : ['are', 'them']
  return [
    {
      risk: riskOfData[data],
      title: `If ${names} ${are} permanently lost, remove ${them}.`,
      detail: dataText[data],
      commands: [removeCommand(lost)],
    },
  ]
}

/** Whether there is certainly no leader: a server says so, or too few voters can be anywhere. */
function isCertainlyLeaderless({leader}: ClusterState, {total, up, unknown}: VoterCounts): boolean {
  return leader.exists === 'no' || !hasQuorum(total, up + unknown)
}

const quorumLost: Rule<'QUORUM_LOST'> = {
  code: 'QUORUM_LOST',
  means:
    'Too few voters are up for a quorum, and there is no leader. If it is enough to start the stopped servers, TRANSIENT_LOSS says so.',
  severity: 'fatal',
  inVerdict: true,
  check(cluster) {
    const counts = cluster.voterCounts
    if (counts === undefined || cluster.leader.exists === 'yes' || hasQuorum(counts.total, counts.up))
      return []
    if (!isCertainlyLeaderless(cluster, counts)) return []
    // A server that runs and was not asked may be up.
    const unasked = votersWith(cluster, 'unknown').filter(({server}) => server?.running === 'yes').length
    if (hasQuorum(counts.total, counts.up + unasked)) return []
    const elsewhere = hasQuorum(counts.total, counts.unknown)
      ? ` The state of ${counts.unknown} voters is unknown. They are a quorum and may have a leader in another network partition.`
      : ''
    const unknown = votersWith(cluster, 'unknown')
    const needed = Math.min(counts.quorum - counts.up, unknown.length)
    const [they, their] = unknown.length === 1 ? ['It', 'its console'] : ['They', 'their consoles']
    const bringBack: ProblemFix = {
      risk: 'nothing',
      title: `Bring back ${needed < unknown.length ? `${needed} of ` : ''}${listVoters(cluster, unknown)}. Nothing is lost.`,
      // Without a command here, the operator would paste the next one, which can lose data.
      detail: `${they} may be alive and only unreachable from here. Check ${their}, then look again:`,
      commands: [{run: ['doctor']}],
    }
    return [
      {
        summary: votersUpText(counts),
        explanation: `Without a quorum there is no leader. Writes and consistent reads fail.${elsewhere}`,
        evidence: voterEvidence(cluster),
        fixes: [...(unknown.length === 0 ? [] : [bringBack]), ...recoveryFixes(cluster, counts)],
        causes: ['REPEATED_ELECTIONS'],
      },
    ]
  },
}

const transientLoss: Rule<'TRANSIENT_LOSS'> = {
  code: 'TRANSIENT_LOSS',
  means:
    'There is no leader only because voters that still have their data are stopped, or cannot reach each other. Start them or repair the network. peers.json recovery is not needed.',
  severity: 'error',
  check(cluster) {
    const counts = cluster.voterCounts
    if (counts === undefined || cluster.leader.exists === 'yes' || cluster.leader.unanswered.length > 0)
      return []
    if (hasQuorum(counts.total, counts.up)) return disconnectedVoters(cluster, counts)
    if (!hasQuorum(counts.total, counts.up + counts.startable)) return []
    const stopped = votersWith(cluster, 'startable')
    if (!isStartSafe(cluster) || countsRemovedVoters(cluster)) return []
    // The only server of an old cluster does not elect itself just because it is started.
    const [only] = stopped
    if (counts.total === 1 && only?.server !== undefined && canElectItself(only.server) !== 'yes') return []
    return [
      {
        summary: `${listVoters(cluster, stopped)} ${stopped.length === 1 ? 'is only stopped and still has its data' : 'are only stopped and still have their data'}.`,
        explanation:
          'A start restores the quorum. Do not use peers.json recovery: it can discard data that a normal start keeps.',
        evidence: stopped.flatMap(({server}) =>
          server === undefined
            ? []
            : [readingEvidence(server.observed.processes, list => `${list.length} processes`)],
        ),
        fixes: [{...startFix(cluster, counts, stopped), startsQuorum: true}],
        causes: ['QUORUM_LOST'],
      },
    ]
  },
}

/** Voters that are up although the gossip of another voter reports them as failed. */
function disconnectedVoters(cluster: ClusterState, {up, total}: VoterCounts): readonly Problem[] {
  const votersUp = votersWith(cluster, 'up')
  const reports = gossipViews(cluster).flatMap(({server, members}) =>
    members
      .filter(member => member.status === 'failed')
      .flatMap(member => {
        const voter = votersUp.find(({peer}) => isMember(member, peer))
        return voter === undefined || voter.server === server ? [] : [{server, voter}]
      }),
  )
  if (reports.length === 0) return []
  const failed = votersUp.filter(voter => reports.some(report => report.voter === voter))
  return [
    {
      summary: `${up} of ${total} voters are up, but others cannot reach ${listVoters(cluster, failed)}.`,
      explanation:
        'The servers run and have their data. The network between them does not carry their traffic.',
      evidence: reports.map(({server, voter}) =>
        evidenceOf(
          server.observed.api.members.source,
          `${server.host} reports ${voterName(cluster, voter)} as failed`,
        ),
      ),
      fixes: [
        {
          risk: 'nothing',
          title: 'Open the Raft and gossip ports between the servers, TCP and UDP, in both directions.',
          detail: 'Nothing is lost.',
        },
      ],
      causes: ['NO_LEADER'],
    },
  ]
}

const quorumAtRisk: Rule<'QUORUM_AT_RISK'> = {
  code: 'QUORUM_AT_RISK',
  means: 'There is a leader. If one more voter fails, the quorum is lost.',
  severity: 'warning',
  inVerdict: true,
  check(cluster) {
    const counts = cluster.voterCounts
    if (counts === undefined || cluster.leader.exists !== 'yes') return []
    if (counts.unknown > 0 || counts.faultTolerance > 0) return []
    const missing = cluster.voters.filter(voter => voter.status !== 'up')
    const startable = votersWith(cluster, 'startable').filter(
      ({server}) => server !== undefined && isStartSafe(cluster, server),
    )
    // A server that runs is not lost, and another finding says why it does not vote.
    const others = missing.filter(voter => !startable.includes(voter) && voter.server?.running !== 'yes')
    const it = others.length === 1 ? 'it' : 'them'
    const remove: ProblemFix = {
      risk: 'nothing',
      title: `If ${listVoters(cluster, others)} cannot return, remove ${it} while there is a leader.`,
      detail: 'Nothing is lost. The leader removes a server without a restart.',
      commands: [removeCommand(others)],
    }
    return [
      {
        summary: `${votersUpText(counts)} If one more fails, the cluster stops.`,
        explanation:
          missing.length === 0
            ? `A peer set of ${counts.total} tolerates no failure. A peer set of 3 tolerates one.`
            : `${listVoters(cluster, missing)} ${missing.length === 1 ? 'does' : 'do'} not vote now.`,
        evidence: voterEvidence(cluster),
        fixes: [
          ...(startable.length > 0 ? [startFix(cluster, counts, startable)] : []),
          ...(others.length > 0 ? [remove] : []),
        ],
      },
    ]
  },
}

/** A candidate that could not connect to a voter that is up. */
interface BlockedPort {
  readonly line: FoundLogLine
  readonly voter: VoterState
}

const NO_CONNECTION = /timeout|timed out|refused|no route|unreachable/i
/** A server that starts may not listen yet. */
const STARTED_MS = 10_000

/** Voters that are up, and whose Raft port other servers could not reach when they asked for votes. */
function findBlockedPorts(cluster: ClusterState): readonly BlockedPort[] {
  const votersUp = votersWith(cluster, 'up')
  return findLogLines(cluster.servers, ['vote-rpc'])
    .filter(({match}) => NO_CONNECTION.test(match.text))
    .flatMap(line => {
      const voter = votersUp.find(({peer}) => line.match.text.includes(peer.address))
      const [process] = (voter?.server && valueOf(voter.server.observed.processes)) ?? []
      const {lastAtMs} = line.match
      const wasRunning =
        lastAtMs !== undefined &&
        process?.startedAtMs !== undefined &&
        lastAtMs > process.startedAtMs + STARTED_MS
      return voter === undefined || voter.server === line.server || !wasRunning ? [] : [{line, voter}]
    })
}

function blockedPortsProblem(cluster: ClusterState, blocked: readonly BlockedPort[]): Problem {
  const from = [...new Set(blocked.map(({line}) => line.server.host))]
  const to = [...new Set(blocked.map(({voter}) => voter))]
  const addresses = [...new Set(to.map(({peer}) => peer.address))].sort(compareNames).join(', ')
  return {
    summary: `${listServers(from)} cannot connect to the Raft port of ${listVoters(cluster, to)}, so no election succeeds.`,
    explanation: 'The servers run, and gossip can work. A firewall or a route stops only this port.',
    evidence: blocked.map(({line}) => logLineEvidence(line)),
    fixes: [
      {
        risk: 'nothing',
        title: `Let all servers connect to each other by TCP: ${addresses}.`,
        detail: 'Nothing is lost. The servers then elect a leader by themselves.',
      },
    ],
  }
}

const noLeader: Rule<'NO_LEADER'> = {
  code: 'NO_LEADER',
  means: 'Enough voters are up for a quorum, but none of them is the leader.',
  severity: 'fatal',
  inVerdict: true,
  check(cluster) {
    const counts = cluster.voterCounts
    if (counts === undefined || cluster.leader.exists !== 'no') return []
    if (!hasQuorum(counts.total, counts.up)) return []
    const asked = cluster.leader.serversWithoutLeader
    const canStand = votersWith(cluster, 'up').some(
      ({server, peer}) => server === undefined || !hasOtherId(server, peer),
    )
    const names = listServers(asked.map(server => server.host))
    const blocked = findBlockedPorts(cluster)
    if (blocked.length > 0) return [blockedPortsProblem(cluster, blocked)]
    return [
      {
        summary: `${counts.up} of ${counts.total} voters are up, but ${names} ${asked.length === 1 ? 'reports' : 'report'} no leader.`,
        explanation: canStand
          ? 'An election takes seconds. If it does not end, the servers cannot reach each other, disagree on the peer set, or refuse each other.'
          : 'No server finds its own ID in the peer set, so none starts an election. Waiting does not help.',
        evidence: asked.map(server =>
          readingEvidence(server.observed.api.leader, value => `leader "${value}"`),
        ),
        fixes: canStand
          ? [
              {
                risk: 'nothing',
                title: 'Run doctor again in 30 s. An election may be in progress.',
                detail: 'This changes nothing.',
                commands: [{run: ['doctor']}],
              },
            ]
          : [],
      },
    ]
  },
}

const onlyNonvoters: Rule<'ONLY_NONVOTERS'> = {
  code: 'ONLY_NONVOTERS',
  means: 'Only nonvoters are left. They cannot elect a leader.',
  severity: 'fatal',
  check(cluster) {
    const peers = cluster.peerSet?.configuration.servers
    if (peers === undefined || cluster.leader.exists === 'yes') return []
    const mayVote = cluster.voters.some(
      ({status, server}) =>
        status === 'up' ||
        status === 'startable' ||
        (status === 'unknown' && server?.observed.reached.kind === 'read') ||
        (status === 'stopped' && server?.startable === 'unknown'),
    )
    if (mayVote) return []
    const nonvoters = peers.filter(peer => peer.suffrage === 'nonvoter')
    const left = cluster.servers.filter(
      server =>
        (server.running === 'yes' || server.startable === 'yes') &&
        nonvoters.some(peer => peer.id === server.nodeId || peer.address === server.raftAddress),
    )
    return left.map((server): Problem => ({
      on: server,
      summary: (names, many) =>
        `Of ${peers.length} peers, only ${names} ${many ? 'are left, and they are nonvoters' : 'is left, and it is a nonvoter'}.`,
      explanation: 'Nonvoters have the data but can never elect a leader. Waiting does not help.',
      evidence: server.peerSetSource === undefined ? [] : [evidenceOf(server.peerSetSource, 'nonvoter')],
      fixes: [
        {
          risk: 'unacknowledged-writes',
          title: 'Bring a voter back. If none can return, make the nonvoters voters by peers.json recovery.',
          detail: 'A nonvoter can lack the latest writes.',
          commands: [{run: ['peers', 'list']}],
        },
      ],
    }))
  },
}

const evenVoters: Rule<'EVEN_VOTERS'> = {
  code: 'EVEN_VOTERS',
  means: 'An even number of voters tolerates no more failures than one voter fewer.',
  severity: 'warning',
  check({voterCounts, peerSet}) {
    if (voterCounts === undefined || voterCounts.total % 2 === 1) return []
    const {total} = voterCounts
    return [
      {
        summary: `${total} voters tolerate as many failures as ${total - 1}.`,
        explanation: 'An even number of voters needs a larger quorum but tolerates no more failures.',
        evidence: (peerSet?.reportedBy ?? []).flatMap(({peerSetSource}) =>
          peerSetSource === undefined ? [] : [evidenceOf(peerSetSource, `${total} voters`)],
        ),
      },
    ]
  },
}

export const quorumRules = [quorumLost, quorumAtRisk, transientLoss, noLeader, onlyNonvoters] as const
export const voterCountRules = [evenVoters] as const
