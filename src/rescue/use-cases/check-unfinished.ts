import {QuorateError} from '../../common/errors.js'
import {listNames} from '../../common/text.js'
import {replayJournal} from '../apply/journal-progress.js'
import {openTraces} from '../cluster/open-traces.js'
import type {Fleet} from '../fleet/fleet.js'
import type {FleetObservation} from '../observe/observation.js'
import {plannerClusterOf} from '../plan/planner-cluster.js'
import {canRollBack} from '../plan/can-roll-back.js'

/**
 * Refuses to work on hosts that an unfinished plan of this machine has locked. Another plan could not lock them, and the
 * operator may have forgotten that a repair is half done. Throws PLAN_UNFINISHED, or LOCKED if the plan is running now.
 */
export async function checkUnfinished(
  fleet: {readonly deps: Pick<Fleet['deps'], 'journal'>},
  observation: FleetObservation,
): Promise<void> {
  const {journal} = fleet.deps
  const holding = observation.servers.flatMap(server =>
    openTraces(server).map(({plan}) => ({plan, host: server.host})),
  )
  for (const id of new Set(holding.map(({plan}) => plan))) {
    const entries = await journal.entries(id)
    const plan = entries.length === 0 ? undefined : await journal.loadPlan(id)
    const {done, outcome} = replayJournal(entries)
    if (plan === undefined || outcome !== undefined) continue
    const hosts = [...new Set(holding.filter(held => held.plan === id).map(({host}) => host))]
    const running = await journal.lock(id)
    if ('heldBy' in running)
      throw new QuorateError('LOCKED', `Another quorate run applies plan ${id}: ${running.heldBy}.`, {
        hints: [{why: 'See how far it came', run: ['history', id]}],
      })
    await running.release()
    const begun = new Set(entries.flatMap(entry => (entry.type === 'begin' ? [entry.step] : [])))
    const next = plan.phases.find(({steps}) => steps.some(step => !done.has(step.id)))
    throw new QuorateError(
      'PLAN_UNFINISHED',
      `Your plan ${id} stopped at step ${next?.number ?? plan.phases.length} of ${plan.phases.length} and has locked ${listNames(hosts)}. Finish it first.`,
      {
        hints: [
          {why: 'Continue the plan', run: ['resume', id]},
          ...(canRollBack(plan, begun, plannerClusterOf(observation).leader.exists)
            ? [{why: 'Or roll it back', run: ['rollback', id]}]
            : []),
        ],
      },
    )
  }
}
