import {atLeast} from '../../common/version.js'
import {readFile} from 'node:fs/promises'
import type {PlanHost} from './plan-host.js'
import {hideSecrets} from '../../common/hide-secrets.js'
import {sha256Hex} from '../../common/io/sha256.js'
import {reasonText} from '../../common/system-error.js'
import {printable} from '../../common/text.js'
import type {
  ActionResult,
  Answer,
  FileToWrite,
  HostActions,
  HostQuestions,
  LockHolder,
  ProgramCopy,
  RunLock,
  RereadLog,
  StoppedCheck,
} from './host-actions.js'
import type {ServiceActionResult, ServiceControl, ServiceUnit} from '../services/service-manager.js'
import type {HostConnection} from '../transport/connection.js'
import type {Guard} from './remote-files.js'
import {
  lockHost,
  backUpPaths,
  renamePath,
  readHostLock,
  unlockHost,
  restorePaths,
  sha256OfFile,
  statFile,
  writeFileAtomically,
} from './remote-files.js'
import {runActionScript, runRootScript, scriptErrorText} from './root-script.js'
import type {ServerProgram} from './check-stopped.js'
import {makeStoppedCheck} from './check-stopped.js'
import holdsLock from './holds-lock.sh.js'
import moveAwayScript from './move-away.sh.js'
import replaceProgramScript from './replace-program.sh.js'

const VERSION = /\d+\.\d+\.\d+\S*/

/** What the actions on one host need. */
export interface HostActionsParts {
  readonly connection: HostConnection
  readonly host: PlanHost
  readonly manager: ServiceControl
  readonly program: ServerProgram
  readonly unit: ServiceUnit
  readonly lock: RunLock
  readonly questions: HostQuestions
  /**
   * The user that runs all servers of a local cluster, and owns their files. Then the stopped check identifies a server by its
   * data directory, because all servers have the same program.
   */
  readonly shared?: {readonly uid: number; readonly gid: number}
}

/** The exit code of the stopped check if the server is running. */
const EXIT_RUNNING = 73

/** A package manager may have to download the new version. */
const COMMAND_TIMEOUT_MS = 900_000

const firstLine = (output: Uint8Array): string =>
  printable(new TextDecoder().decode(output.subarray(0, 200)).split('\n')[0] ?? '', 100)

class RemoteHost implements HostActions {
  readonly host: PlanHost
  readonly #parts: HostActionsParts

  constructor(parts: HostActionsParts) {
    this.host = parts.host
    this.#parts = parts
  }

  lock(): Promise<ActionResult> {
    const {connection, lock} = this.#parts
    return lockHost(connection, this.host.dataDir, lock)
  }

  async unlock(): Promise<ActionResult> {
    const {connection, lock} = this.#parts
    const result = await unlockHost(connection, this.host.dataDir, lock)
    if (result.ok || result.failure !== 'locked') return result
    return {ok: true, already: true, note: 'this quorate run has not locked the host'}
  }

