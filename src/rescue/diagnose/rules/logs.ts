import {compareLogEnds} from '../../../common/ids.js'
import {valueOf} from '../../../common/reading.js'
import {productFor} from '../../../products/registry.js'
import type {ClusterState} from '../../cluster/cluster-state.js'
import {findServer} from '../../cluster/cluster-state.js'
import type {Lineage, LogRelation} from '../../cluster/lineages.js'
import {groupByLineage, haveSeparated, relateLogs} from '../../cluster/lineages.js'
import {findLogLines} from '../../cluster/log-lines.js'
import {serversOfOtherCluster} from '../../cluster/other-cluster.js'
import {newestSnapshot} from '../../cluster/raft-state.js'
import type {ServerState} from '../../cluster/server-state.js'
import {divergentKeyText, sidesText} from '../../verify/contents-text.js'
import {isStartSafe, onHost, startCommands, stopCommands} from '../commands.js'
import {evidenceOf, logLineEvidence, readingEvidence} from '../evidence.js'
import type {Problem, ProblemFix, Rule} from '../rule.js'
import {listServers} from '../text.js'
import {exportCommand, keepQuorumHint} from '../../plan/keep-side.js'
import {findQuorumSide} from '../../cluster/quorum-side.js'
import {mayBeOutvoted} from '../../cluster/empty-voters.js'

/** A follower may be this many entries behind. On a busy cluster, a few hundred are normal. */
const LAG_MAX_ENTRIES = 1000

const withData = (cluster: ClusterState): readonly ServerState[] =>
  cluster.servers.filter(server => server.hasData === 'yes')

function endEvidence({host, end, running, observed}: ServerState) {
  const {api, store} = observed
  const source = running === 'yes' && api.self.kind === 'read' ? api.self.source : store.source
  return evidenceOf(source, end === undefined ? '?' : `${host} ends at index ${end.index}, term ${end.term}`)
}

/** Servers whose log has this relation to the log of another server. */
function serversWithRelation(cluster: ClusterState, relation: LogRelation['kind']): readonly ServerState[] {
  const servers = withData(cluster)
  return servers.filter(server =>
    servers.some(other => other !== server && relateLogs(server, other).kind === relation),
  )
}

/** Servers whose log does not come from the cluster of the only leader, as after two clusters joined each other. */
function unrelatedToLeader(cluster: ClusterState): readonly ServerState[] {
  const {exists, server: leader, claimants} = cluster.leader
  if (exists !== 'yes' || leader === undefined || claimants.length > 1) return []
  return withData(cluster).filter(
    server => server !== leader && relateLogs(server, leader).kind === 'unrelated',
  )
}

/** A server of a cluster that the leader does not belong to. Its data may be the last copy, so it must not join the leader. */
function ofOtherCluster({leader}: ClusterState, server: ServerState): Problem {
  return {
    on: server,
    severity: 'error',
    summary: names => `${names} and the leader ${leader.server?.host ?? '?'} belong to different clusters.`,
    explanation:
      'Neither has the other in its peer set or its gossip. Two clusters are among the hosts, or the leader was wiped and bootstrapped a new one. quorate judges the cluster of the leader.',
    evidence: [endEvidence(server), ...(leader.server === undefined ? [] : [endEvidence(leader.server)])],
    fixes: [
      {
        risk: 'nothing',
        title: names => `Diagnose the cluster of ${names} on its own.`,
        detail: 'Name only its servers. Do not delete any data before that.',
        commands: [{run: ['doctor', server.host]}],
      },
    ],
  }
}

/** A server that was in the cluster of the leader, and went on without it. Both can have writes that the other lacks. */
function separated({leader}: ClusterState, server: ServerState, why: string): Problem {
  const name = leader.server?.host ?? '?'
  return {
    on: server,
    severity: 'error',
    summary: names => `${names} went on without the cluster of the leader ${name}.`,
    explanation: `It shows in this: ${why}. Both sides can have acknowledged writes that the other lacks. Do not start a server of both sides together.`,
    evidence: [endEvidence(server), ...(leader.server === undefined ? [] : [endEvidence(leader.server)])],
    fixes: [
      {
        risk: 'acknowledged-writes',
        title: names => `Keep the cluster of ${name}, and let ${names} join it without the old data.`,
        detail:
          'Writes that only this side accepted are then not in the cluster. Their data stays on the host, in a renamed directory.',
        commands: [{run: ['add-server', server.host]}],
      },
    ],
    causes: ['PEER_SETS_DIFFER'],
  }
}

