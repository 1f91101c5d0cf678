import type {YesNoUnknown} from '../cluster/yes-no-unknown.js'
import type {Action, Method, Plan} from './plan.js'

/** Methods that change the peer set while the servers are stopped, and back up everything that they change. */
export const recoveries: ReadonlySet<Method> = new Set<Method>(['peers-json', 'best-log-alone', 'live-list'])

/** Whether a step began that changes the peer set through the leader, or starts a server that rejoins without its data. */
export function hasChangedPeers(
  {method, phases}: Plan,
  begun: ReadonlySet<string>,
  leaveSucceeded: boolean,
): boolean {
  const changes: readonly Action['do'][] = [
    'remove-peer',
    'force-leave',
    // After a leave that failed, the other voter needs this server back
    ...(leaveSucceeded ? (['leave'] as const) : []),
    ...(method === 'keep-side' ? (['start-service'] as const) : []),
  ]
  return phases.some(phase =>
    phase.steps.some(({id, action}) => begun.has(id) && changes.includes(action.do)),
  )
}

/**
 * Whether a plan that stopped can be rolled back, as far as its steps and the state of the cluster tell. quorate prints the
 * command only then.
 */
export function canRollBack(plan: Plan, begun: ReadonlySet<string>, works: YesNoUnknown): boolean {
  if (plan.method === 'add') return works !== 'no'
  if (!recoveries.has(plan.method)) return !hasChangedPeers(plan, begun, works === 'yes')
  const hasStarted = plan.phases.some(phase =>
    phase.steps.some(({id, action}) => begun.has(id) && action.do === 'start-service'),
  )
  return works !== 'yes' || !hasStarted
}
