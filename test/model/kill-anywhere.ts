import type {Plan, PlanResult} from '../../src/rescue/plan/plan.js'
import {killAt, MemoryJournal, run} from './rehearsal.js'
import type {Rehearsal} from './rehearsal.js'
import {dies} from './scenarios.js'
import type {World} from './world.js'

/** A plan to kill at each of its moments. */
interface Rollout {
  readonly make: () => World
  readonly planIn: (world: World) => Plan
  /** Kill only at every n-th moment; 1. */
  readonly every?: number
  /** Undefined if it is too late for a rollback. The plan is then finished. */
  readonly rollbackOf: (plan: Plan, rehearsal: Rehearsal) => PlanResult | undefined
  /** What is wrong after the plan was finished (`on`) or rolled back (`back`). */
  readonly wrongAfter: (world: World, end: 'on' | 'back') => readonly string[]
}

/** The plan of a result. Throws if there is none. */
export function planOf(result: PlanResult): Plan {
  if (result.kind !== 'plan') throw new Error(JSON.stringify(result))
  return result.plan
}

/**
 * Kills quorate at each moment of a plan, then once finishes the plan with resume and once undoes it with rollback. Returns
 * everything that is wrong, and how many moments there were.
 */
export async function killAnywhere({
  every = 1,
  make,
  planIn,
  rollbackOf,
  wrongAfter,
}: Rollout): Promise<{readonly bad: readonly string[]; readonly moments: number}> {
  const fresh = (): Rehearsal => ({world: make(), journal: new MemoryJournal(), events: []})
  const calm = fresh()
  const plan = planIn(calm.world)
  const never = killAt(calm.world, 0)
  const whole = await run(plan, {...calm, moment: never.moment})
  if (whole.kind !== 'finished') return {bad: [`not killed: ${whole.code} ${whole.why}`], moments: 0}
  const bad = wrongAfter(calm.world, 'on').map(wrong => `not killed: ${wrong}`)

  for (let n = every; n <= never.seen(); n += every)
    for (const end of ['on', 'back'] as const) {
      const rehearsal = fresh()
      const {world} = rehearsal
      const kill = killAt(world, n)
      if (!(await dies(run(plan, {...rehearsal, moment: kill.moment})))) bad.push(`${n}: not killed`)
      world.killed = false
      world.pass(10_000)
      const result = end === 'back' ? rollbackOf(plan, rehearsal) : undefined
      const where = `${n} ${kill.at()}, ${end}`
      if (result?.kind !== 'nothing-to-do') {
        const outcome =
          result === undefined
            ? await run(plan, rehearsal)
            : result.kind === 'plan'
              ? await run(result.plan, rehearsal, 'rollback/')
              : ({kind: 'stopped', code: result.code, why: result.why} as const)
        if (outcome.kind !== 'finished') bad.push(`${where}: ${outcome.code} ${outcome.why}`)
      }
      bad.push(...wrongAfter(world, result === undefined ? 'on' : 'back').map(wrong => `${where}: ${wrong}`))
    }
  return {bad, moments: never.seen()}
}