/** A server that must join again without its log, which is safe while the others have a leader. */
function renewUnderLeader(cluster: ClusterState, server: ServerState): Problem {
  const leader = cluster.leader.server?.host ?? '?'
  const dataDir = valueOf(server.observed.disk)?.dataDir
  const isUp = server.running === 'yes'
  const stop = isUp ? stopCommands(server) : []
  const isVoterUp = cluster.voters.some(voter => voter.server === server && voter.status === 'up')
  // The others must keep the quorum while it is stopped.
  const isSafe = !isVoterUp || (cluster.voterCounts?.faultTolerance ?? 0) > 0
  const raftDir = dataDir === undefined ? undefined : productFor(cluster.fleet.product).raftDir(dataDir)
  const canRun = isSafe && raftDir !== undefined && (!isUp || stop.length > 0)
  return {
    on: server,
    severity: 'error',
    summary: (names, many) =>
      `The ${many ? 'logs' : 'log'} of ${names} began in another cluster than the log of the leader ${leader}.`,
    explanation:
      'Two clusters were joined, or a server was bootstrapped alone before. Raft does not compare older entries, so the data can differ without an error.',
    evidence: [
      endEvidence(server),
      ...(cluster.leader.server === undefined ? [] : [endEvidence(cluster.leader.server)]),
    ],
    fixes: [
      {
        risk: 'acknowledged-writes',
        title: (names, many) =>
          `Renew ${names} while there is a leader${many ? ', one server at a time' : ''}: ${isUp ? 'stop it, ' : ''}move its raft directory away and start it.`,
        detail: isSafe
          ? 'It gets the data of the leader. What only this server has is lost, so save what the first command prints.'
          : 'First add a server: without this one, the others have no quorum.',
        commands:
          canRun && raftDir !== undefined
            ? [
                exportCommand(server),
                ...stop,
                onHost(server.observed, 'mv', raftDir, `${raftDir}.aside`),
                ...startCommands(server.observed),
              ]
            : [],
      },
    ],
    causes: ['PEER_SETS_DIFFER'],
  }
}

/** Logs of several lineages without a leader that decides between them. The operator chooses one, as `peers fix` asks. */
function chooseLineage(lineages: readonly Lineage<{readonly state: ServerState}>[]): Problem {
  const groups = lineages.map(({members}) => members.map(({state}) => state))
  const names = groups.map(group => listServers(group.map(({host}) => host)))
  const others = lineages.slice(1)
  const isCertain = others.every(lineage => lineage.isCertain)
  const reasons = [...new Set(others.flatMap(({reason}) => reason ?? []))]
  return {
    summary: `The servers have ${lineages.length} ${isCertain ? 'unrelated logs' : 'logs that may be unrelated'}: ${names.join(' | ')}.`,
    explanation: `A server was bootstrapped again, or a recovery went on without the others (${reasons.join('; ')}). If they start together, they can have one leader and different data. You decide which log to keep.`,
    evidence: groups.flat().map(endEvidence),
    fixes: [
      {
        risk: 'nothing',
        title: 'Look at the data of each server before you start one.',
        detail: 'Back up every data directory first.',
      },
      ...groups.map((group, place): ProblemFix => ({
        risk: 'acknowledged-writes',
        title: `Keep the log of ${names[place] ?? ''}. The other servers join again without their data.`,
        detail: 'Acknowledged writes may be lost.',
        commands: [{run: ['peers', 'fix', '--lineage', group[0]?.host ?? '']}],
      })),
    ],
    causes: ['PEER_SETS_DIFFER'],
  }
}

function keepQuorumFixes(cluster: ClusterState): readonly ProblemFix[] {
  const found = findQuorumSide(cluster)
  if (found === undefined) return []
  const {why, run} = keepQuorumHint(found)
  return [{risk: 'acknowledged-writes', title: `${why}.`, detail: '', commands: [{run}]}]
}

const unrelatedLogs: Rule<'UNRELATED_LOGS'> = {
  code: 'UNRELATED_LOGS',
  means:
    'The servers have unrelated logs, because one was bootstrapped again or belongs to another cluster. Terms and indexes of unrelated logs cannot be compared.',
  severity: 'fatal',
  check: cluster => {
    const strangers = unrelatedToLeader(cluster)
    const apart = serversOfOtherCluster(cluster.servers, cluster.leader)
    const found = findQuorumSide(cluster)
    const onSides = found === undefined ? [] : [...found.side.servers, ...found.others]
    if (strangers.length + apart.length > 0)
      return [...new Set([...apart, ...strangers])].map(server => {
        if (onSides.includes(server))
          return {...renewUnderLeader(cluster, server), fixes: keepQuorumFixes(cluster)}
        if (!apart.includes(server)) return renewUnderLeader(cluster, server)
        const relation = cluster.leader.server && relateLogs(cluster.leader.server, server)
        return relation?.kind === 'apart' || relation?.kind === 'diverged'
          ? separated(cluster, server, relation.why)
          : ofOtherCluster(cluster, server)
      })
    const servers = withData(cluster)
    if (isStartSafe(cluster) || !haveSeparated(servers)) return []
    const lineages = groupByLineage(servers.map(state => ({state})))
    return lineages.length < 2 ? [] : [chooseLineage(lineages)]
  },
}

