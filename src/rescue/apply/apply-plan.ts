import type {Clock} from '../../common/clock.js'
import {QuorateError} from '../../common/errors.js'
import type {ActionsFor} from '../../hosts/actions/host-actions.js'
import type {YesNoUnknown} from '../cluster/yes-no-unknown.js'
import type {Condition, Phase, Plan, Step} from '../plan/plan.js'
import {canRollBack} from '../plan/can-roll-back.js'
import {unmetChecks, verifiedText} from '../verify/verification.js'
import type {Verification} from '../verify/verification.js'
import {checkCondition, fallsBehindText, findEndedServer, metText} from './conditions.js'
import {fallsBehind} from './falls-behind.js'
import type {CopyReading} from './falls-behind.js'
import {hostStateAfterStop, restoreSteps} from './host-state.js'
import type {JournalStore} from './journal-store.js'
import {JournalWriter} from './journal-writer.js'
import type {JournalFact} from './journal-writer.js'
import {canRunBeforeDeadCheck, parallelPhases} from './phase-order.js'
import {PlanHosts} from './plan-hosts.js'
import {isStartStep, readActions, stepsOf, writeActions} from './plan-steps.js'
import type {ApplyEvent, ApplyOutcome, CopiedEntries, Place, StopCode, StopReason} from './progress.js'
import {hasEffect, runAction} from './run-action.js'
import {StepGuard} from './step-guard.js'

/** What applying a plan needs from outside. */
export interface ApplyDeps {
  readonly clock: Clock
  readonly journal: JournalStore
  readonly actionsFor: ActionsFor
  /** Observes the cluster until it matches the plan, certainly does not match it, or time is up. */
  readonly verify: (
    rejoined: ReadonlySet<string>,
    withinMs: number,
    onMissing: (missing: readonly string[]) => void,
  ) => Promise<Verification>
  readonly progress: (event: ApplyEvent) => void
  /** Asked between steps. True after the first Ctrl-C. */
  readonly stopRequested: () => boolean
  /** The random token of this run in the locks on the hosts. */
  readonly run: string
  /**
   * Signs of life of the servers that the plan counts as dead (safety rule S14), one sentence each. Empty if none answers,
   * or if they were checked before. Awaited before the first step that could harm a cluster that they belong to.
   */
  readonly findAnsweringDead: () => Promise<readonly string[]>
}

/** Where to start in a plan: what earlier runs did. All sets hold ids of steps. */
export interface StartPoint {
  /** Steps that need not run again. */
  readonly done: ReadonlySet<string>
  /** Steps that began in an earlier run, done or not. */
  readonly begun: ReadonlySet<string>
  /** Steps that an earlier run left in flight or failed. quorate looks for their effect before it runs them again. */
  readonly interrupted: ReadonlySet<string>
  /** The plan whose journal records the steps: this plan, or the plan that this one rolls back. */
  readonly journal: string
  /** Put before the ids of steps in the journal. */
  readonly prefix: string
}

/** How often a condition is checked that a step waits for. */
const POLL_MS = 500

/**
 * Applies a plan. Its phases run in order. In a phase the hosts run in parallel, and the steps of one host in sequence. The
 * journal records each step before it acts and after its effect was checked.
 *
 * If a step fails, the other hosts finish their current steps, and the plan stops. quorate undoes nothing automatically, with
 * one exception: if another run has locked a host, or the cluster is not as the plan expects, and no file was written, the
 * servers are started again as they were (safety rule S9).
 */
export async function applyPlan(deps: ApplyDeps, plan: Plan, start: StartPoint): Promise<ApplyOutcome> {
  const journal = await JournalWriter.open(deps.journal, deps.clock, start.journal, start.prefix)
  return await new PlanRun(deps, plan, start, journal).run()
}

type StepOutcome = {readonly note: string} | {readonly stop: StopReason}

const BY_OPERATOR: StopReason = {
  code: 'STOPPED_BY_OPERATOR',
  why: 'the operator stopped the plan',
  step: undefined,
}

