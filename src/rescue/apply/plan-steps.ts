import type {Action, Plan, Step} from '../plan/plan.js'

/** All steps of a plan, in their order. */
export const stepsOf = (plan: Plan): readonly Step[] => plan.phases.flatMap(phase => phase.steps)

/** Actions that write to a server's files. They need a new stopped check of every server, until one is started. */
export const writeActions: ReadonlySet<string> = new Set<Action['do']>([
  'fence',
  'write-file',
  'move-away',
  'restore-backup',
  'replace-program',
])

/** Actions that change nothing. Their requirements are checked while they run. */
export const readActions: ReadonlySet<string> = new Set<Action['do']>(['check-log', 'read-back'])

/** Whether the server can run from this step on: unblocked, its service manager may start it at any time. */
export const isStartStep = ({action}: Step): boolean =>
  action.do === 'unblock-service' || action.do === 'start-service'

/** Whether the plan asks a server to leave. It runs until then, although it is blocked. */
export const leavesIn = (plan: Plan, host: string): boolean =>
  stepsOf(plan).some(step => step.host === host && step.action.do === 'leave')