const divergedLogs: Rule<'DIVERGED_LOGS'> = {
  code: 'DIVERGED_LOGS',
  means:
    'Two servers have different entries at the same index. At most one of the entries was committed, so a peers.json recovery must not include both servers.',
  severity: 'error',
  check(cluster) {
    const hasLeader = cluster.leader.exists === 'yes'
    return serversWithRelation(cluster, 'diverged').map(server => ({
      on: server,
      severity: hasLeader ? 'warning' : 'error',
      summary: names => `${names} have different entries at the same index.`,
      explanation: hasLeader
        ? 'The leader replaces entries that were not committed.'
        : 'At most one of the logs has only committed entries. peers.json recovery commits every entry that it finds, so include only one side. The other side must rejoin without its log.',
      evidence: [endEvidence(server)],
      fixes: mayBeOutvoted(server, cluster.servers)
        ? [
            {
              risk: 'nothing',
              title: names => `Copy the data directory of ${names} before any server starts.`,
              detail:
                'A voter was rebuilt, so this can be the last copy of acknowledged writes. A leader discards them.',
            },
          ]
        : [],
    }))
  },
}

const dataDiffers: Rule<'DATA_DIFFERS'> = {
  code: 'DATA_DIFFERS',
  means:
    'Servers agree on leader, peer set and index, but have different data. This does not go away by itself.',
  severity: 'fatal',
  check(cluster) {
    const {
      fleet: {contents},
      servers,
    } = cluster
    if (contents?.divergent === undefined) return []
    const {sides, keys, examples} = contents.divergent
    const readingOf = (host: string) => servers.find(server => server.host === host)?.observed.api.contents
    const keysOf = (host: string) => {
      const reading = readingOf(host)
      return reading === undefined ? undefined : valueOf(reading)?.keys
    }
    const [example] = examples
    const exampleText = example === undefined ? '' : ` For example, ${divergentKeyText(example)}.`
    return [
      {
        summary: `${keys} of ${contents.keys} keys up to index ${contents.upTo} differ between servers: ${sidesText(sides, keysOf)}.`,
        explanation: `The servers have one leader and one peer set, but Raft compares only indexes and terms, so the difference stays. It comes from two separate recoveries, or from new servers that bootstrapped their own cluster.${exampleText}`,
        evidence: contents.hosts.flatMap(host => {
          const reading = readingOf(host)
          if (reading === undefined) return []
          const differing = examples.map(divergentKeyText).join('; ')
          return [
            readingEvidence(
              reading,
              value => `${value.keys} keys, sha256 ${value.sha256.slice(0, 12)}; ${differing}`,
            ),
          ]
        }),
        fixes: [
          {
            risk: 'acknowledged-writes',
            title:
              'Export the keys that only one side has. Then keep one side and let the others rejoin empty.',
            detail: 'Keys that you do not export first are lost.',
          },
          ...keepQuorumFixes(cluster),
        ],
      },
    ]
  },
}

const logGap: Rule<'LOG_GAP'> = {
  code: 'LOG_GAP',
  means: 'Entries between the newest snapshot and the log are missing, so the server cannot start.',
  severity: 'error',
  check: cluster =>
    cluster.servers.flatMap((server): readonly Problem[] => {
      const store = valueOf(server.observed.store)
      const snapshots = valueOf(server.observed.snapshots)
      if (store === undefined || snapshots === undefined || store.lastIndex === 0) return []
      const snapshotIndex = newestSnapshot(snapshots)?.index ?? 0
      const [gap] = (store.gaps ?? []).filter(({after}) => after > snapshotIndex + 1)
      const startsLate = store.firstIndex > snapshotIndex + 1
      if (!startsLate && gap === undefined) return []
      return [
        {
          on: server,
          summary: names =>
            startsLate
              ? `The log of ${names} starts at index ${store.firstIndex}, but the newest snapshot ends at ${snapshotIndex}.`
              : `The log of ${names} has no entries between index ${gap?.before ?? '?'} and ${gap?.after ?? '?'}.`,
          explanation:
            'The missing entries are lost. The server stops with "log not found" when it needs them. Rebuild it from another server.',
          evidence: [
            readingEvidence(server.observed.store, value => `log ${value.firstIndex} to ${value.lastIndex}`),
            readingEvidence(
              server.observed.snapshots,
              list => `${list.length} snapshots, the newest at index ${snapshotIndex}`,
            ),
          ],
          causes: ['SERVICE_FAILED', 'RESTART_LOOP'],
        },
      ]
    }),
}

