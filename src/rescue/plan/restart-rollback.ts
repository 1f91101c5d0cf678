import {listNames} from '../../common/text.js'
import type {PlanHost} from '../../hosts/actions/plan-host.js'
import type {FleetObservation} from '../observe/observation.js'
import {assemblePlan} from './assemble.js'
import type {PlanContext} from './context.js'
import {nothingLost} from './data-statement.js'
import {checkManageable} from './hosts.js'
import type {Action, OpenRisk, Plan, PlanResult, Step} from './plan.js'
import type {PlannerServer} from './planner-cluster.js'
import {leads, plannerClusterOf, votersUp, withPeers} from './planner-cluster.js'
import {restartOne} from './restart.js'
import {refuse} from './select.js'
import {VERIFIED_WITHIN_MS} from './start-steps.js'
import {PhaseList, awaitStep, lockPhase, unlockPhase} from './steps.js'

/**
 * Plans to undo a restart that stopped on its way. Servers with a new program get the old one back, one at a time, and servers
 * that are stopped start. The one that does not run comes first, because the others wait for it. `steps` have begun.
 */
export function planRestartRollback(
  plan: Plan,
  steps: readonly Step[],
  fleet: FleetObservation,
  context: PlanContext,
): PlanResult {
  if (steps.length === 0) return {kind: 'nothing-to-do', why: `Plan ${plan.id} changed nothing.`}
  const cluster = withPeers(plannerClusterOf(fleet), plan.before.servers)
  const begun = (host: PlanHost, kind: Action['do']): Action | undefined =>
    steps.find(({host: name, action}) => name === host.host && action.do === kind)?.action
  const locked = plan.hosts.filter(host => begun(host, 'lock') !== undefined)
  const hosts: {readonly host: PlanHost; readonly now: PlannerServer}[] = []
  for (const host of locked) {
    const now = cluster.servers.find(server => server.host === host.host)
    if (now?.reached !== true)
      return refuse('UNKNOWN_FACT', `${host.host} does not answer, and the plan has locked it.`, [
        {why: `Bring ${host.host} back, then try again`},
      ])
    const refusal = checkManageable(now)
    if (refusal !== undefined) return refusal
    hosts.push({host, now})
  }
  const changed = hosts.filter(
    ({host, now}) =>
      begun(host, 'replace-program') !== undefined ||
      (begun(host, 'block-service') !== undefined && now.running !== 'yes') ||
      (begun(host, 'block-service') !== undefined && begun(host, 'start-service') === undefined),
  )
  const place = (now: PlannerServer): number => (now.running !== 'yes' ? 0 : leads(cluster, now) ? 2 : 1)
  const inOrder = [...changed].sort((a, b) => place(a.now) - place(b.now))
  const up = votersUp(cluster, plan.before).map(({host}) => host)
  const commanded = locked.filter(host => begun(host, 'run-command') !== undefined).map(({host}) => host)
  const rollback = assemblePlan(
    {cluster, intent: plan.intent, context},
    {
      method: 'rollback',
      reason: `it undoes plan ${plan.id}, which has not changed the peer set`,
      before: plan.before,
      after: plan.before,
      data: nothingLost('Nothing is lost: every server keeps its data.'),
      hosts: plan.hosts,
      risks: commanded.length === 0 ? [] : [commandRisk(commanded)],
      checks: [`all hosts were reached: ${listNames(locked.map(({host}) => host))}`],
      rollbackOf: plan.id,
      phases: () => {
        const list = new PhaseList()
        lockPhase(list, locked)
        for (const {host, now} of inOrder)
          restartOne(
            list,
            {host, server: now, leads: leads(cluster, now) && up.length > 1},
            up,
            undoOf(begun(host, 'replace-program')),
          )
        if (inOrder.length > 0) list.add('verify', [awaitStep('', {is: 'verified'}, VERIFIED_WITHIN_MS)])
        unlockPhase(list, locked)
        return list.phases
      },
    },
  )
  return {kind: 'plan', plan: rollback, saferOptions: []}
}

const commandRisk = (hosts: readonly string[]): OpenRisk => ({
  code: 'CANNOT_VERIFY',
  text: `quorate cannot undo the command that ran on ${listNames(hosts)}. Check which version is installed there.`,
  mustAccept: false,
})

/** The old program returns, and the new one stays beside it. */
function undoOf(action: Action | undefined): Action | undefined {
  if (action?.do !== 'replace-program') return undefined
  return {...action, by: action.keep, keep: action.by}
}
