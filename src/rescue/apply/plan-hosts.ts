import type {
  ActionsFor,
  Answer,
  HostActions,
  LockHolder,
  StoppedCheck,
} from '../../hosts/actions/host-actions.js'
import type {PlanHost} from '../../hosts/actions/plan-host.js'
import type {Plan} from '../plan/plan.js'
import {isStartStep, leavesIn, stepsOf} from './plan-steps.js'

/**
 * Access to the hosts of a plan: one connection to each, and answers that are never older than the question. Several steps
 * ask the same question at the same time. A question shares the answer of one that has not been sent yet. It never shares
 * one that has been sent, because the host may have looked before the new question was asked.
 */
export class PlanHosts {
  readonly #plan: Plan
  readonly #actionsFor: ActionsFor
  readonly #actions = new Map<string, Promise<Answer<HostActions>>>()
  /** Questions that wait for an earlier one of the same kind, by kind and host. */
  readonly #waiting = new Map<string, Promise<unknown>>()
  readonly #sent = new Map<string, Promise<unknown>>()

  constructor(plan: Plan, actionsFor: ActionsFor) {
    this.#plan = plan
    this.#actionsFor = actionsFor
  }

  /** The actions on a host of the plan. If the host cannot be reached, the next call tries again. */
  async actionsOn(host: string): Promise<Answer<HostActions>> {
    const known = this.#actions.get(host)
    if (known !== undefined) return await known
    const planHost = this.#plan.hosts.find(candidate => candidate.host === host)
    if (planHost === undefined) return {ok: false, failure: 'failed', note: `${host} is not in the plan`}
    const reaching = this.#actionsFor(planHost)
    this.#actions.set(host, reaching)
    const reached = await reaching
    if (!reached.ok) this.#actions.delete(host)
    return reached
  }

  /** A stopped check that begins after this call. */
  async checkStopped(host: string): Promise<Answer<StoppedCheck>> {
    return await this.#ask(host, 'stopped', actions => actions.checkStopped())
  }

  /** Who has locked the host, asked after this call. */
  async lockHolder(host: string): Promise<Answer<LockHolder | undefined>> {
    return await this.#ask(host, 'lock', actions => actions.lockHolder())
  }

  async #ask<T>(
    host: string,
    question: string,
    ask: (actions: HostActions) => Promise<Answer<T>>,
  ): Promise<Answer<T>> {
    const key = `${question} ${host}`
    const waiting = this.#waiting.get(key)
    if (waiting !== undefined) return (await waiting) as Answer<T>
    const asking = this.#askAfter(key, this.#sent.get(key), async () => {
      const reached = await this.actionsOn(host)
      return reached.ok ? await ask(reached.value) : reached
    })
    this.#waiting.set(key, asking)
    return await asking
  }

  async #askAfter<T>(key: string, sent: Promise<unknown> | undefined, ask: () => Promise<T>): Promise<T> {
    await (sent ?? Promise.resolve())
    this.#waiting.delete(key)
    const answer = ask()
    this.#sent.set(
      key,
      answer.catch(() => undefined),
    )
    return await answer
  }
}

/** Hosts whose servers must be stopped before the plan writes: the survivors and the excluded ones. */
export function hostsToStop(plan: Plan): readonly PlanHost[] {
  return plan.hosts.filter(({role}) => role === 'survivor' || role === 'excluded')
}

/** A host that failed its stopped check. */
export interface NotStopped {
  readonly host: string
  /** The connection broke, so the state of the server is unknown. */
  readonly lost: boolean
  readonly reason: string
}

/** The hosts that fail the stopped check: their servers run, or can be started. Empty if all pass. */
export async function hostsNotStopped(
  hosts: PlanHosts,
  names: readonly string[],
  required: {readonly stopped: boolean; readonly blocked: boolean},
): Promise<readonly NotStopped[]> {
  const results = await Promise.all(
    names.map(async host => {
      const check = await hosts.checkStopped(host)
      if (!check.ok) return {host, lost: check.failure === 'lost', reason: check.note}
      if (required.stopped && !check.value.stopped) return {host, lost: false, reason: check.value.reason}
      if (required.blocked && !check.value.blocked) return {host, lost: false, reason: NOT_BLOCKED}
      return undefined
    }),
  )
  return results.filter(result => result !== undefined)
}

/** What the stopped check reports if a server is stopped and its service manager can start it. */
export const NOT_BLOCKED = 'the service is not blocked: its service manager can start it'

/**
 * Excluded servers that run, or can be started, before the plan starts them, as a sentence. A reboot unblocks a service, and
 * the empty server that then starts can vote (safety rules S3 and S4). `hasBegun` tells whether a step began, by its id. A
 * host that does not answer does not count: its data is fenced, and the survivors must not wait for it.
 */
export async function excludedButRunning(
  plan: Plan,
  hosts: PlanHosts,
  hasBegun: (step: string) => boolean,
): Promise<string | undefined> {
  const starts = stepsOf(plan).filter(isStartStep)
  const stopsLater = (host: string): boolean =>
    stepsOf(plan).some(step => step.host === host && step.action.do === 'stop-service' && !hasBegun(step.id))
  const names = plan.hosts
    .filter(({host, role}) => role === 'excluded' && !(leavesIn(plan, host) && stopsLater(host)))
    .map(({host}) => host)
    .filter(host => !starts.some(step => step.host === host && hasBegun(step.id)))
  const found = await hostsNotStopped(hosts, names, {stopped: true, blocked: true})
  const running = found.filter(({lost}) => !lost)
  if (running.length === 0) return undefined
  const sentences = running.map(
    ({host, reason}) => `${host} must stay stopped until the plan starts it, but ${reason}.`,
  )
  return `${sentences.join(' ')} Was the host rebooted?`
}
