import {logIndex, term} from '../../src/common/ids.js'
import type {PlanHost} from '../../src/hosts/actions/plan-host.js'
import type {
  ActionsFor,
  ActionResult,
  Answer,
  FileToWrite,
  ProgramCopy,
  HostActions,
  LockHolder,
  RereadLog,
  StoppedCheck,
} from '../../src/hosts/actions/host-actions.js'
import {endOf, paths, peersOf} from './disk.js'
import type {ModelHost} from './server.js'
import {asAddress, isLegacy, raftOf} from './server.js'
import {Killed} from './world.js'
import type {World} from './world.js'

/** Called before and after each action. It throws to kill quorate, and returns 'lost' to break the connection. */
export type Fault = (moment: {
  readonly host: string
  readonly act: string
  readonly when: 'before' | 'after'
}) => 'lost' | undefined

const ok = (note: string, already = false): ActionResult => ({ok: true, already, note})
const failed = (note: string): ActionResult => ({ok: false, failure: 'failed', note})
const lost = {ok: false, failure: 'lost', note: 'the connection was lost'} as const

/** The actions of a plan on a modeled host. */
export class ModelActions implements HostActions {
  readonly #world: World
  readonly #model: ModelHost
  readonly #who: LockHolder
  readonly #fault: Fault

  constructor(
    readonly host: PlanHost,
    parts: {world: World; plan: string; by: string; fault: Fault},
  ) {
    this.#world = parts.world
    this.#model = parts.world.host(host.host)
    this.#who = {plan: parts.plan, by: parts.by, run: parts.by}
    this.#fault = parts.fault
  }

