import type {Backup} from './backup.js'
import type {ContentsComparison} from '../../products/contents.js'
import type {Reading} from '../../common/reading.js'
import type {ProductName} from '../../common/product-name.js'
import type {Service} from '../../hosts/services/service.js'
import type {Access} from '../../hosts/transport/connection.js'
import type {PeersFile} from '../../formats/peers-json.js'
import type {SerfSnapshot} from '../../formats/serf-snapshot.js'
import type {KeyFingerprints} from '../../formats/keyring.js'
import type {SnapshotMeta, StoreState} from '../../formats/raft-store/store-state.js'
import type {ApiObservation, ServerLog, ListeningSocket, ServerConfig} from '../../products/facts.js'

/** Everything that was read from one cluster at about one time. Diagnoses and plans are made from this value alone. */
export interface FleetObservation {
  readonly cluster: string
  readonly product: ProductName
  readonly startedAtMs: number
  readonly finishedAtMs: number
  readonly servers: readonly ServerObservation[]
  /** The result of comparing the data of the servers (S16); missing if the data of fewer than two servers was read. */
  readonly contents?: ContentsComparison
  /** The newest backup of the cluster. It can be old, so nothing is judged by it. */
  readonly backup?: Backup
}

/** All that is known about one server: its host, its process, its files, its API. */
export interface ServerObservation {
  /** The operator's name for the host. Unique in a fleet; plans and journals use it. */
  readonly host: string
  /** The network address by which quorate reaches it. */
  readonly address: string
  /** The IP addresses that `address` stands for in ssh_config, /etc/hosts and DNS. Set if the host was not reached. */
  readonly ipAddresses?: readonly string[]
  /** Unread if there was no connection, with the reason. That does not mean that the server is dead. */
  readonly reached: Reading<Access>
  readonly product: Reading<ProductName>
  readonly version: Reading<string>
  /** The host's clock minus the clock of this machine, corrected by half the round trip. */
  readonly clockOffsetMs: Reading<number>
  readonly hostAddresses: Reading<readonly string[]>
  /** Processes of the product on this host. An empty list means that none runs. */
  readonly processes: Reading<readonly ServerProcess[]>
  readonly service: Reading<Service>
  readonly sockets: Reading<readonly ListeningSocket[]>
  readonly config: Reading<ServerConfig>
  readonly disk: Reading<DataDisk>
  readonly files: Reading<RaftFiles>
  /** Content of the node-id file, trimmed and in lower case, as the product reads it. */
  readonly nodeId: Reading<string>
  /** `raft/peers.json`; unread `absent` if there is none. */
  readonly peersFile: Reading<PeersFile>
  /** Whether `raft/peers.info` exists. Without it Consul and Nomad delete peers.json unread (`setupRaft`). */
  readonly peersInfo: Reading<boolean>
  /** When the server was last alive, from `server_metadata.json`. */
  readonly lastSeenUnix: Reading<number>
  readonly snapshots: Reading<readonly SnapshotMeta[]>
  readonly serfSnapshot: Reading<SerfSnapshot>
  readonly keyring: Reading<KeyFingerprints>
  readonly store: Reading<StoreState>
  /**
   * Whether a process has locked the log store, from /proc/locks. A server does that while it runs. `pid` is undefined if
   * the process is in another namespace.
   */
  readonly storeLock: Reading<{readonly held: boolean; readonly pid: number | undefined}>
  readonly api: ApiObservation
  readonly serverLog: Reading<ServerLog>
  /** What quorate left on the host: fenced raft directories, locks, blocked services, backups. */
  readonly traces: Reading<readonly Trace[]>
}

/** A running process of the product. */
export interface ServerProcess {
  readonly pid: number
  readonly ppid: number
  readonly user: string
  /** Its command line. Paths of a process in a container are those that the host has for the same files. */
  readonly argv: readonly string[]
  readonly executable: string | undefined
  readonly startedAtMs: number | undefined
  /** Kernel state: R S D T Z. A paused process (T) keeps its locks, so its server does not count as stopped. */
  readonly state: string
  /** The path on the host, without links. */
  readonly dataDir: string | undefined
  /** Set if the process has a network of its own, as most containers have. */
  readonly ownNetwork?: boolean
  /** Set if the log store that the process has open was deleted. */
  readonly storeDeleted?: boolean
}

export interface DataDisk {
  readonly dataDir: string
  readonly fileSystem: string
  readonly sizeBytes: number
  readonly freeBytes: number
  readonly freeInodes: number | undefined
  /** Bytes below the raft directory. */
  readonly raftBytes: number | undefined
  readonly readOnly: boolean
  /** Whether a file system is mounted on the raft directory itself, so that it cannot be renamed. */
  readonly raftIsMounted?: boolean
  /** The file system that gets the backups of a plan; missing if df did not answer. */
  readonly backups?: {readonly freeBytes: number; readonly readOnly: boolean}
}

/** Owner and mode of one file; `uid`/`gid` numeric. */
export interface FileFacts {
  readonly path: string
  readonly kind: 'file' | 'directory' | 'link' | 'other'
  readonly sizeBytes: number
  readonly mode: number
  readonly uid: number
  readonly gid: number
  readonly mtimeMs: number
}

/** Owner and mode of the files that the service must read, write and delete. */
export interface RaftFiles {
  readonly dataDir: FileFacts | undefined
  readonly raftDir: FileFacts | undefined
  readonly store: FileFacts | undefined
  readonly peersJson: FileFacts | undefined
  readonly peersInfo: FileFacts | undefined
  /** The user that runs the service, if known. */
  readonly serviceUser: {readonly uid: number; readonly gid: number; readonly name: string} | undefined
}

/** Something that a plan left on the host. */
export interface Trace {
  readonly kind: 'fenced' | 'lock' | 'block' | 'backup' | 'excluded'
  readonly plan: string
  readonly path: string
  readonly text: string
  /** The content of a trace of kind `excluded`; missing if it could not be parsed. */
  readonly excluded?: ExcludedRecord
}

/** Servers that a plan excluded without fencing them, because they did not answer. They may still have their data. */
export interface ExcludedRecord {
  readonly plan: string
  readonly cluster: string
  readonly servers: readonly {readonly id: string; readonly address: string; readonly name?: string}[]
  /** Whether they were a quorum of the peer set before the plan (safety rule S2), in one sentence. */
  readonly arithmetic: string
}