/** The last index of a server each time that it was read. Its store and its API are read at different moments. */
function lastIndexes({observed: {store, api}, end}: ServerState): readonly number[] {
  const indexes = [end?.index, valueOf(store)?.lastIndex, valueOf(api.self)?.raft?.lastLogIndex]
  return indexes.filter(index => index !== undefined)
}

/**
 * How many entries a server is behind the best one. Under a leader, logs grow while they are read. Then the lag is
 * counted from the earliest reading of the best server to the latest one of the other. It is 0 if only one of them was
 * read both ways, because then the lag is unknown.
 */
function lagBehind(best: ServerState, server: ServerState, grows: boolean): number {
  if (!grows) return (best.end?.index ?? 0) - (server.end?.index ?? 0)
  const [ahead, behind] = [lastIndexes(best), lastIndexes(server)]
  return ahead.length === behind.length ? Math.min(...ahead) - Math.max(...behind) : 0
}

const logLag: Rule<'LOG_LAG'> = {
  code: 'LOG_LAG',
  means: 'A server is far behind the best log.',
  severity: 'warning',
  check(cluster) {
    const hasLeader = cluster.leader.exists === 'yes'
    const known = withData(cluster).flatMap(server =>
      server.end === undefined ? [] : [{server, end: server.end}],
    )
    const best = [...known].sort((a, b) => compareLogEnds(b.end, a.end))[0]?.server
    if (best === undefined) return []
    return known.flatMap(({server}): readonly Problem[] => {
      const lag = lagBehind(best, server, hasLeader && server.running === 'yes')
      const relation = server === best ? 'same' : relateLogs(server, best).kind
      if (lag <= LAG_MAX_ENTRIES || relation === 'unrelated') return []
      return [
        {
          on: server,
          summary: names => `${names} is ${lag} entries behind ${best.host}.`,
          explanation: hasLeader
            ? 'The leader sends the missing entries, or a snapshot if it no longer has them.'
            : 'It lacks the latest writes. It cannot win an election against a server that has them.',
          evidence: [endEvidence(server), endEvidence(best)],
        },
      ]
    })
  },
}

const emptyVoter: Rule<'EMPTY_VOTER'> = {
  code: 'EMPTY_VOTER',
  means:
    'An empty server has the ID or the address of a voter. It would vote for any candidate, even for one that lacks committed writes.',
  severity: 'error',
  check(cluster) {
    const hasLeader = cluster.leader.exists === 'yes'
    const refusals = findLogLines(cluster.servers, ['recovery-failed']).filter(line =>
      /no initial state/.test(line.match.text),
    )
    return cluster.servers.flatMap((server): readonly Problem[] => {
      const lines = refusals.filter(line => line.server === server)
      const voter = cluster.voters.find(({peer}) => findServer(cluster.servers, peer)?.server === server)
      const isEmpty = server.hasData === 'no'
      const hasRecoveryFile = server.observed.peersFile.kind === 'read' && !server.legacy
      const isVoter = isEmpty && voter !== undefined
      if (!isVoter && lines.length === 0 && !(isEmpty && hasRecoveryFile)) return []
      return [
        {
          on: server,
          severity: hasLeader ? 'warning' : 'error',
          summary: (names, many) =>
            isVoter
              ? `${names} ${many ? 'are voters but have' : 'is a voter but has'} no data.`
              : `${names} ${many ? 'have' : 'has'} a peers.json but no data to recover.`,
          explanation:
            'An empty server votes for any candidate. A server that is behind can win with that vote and discard newer entries. Keep the empty server stopped until a leader is verified, then let it join.',
          evidence: [
            readingEvidence(server.observed.store, value => `last index ${value.lastIndex}`),
            ...lines.map(logLineEvidence),
          ],
          fixes:
            server.running === 'yes' && !hasLeader
              ? [
                  {
                    risk: 'nothing',
                    title: names => `Stop ${names} until the other servers have a leader.`,
                    detail: 'Nothing is lost, because an empty server has no data.',
                    commands: stopCommands(server),
                  },
                ]
              : [],
        },
      ]
    })
  },
}

export const logRules = [unrelatedLogs, divergedLogs, dataDiffers, logGap, logLag, emptyVoter] as const