  /**
   * Runs an action with the faults of the test before and after it. A short pause lets the other hosts run in
   * between.
   */
  async #do<T>(act: string, run: () => T): Promise<T | typeof lost> {
    await Promise.resolve()
    if (this.#world.killed) throw new Killed()
    if (!this.#model.reachable) return lost
    const {host} = this.host
    if (this.#fault({host, act, when: 'before'}) === 'lost') return lost
    const result = run()
    if (this.#fault({host, act, when: 'after'}) === 'lost') return lost
    return result
  }

  #guard(onlyIfStopped: boolean): ActionResult | undefined {
    if (!onlyIfStopped) return undefined
    if (this.#model.running === undefined && this.#model.blocked) return undefined
    return {ok: false, failure: 'not-stopped', note: 'the server is running, or can be started'}
  }

  lock(): Promise<ActionResult> {
    return this.#do('lock', () => {
      const {lock} = this.#model
      if (lock === undefined) this.#model.lock = this.#who
      else if (lock.run !== this.#who.run)
        return {ok: false, failure: 'locked', note: `locked by ${lock.by}, plan ${lock.plan}`} as const
      return ok('locked', lock !== undefined)
    })
  }
  unlock(): Promise<ActionResult> {
    return this.#do('unlock', () => {
      const {lock} = this.#model
      if (lock?.run === this.#who.run) this.#model.lock = undefined
      return ok('unlocked')
    })
  }
  lockHolder(): Promise<Answer<LockHolder | undefined>> {
    return this.#do('lockHolder', () => ({ok: true, value: this.#model.lock}) as const)
  }
  block(): Promise<ActionResult> {
    return this.#do('block', () => {
      const already = this.#model.blocked
      this.#model.blocked = true
      return ok('blocked', already)
    })
  }
  unblock(): Promise<ActionResult> {
    return this.#do('unblock', () => {
      this.#model.blocked = false
      return ok('unblocked')
    })
  }
  stop(): Promise<ActionResult> {
    return this.#do('stop', () => {
      const already = this.#model.running === undefined
      this.#world.kill(this.host.host)
      this.#model.wanted = false
      if (!already && this.#model.stopsBeforeCommit !== undefined) this.#model.stopsBeforeCommit -= 1
      return ok('stopped', already)
    })
  }
  start(): Promise<ActionResult> {
    return this.#do('start', () => {
      const refusal = this.#world.start(this.host.host)
      return refusal === undefined ? ok('started') : failed(refusal)
    })
  }
  setBootStart(starts: boolean): Promise<ActionResult> {
    return this.#do('setBootStart', () => ok(starts ? 'enabled' : 'disabled'))
  }
  checkStopped(): Promise<Answer<StoppedCheck>> {
    return this.#do('checkStopped', () => {
      const stopped = this.#model.running === undefined
      const reason = stopped ? '' : 'a process of the server is running'
      return {ok: true, value: {stopped, blocked: this.#model.blocked, reason}} as const
    })
  }
  isRunning(): Promise<Answer<boolean>> {
    return this.#do('running', () => ({ok: true, value: this.#model.running !== undefined}) as const)
  }
  whyEnded(): Promise<string | undefined> {
    return Promise.resolve(this.#model.exited)
  }
  isServing(): Promise<Answer<boolean>> {
    return this.#do(
      'isServing',
      () =>
        ({ok: true, value: this.#model.running !== undefined && this.#world.leader() !== undefined}) as const,
    )
  }
  readLog(): Promise<Answer<RereadLog>> {
    return this.#do('readLog', () => {
      const state = raftOf(this.#model)
      const last = endOf(state)
      const listed = JSON.parse(this.#model.disk.text(paths.peers) ?? 'null') as string[] | null
      const servers = isLegacy(this.#model.identity) ? (listed ?? []).map(asAddress) : peersOf(state).servers
      const end = {index: logIndex(last.index), term: term(last.term)}
      return {ok: true, value: {end, configuration: {servers}}} as const
    })
  }
  sha256Of(path: string): Promise<Answer<string | undefined>> {
    return this.#do('sha256Of', () => ({ok: true, value: this.#model.disk.digest(path)}) as const)
  }
  exists(path: string): Promise<Answer<boolean>> {
    return this.#do('exists', () => ({ok: true, value: this.#model.disk.exists(path)}) as const)
  }
  writeFile(file: FileToWrite): Promise<ActionResult> {
    return this.#do('writeFile', () => {
      const guard = this.#guard(file.onlyIfStopped)
      if (guard !== undefined) return guard
      const {disk} = this.#model
      const there = disk.digest(file.path)
      if (there === file.sha256) return ok('already written', true)
      if (there !== file.replaces)
        return {
          ok: false,
          failure: 'changed',
          note: `${file.path} has changed since the plan was made`,
        } as const
      disk.write(file.path, file.text, file.owner.uid, file.mode)
      return ok(`wrote ${file.path}`)
    })
  }
  fence(from: string, to: string): Promise<ActionResult> {
    return this.#do('fence', () => {
      const guard = this.#guard(true)
      if (guard !== undefined) return guard
      const {disk} = this.#model
      if (!disk.exists(from)) return disk.exists(to) ? ok('already fenced', true) : failed(`${from} is gone`)
      if (disk.exists(to)) return failed(`${to} already exists`)
      disk.rename(from, to)
      return ok('fenced')
    })
  }
  backUp(copied: readonly string[], to: string): Promise<ActionResult> {
    return this.#do('backUp', () => {
      const {disk} = this.#model
      if (disk.exists(to)) return ok('already backed up', true)
      for (const path of copied) disk.copy(path, to + path)
      return ok('backed up')
    })
  }
  restore(from: string, restored: readonly string[]): Promise<ActionResult> {
    return this.#do('restore', () => {
      const guard = this.#guard(true)
      if (guard !== undefined) return guard
      const {disk} = this.#model
      for (const path of restored) {
        disk.remove(path)
        disk.copy(from + path, path)
      }
      return ok('restored')
    })
  }
  moveAway(path: string, to: string, onlyIfStopped: boolean): Promise<ActionResult> {
    return this.#do('moveAway', () => {
      const guard = this.#guard(onlyIfStopped)
      if (guard !== undefined) return guard
      const {disk} = this.#model
      if (!disk.exists(path)) return ok('nothing to move', true)
      disk.rename(path, to)
      return ok('moved')
    })
  }
  join(addresses: readonly string[]): Promise<ActionResult> {
    return this.#do('join', () => {
      this.#world.join(this.host.host, addresses)
      return ok('joined')
    })
  }
  transferLeader(): Promise<ActionResult> {
    return this.#do('transferLeader', () =>
      this.#world.transferLeader() ? ok('transferred') : failed('No cluster leader'),
    )
  }
  leave(): Promise<ActionResult> {
    return this.#do('leave', () => {
      const {name, nodeId, address} = this.#model.identity
      this.#world.removePeer(nodeId, address)
      this.#world.kill(name)
      return ok('left')
    })
  }
  removePeer(peer: {id: string; address: string}): Promise<ActionResult> {
    return this.#do('removePeer', () =>
      this.#world.removePeer(peer.id, peer.address) ? ok('removed') : failed('No cluster leader'),
    )
  }
  forceLeave(node: string): Promise<ActionResult> {
    return this.#do('forceLeave', () => {
      const gone = this.#world.host(node).identity
      return this.#world.removePeer(gone.nodeId, gone.address) ? ok('left') : failed('No cluster leader')
    })
  }
  copyProgram({sha256, to}: ProgramCopy): Promise<ActionResult> {
    return this.#do('copyProgram', () => {
      this.#model.disk.write(to, sha256, 0, 0o755)
      return ok('copied')
    })
  }
  replaceProgram(program: string, by: string, keep: string): Promise<ActionResult> {
    return this.#do('replaceProgram', () => {
      const {disk} = this.#model
      if (!disk.exists(by)) return disk.exists(keep) ? ok('already replaced', true) : failed(`${by} is gone`)
      const guard = this.#guard(true)
      if (guard !== undefined) return guard
      disk.rename(program, keep)
      disk.rename(by, program)
      return ok('replaced')
    })
  }
  runCommand(): Promise<ActionResult> {
    return this.#do('runCommand', () => ok('ran the command'))
  }
  leader(): Promise<Answer<string>> {
    return this.#do('leader', () => ({ok: true, value: this.#model.running?.leader ?? ''}) as const)
  }
  logPosition(): ReturnType<HostActions['logPosition']> {
    return this.#do('logPosition', () => {
      const last = endOf(raftOf(this.#model)).index
      return {ok: true, value: {last, applied: this.#model.running?.commit ?? 0}} as const
    })
  }
  watchCommitment(): ReturnType<HostActions['watchCommitment']> {
    return this.#do('commitment', () => {
      this.#world.pass(3000)
      const {running, stopsBeforeCommit} = this.#model
      if (running?.role === 'leader' && (stopsBeforeCommit ?? 0) > 0)
        return {ok: true, value: 'stuck'} as const
      return {ok: true, value: (running?.leader ?? '') === '' ? 'open' : 'whole'} as const
    })
  }
  configuration(): ReturnType<HostActions['configuration']> {
    return this.#do('configuration', () => {
      const {running} = this.#model
      if (running === undefined)
        return {ok: false, failure: 'failed', note: 'the server does not answer'} as const
      return {ok: true, value: running.peers} as const
    })
  }
}

/** Connects to modeled hosts. */
export function modelActionsFor(parts: {world: World; plan: string; by: string; fault?: Fault}): ActionsFor {
  return host => {
    if (parts.world.killed) throw new Killed()
    if (!parts.world.host(host.host).reachable) return Promise.resolve(lost)
    return Promise.resolve({
      ok: true,
      value: new ModelActions(host, {...parts, fault: parts.fault ?? (() => undefined)}),
    })
  }
}
