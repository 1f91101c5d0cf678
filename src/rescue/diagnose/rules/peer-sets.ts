import type {Configuration} from '../../../common/configuration.js'
import {valueOf} from '../../../common/reading.js'
import {countsRemovedVoters} from '../../cluster/cluster-state.js'
import {findLogLines, serversOf} from '../../cluster/log-lines.js'
import {canElectItself, effectivePeerSet, groupByPeerSet} from '../../cluster/peer-set.js'
import type {ServerState} from '../../cluster/server-state.js'
import {hasAddressId, matchesPeer} from '../../cluster/server-state.js'
import {startCommands} from '../commands.js'
import {evidenceOf, logLineEvidence, readingEvidence} from '../evidence.js'
import type {Evidence} from '../finding.js'
import type {Problem, ProblemFix, Rule} from '../rule.js'
import {listServers} from '../text.js'

function peerSetText({servers, index}: Configuration): string {
  const peers = servers.map(({address, suffrage}) =>
    suffrage === 'nonvoter' ? `${address} (nonvoter)` : address,
  )
  return `${peers.join(', ')}${index === undefined ? '' : `, set at index ${index}`}`
}

const SAME_PEER_SET: ProblemFix = {
  risk: 'availability',
  title:
    'Give all servers the same peer set. A start is not enough: the voters wait for servers that were removed.',
  detail: 'The best log is kept.',
  commands: [{run: ['peers', 'fix']}],
}

const peerSetEvidence = ({peerSet, peerSetSource}: ServerState): readonly Evidence[] =>
  peerSet === undefined || peerSetSource === undefined
    ? []
    : [evidenceOf(peerSetSource, peerSetText(peerSet))]

/** Writes one peer list to all servers. The plan finds out which servers those are. */
const rewritePeerSet: ProblemFix = {
  risk: 'availability',
  title: 'Write the same peer set to all servers that have data, while all of them are stopped.',
  detail: 'Nothing is lost if the peer set contains all of them. The plan stops, writes and starts in order.',
  commands: [{run: ['peers', 'fix']}],
}

/** Whether the log of a server ends before the entry that set the newer peer set. */
function isOnlyBehind({legacy, end}: ServerState, setAt: number | undefined): boolean {
  return !legacy && end !== undefined && setAt !== undefined && end.index < setAt
}

const peerSetsDiffer: Rule<'PEER_SETS_DIFFER'> = {
  code: 'PEER_SETS_DIFFER',
  means: 'The servers have different peer sets. Each peer set can elect a leader of its own.',
  severity: 'error',
  check(cluster) {
    const lines = findLogLines(cluster.servers, ['peer-lacks-us'])
    const best = cluster.peerSet?.configuration
    const hasLeader = cluster.leader.exists === 'yes'
    // Under a leader, a server that only lacks the newest entry gets it in a moment. Any entry that it lacks can be that one.
    const isUpdating = (server: ServerState): boolean =>
      hasLeader && isOnlyBehind(server, best?.index ?? cluster.leader.server?.end?.index)
    const groups = groupByPeerSet(cluster.servers)
      .map(({configuration, reportedBy}) => ({
        configuration,
        reportedBy: reportedBy.filter(server => configuration === best || !isUpdating(server)),
      }))
      .filter(group => group.reportedBy.length > 0)
    if (groups.length < 2 && lines.length === 0) return []
    const isStuck = countsRemovedVoters(cluster)
    const isOld =
      !isStuck &&
      best !== undefined &&
      groups.every(
        ({configuration, reportedBy}) =>
          configuration === best || reportedBy.every(server => isOnlyBehind(server, best.index)),
      )
    const sides = groups.map(group => listServers(group.reportedBy.map(server => server.host)))
    const withoutUs = serversOf(lines).map(server => server.host)
    return [
      {
        severity: isOld && groups.length > 1 ? 'warning' : 'error',
        summary:
          groups.length > 1
            ? `The servers have ${groups.length} different peer sets: ${sides.join(' | ')}.`
            : `${listServers(withoutUs)} ${withoutUs.length === 1 ? 'is' : 'are'} missing in the peer set of another server.`,
        explanation: isOld
          ? 'Some servers only lack the newest peer set. A leader sends it to them.'
          : 'Each server needs a quorum of its own peer set, so two sides can each elect a leader. The peer set of a leader with a quorum is valid. Without one, you decide.',
        evidence: [
          ...groups.flatMap(({configuration, reportedBy}) =>
            reportedBy.flatMap(({peerSetSource}) =>
              peerSetSource === undefined ? [] : [evidenceOf(peerSetSource, peerSetText(configuration))],
            ),
          ),
          ...lines.map(logLineEvidence),
        ],
        fixes: [
          {
            risk: 'nothing',
            title: 'Compare the peer sets before you change anything.',
            detail: 'This changes nothing.',
            commands: [{run: ['peers', 'list']}],
          },
          ...(isStuck ? [SAME_PEER_SET] : []),
        ],
        causes: isOld ? [] : ['NO_LEADER'],
      },
    ]
  },
}