class PlanRun {
  readonly #deps: ApplyDeps
  readonly #plan: Plan
  readonly #steps: readonly Step[]
  readonly #hosts: PlanHosts
  readonly #guard: StepGuard
  readonly #journal: JournalWriter
  readonly #done: Set<string>
  readonly #begun: Set<string>
  readonly #interrupted: ReadonlySet<string>
  readonly #resumed: boolean
  readonly #startedAtMs: number
  readonly #notes: string[] = []
  /** Why the plan stops: set by the first failure, and read by all hosts before their next steps. */
  #stopReason: StopReason | undefined
  /** An exception that no failure of a host explains. It ends the run after the other hosts have finished their steps. */
  #bug: {readonly error: unknown} | undefined

  constructor(deps: ApplyDeps, plan: Plan, start: StartPoint, journal: JournalWriter) {
    this.#deps = deps
    this.#plan = plan
    this.#steps = stepsOf(plan)
    this.#hosts = new PlanHosts(plan, deps.actionsFor)
    this.#journal = journal
    this.#done = new Set(start.done)
    this.#begun = new Set(start.begun)
    this.#guard = new StepGuard(plan, this.#hosts, deps, {begun: this.#begun, done: this.#done})
    this.#interrupted = start.interrupted
    this.#resumed = start.begun.size > 0
    this.#startedAtMs = deps.clock.nowMs()
  }

