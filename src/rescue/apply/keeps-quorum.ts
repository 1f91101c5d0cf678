// The planner counts the voters once. One can fail later, for example between an interruption and `resume`. So a plan that
// stops a server of a working cluster counts them again (safety rules S11 and S29).
import type {Clock} from '../../common/clock.js'
import {voters} from '../../common/configuration.js'
import type {Server} from '../../common/configuration.js'
import {hasQuorum} from '../../common/quorum.js'
import {listNames} from '../../common/text.js'
import {isSameAddress} from '../../formats/address-bytes.js'
import type {Answer, HostActions} from '../../hosts/actions/host-actions.js'
import {upOf} from '../plan/online.js'
import type {Plan, Step} from '../plan/plan.js'
import type {PlanHosts} from './plan-hosts.js'
import {leavesIn} from './plan-steps.js'

/** Long enough for an election. */
const QUORUM_WITHIN_MS = 30_000
const POLL_MS = 500

/** Why a step must not block or stop its server: the other voters are no quorum now. Undefined if it may. */
export async function whyQuorumNeeds(
  plan: Plan,
  hosts: PlanHosts,
  {host, action}: Step,
  clock: Clock,
): Promise<string | undefined> {
  if ((action.do !== 'block-service' && action.do !== 'stop-service') || !isRollout(plan)) return undefined
  if (leavesIn(plan, host) && action.do === 'block-service') return undefined
  const untilMs = clock.nowMs() + QUORUM_WITHIN_MS
  for (;;) {
    const why = await countVoters(plan, hosts, host)
    if (why === undefined || (await isOutOfService(plan, hosts, host))) return undefined
    if (clock.nowMs() >= untilMs) return why
    await clock.sleep(POLL_MS)
  }
}

/** Whether a plan removes or restarts servers while the others serve. The rollback of a restart changes no role. */
const isRollout = ({method, hosts}: Plan): boolean =>
  method === 'online' ||
  method === 'restart' ||
  (method === 'rollback' && hosts.every(({role}) => role === 'unchanged'))

/** Whether a stop takes nothing from the cluster. A rollback must be able to replace a program that finds no leader. */
async function isOutOfService(plan: Plan, hosts: PlanHosts, host: string): Promise<boolean> {
  if ((await ask(hosts, host, actions => actions.isRunning())) === false) return true
  return plan.method === 'rollback' && (await ask(hosts, host, actions => actions.leader())) === ''
}

async function countVoters(plan: Plan, hosts: PlanHosts, stopping: string): Promise<string | undefined> {
  const asked = await Promise.all(
    plan.hosts
      .filter(({role}) => role !== 'dead')
      .map(async ({host}) => ({host, leader: (await ask(hosts, host, actions => actions.leader())) ?? ''})),
  )
  const following = asked.filter(({leader}) => leader !== '')
  const source = following.find(({host}) => host !== stopping)
  const servers =
    source && (await ask(hosts, source.host, actions => actions.configuration(plan.before.servers)))
  const all = voters({servers: servers ?? plan.before.servers})
  const hostOf = (peer: Server): string | undefined =>
    (
      plan.hosts.find(({id}) => id === String(peer.id)) ??
      plan.hosts.find(({address}) => isSameAddress(address, peer.address))
    )?.host
  const others = all.filter(peer => hostOf(peer) !== stopping)
  // Followers name a dead leader for some seconds, so their answer counts only for a leader that quorate cannot ask.
  const up = others.filter(peer =>
    following.some(({host, leader}) =>
      hostOf(peer) === undefined ? isSameAddress(leader, peer.address) : hostOf(peer) === host,
    ),
  )
  const isPausePlanned =
    plan.method !== 'online' && voters(plan.before).length <= 2 && up.length === others.length
  if (others.length === all.length || isPausePlanned || hasQuorum(all.length, up.length)) return undefined
  const down = others.filter(peer => !up.includes(peer)).map(peer => hostOf(peer) ?? String(peer.address))
  // Autopilot removes a failed voter from the peer set.
  const missing = down.length === 0 ? 'the servers that left the peer set' : listNames(down)
  return `stopping the server would lose the quorum: without it, ${upOf(up, all)}. Bring ${missing} back first`
}

async function ask<T>(
  hosts: PlanHosts,
  host: string,
  question: (actions: HostActions) => Promise<Answer<T>>,
): Promise<T | undefined> {
  const reached = await hosts.actionsOn(host)
  const answer = reached.ok ? await question(reached.value) : reached
  return answer.ok ? answer.value : undefined
}
