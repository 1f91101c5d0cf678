import type {Configuration} from '../../common/configuration.js'
import type {LogEnd} from '../../common/ids.js'
import type {PlanHost} from './plan-host.js'
import type {HostConnection} from '../transport/connection.js'

/**
 * Why an action failed:
 * - `lost`: the connection broke, so it is unknown whether the action was done.
 * - `not-stopped`: the server must be stopped but is running. Nothing was written.
 * - `locked`: another quorate run has locked the host.
 * - `no-space`: the disk has no room for the backup.
 * - `changed`: a file is not the one that the plan expects.
 * - `failed`: everything else. The note is the message of the host.
 */
export type ActionFailure = 'lost' | 'not-stopped' | 'locked' | 'no-space' | 'changed' | 'failed'

/** The result of an action. `already`: no change was needed. `note` is short and printable. */
export type ActionResult =
  | {readonly ok: true; readonly already: boolean; readonly note: string}
  | {readonly ok: false; readonly failure: ActionFailure; readonly note: string}

/** An answer from the host, or why there is none. No answer never means "no". */
export type Answer<T> =
  | {readonly ok: true; readonly value: T}
  | {readonly ok: false; readonly failure: ActionFailure; readonly note: string}

/** The result of the stopped check: no process, no open port, log store unlocked. */
export interface StoppedCheck {
  readonly stopped: boolean
  /** Whether the service manager cannot start the server. */
  readonly blocked: boolean
  /** Why the server is not stopped; empty if it is. */
  readonly reason: string
}

/** The end of the log and the peer set, read again from the disk of a stopped server. */
export interface RereadLog {
  readonly end: LogEnd
  /** Undefined if the search for the peer set in the log took too long. */
  readonly configuration: Configuration | undefined
}

/**
 * How far the log of a running server is committed. `whole`: to its end, in two readings. `stuck`: the server is the leader,
 * and its commit index has not moved toward the end of the log. `open`: neither happened in time.
 */
export type Commitment = 'whole' | 'stuck' | 'open'

/** How far a running server is, by indexes of its log. */
export interface LogPosition {
  readonly last: number
  readonly applied: number
}

/** The plan that locked a host, who applies it, and the random token of the run: two runs of one plan have two (S25). */
export interface LockHolder {
  readonly plan: string
  readonly by: string
  readonly run: string
}

/** The lock that a run takes on the hosts of its plan. */
export interface RunLock extends LockHolder {
  /** The tokens of earlier runs of the plan, from its journal. The run takes over their locks. */
  readonly earlierRuns: readonly string[]
}

/** A server to remove from the peer set. `byId`: the version of the leader finds it by its ID. */
export interface PeerToRemove {
  readonly id: string
  readonly address: string
  readonly byId: boolean
}

/** A program to copy to a host. It gets the owner and the mode of `program`. */
export interface ProgramCopy {
  /** A file of this machine. */
  readonly from: string
  readonly sha256: string
  readonly program: string
  readonly to: string
}

export interface FileToWrite {
  readonly path: string
  readonly text: string
  readonly sha256: string
  readonly mode: number
  readonly owner: {readonly uid: number; readonly gid: number}
  /** SHA-256 of the file that is replaced; undefined if there must be no file. */
  readonly replaces: string | undefined
  /**
   * Runs the stopped check in the script that writes, right before the rename. So the server cannot start between the check
   * and the write.
   */
  readonly onlyIfStopped: boolean
}

/**
 * The actions on one server that plans use, and the questions to it. Every action is safe to run twice. A failure is part of
 * the result, not an exception. An action that needs a stopped server checks this on the host right before it writes.
 */