  async run(): Promise<ApplyOutcome> {
    for (const group of parallelPhases(this.#plan)) {
      const phases = group.filter(phase => phase.steps.some(step => !this.#done.has(step.id)))
      if (phases.length === 0) continue
      if (!phases.every(phase => canRunBeforeDeadCheck(this.#plan, phase))) await this.#checkDeclaredDead()
      if (this.#stopReason === undefined) await Promise.all(phases.map(phase => this.#runPhase(phase)))
      if (this.#stopReason !== undefined) return await this.#endEarly(this.#stopReason)
    }
    return await this.#endDone()
  }

  /** If a server that was declared dead answers, the plan stops before it writes anything. */
  async #checkDeclaredDead(): Promise<void> {
    const answering = await this.#deps.findAnsweringDead()
    if (answering.length > 0) this.#stop({code: 'PLAN_STALE', why: answering.join(' '), step: undefined})
  }

  async #runPhase(phase: Phase): Promise<void> {
    const {name, number} = phase
    const steps = phase.steps.map(step => step.id).filter(id => !this.#done.has(id))
    this.#deps.progress({type: 'phase', name, number, atMs: this.#deps.clock.nowMs(), steps})
    const stepsByHost = new Map<string, Step[]>()
    for (const step of phase.steps) stepsByHost.set(step.host, [...(stepsByHost.get(step.host) ?? []), step])
    await Promise.all([...stepsByHost.values()].map(steps => this.#runStepsOfHost(steps)))
    if (this.#bug !== undefined) throw this.#bug.error
  }

  /** Runs the steps of one host. An exception stops the other hosts like a failed step. */
  async #runStepsOfHost(steps: readonly Step[]): Promise<void> {
    for (const step of steps) {
      if (this.#stopReason !== undefined || this.#bug !== undefined) return
      if (this.#done.has(step.id)) continue
      if (this.#deps.stopRequested()) {
        this.#stop(BY_OPERATOR)
        return
      }
      try {
        await this.#runStep(step)
      } catch (error) {
        this.#bug ??= {error}
      }
    }
  }

  async #runStep(step: Step): Promise<void> {
    const startedAtMs = this.#deps.clock.nowMs()
    if (this.#interrupted.has(step.id) && (await this.#isAlreadyDone(step)))
      return await this.#succeed(step, 'already done before the interruption', startedAtMs)
    if (this.#resumed && isStartStep(step) && (await this.#isAlreadyRunning(step)))
      return await this.#succeed(step, 'already running', startedAtMs)

    const onlyReads = readActions.has(step.action.do)
    const objection = onlyReads ? undefined : await this.#guard.findObjection(step)
    if (objection !== undefined) return await this.#fail(step, objection, startedAtMs)

    if (!(await this.#record(step, {type: 'begin', step: step.id, host: step.host}))) return
    this.#begun.add(step.id)
    const withinMs = step.action.do === 'await' ? step.action.withinMs : undefined
    this.#deps.progress({type: 'begin', step, place: this.#placeOf(step), atMs: startedAtMs, withinMs})

    const [objectionMeanwhile, outcome] = await Promise.all([
      onlyReads ? this.#guard.findObjection(step) : undefined,
      this.#act(step),
    ])
    if (objectionMeanwhile !== undefined) return await this.#fail(step, objectionMeanwhile, startedAtMs)
    if ('stop' in outcome) return await this.#fail(step, outcome.stop, startedAtMs)
    await this.#succeed(step, outcome.note, startedAtMs)
  }

  /** Whether a step had its effect that was in flight when an earlier run ended. The host knows. */
  async #isAlreadyDone({host, action}: Step): Promise<boolean> {
    if (action.do === 'await') return false
    const reached = await this.#hosts.actionsOn(host)
    return reached.ok && (await hasEffect(reached.value, action)) === true
  }

  /** Whether a server runs that the plan was to start: a reboot between two runs unblocks a service and starts it. */
  async #isAlreadyRunning({host}: Step): Promise<boolean> {
    const reached = await this.#hosts.actionsOn(host)
    if (!reached.ok) return false
    const [running, check] = await Promise.all([reached.value.isRunning(), reached.value.checkStopped()])
    return running.ok && running.value && check.ok && !check.value.blocked
  }

  async #act(step: Step): Promise<StepOutcome> {
    const {action} = step
    if (action.do === 'await') return await this.#waitFor(step, action.condition, action.withinMs)
    const reached = await this.#hosts.actionsOn(step.host)
    const context = {
      clock: this.#deps.clock,
      mayHaveGrown: this.#plan.method === 'live-list',
      mayBeWritten: this.#hasWritten(step.host),
    }
    const result = reached.ok ? await runAction(reached.value, action, context) : reached
    if (result.ok) return {note: result.note}
    const codes = {
      lost: 'CONNECTION_LOST',
      'not-stopped': 'SERVER_NOT_STOPPED',
      locked: 'LOCKED',
      stale: 'PLAN_STALE',
      'no-space': 'STEP_FAILED',
      changed: 'STEP_FAILED',
      failed: 'STEP_FAILED',
    } as const
    return {stop: {code: codes[result.failure], why: result.note, step}}
  }

  async #waitFor(step: Step, condition: Condition, withinMs: number): Promise<StepOutcome> {
    const onMissing = (missing: readonly string[], copied?: CopiedEntries): void => {
      const more = copied === undefined ? {} : {copied}
      this.#deps.progress({type: 'waiting', step, atMs: this.#deps.clock.nowMs(), missing, ...more})
    }
    if (condition.is === 'verified') return await this.#verify(step, withinMs, onMissing)
    const untilMs = this.#deps.clock.nowMs() + withinMs
    const readings: CopyReading[] = []
    for (;;) {
      const result = await checkCondition(this.#plan, this.#hosts, this.#deps.run, condition)
      const objection = await this.#guard.checkExcludedStopped(step)
      if (objection !== undefined) return {stop: objection}
      if (result.holds) return {note: metText(condition)}
      if (this.#deps.clock.nowMs() >= untilMs) {
        const ended =
          condition.is === 'leader' ? await findEndedServer(this.#hosts, condition.hosts) : undefined
        const why = ended ?? `not within ${withinMs / 1000} s: ${result.why}`
        return {stop: {code: result.kind === 'lost' ? 'CONNECTION_LOST' : 'STEP_FAILED', why, step}}
      }
      if (condition.is === 'caught-up' && result.copied !== undefined) {
        readings.push({...result.copied, atMs: this.#deps.clock.nowMs()})
        if (fallsBehind(readings, condition.snapshotMs ?? 0)) {
          const why = await fallsBehindText(this.#plan, this.#hosts, condition, result.copied)
          return {stop: {code: 'STEP_FAILED', why, step}}
        }
      }
      // A wait changes nothing, and can take minutes
      if (this.#deps.stopRequested()) return {stop: BY_OPERATOR}
      onMissing([result.why], result.copied)
      await this.#deps.clock.sleep(POLL_MS)
    }
  }

  async #verify(
    step: Step,
    withinMs: number,
    onMissing: (missing: readonly string[]) => void,
  ): Promise<StepOutcome> {
    const before = await this.#guard.checkExcludedStopped(step)
    if (before !== undefined) return {stop: before}
    const verdict = await this.#deps.verify(this.#rejoinedHosts(), withinMs, onMissing)
    const after = await this.#guard.checkExcludedStopped(step)
    if (after !== undefined) return {stop: after}
    if (verdict.verdict === 'verified') return {note: verifiedText(verdict)}
    const code = verdict.verdict === 'failed' ? 'VERIFY_FAILED' : 'UNVERIFIED'
    return {stop: {code, why: unmetChecks(verdict).slice(0, 5).join('; '), step}}
  }

  async #succeed(step: Step, note: string, startedAtMs: number): Promise<void> {
    if (!(await this.#record(step, {type: 'done', step: step.id, host: step.host, note}))) return
    this.#done.add(step.id)
    this.#notes.push(step.host === '' ? note : `${step.host}: ${note}`)
    const atMs = this.#deps.clock.nowMs()
    const elapsedMs = atMs - startedAtMs
    this.#deps.progress({type: 'done', step, place: this.#placeOf(step), atMs, elapsedMs, note})
  }

  async #fail(step: Step, reason: StopReason, startedAtMs: number): Promise<void> {
    this.#stop(reason)
    const error = reason.why
    await this.#record(step, {type: 'failed', step: step.id, host: step.host, error})
    const atMs = this.#deps.clock.nowMs()
    const elapsedMs = atMs - startedAtMs
    this.#deps.progress({type: 'failed', step, place: this.#placeOf(step), atMs, elapsedMs, error})
  }

  /** The first reason counts, except that a server that must be stopped and runs outranks all other failures. */
  #stop(reason: StopReason): void {
    const outranks = reason.code === 'SERVER_NOT_STOPPED' && this.#stopReason?.code !== 'SERVER_NOT_STOPPED'
    if (this.#stopReason === undefined || outranks) this.#stopReason = reason
  }

  /**
   * Writes a line of the journal to disk. If that is impossible (disk full, read-only), no step may act: the plan stops as at
   * a failed step, so that the operator learns what was done. Returns whether the line was written.
   */
  async #record(step: Step | undefined, fact: JournalFact): Promise<boolean> {
    try {
      await this.#journal.append(fact)
      return true
    } catch (error) {
      if (!(error instanceof QuorateError)) throw error
      this.#stop({code: 'STEP_FAILED', why: error.message, step})
      return false
    }
  }

  async #endDone(): Promise<ApplyOutcome> {
    const isRollback = this.#plan.method === 'rollback'
    const isVerified = this.#steps.some(
      ({action}) => action.do === 'await' && action.condition.is === 'verified',
    )
    await this.#journal.append({type: 'finished', outcome: isRollback ? 'rolled-back' : 'verified'})
    const outcome = isRollback ? 'rolled-back' : isVerified ? 'verified' : 'done'
    return {kind: 'finished', outcome, elapsedMs: this.#elapsedMs(), notes: this.#notes}
  }

  async #endEarly(reason: StopReason): Promise<ApplyOutcome> {
    const canRestore = (reason.code === 'LOCKED' || reason.code === 'PLAN_STALE') && !this.#hasWritten()
    const asBefore = canRestore && (await this.#restoreHosts())
    const isUnverified = reason.code === 'UNVERIFIED' || reason.code === 'VERIFY_FAILED'
    if (isUnverified && (await this.#unblockAndUnlock(reason))) {
      const outcome = reason.code === 'UNVERIFIED' ? 'unverified' : 'verify-failed'
      await this.#journal.append({type: 'finished', outcome})
    } else await this.#record(reason.step, {type: 'stopped', why: `${reason.code}: ${reason.why}`})
    const {step} = reason
    const left = hostStateAfterStop(this.#plan, this.#begun, this.#done)
    const works = await this.#clusterWorks()
    return {
      kind: 'stopped',
      code: asBefore || isUnverified ? reason.code : this.#codeOfPartialPlan(reason.code),
      why: step === undefined || step.host === '' ? reason.why : withHost(step.host, reason.why),
      at: step,
      place: step === undefined ? {number: this.#done.size, of: this.#steps.length} : this.#placeOf(step),
      done: this.#steps.filter(({id}) => this.#done.has(id)).map(({id}) => id),
      notDone: this.#steps.filter(({id}) => !this.#done.has(id)).map(({id}) => id),
      left,
      works,
      canRollBack: canRollBack(this.#plan, this.#begun, works),
      asBefore,
      elapsedMs: this.#elapsedMs(),
    }
  }

  /** Whether the cluster serves requests now. Unknown if no server serves and one of them did not say. */
  async #clusterWorks(): Promise<YesNoUnknown> {
    const names = this.#plan.hosts.filter(({role}) => role !== 'dead').map(({host}) => host)
    const answers = await Promise.all(
      names.map(async host => {
        const reached = await this.#hosts.actionsOn(host)
        return reached.ok ? await reached.value.isServing() : reached
      }),
    )
    if (answers.some(answer => answer.ok && answer.value)) return 'yes'
    return answers.every(answer => answer.ok) ? 'no' : 'unknown'
  }

  /** LOCKED and PLAN_STALE mean "refused, nothing was changed". A plan that changed hosts must not end with them. */
  #codeOfPartialPlan(code: StopCode): StopCode {
    if (this.#plan.method === 'rollback') return 'ROLLBACK_INCOMPLETE'
    return code === 'PLAN_STALE' || code === 'LOCKED' ? 'STEP_FAILED' : code
  }

  /** After a failed verification, unblocks and unlocks the hosts if that is all that is left to do. */
  async #unblockAndUnlock({step: last}: StopReason): Promise<boolean> {
    const remaining = this.#steps.slice(this.#steps.findIndex(step => step.id === last?.id) + 1)
    if (!remaining.every(({action}) => action.do === 'unlock' || action.do === 'unblock-service'))
      return false
    this.#stopReason = undefined
    for (const phase of this.#plan.phases)
      if (phase.steps.every(step => remaining.includes(step))) await this.#runPhase(phase)
    return this.#stopReason === undefined
  }

  /** Unblocks, starts and unlocks what this plan blocked, stopped and locked. Returns whether all of it succeeded. */
  async #restoreHosts(): Promise<boolean> {
    const restored = await Promise.all(
      restoreSteps(this.#plan, this.#begun, this.#done).map(async steps => {
        for (const step of steps) if (!(await this.#restore(step))) return false
        return true
      }),
    )
    return restored.every(Boolean)
  }

  async #restore(step: Step): Promise<boolean> {
    const about = {step: step.id, host: step.host}
    await this.#journal.append({type: 'begin', ...about})
    this.#begun.add(step.id)
    const outcome = await this.#act(step)
    if ('stop' in outcome) {
      await this.#journal.append({type: 'failed', ...about, error: outcome.stop.why})
      return false
    }
    await this.#journal.append({type: 'done', ...about, note: outcome.note})
    this.#done.add(step.id)
    return true
  }

  /** Whether a step began that writes to a server's files: on one host, or on any. */
  #hasWritten(host?: string): boolean {
    return this.#steps.some(
      step =>
        writeActions.has(step.action.do) &&
        this.#begun.has(step.id) &&
        (host === undefined || step.host === host),
    )
  }

  /** Excluded hosts whose servers the plan has started again. */
  #rejoinedHosts(): ReadonlySet<string> {
    const excluded = new Set(this.#plan.hosts.filter(host => host.role === 'excluded').map(host => host.host))
    const started = this.#steps.filter(
      step => step.action.do === 'start-service' && this.#done.has(step.id) && excluded.has(step.host),
    )
    return new Set(started.map(step => step.host))
  }

  #placeOf(step: Step): Place {
    return {number: this.#steps.indexOf(step) + 1, of: this.#steps.length}
  }

  #elapsedMs(): number {
    return this.#deps.clock.nowMs() - this.#startedAtMs
  }
}

const withHost = (host: string, why: string): string => (why.startsWith(`${host}:`) ? why : `${host}: ${why}`)