  lockHolder(): Promise<Answer<LockHolder | undefined>> {
    return readHostLock(this.#parts.connection, this.host.dataDir)
  }

  async block(): Promise<ActionResult> {
    const {manager, connection, unit, lock} = this.#parts
    return toActionResult(await manager.block(connection, unit, lock.plan))
  }

  async unblock(): Promise<ActionResult> {
    const {manager, connection, unit, lock} = this.#parts
    return toActionResult(await manager.unblock(connection, unit, lock.plan))
  }

  async stop(options: {firstSignal: 'SIGTERM' | 'SIGKILL'; graceMs: number}): Promise<ActionResult> {
    const {manager, connection, unit} = this.#parts
    return toActionResult(await manager.stop(connection, unit, options))
  }

  async start(): Promise<ActionResult> {
    const {manager, connection, unit} = this.#parts
    return toActionResult(await manager.start(connection, unit))
  }

  async setBootStart(starts: boolean): Promise<ActionResult> {
    const {manager, connection, unit} = this.#parts
    const done = await manager.setBootStart?.(connection, unit, starts)
    return done === undefined
      ? {ok: true, already: true, note: 'the service manager has no such setting'}
      : toActionResult(done)
  }

  async checkStopped(): Promise<Answer<StoppedCheck>> {
    const {manager, connection, unit, lock} = this.#parts
    const [blocked, check] = await Promise.all([
      manager.isBlocked(connection, unit, lock.plan),
      runRootScript(connection, makeStoppedCheck(this.#parts.program), this.#checkArguments()),
    ])
    if (check.kind === 'failed') return {ok: false, failure: check.failure, note: check.note}
    if (check.code !== 0 && check.code !== EXIT_RUNNING)
      return {ok: false, failure: 'failed', note: scriptErrorText(check)}
    const stopped = check.code === 0
    return {ok: true, value: {stopped, blocked, reason: stopped ? '' : scriptErrorText(check)}}
  }

  async isRunning(): Promise<Answer<boolean>> {
    const {connection, host} = this.#parts
    const [executable, dataDir] = this.#checkArguments()
    // Without address and port: another program can have the port open. Only a process of the server counts here
    const args = [executable ?? '', dataDir ?? '', host.storePath, '', '']
    const check = await runRootScript(connection, makeStoppedCheck(this.#parts.program), args)
    if (check.kind === 'failed') return {ok: false, failure: check.failure, note: check.note}
    if (check.code !== 0 && check.code !== EXIT_RUNNING)
      return {ok: false, failure: 'failed', note: scriptErrorText(check)}
    return {ok: true, value: check.code === EXIT_RUNNING}
  }

  sha256Of(path: string): Promise<Answer<string | undefined>> {
    return sha256OfFile(this.#parts.connection, path)
  }

  async exists(path: string): Promise<Answer<boolean>> {
    const stat = await statFile(this.#parts.connection, path)
    return stat.ok ? {ok: true, value: stat.value !== undefined} : stat
  }

  writeFile(file: FileToWrite): Promise<ActionResult> {
    const {connection} = this.#parts
    const {path, mode, replaces} = file
    const owner = this.#parts.shared ?? file.owner
    const bytes = new TextEncoder().encode(file.text)
    const guard = file.onlyIfStopped ? {guard: this.#guard()} : {}
    return writeFileAtomically(connection, {path, bytes, mode, ...owner, replaces, ...guard})
  }

  fence(from: string, to: string): Promise<ActionResult> {
    return renamePath(this.#parts.connection, from, to, this.#guard())
  }

  backUp(paths: readonly string[], to: string, needBytes: number): Promise<ActionResult> {
    return backUpPaths(this.#parts.connection, paths, to, needBytes)
  }

  async restore(from: string, paths: readonly string[]): Promise<ActionResult> {
    const check = await this.checkStopped()
    if (!check.ok) return check
    if (!check.value.stopped || !check.value.blocked)
      return {
        ok: false,
        failure: 'not-stopped',
        note: check.value.reason || 'the service is not blocked: its service manager can start it',
      }
    return await restorePaths(this.#parts.connection, from, paths, this.#guard())
  }

  moveAway(path: string, to: string, whileStopped: boolean): Promise<ActionResult> {
    const guard = whileStopped ? this.#guard() : {script: '', args: []}
    const args = [path, to, guard.script, ...guard.args]
    return runActionScript(this.#parts.connection, moveAwayScript, args, `moved ${path} to ${to}`)
  }

  async copyProgram({from, sha256, program, to}: ProgramCopy): Promise<ActionResult> {
    const {connection} = this.#parts
    const bytes = await readFile(from).catch(reasonText)
    if (typeof bytes === 'string') return {ok: false, failure: 'failed', note: `${from}: ${bytes}`}
    if (sha256Hex(bytes) !== sha256)
      return {ok: false, failure: 'changed', note: `${from} has changed since the plan was made`}
    const old = await statFile(connection, program)
    if (!old.ok) return old
    if (old.value === undefined) return {ok: false, failure: 'changed', note: `${program} does not exist`}
    const copied = await writeFileAtomically(connection, {path: to, bytes, ...old.value, replaces: undefined})
    if (!copied.ok) return copied
    const tried = await runRootScript(connection, 'exec "$1" version </dev/null', [to])
    if (tried.kind === 'failed') return {ok: false, failure: tried.failure, note: tried.note}
    if (tried.code !== 0)
      return {
        ok: false,
        failure: 'failed',
        note: `${from} does not run on this host: ${scriptErrorText(tried)}`,
      }
    const version = firstLine(tried.stdout)
    const next = VERSION.exec(version)?.[0]
    if (next === undefined)
      return {ok: false, failure: 'failed', note: `${from} is no server program: it prints no version`}
    const now = await runRootScript(connection, 'exec "$1" version </dev/null', [program])
    const running = now.kind === 'failed' ? '' : firstLine(now.stdout)
    const present = VERSION.exec(running)?.[0]
    if (present !== undefined && version.split(' ')[0] !== running.split(' ')[0])
      return {ok: false, failure: 'failed', note: `${from} is ${version}, but this host has ${running}`}
    // An older version may not be able to read the data of the newer one.
    return present !== undefined && atLeast(next, present) === false
      ? {ok: false, failure: 'failed', note: `${from} is version ${next}, older than ${present} on this host`}
      : {ok: true, already: copied.already, note: `copied ${version}`}
  }

  replaceProgram(program: string, by: string, keep: string): Promise<ActionResult> {
    const {script, args} = this.#guard()
    const all = [program, by, keep, script, ...args]
    return runActionScript(this.#parts.connection, replaceProgramScript, all, `replaced ${program}`)
  }

  async runCommand(command: string): Promise<ActionResult> {
    const options = {timeoutMs: COMMAND_TIMEOUT_MS}
    // With the umask of quorate's scripts, only root could run the program that the command installs.
    const script = 'umask 022; exec sh -c "$1" </dev/null'
    const ran = await runRootScript(this.#parts.connection, script, [command], options)
    if (ran.kind === 'failed') return {ok: false, failure: ran.failure, note: ran.note}
    return ran.code === 0
      ? {ok: true, already: false, note: 'ran the command'}
      : {ok: false, failure: 'failed', note: `the command ended with ${ran.code}: ${scriptErrorText(ran)}`}
  }

  readLog(): Promise<Answer<RereadLog>> {
    return this.#parts.questions.readLog()
  }

  whyEnded(): Promise<string | undefined> {
    return this.#parts.questions.whyEnded()
  }

  isServing(): Promise<Answer<boolean>> {
    return this.#parts.questions.isServing()
  }

  leader(): Promise<Answer<string>> {
    return this.#parts.questions.leader()
  }

  configuration(
    planned: Parameters<HostActions['configuration']>[0],
  ): ReturnType<HostActions['configuration']> {
    return this.#parts.questions.configuration(planned)
  }

  logPosition(): ReturnType<HostActions['logPosition']> {
    return this.#parts.questions.logPosition()
  }

  watchCommitment(times: {standsMs: number; withinMs: number}): ReturnType<HostActions['watchCommitment']> {
    return this.#parts.questions.watchCommitment(times)
  }

  join(addresses: readonly string[]): Promise<ActionResult> {
    return this.#parts.questions.join(addresses)
  }

  transferLeader(): Promise<ActionResult> {
    return this.#parts.questions.transferLeader()
  }

  removePeer(peer: {id: string; address: string; byId: boolean}): Promise<ActionResult> {
    return this.#parts.questions.removePeer(peer)
  }

  leave(): Promise<ActionResult> {
    return this.#parts.questions.leave()
  }

  forceLeave(node: string): Promise<ActionResult> {
    return this.#parts.questions.forceLeave(node)
  }

  /** The run must hold the lock, and the server must be stopped. */
  #guard(): Guard {
    const {program, lock} = this.#parts
    const script = `run=${lock.run}\n${holdsLock}${makeStoppedCheck(program)}`
    return {script, args: this.#checkArguments()}
  }

  /** The arguments of `check-stopped.sh`. */
  #checkArguments(): readonly string[] {
    const {executable, dataDir, storePath, address, raftPort} = this.host
    const ip = address.slice(0, Math.max(0, address.lastIndexOf(':')))
    const program = this.#parts.shared !== undefined ? '*' : (executable ?? '')
    return [program, dataDir, storePath, ip, String(raftPort)]
  }
}

function toActionResult(result: ServiceActionResult): ActionResult {
  const note = printable(hideSecrets(result.note))
  if (result.ok) return {ok: true, already: false, note}
  return {ok: false, failure: result.lost === true ? 'lost' : 'failed', note}
}

/** Makes the actions on one host. Scripts and the service manager do them; `questions` answers the rest. */
export function makeHostActions(parts: HostActionsParts): HostActions {
  return new RemoteHost(parts)
}
