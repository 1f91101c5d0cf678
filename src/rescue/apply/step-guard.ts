import type {Clock} from '../../common/clock.js'
import {isExcludedRecord} from '../observe/excluded-record.js'
import type {Condition, Plan, Step} from '../plan/plan.js'
import {checkCondition} from './conditions.js'
import {whyQuorumNeeds} from './keeps-quorum.js'
import {excludedButRunning, hostsNotStopped, hostsToStop} from './plan-hosts.js'
import type {PlanHosts} from './plan-hosts.js'
import {isStartStep, stepsOf, writeActions} from './plan-steps.js'
import type {StopReason} from './progress.js'

/** Ids of the steps that began and of those that are done. The sets grow while the plan is applied. */
export interface StepProgress {
  readonly begun: ReadonlySet<string>
  readonly done: ReadonlySet<string>
}

/**
 * Decides immediately before each step whether it may run. Every answer comes from the hosts and is new: a host can reboot,
 * and a person can start a server, at any time.
 */
export class StepGuard {
  readonly #plan: Plan
  readonly #hosts: PlanHosts
  readonly #run: string
  readonly #clock: Clock
  readonly #progress: StepProgress

  constructor(
    plan: Plan,
    hosts: PlanHosts,
    {run, clock}: {readonly run: string; readonly clock: Clock},
    progress: StepProgress,
  ) {
    this.#plan = plan
    this.#hosts = hosts
    this.#run = run
    this.#clock = clock
    this.#progress = progress
  }

  /**
   * Why a step must not run, or undefined. All checks start at once, and those that need a stopped check of the same host
   * share one, which begins after this call. If several checks fail, the first in this order counts.
   */
  async findObjection(step: Step): Promise<StopReason | undefined> {
    const objections = await Promise.all([
      this.#needsAllStopped(step) ? this.#checkAllStopped(step) : undefined,
      isStartStep(step) ? this.checkExcludedStopped(step) : undefined,
      ...step.requires.map(condition => this.#checkCondition(step, condition)),
      this.#checkQuorum(step),
    ])
    return objections.find(objection => objection !== undefined)
  }

  /** Excluded servers must stay stopped until the plan starts them, also while others start and are verified. */
  async checkExcludedStopped(step: Step): Promise<StopReason | undefined> {
    if (this.#plan.method === 'rollback') return undefined
    const {begun, done} = this.#progress
    const hasBegun = (id: string): boolean => id === step.id || begun.has(id) || done.has(id)
    const why = await excludedButRunning(this.#plan, this.#hosts, hasBegun)
    return why === undefined ? undefined : {code: 'SERVER_NOT_STOPPED', why, step}
  }

  /**
   * Until the plan starts its first server, no step writes while any server of the plan runs, whatever the step requires.
   * After that the requirements of the step decide, because an excluded server rejoins while a leader runs. They also decide
   * if the leader removes servers, one after the other: the next one runs until its turn. The record of excluded servers is a
   * file of quorate, so it is written at any time.
   */
  #needsAllStopped({action}: Step): boolean {
    if (!writeActions.has(action.do)) return false
    if (action.do === 'write-file' && isExcludedRecord(action.path)) return false
    const steps = stepsOf(this.#plan)
    if (steps.some(step => step.action.do === 'remove-peer' || step.action.do === 'force-leave')) return false
    return !steps.some(step => step.action.do === 'start-service' && this.#progress.begun.has(step.id))
  }

  async #checkAllStopped(step: Step): Promise<StopReason | undefined> {
    const names = hostsToStop(this.#plan).map(host => host.host)
    const found = await hostsNotStopped(this.#hosts, names, {stopped: true, blocked: true})
    if (found.length === 0) return undefined
    const why = found.map(({host, reason}) => `${host}: ${reason}`).join('; ')
    return {code: found.every(({lost}) => lost) ? 'CONNECTION_LOST' : 'SERVER_NOT_STOPPED', why, step}
  }

  async #checkQuorum(step: Step): Promise<StopReason | undefined> {
    const why = await whyQuorumNeeds(this.#plan, this.#hosts, step, this.#clock)
    return why === undefined ? undefined : {code: 'STEP_FAILED', why, step}
  }

  async #checkCondition(step: Step, condition: Condition): Promise<StopReason | undefined> {
    const result = await checkCondition(this.#plan, this.#hosts, this.#run, condition)
    if (result.holds) return undefined
    const codes = {
      'not-stopped': 'SERVER_NOT_STOPPED',
      lost: 'CONNECTION_LOST',
      false: 'STEP_FAILED',
    } as const
    return {code: codes[result.kind], why: result.why, step}
  }
}
