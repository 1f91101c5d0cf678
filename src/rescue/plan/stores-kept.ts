import {listNames} from '../../common/text.js'
import {hasDeletedStore} from '../cluster/deleted-store.js'
import type {PlannerCluster} from './planner-cluster.js'
import type {Refusal} from './select.js'
import {refuse} from './select.js'

/** Refuses a rollout if the log stores of all servers that stay were deleted while they run. */
export function checkStoresKept(
  {state}: PlannerCluster,
  removed: readonly string[] = [],
): Refusal | undefined {
  const staying = state.voters.flatMap(({server, status}) =>
    status === 'up' && server !== undefined && !removed.includes(server.host) ? [server] : [],
  )
  if (staying.length === 0 || !staying.every(hasDeletedStore)) return undefined
  return refuse(
    'OTHER_CAUSE',
    `The log store of ${listNames(staying.map(({host}) => host))} is no longer in the data directory. A stop could lose the last copy of the data.`,
    [
      {why: 'Save the data', run: ['backup']},
      {why: 'Then see what to do', run: ['doctor']},
    ],
  )
}