export interface HostActions {
  readonly host: PlanHost
  lock(): Promise<ActionResult>
  unlock(): Promise<ActionResult>
  /** Undefined if the host is not locked. */
  lockHolder(): Promise<Answer<LockHolder | undefined>>
  block(): Promise<ActionResult>
  unblock(): Promise<ActionResult>
  stop(options: {
    readonly firstSignal: 'SIGTERM' | 'SIGKILL'
    readonly graceMs: number
  }): Promise<ActionResult>
  start(): Promise<ActionResult>
  /** Sets whether the server starts at boot. */
  setBootStart(starts: boolean): Promise<ActionResult>
  checkStopped(): Promise<Answer<StoppedCheck>>
  /** Whether a process of the server is running. */
  isRunning(): Promise<Answer<boolean>>
  /** Why a server that does not run ended: its last words, or what its service manager says. Undefined if neither tells. */
  whyEnded(): Promise<string | undefined>
  readLog(): Promise<Answer<RereadLog>>
  /** Undefined if the file does not exist. */
  sha256Of(path: string): Promise<Answer<string | undefined>>
  /** Whether a file or directory exists. */
  exists(path: string): Promise<Answer<boolean>>
  /** Writes a file completely or not at all, and reads it back. */
  writeFile(file: FileToWrite): Promise<ActionResult>
  /** Renames the raft directory within its file system. */
  fence(from: string, to: string): Promise<ActionResult>
  /** Copies paths into `to` and compares checksums. `to` must not exist, or be a complete backup by quorate. */
  backUp(paths: readonly string[], to: string, needBytes: number): Promise<ActionResult>
  /** Restores `paths` from a backup, with owner and mode. Renames the files that are there now. */
  restore(from: string, paths: readonly string[]): Promise<ActionResult>
  moveAway(path: string, to: string, whileStopped: boolean): Promise<ActionResult>
  join(addresses: readonly string[]): Promise<ActionResult>
  /** Asks the leader to let another server lead. */
  transferLeader(): Promise<ActionResult>
  leave(): Promise<ActionResult>
  removePeer(peer: PeerToRemove): Promise<ActionResult>
  forceLeave(node: string): Promise<ActionResult>
  /** Copies a program from this machine to the host, and checks that it runs there. */
  copyProgram(copy: ProgramCopy): Promise<ActionResult>
  /** Replaces a program by a file beside it, and keeps the old one under the name `keep`. */
  replaceProgram(program: string, by: string, keep: string): Promise<ActionResult>
  /** Runs a command of the operator as root. */
  runCommand(command: string): Promise<ActionResult>
  /** The address of the leader that this server reports; empty if it knows no leader. */
  leader(): Promise<Answer<string>>
  /** Whether this server answers a read that only a leader with a quorum can answer. */
  isServing(): Promise<Answer<boolean>>
  /** The peer set as this running server reports it. If it reports only addresses, the IDs are those in `planned`. */
  configuration(planned: Configuration['servers']): Promise<Answer<Configuration['servers']>>
  /** The last entry in the log of this running server, and the last one that it has applied. */
  logPosition(): Promise<Answer<LogPosition>>
  /** Watches the commit index. It is `stuck` if a leader does not move it for `standsMs`. */
  watchCommitment(times: {readonly standsMs: number; readonly withinMs: number}): Promise<Answer<Commitment>>
}

/** The actions that read log stores and call APIs. The others change files and services. */
export type HostQuestions = Pick<
  HostActions,
  | 'whyEnded'
  | 'isServing'
  | 'readLog'
  | 'leader'
  | 'configuration'
  | 'logPosition'
  | 'watchCommitment'
  | 'join'
  | 'transferLeader'
  | 'leave'
  | 'removePeer'
  | 'forceLeave'
>

/** Connects to a host of a plan. An unreachable host is an answer, not an exception. */
export type ActionsFor = (host: PlanHost) => Promise<Answer<HostActions>>

/** What `MakeHostActions` needs for one host. */
export interface HostActionsRequest {
  readonly connection: HostConnection
  readonly host: PlanHost
  readonly lock: RunLock
  readonly questions: HostQuestions
}

/** Makes the actions for a host; undefined if quorate cannot control its service manager. */
export type MakeHostActions = (request: HostActionsRequest) => HostActions | undefined
