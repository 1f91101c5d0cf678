// `quorate replace-server`: adds a server and removes another one, with a plan for each.
import {QuorateError} from '../common/errors.js'
import {checkReplacement, isSilent, planRemoveServers} from '../rescue/plan/remove-server.js'
import type {Plan} from '../rescue/plan/plan.js'
import {planAddition, planOrWhy} from '../rescue/use-cases/add-servers.js'
import type {PlanRun, PlanRunner} from './plan-runner.js'
import type {RunScreen} from './remove-server.js'
import {observeReadyHosts, orUndo} from './set-up.js'

/**
 * Applies both plans. The new server comes first, so that the cluster never tolerates less than before. An old server that does
 * not answer goes first, because it counts in the quorum. Stops at the first plan that does not end well.
 */
export async function replaceServer(
  runner: PlanRunner,
  servers: {readonly old: string; readonly new: string},
  {
    note,
    showRun,
    print,
    yes,
    details,
  }: RunScreen & {
    readonly print: (text: string) => void
    readonly yes: boolean
    readonly details: boolean
  },
): Promise<readonly PlanRun[]> {
  let undo: (() => Promise<void>) | undefined
  const add = async (): Promise<Plan | undefined> => {
    const setUp = {config: undefined, updateJoin: false, yes, dryRun: false, details, print}
    const ready = await observeReadyHosts(runner, [servers.new], setUp)
    if (ready === undefined) return undefined
    ;({undo} = ready)
    const plan = planOrWhy((await planAddition(runner.fleet, ready.seen)).result)
    return typeof plan === 'string' ? undefined : plan
  }
  const remove = async (): Promise<Plan | undefined> => {
    const planned = await runner.makePlan(
      (seen, context) => planRemoveServers(seen, [servers.old], context),
      note,
    )
    return planned.kind === 'plan' ? planned.plan : undefined
  }
  const {observation} = await runner.fleet.observe()
  runner.fleet.requireReached(observation)
  const refusal = checkReplacement(observation, servers)
  if (refusal !== undefined) throw new QuorateError(refusal.code, refusal.why, {hints: refusal.hints})
  const runs: PlanRun[] = []
  for (const makePlan of isSilent(observation, servers.old) ? [remove, add] : [add, remove]) {
    const isDone = async (): Promise<boolean> => {
      const plan = await makePlan()
      if (plan === undefined) return false
      const before = runs.at(-1)
      if (before !== undefined) await showRun(before)
      const run = await runner.applyNew(plan, [])
      runs.push(run)
      return run.exit !== 'ok'
    }
    if (await orUndo(async () => undo?.(), isDone)) break
    undo = undefined
  }
  return runs
}
