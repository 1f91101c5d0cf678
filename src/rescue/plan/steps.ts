import type {Action, Condition, Phase, PhaseName, Step} from './plan.js'
import type {PlanHost} from '../../hosts/actions/plan-host.js'

/** A step without its ID. */
export interface StepDraft {
  readonly host: string
  readonly action: Action
  readonly requires?: readonly Condition[]
  readonly undo: string | undefined
}

/** Collects phases and numbers them. Empty phases are left out. */
export class PhaseList {
  readonly phases: Phase[] = []

  /** Adds a phase. Its hosts run in parallel; the steps of one host run in order. */
  add(name: PhaseName, drafts: readonly StepDraft[]): void {
    if (drafts.length === 0) return
    const number = this.phases.length + 1
    const used = new Map<string, number>()
    const steps: Step[] = drafts.map(draft => {
      const base = `${number}.${draft.host === '' ? 'cluster' : draft.host}.${draft.action.do}`
      const times = (used.get(base) ?? 0) + 1
      used.set(base, times)
      return {
        id: times === 1 ? base : `${base}-${times}`,
        host: draft.host,
        action: draft.action,
        requires: draft.requires ?? [],
        undo: draft.undo,
      }
    })
    this.phases.push({name, number, steps})
  }
}

/** The directory of all backups, the same on every host. */
export const BACKUPS = '/var/backups/quorate'

/** The backup directory of a plan. */
export function backupDir(plan: string): string {
  return `${BACKUPS}/${plan}`
}

/** The name that a fenced raft directory gets. */
export function fencedDir(host: PlanHost, plan: string): string {
  return `${host.raftDir}.fenced-${plan}`
}

/** The file for a one-time bootstrap setting. Its name sorts last, so it overrides the other files of the directory. */
export function bootstrapOverridePath(host: PlanHost, plan: string): string | undefined {
  return host.configDir === undefined ? undefined : `${host.configDir}/zz-quorate-${plan}.json`
}

/** Locks the hosts of the plan. */
export function lockPhase(list: PhaseList, hosts: readonly PlanHost[]): void {
  list.add(
    'lock',
    hosts.map(host => ({host: host.host, action: {do: 'lock'}, undo: 'unlock'})),
  )
}

/**
 * How long a server may take after SIGTERM before it gets SIGKILL. Without a leader it would wait 5 to 10 s for
 * nothing. SIGKILL loses no data, because everything that the server acknowledged is already on disk. Killed servers
 * of all versions lost nothing.
 */
const GRACE_MS = 500

/** Blocks the services, stops the servers without a leave (S13) and checks that all are stopped. */
export function stopPhases(
  list: PhaseList,
  hosts: readonly PlanHost[],
  sigkillReason: (host: PlanHost) => string | undefined,
  whileBlocked: readonly StepDraft[] = [],
): void {
  const names = hosts.map(host => host.host)
  list.add(
    'block',
    hosts.map(host => ({
      host: host.host,
      action: {do: 'block-service'},
      undo: 'unblock',
    })),
  )
  for (const step of whileBlocked) list.add('change', [step])
  list.add(
    'stop',
    hosts.map(host => ({
      host: host.host,
      action: {
        do: 'stop-service',
        graceMs: GRACE_MS,
        firstSignal: sigkillReason(host) === undefined ? 'SIGTERM' : 'SIGKILL',
      },
      requires: [{is: 'blocked', hosts: [host.host]}],
      undo: 'start',
    })),
  )
  list.add(
    'check-stopped',
    names.map(host => ({host, action: {do: 'check-stopped'}, undo: undefined})),
  )
}

/** What must be true at every write: all hosts are locked, blocked and stopped, and the excluded servers are fenced. */
export function stoppedConditions(
  hosts: readonly PlanHost[],
  fenced: readonly PlanHost[],
): readonly Condition[] {
  const names = hosts.map(host => host.host)
  return [
    {is: 'locked', hosts: names},
    {is: 'blocked', hosts: names},
    {is: 'stopped', hosts: names},
    ...fenced.map(host => ({is: 'file-absent', host: host.host, path: host.raftDir}) as const),
  ]
}

/** Fences the excluded servers: renames their raft directories so that no start can use them (S10). */
export function fencePhase(
  list: PhaseList,
  fenced: readonly PlanHost[],
  requires: readonly Condition[],
  plan: string,
): void {
  list.add(
    'fence',
    fenced.map(host => ({
      host: host.host,
      action: {do: 'fence', from: host.raftDir, to: fencedDir(host, plan)},
      requires,
      undo: 'rename back',
    })),
  )
}

/** Unlocks the hosts at the end. */
export function unlockPhase(list: PhaseList, hosts: readonly PlanHost[]): void {
  list.add(
    'unlock',
    hosts.map(host => ({host: host.host, action: {do: 'unlock'}, undo: undefined})),
  )
}

/** Unblocks the service and starts the server. */
export function startSteps(host: PlanHost, requires: readonly Condition[]): readonly StepDraft[] {
  return [
    {host: host.host, action: {do: 'unblock-service'}, requires, undo: 'block'},
    {host: host.host, action: {do: 'start-service'}, undo: 'stop without leaving'},
  ]
}

/** A step that only waits. */
export function awaitStep(host: string, condition: Condition, withinMs: number): StepDraft {
  return {host, action: {do: 'await', condition, withinMs}, undo: undefined}
}