/** Whether a server with data, or one that runs without a leader, has nobody to elect a leader with. */
function hasEmptyPeerSet(server: ServerState): boolean {
  const peers = server.peerSet?.servers
  if (peers === undefined) return false
  if (server.hasData !== 'yes' && !(server.hasData === 'unknown' && server.namedLeader === '')) return false
  const isAlone = server.legacy && peers.every(peer => matchesPeer(server, peer) === 'id')
  return (peers.length === 0 && !server.legacy) || (isAlone && canElectItself(server) !== 'yes')
}

function peersFileText(server: ServerState): string {
  const file = valueOf(server.observed.peersFile)
  return file === undefined ? 'no peers.json' : file.text.trim() === '' ? 'an empty file' : file.text.trim()
}

const peerSetEmpty: Rule<'PEER_SET_EMPTY'> = {
  code: 'PEER_SET_EMPTY',
  means:
    'A server with data has no peer set, so it cannot start an election. Consul up to 0.6 writes null or [] into peers.json when it leaves gracefully.',
  severity: 'error',
  check(cluster) {
    const lines = findLogLines(cluster.servers, ['no-peers-old', 'no-peers'])
    const concerned = new Set([...cluster.servers.filter(hasEmptyPeerSet), ...serversOf(lines)])
    const joinsLeader = cluster.peerSet !== undefined && cluster.leader.exists === 'yes'
    return [...concerned].flatMap((server): readonly Problem[] => {
      // If the server has a peer set now, the line is from an earlier start.
      if (server.peerSet !== undefined && !hasEmptyPeerSet(server)) return []
      if (joinsLeader && cluster.leader.server === server) return []
      const line = lines.find(found => found.server === server)
      const left = valueOf(server.observed.serfSnapshot)?.left === true
      const isLegacy = server.legacy || line?.match.signature === 'no-peers-old'
      const join: ProblemFix = {
        risk: 'nothing',
        title: names => `Join ${names} to the servers that have a leader.`,
        detail: 'The leader adds it as a new peer.',
      }
      return [
        {
          on: server,
          severity: joinsLeader ? 'warning' : 'error',
          summary: (names, many) =>
            `${names} ${left ? 'left gracefully and ' : ''}${many ? 'have' : 'has'} no other server in the peer set.`,
          explanation: isLegacy
            ? 'Such a server never starts an election. Consul up to 0.6 writes null into peers.json when it leaves. The log still has the data.'
            : 'Such a server never starts an election. It was never bootstrapped, it left, or it lost its data directory.',
          evidence: [
            ...(server.peerSetSource === undefined
              ? []
              : [evidenceOf(server.peerSetSource, server.legacy ? peersFileText(server) : 'no servers')]),
            ...(line === undefined ? [] : [logLineEvidence(line)]),
          ],
          fixes: [joinsLeader ? join : rewritePeerSet],
          causes: ['NO_LEADER'],
        },
      ]
    })
  },
}

/** Whether the peer set of a server contains this server and no other. */
function isAlone(server: ServerState): boolean {
  const [first, ...others] = server.peerSet?.servers ?? []
  return first !== undefined && others.length === 0 && matchesPeer(server, first) === 'id'
}

/** The newest peer set in the log of a server that contains more than one server. */
function earlierPeerSet(server: ServerState): Configuration | undefined {
  const entries = valueOf(server.observed.store)?.configurations ?? []
  return entries.map(entry => entry.configuration).findLast(({servers}) => servers.length > 1)
}

const lastLeaverAlone: Rule<'LAST_LEAVER_ALONE'> = {
  code: 'LAST_LEAVER_ALONE',
  means:
    'All servers left gracefully, and the last one has a peer set of only itself. Start it, wait until it is the leader, then join the others.',
  severity: 'error',
  check(cluster) {
    if (cluster.leader.exists === 'yes') return []
    return cluster.servers.flatMap((server): readonly Problem[] => {
      const earlier = earlierPeerSet(server)
      if (!isAlone(server) || earlier === undefined) return []
      const startFirst: ProblemFix = {
        risk: 'nothing',
        title: names =>
          `Start ${names} and wait until it is the leader. Then start the others and join them to it.`,
        detail: 'Nothing is lost.',
        commands: startCommands(server.observed),
      }
      return [
        {
          on: server,
          summary: names =>
            `The peer set of ${names} contains only itself, but had ${earlier.servers.length} servers before.`,
          explanation: server.legacy
            ? 'Consul up to 0.6 holds no election if its list contains only itself. It needs bootstrap_expect=1 for one start, or the full list on all servers.'
            : 'If all servers leave gracefully, the last one keeps only itself. After a start it becomes the leader, and the others can join. peers.json recovery is not needed.',
          evidence: [
            ...peerSetEvidence(server),
            evidenceOf(server.observed.store.source, `before: ${peerSetText(earlier)}`),
          ],
          fixes: [server.legacy ? rewritePeerSet : startFirst],
          causes: ['NO_LEADER', 'PEER_SETS_DIFFER'],
        },
      ]
    })
  },
}

