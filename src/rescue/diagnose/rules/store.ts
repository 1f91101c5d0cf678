import {valueOf} from '../../../common/reading.js'
import type {SnapshotMeta} from '../../../formats/raft-store/store-state.js'
import type {ClusterState} from '../../cluster/cluster-state.js'
import type {ServerState} from '../../cluster/server-state.js'
import type {FoundLogLine} from '../../cluster/log-lines.js'
import {findLogLines} from '../../cluster/log-lines.js'
import {hasDeletedStore} from '../../cluster/deleted-store.js'
import {exportCommand} from '../../plan/keep-side.js'
import {onHost, startCommands} from '../commands.js'
import {evidenceOf, logLineEvidence, readingEvidence} from '../evidence.js'
import type {Evidence} from '../finding.js'
import type {Problem, ProblemFix, Rule} from '../rule.js'
import {listServers} from '../text.js'
import {hasPermission, permissionText} from './permissions.js'

const isPermissionProblem = ({match}: FoundLogLine): boolean => /permission denied/i.test(match.text)

/** Evidence that the log store of a server is damaged. */
interface StoreDamage {
  /** Whether the server cannot start with it. */
  readonly unusable: boolean
  readonly text: string
  readonly evidence: readonly Evidence[]
}

function storeDamage(server: ServerState): StoreDamage | undefined {
  const {store} = server.observed
  const lines = findLogLines([server], ['store-bad']).filter(line => !isPermissionProblem(line))
  const isCorrupt = store.kind === 'unread' && store.why === 'corrupt'
  const damage = valueOf(store)?.damage ?? []
  if (!isCorrupt && damage.length === 0 && lines.length === 0) return undefined
  return {
    unusable: isCorrupt || lines.length > 0,
    text: damage[0] ?? '',
    evidence: [
      ...(isCorrupt ? [readingEvidence(store)] : damage.map(text => evidenceOf(store.source, text))),
      ...lines.map(logLineEvidence),
    ],
  }
}

const completeSnapshots = ({observed}: ServerState): readonly SnapshotMeta[] =>
  (valueOf(observed.snapshots) ?? []).filter(({temporary}) => !temporary)

/** Lines of a server that could not load a snapshot at its last start. */
const snapshotLines = (server: ServerState): readonly FoundLogLine[] => [
  ...findLogLines([server], ['snapshot-bad', 'snapshot-refused']),
  ...findLogLines([server], ['recovery-failed']).filter(({match}) => /available snapshots/.test(match.text)),
]

/** Whether the checksum of a snapshot is wrong, as read or as the server reports it. */
const hasWrongChecksum = (server: ServerState): boolean =>
  completeSnapshots(server).some(({intact, fault}) => valueOf(intact) === false && fault === undefined) ||
  snapshotLines(server).some(({match}) => /crc/i.test(match.text))

/**
 * Whether a server refuses a snapshot that is not damaged: its checksum is right, or every server with data refuses its
 * own. Then the version is the cause, because each server writes its own snapshots.
 */
function refusesIntactSnapshot(server: ServerState, {servers}: ClusterState): boolean {
  if (snapshotLines(server).length === 0 || hasWrongChecksum(server)) return false
  const snapshots = completeSnapshots(server).filter(({fault}) => fault === undefined)
  if (snapshots.length > 0 && snapshots.every(({intact}) => valueOf(intact) === true)) return true
  const holders = servers.filter(({hasData}) => hasData !== 'no')
  return (
    holders.length > 1 &&
    holders.every(holder => snapshotLines(holder).length > 0 && !hasWrongChecksum(holder))
  )
}

const hasUnusableData = (server: ServerState): boolean =>
  storeDamage(server)?.unusable === true || hasWrongChecksum(server)

/**
 * The advice for a server whose data is unusable. It is never to rebuild all servers that can have the data, because then
 * everything would be lost.
 */
