import type {ShownCommand} from '../../common/hint.js'
import type {HostConnection} from '../transport/connection.js'
import type {ServiceManagerName} from './registry.js'
import type {Service} from './service.js'

/** What the probe read about one service on a host. */
export interface ProbedService {
  readonly unit: string
  /** What the manager printed about the unit, and with which exit status. */
  readonly status: string
  readonly exitCode: number | undefined
  /** The clock of the host. */
  readonly nowMs: number | undefined
  /** The text that defines the unit: a unit file, run script, program section, job or init script. */
  readonly definition: string
  /** The text of a section that the manager's probe functions print; undefined if there was no such file. */
  section(name: string): string | undefined
}

/** Makes a command that runs as root on the host of the service. */
type OnHost = (...argv: readonly string[]) => ShownCommand

/**
 * Everything that quorate knows about one service manager. To add one, create its folder and add it to `registry.ts`.
 */
export interface ServiceManager {
  /**
   * Shell functions that the probe calls, named after the manager: `systemd_status`. All are optional:
   * - `is_parent`: the server's parent process (`$parent`, `$comm`) is the manager. Sets `unit` and `where`.
   * - `runs_server`: the manager runs the process `$main` in another way. Sets `unit` and `where`.
   * - `is_installed`: the manager has a unit that starts the server. Sets `unit` and `where`.
   * - `path`: sets `$at` to the path on the host of what the unit calls `$at`. Paths are the same by default.
   * - `locate`: sets `definition`, the file that defines the unit. It is `$where` by default.
   * - `command`: prints a text that contains the server's command line, with paths of the host. It is the definition by
   *   default.
   * - `status`: prints the state of the unit.
   * - `log`: prints the end of the server's log.
   * - `log_files`: prints the paths where the manager writes the log, most likely first.
   * - `version`: prints the product's version.
   * - `files`: prints more sections for `readStatus`.
   */
  readonly probe: string
  /** Reads the state of a unit. Undefined if the manager does not know the unit or did not answer. */
  readStatus(probed: ProbedService): Service | undefined
  /** The user that the unit names for the server. */
  readUser?(probed: ProbedService): string | undefined
  /** Whether it runs the server in a container, whose program belongs to an image. */
  readonly isContainer?: true
  /** Whether its block also keeps a server down that ends by itself. */
  readonly blocksRestarts?: true
  /** The command that prints the server's log; absent if the log is a file. */
  logCommand?(unit: string): string
  /** Commands that an operator can paste. `onHost` makes one that runs on the host as root. Empty if none is known. */
  startCommands(service: Service, onHost: OnHost): readonly ShownCommand[]
  stopCommands(service: Service, onHost: OnHost): readonly ShownCommand[]
  /** Commands that remove the block of a lost plan. `file` is what the block left on the host, and `text` its content. */
  unblockCommands?(
    service: Service,
    block: {readonly file: string; readonly text: string},
    onHost: OnHost,
  ): readonly ShownCommand[]
  /** How to make a unit. Absent if quorate cannot do that. */
  readonly newUnit?: NewUnit
  /** What a plan can do with the service. Absent for local clusters: `quorate cluster` controls their agents. */
  readonly control?: ServiceControl
}

/** Makes the unit of a new server. */
export interface NewUnit {
  /**
   * A shell command that succeeds if the manager runs on the host and can take the unit. Absent if quorate does not install
   * the unit.
   */
  readonly isPresent?: string
  /** What the host gets, for people. `name` is that of the program. */
  readonly title: (name: string) => string
  /** The files of the unit. The first one has the command. */
  readonly files: (agent: UnitAgent) => readonly UnitFile[]
  /**
   * A script that makes the manager see the new files, or forget deleted ones. $1 is the name, $2 `add` or `remove`. Absent if the
   * manager looks for itself.
   */
  readonly register?: string
}

/** What a unit runs. */
export interface UnitAgent {
  /** What it is, such as `Consul server`. */
  readonly title: string
  readonly name: string
  readonly user: string
  /** Without line breaks. */
  readonly command: readonly string[]
  /** Starts at boot once the files exist, if the manager needs no command for that. */
  readonly startsAtBoot?: true
  /** Tells systemd when it is ready (sd_notify(3)). */
  readonly reportsReady?: true
}

export interface UnitFile {
  readonly path: string
  readonly text: string
  readonly isProgram?: true
}

/** The unit that a manager runs. `custom` has its own commands, with `{unit}` as the only placeholder. */
export interface ServiceUnit {
  readonly manager: ServiceManagerName
  readonly unit: string
  readonly custom?: {
    readonly status: readonly string[]
    readonly start: readonly string[]
    readonly stop: readonly string[]
  }
}

export interface ServiceActionResult {
  readonly ok: boolean
  /** What was done, or the error message of the manager. */
  readonly note: string
  /** The connection broke or time ran out, so the result is unknown. */
  readonly lost?: true
}

/**
 * What a plan does with a service. Every action is safe to run twice. `block` prevents the manager from starting the
 * server, now and after a crash of the manager, and does not change whether the unit starts at boot. `isBlocked` asks the
 * host whether the block is in effect.
 */
export interface ServiceControl {
  block(connection: HostConnection, unit: ServiceUnit, plan: string): Promise<ServiceActionResult>
  isBlocked(connection: HostConnection, unit: ServiceUnit, plan: string): Promise<boolean>
  unblock(connection: HostConnection, unit: ServiceUnit, plan: string): Promise<ServiceActionResult>
  /** Stops the server so that the manager does not restart it. Never runs a command that makes the server leave. */
  stop(
    connection: HostConnection,
    unit: ServiceUnit,
    options: {readonly firstSignal: 'SIGTERM' | 'SIGKILL'; readonly graceMs: number},
  ): Promise<ServiceActionResult>
  start(connection: HostConnection, unit: ServiceUnit): Promise<ServiceActionResult>
  /** Sets whether the manager starts the server at boot. Absent if quorate cannot change that. */
  setBootStart?(connection: HostConnection, unit: ServiceUnit, starts: boolean): Promise<ServiceActionResult>
}