/** Whether a server is certainly missing in its own peer set. */
function isOutside(server: ServerState): boolean {
  const peers = server.peerSet?.servers ?? []
  if (peers.length === 0) return false
  const matches = peers.map(peer => matchesPeer(server, peer))
  if (matches.some(match => match === 'id' || match === 'unknown')) return false
  // If peers have IDs, another ID at our address is another server. If they have none, the address is the ID.
  return peers.every(peer => hasAddressId(peer)) || server.nodeId !== undefined
}

/** Whether a server is a nonvoter of its own peer set. Then it is normal that it never starts an election. */
const isNonvoter = (server: ServerState): boolean =>
  server.peerSet?.servers.some(peer => peer.suffrage === 'nonvoter' && matchesPeer(server, peer) === 'id') ===
  true

/** Whether the next start applies a recovery file that does not contain this server by its own ID. */
function isOmittedByFile(server: ServerState): boolean {
  const file = valueOf(server.observed.peersFile)
  if (file === undefined || server.legacy || file.servers.length === 0) return false
  const ownId =
    file.dialect === 'objects' ? server.nodeId : file.dialect === 'list' ? server.raftAddress : undefined
  return ownId !== undefined && !file.servers.some(entry => entry.id === ownId)
}

const nodeIdEvidence = ({nodeId, observed}: ServerState): readonly Evidence[] =>
  nodeId === undefined ? [] : [readingEvidence(observed.nodeId)]

/** Makes a plan whose peer set has the ID that each server has itself. */
const planOwnIds: ProblemFix = {
  risk: 'availability',
  title: 'Let quorate plan the peer set. It reads IDs and addresses from the servers.',
  detail: 'quorate shows the plan first and writes nothing before you accept it.',
  commands: [{run: ['peers', 'fix']}],
}

const omittedByFile = (server: ServerState): Problem => ({
  on: server,
  summary: names => `The peers.json on ${names} does not contain the server itself.`,
  explanation:
    'The server accepts the file at its next start without an error. Then it never starts an election.',
  evidence: [readingEvidence(server.observed.peersFile, file => file.text), ...nodeIdEvidence(server)],
  fixes: [planOwnIds],
})

const selfNotInConfiguration: Rule<'SELF_NOT_IN_CONFIGURATION'> = {
  code: 'SELF_NOT_IN_CONFIGURATION',
  means:
    'A server is missing in its own peer set. From Consul 0.7 on it then never starts an election. Up to 0.6 this is normal.',
  severity: 'error',
  check(cluster) {
    const lines = findLogLines(cluster.servers, ['not-in-config', 'not-in-config-2']).filter(
      ({server}) => !isNonvoter(server),
    )
    const omitted = cluster.servers.filter(isOmittedByFile)
    const outside = cluster.servers.filter(isOutside)
    return [...new Set([...outside, ...omitted, ...serversOf(lines)])].flatMap(
      (server): readonly Problem[] => {
        if (!isOutside(server) && omitted.includes(server)) return [omittedByFile(server)]
        const line = lines.find(found => found.server === server)
        const hasPeerSet = effectivePeerSet(server) !== undefined
        if (!isOutside(server) && hasPeerSet && !server.legacy && server.running === 'no') return []
        const left = valueOf(server.observed.serfSnapshot)?.left === true
        const isHarmless = server.legacy || left
        return [
          {
            on: server,
            severity: isHarmless ? 'info' : 'error',
            summary: (names, many) =>
              `${names} ${left ? 'left gracefully and ' : ''}${many ? 'are missing in their' : 'is missing in its'} own peer set.`,
            explanation: server.legacy
              ? 'This is normal up to Consul 0.6, because a server always counts itself.'
              : 'It never starts an election. It was removed, or the peer set has another ID or address for it.',
            evidence: [
              ...peerSetEvidence(server),
              ...nodeIdEvidence(server),
              ...(line === undefined ? [] : [logLineEvidence(line)]),
            ],
            fixes: isHarmless || cluster.leader.exists === 'yes' ? [] : [planOwnIds],
            causes: isHarmless ? [] : ['NO_LEADER'],
          },
        ]
      },
    )
  },
}

export const peerSetRules = [peerSetsDiffer, peerSetEmpty, lastLeaverAlone, selfNotInConfiguration] as const
