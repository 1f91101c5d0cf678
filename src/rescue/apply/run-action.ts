import {assertNever} from '../../common/assert.js'
import {sameServers} from '../../common/configuration.js'
import type {Clock} from '../../common/clock.js'
import {compareLogEnds, logEndText} from '../../common/ids.js'
import type {Answer, HostActions, RereadLog} from '../../hosts/actions/host-actions.js'
import type {Action} from '../plan/plan.js'
import {awaitCommit} from './await-commit.js'
import {fence} from './fence.js'
import {NOT_BLOCKED} from './plan-hosts.js'
import {startServer} from './start-server.js'
import {transferLeader} from './transfer-leader.js'
import {checkGone, failed, succeeded} from './step-result.js'
import type {StepResult} from './step-result.js'

/** An action that one host runs. */
export type HostAction = Exclude<Action, {do: 'await'}>

/** Runs one action and checks its effect. If the host is already in the wanted state, that is a success. */
export async function runAction(
  actions: HostActions,
  action: HostAction,
  context: ActionContext,
): Promise<StepResult> {
  switch (action.do) {
    case 'lock':
      return await actions.lock()
    case 'unlock':
      return await actions.unlock()
    case 'block-service':
      return await actions.block()
    case 'unblock-service':
      return await actions.unblock()
    case 'stop-service':
      return await actions.stop(action)
    case 'start-service':
      return await startServer(actions, context.clock)
    case 'enable-service':
      return await actions.setBootStart(true)
    case 'disable-service':
      return await actions.setBootStart(false)
    case 'check-stopped':
      return await checkStopped(actions)
    case 'check-log':
      return await checkLog(actions, action, context)
    case 'fence':
      return await fence(actions, action)
    case 'back-up':
      return await actions.backUp(action.paths, action.to, action.needBytes)
    case 'write-file':
      return await actions.writeFile({...action, onlyIfStopped: isInDataDir(actions, action.path)})
    case 'read-back':
      return await readBack(actions, action.path, action.sha256)
    case 'move-away': {
      const moved = await actions.moveAway(action.path, action.to, isInDataDir(actions, action.path))
      return moved.ok ? ((await checkGone(actions, action.path)) ?? moved) : moved
    }
    case 'restore-backup':
      return await actions.restore(action.from, action.paths)
    case 'await-commit':
      return await awaitCommit(actions, action)
    case 'join':
      return await actions.join(action.addresses)
    case 'transfer-leader':
      return await transferLeader(actions, context.clock)
    case 'leave':
      return await actions.leave()
    case 'remove-peer':
      return await actions.removePeer(action)
    case 'force-leave':
      return await actions.forceLeave(action.node)
    case 'copy-program':
      return await actions.copyProgram(action)
    case 'replace-program':
      return await actions.replaceProgram(action.program, action.by, action.keep)
    case 'run-command':
      return await actions.runCommand(action.command)
    default:
      return assertNever(action)
  }
}

/**
 * Whether an action already had its effect. Asked after an interruption, before the action runs again. Undefined if the host
 * does not show the effect; such an action is safe to run twice.
 */
export async function hasEffect(actions: HostActions, action: HostAction): Promise<boolean | undefined> {
  const is = async <T>(asked: Promise<Answer<T>>, isExpected: (value: T) => boolean): Promise<boolean> => {
    const answer = await asked
    return answer.ok && isExpected(answer.value)
  }
  const wasMoved = async (from: string, to: string): Promise<boolean> =>
    (await is(actions.exists(to), exists => exists)) && (await is(actions.exists(from), exists => !exists))
  switch (action.do) {
    case 'unblock-service':
      return await is(actions.checkStopped(), check => !check.blocked)
    case 'start-service':
      return await is(actions.isRunning(), running => running)
    case 'leave':
      return await is(actions.isRunning(), running => !running)
    case 'write-file':
      return await is(actions.sha256Of(action.path), sha256 => sha256 === action.sha256)
    case 'fence':
      return await wasMoved(action.from, action.to)
    case 'move-away':
      return await wasMoved(action.path, action.to)
    case 'replace-program':
      return await wasMoved(action.by, action.keep)
    default:
      return undefined
  }
}

/** What an action needs besides its host. */
export interface ActionContext extends LogCheckContext {
  readonly clock: Clock
}

/** How the log on disk may differ from the log that the plan was made for. */
export interface LogCheckContext {
  /** A leader worked until the plan stopped the servers, so their logs have grown. The plan keeps all voters that have them. */
  readonly mayHaveGrown: boolean
  /** An interrupted run may have written its file, and the server may have applied it. */
  readonly mayBeWritten: boolean
}

/**
 * What changed in a log between planning and the stop of its server (safety rule S9), or undefined. Only the log's end and the
 * peer set count, because the plan depends on them. The current term may rise: no data changes with it.
 */
export function findLogChange(
  context: LogCheckContext,
  planned: Extract<Action, {do: 'check-log'}>,
  log: RereadLog,
): string | undefined {
  const order = compareLogEnds(log.end, planned.end)
  if (order !== 0 && !(context.mayHaveGrown && order > 0))
    return `the log ends at ${logEndText(log.end)}; the plan was made for ${logEndText(planned.end)}`
  if (context.mayBeWritten || planned.configuration === undefined || log.configuration === undefined)
    return undefined
  if (sameServers(log.configuration, planned.configuration)) return undefined
  const addresses = log.configuration.servers.map(server => server.address).join(', ')
  return `the peer set in the log has changed to ${addresses || 'an empty one'}`
}

async function checkLog(
  actions: HostActions,
  action: Extract<Action, {do: 'check-log'}>,
  context: LogCheckContext,
): Promise<StepResult> {
  const log = await actions.readLog()
  if (!log.ok) return log
  const change = findLogChange(context, action, log.value)
  if (change !== undefined) return {ok: false, failure: 'stale', note: change}
  return succeeded(`the log still ends at ${logEndText(log.value.end)}`)
}

async function checkStopped(actions: HostActions): Promise<StepResult> {
  const check = await actions.checkStopped()
  if (!check.ok) return check
  if (!check.value.stopped) return {ok: false, failure: 'not-stopped', note: check.value.reason}
  if (!check.value.blocked) return {ok: false, failure: 'not-stopped', note: NOT_BLOCKED}
  return succeeded('stopped: no process, no open port, log store unlocked')
}

async function readBack(actions: HostActions, path: string, planned: string): Promise<StepResult> {
  const sha256 = await actions.sha256Of(path)
  if (!sha256.ok) return sha256
  if (sha256.value === planned) return succeeded(`${path} has the planned content`)
  return failed(
    sha256.value === undefined ? `${path} does not exist` : `${path} does not have the planned content`,
  )
}

/** Whether a path is in the server's data directory. Files there are written only while the server is stopped. */
function isInDataDir({host: {dataDir}}: HostActions, path: string): boolean {
  return dataDir !== '' && (path === dataDir || path.startsWith(`${dataDir.replace(/\/+$/, '')}/`))
}