function rebuildFix({voters, servers}: ClusterState): ProblemFix {
  const hasOtherCopy =
    voters.length > 0
      ? voters.some(
          ({server, status}) => status !== 'empty' && (server === undefined || !hasUnusableData(server)),
        )
      : servers.some(server => server.hasData !== 'no' && !hasUnusableData(server))
  return hasOtherCopy
    ? {
        risk: 'nothing',
        title: names =>
          `Back up the data directory of ${names}. When the other servers have a leader, let it rejoin empty.`,
        detail: 'Nothing is lost that the other servers have. Do not include this server in a recovery.',
      }
    : {
        risk: 'nothing',
        title: names => `Back up the data directory of ${names}, and delete nothing.`,
        detail: 'No other server has the data. Look for a backup that `consul snapshot save` made.',
      }
}

/** What a start with an unusable log store does. */
function unusableStoreText({observed, legacy}: ServerState): string {
  const {store, snapshots} = observed
  const isEmpty = store.kind === 'unread' && / is empty\./.test(store.detail ?? '')
  if (!isEmpty || legacy || (valueOf(snapshots) ?? []).length === 0)
    return 'The server does not start with it, or it starts with only a part of its log. Do not rely on this server in a recovery.'
  return 'The server would start with its newest snapshot alone. It has lost all later entries, its term and its vote, so it could elect a leader that lacks committed writes. Do not start it.'
}

const storeCorrupt: Rule<'STORE_CORRUPT'> = {
  code: 'STORE_CORRUPT',
  means: 'The log store is damaged.',
  severity: 'error',
  check: cluster =>
    cluster.servers.flatMap((server): readonly Problem[] => {
      const damage = storeDamage(server)
      if (damage === undefined) return []
      return [
        {
          on: server,
          severity: damage.unusable ? 'error' : 'warning',
          summary: names =>
            damage.unusable
              ? `The log store of ${names} is damaged.`
              : `The log store of ${names} is partly damaged: ${damage.text}`,
          explanation: damage.unusable
            ? unusableStoreText(server)
            : 'quorate can read it. Consul up to 0.6 does not start with it. Later versions use the intact page, which can lack the last transaction.',
          evidence: damage.evidence,
          fixes: [rebuildFix(cluster)],
          causes: ['SERVICE_FAILED', 'RESTART_LOOP'],
        },
      ]
    }),
}

const storePermissions: Rule<'STORE_PERMISSIONS'> = {
  code: 'STORE_PERMISSIONS',
  means: 'The user of the service cannot open the log store.',
  severity: 'error',
  check({servers}) {
    const lines = findLogLines(servers, ['store-bad']).filter(isPermissionProblem)
    return servers.flatMap((server): readonly Problem[] => {
      const files = valueOf(server.observed.files)
      const {serviceUser: user, store} = files ?? {}
      const isClosed =
        store !== undefined &&
        user !== undefined &&
        !(hasPermission(store, user, 'read') && hasPermission(store, user, 'write'))
      const own = lines.filter(line => line.server === server)
      if (!isClosed && own.length === 0) return []
      return [
        {
          on: server,
          summary: names =>
            isClosed
              ? `The user ${user.name} cannot open ${store.path} on ${names}.`
              : `${names} could not open the log store.`,
          explanation: 'The server does not start. Often a tool or a manual start ran as root.',
          evidence: [
            ...(isClosed ? [evidenceOf(server.observed.files.source, permissionText(store))] : []),
            ...own.map(logLineEvidence),
          ],
          fixes: [
            {
              risk: 'nothing',
              title: 'Give the log store back to the user of the service. Then start the server.',
              detail: 'Nothing is lost.',
              commands: [
                ...(isClosed
                  ? [onHost(server.observed, 'chown', `${user.uid}:${user.gid}`, store.path)]
                  : []),
                ...startCommands(server.observed),
              ],
            },
          ],
          causes: ['SERVICE_FAILED', 'RESTART_LOOP'],
        },
      ]
    })
  },
}

/** The advice while a snapshot may be good, and only the installed version cannot load it. */
const keepSnapshotFix: ProblemFix = {
  risk: 'nothing',
  title: 'Delete nothing. If the version changed lately, install the version that ran before.',
  detail: 'Nothing is lost.',
}

