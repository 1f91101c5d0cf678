import {QuorateError} from '../../common/errors.js'
import type {JournalProgress} from '../apply/journal-progress.js'
import type {JournalStore} from '../apply/journal-store.js'
import {JournalWriter} from '../apply/journal-writer.js'
import {PlanFleet} from '../apply/plan-fleet.js'
import {isStartStep, stepsOf, writeActions} from '../apply/plan-steps.js'
import type {VerifyTimes} from '../apply/run-verification.js'
import type {Fleet} from '../fleet/fleet.js'
import type {Plan} from '../plan/plan.js'
import {canRollBack} from '../plan/can-roll-back.js'
import type {Verification} from '../verify/verification.js'
import {historyOf} from './history.js'

/** A plan, and whether the cluster matches it. */
export interface VerifyResult {
  readonly plan: Plan
  readonly verdict: Verification
}

/**
 * The newest plan that was applied from this machine, if a cluster is named the newest of that cluster. Throws PLAN_UNKNOWN if
 * there is none, and PLAN_UNREADABLE if a plan cannot be read, because that one may be the newest.
 */
export async function newestPlan(journal: JournalStore, cluster: string | undefined): Promise<string> {
  const refuse = (error: QuorateError): never => {
    throw error
  }
  for (const item of await journal.list(refuse)) {
    if (cluster !== undefined && item.cluster !== cluster) continue
    const wasApplied = (await journal.entries(item.id)).length > 0
    if (wasApplied && (await journal.loadPlan(item.id))?.rollbackOf === undefined) return item.id
  }
  const what = cluster === undefined ? 'No plan' : `No plan for ${cluster}`
  throw new QuorateError('PLAN_UNKNOWN', `${what} was applied from this machine.`, {
    hints: [
      {why: 'List the plans', run: ['history']},
      {why: 'See the state of the cluster', run: ['doctor']},
    ],
  })
}

/** Checks whether the cluster matches a plan that was applied. Changes nothing except a test key. */
export async function verify(
  fleet: Fleet,
  id: string,
  options: {
    readonly times: Partial<VerifyTimes>
    readonly onMissing: (missing: readonly string[]) => void
  },
): Promise<VerifyResult> {
  const {plan, entries, progress} = await historyOf(fleet.deps.journal, id)
  checkFinished(plan, progress)
  const planFleet = new PlanFleet(fleet, plan)
  await planFleet.observeAllButDead()
  const starts = stepsOf(plan).filter(
    step => step.action.do === 'start-service' && progress.done.has(step.id),
  )
  const startIds = new Set(starts.map(step => step.id))
  const startedAtMs = entries
    .filter(entry => entry.type === 'done' && startIds.has(entry.step))
    .map(entry => entry.atMs)
    .at(-1)
  const verdict = await planFleet.verify(
    new Set(starts.map(step => step.host)),
    {...options.times, ...(startedAtMs === undefined ? {} : {startedAtMs})},
    options.onMissing,
  )
  const wasUnverified = progress.outcome === 'unverified' || progress.outcome === 'verify-failed'
  if (wasUnverified && verdict.verdict === 'verified') {
    const {journal, collect} = fleet.deps
    const writer = await JournalWriter.open(journal, collect.clock, id)
    await writer.append({type: 'finished', outcome: 'verified'})
  }
  return {plan, verdict}
}

/** Refuses a plan that stopped before its end, or was rolled back: the cluster cannot match it. */
function checkFinished(plan: Plan, {done, inFlight, failed, outcome}: JournalProgress): void {
  if (outcome === 'rolled-back')
    throw new QuorateError(
      'PLAN_UNFINISHED',
      `Plan ${plan.id} was rolled back. There is nothing to verify.`,
      {
        hints: [{why: 'See the state of the cluster', run: ['doctor']}],
      },
    )
  const steps = stepsOf(plan)
  const next = steps.find(
    step => (writeActions.has(step.action.do) || isStartStep(step)) && !done.has(step.id),
  )
  if (outcome !== undefined || next === undefined) return
  throw new QuorateError(
    'PLAN_UNFINISHED',
    `Plan ${plan.id} stopped before step ${steps.indexOf(next) + 1} of ${steps.length}. There is nothing to verify yet.`,
    {
      hints: [
        {why: 'Continue the plan', run: ['resume', plan.id]},
        ...(canRollBack(plan, new Set([...done, ...inFlight, ...failed.keys()]), 'unknown')
          ? [{why: 'Or roll it back', run: ['rollback', plan.id]}]
          : []),
        {why: 'See how far it came', run: ['history', plan.id]},
      ],
    },
  )
}