const snapshotCorrupt: Rule<'SNAPSHOT_CORRUPT'> = {
  code: 'SNAPSHOT_CORRUPT',
  means: 'A snapshot is damaged. The server uses an older one without a warning.',
  severity: 'error',
  check: cluster => [
    ...cluster.servers.flatMap((server): readonly Problem[] => {
      const {snapshots} = server.observed
      const damaged = completeSnapshots(server).filter(
        ({intact, fault}) => valueOf(intact) === false && fault === undefined,
      )
      const isUnreadable = snapshots.kind === 'unread' && snapshots.why === 'corrupt'
      const hasSkipped = completeSnapshots(server).some(({fault}) => fault !== undefined)
      const lines = refusesIntactSnapshot(server, cluster)
        ? []
        : snapshotLines(server).filter(({match}) => !hasSkipped || !/read metadata/.test(match.text))
      if (damaged.length === 0 && !isUnreadable && lines.length === 0) return []
      const isProven = isUnreadable || hasWrongChecksum(server)
      return [
        {
          on: server,
          summary: names =>
            damaged.length > 0
              ? `The checksum of snapshot ${listServers(damaged.map(({id}) => id))} on ${names} is wrong.`
              : `A snapshot on ${names} cannot be read.`,
          explanation: isProven
            ? 'The server uses an older snapshot without a warning, and the data between the two is missing. Do not choose this server for a recovery.'
            : 'Either the snapshot is damaged, or the installed version cannot load it. quorate could not find out which.',
          evidence: [
            ...damaged.map(({id}) => evidenceOf(snapshots.source, `${id}: wrong checksum`)),
            ...(isUnreadable ? [readingEvidence(snapshots)] : []),
            ...lines.map(logLineEvidence),
          ],
          fixes: [isProven ? rebuildFix(cluster) : keepSnapshotFix],
          causes: ['LOG_GAP', 'SERVICE_FAILED', 'RESTART_LOOP'],
        },
      ]
    }),
    ...cluster.servers.flatMap(skippedSnapshots),
  ],
}

/** Snapshots that a start skips, because their meta.json is missing or not valid. */
function skippedSnapshots(server: ServerState): readonly Problem[] {
  const skipped = completeSnapshots(server).filter(({fault}) => fault !== undefined)
  if (skipped.length === 0) return []
  return [
    {
      on: server,
      severity: 'warning',
      summary: names => `A snapshot on ${names} has no valid meta.json, so a start skips it.`,
      explanation:
        'The server starts with the next older snapshot and its log. Nothing is lost if the log reaches back to that snapshot. quorate counts the same way.',
      evidence: skipped.map(({id, fault}) =>
        evidenceOf(server.observed.snapshots.source, `${id}: ${fault ?? ''}`),
      ),
      causes: ['LOG_GAP'],
    },
  ]
}

const snapshotRefused: Rule<'SNAPSHOT_REFUSED'> = {
  code: 'SNAPSHOT_REFUSED',
  means:
    'The installed version cannot load a snapshot that is intact. The version that wrote it can. Do not delete any data.',
  severity: 'error',
  check: cluster =>
    cluster.servers
      .filter(server => refusesIntactSnapshot(server, cluster))
      .map(server => {
        const lines = snapshotLines(server)
        const reason = lines.flatMap(({match}) =>
          match.signature === 'snapshot-refused' ? match.groups : [],
        )[0]
        const isVerified = completeSnapshots(server).some(({intact}) => valueOf(intact) === true)
        const version = valueOf(server.observed.version)
        return {
          on: server,
          summary: (names, many) =>
            `${version === undefined ? 'The installed version' : `Version ${version}`} cannot load the ${many ? 'snapshots' : 'snapshot'} on ${names}${reason === undefined ? '' : `: ${reason}`}.`,
          explanation: isVerified
            ? 'The checksum is right, so the snapshot is not damaged. The version that wrote it can load it.'
            : 'All servers with data report the same, so the version is the cause and not a damaged disk. The version that wrote the snapshots can load them.',
          evidence: [
            readingEvidence(server.observed.snapshots, list =>
              list.map(({id, intact}) => `${id}${valueOf(intact) === true ? ': intact' : ''}`).join(', '),
            ),
            ...lines.map(logLineEvidence),
          ],
          fixes: [
            {
              risk: 'nothing',
              title: (names, many) =>
                `Install the version that ran before on ${names}. Then start ${many ? 'them' : 'it'}.`,
              detail:
                'Nothing is lost if you delete nothing. Upgrade later in the steps that the release notes name.',
            },
          ],
          causes: ['SERVICE_FAILED', 'RESTART_LOOP'],
        } satisfies Problem
      }),
}

const unsupportedStore: Rule<'UNSUPPORTED_STORE'> = {
  code: 'UNSUPPORTED_STORE',
  means: 'quorate cannot read the log store, because it is in LMDB format (Consul up to 0.5.0).',
  severity: 'error',
  check: ({servers}) =>
    servers.flatMap((server): readonly Problem[] => {
      const {store} = server.observed
      if (store.kind === 'read' || store.why !== 'unsupported') return []
      return [
        {
          on: server,
          summary: names => `quorate cannot read the log store of ${names}.`,
          explanation: 'Consul up to 0.5.0 keeps its log in LMDB. What this server has is unknown.',
          evidence: [readingEvidence(store)],
        },
      ]
    }),
}

const normalizePath = (path: string): string => path.replace(/\/+/g, '/').replace(/(.)\/$/, '$1')

const otherDataDir: Rule<'OTHER_DATA_DIR'> = {
  code: 'OTHER_DATA_DIR',
  means: 'The running server uses another data directory than the one that quorate read.',
  severity: 'error',
  check: ({servers}) =>
    servers.flatMap((server): readonly Problem[] => {
      const {disk, processes} = server.observed
      const wasRead = valueOf(disk)?.dataDir
      const used = [
        ...new Set(
          (valueOf(processes) ?? []).flatMap(({dataDir}) =>
            dataDir === undefined ? [] : [normalizePath(dataDir)],
          ),
        ),
      ]
      if (wasRead === undefined || used.length === 0 || used.includes(normalizePath(wasRead))) return []
      return [
        {
          on: server,
          summary: (names, many) =>
            `${names} ${many ? 'use' : 'uses'} ${listServers(used)}, but quorate read ${wasRead}.`,
          explanation:
            'So quorate does not know the data of the server. Name the right directory before you plan anything.',
          evidence: [
            readingEvidence(processes, list =>
              list.map(({pid, dataDir}) => `${pid}: ${dataDir ?? '?'}`).join(', '),
            ),
            readingEvidence(disk, ({dataDir}) => dataDir),
          ],
        },
      ]
    }),
}

const storeDeleted: Rule<'STORE_DELETED'> = {
  code: 'STORE_DELETED',
  means:
    'The log store of a running server was deleted, replaced or moved away. The server loses its data when it stops.',
  severity: 'fatal',
  check: ({servers, leader}) =>
    servers.filter(hasDeletedStore).map(server => ({
      on: server,
      summary: (names, many) =>
        `${names} ${many ? 'run' : 'runs'} on a log store that is no longer in the data directory.`,
      explanation:
        'The process still has the file open. After a stop, it has only what is in the data directory.',
      evidence: [
        readingEvidence(server.observed.store, ({lastIndex}) => `another file, last index ${lastIndex}`),
      ],
      fixes: [
        {
          risk: 'nothing',
          title: names => `Do not stop ${names} yet. Save the data first.`,
          ...(leader.exists === 'yes'
            ? {
                detail: 'After a restart, a server gets its data back only if the others keep a leader.',
                commands: [{run: ['backup']}],
              }
            : {
                detail: 'Keep the output in a file. It has the keys, but no services or ACLs.',
                commands: [exportCommand(server)],
              }),
        },
      ],
      causes: ['PEERS_INFO_MISSING'],
    })),
}

export const storeRules = [
  storeDeleted,
  storeCorrupt,
  storePermissions,
  snapshotCorrupt,
  snapshotRefused,
  unsupportedStore,
  otherDataDir,
] as const
