import {listNames} from '../../common/text.js'
import type {JournalEntry} from '../apply/journal.js'
import {compareLogEnds} from '../../common/ids.js'
import {currentRaftState} from '../cluster/raft-state.js'
import type {FleetObservation, ServerObservation} from '../observe/observation.js'
import type {Action, Phase, Plan, PlanResult, Step} from './plan.js'
import type {PlanHost} from '../../hosts/actions/plan-host.js'
import {isAbsent, valueOf} from '../../common/reading.js'
import {productFor} from '../../products/registry.js'
import {assemblePlan} from './assemble.js'
import type {PlanContext} from './context.js'
import {nothingLost} from './data-statement.js'
import type {AddedRemovals} from './added-removals.js'
import {planRemovals} from './added-removals.js'
import {checkManageable, planHost} from './hosts.js'
import {removalPhases} from './online.js'
import {reasonForSigkill} from './recovery-phases.js'
import {planRestartRollback} from './restart-rollback.js'
import type {Refusal} from './select.js'
import {isRefusal, refuse} from './select.js'
import type {PlannerServer, PlannerCluster} from './planner-cluster.js'
import {leaderName, plannerClusterOf, withPeers} from './planner-cluster.js'
import type {StepDraft} from './steps.js'
import {hasChangedPeers, recoveries} from './can-roll-back.js'
import {
  PhaseList,
  stoppedConditions,
  stopPhases,
  backupDir,
  fencedDir,
  fencePhase,
  lockPhase,
  unlockPhase,
  startSteps,
} from './steps.js'

/** A host of the plan and its current state. */
interface RollbackHost {
  readonly host: PlanHost
  readonly now: PlannerServer
}

/** The steps that were started, according to the journal. Only these are rolled back. */
interface StartedSteps {
  readonly steps: readonly Step[]
  has(host: string, action: Action['do']): boolean
  /** Whether the plan was applied to its end, so that it cannot be continued. */
  readonly isVerified: boolean
}

/**
 * Plans to roll back an earlier plan on all its hosts together. While all servers are stopped, the rollback moves
 * away the files that the plan wrote, restores what the plan or the servers changed since, and undoes the fences.
 * Then it starts the servers that were running before the plan. A plan that works through a leader can be rolled back until
 * it changes the peer set. Servers that a plan only started keep running, and their hosts are unlocked. Servers that a plan
 * added are removed again through the leader.
 *
 * Refuses if a leader may have committed since the recovery, because acknowledged writes would be lost. Refuses if a
 * host was not reached, because a server reads a remaining peers.json at its next start (S5).
 */
export function planRollback(
  plan: Plan,
  entries: readonly JournalEntry[],
  fleet: FleetObservation,
  context: PlanContext,
): PlanResult {
  const startedSteps = findStartedSteps(plan, entries)
  if (plan.method === 'restart') return planRestartRollback(plan, startedSteps.steps, fleet, context)
  const isRecovery = recoveries.has(plan.method)
  const cluster = withPeers(plannerClusterOf(fleet), plan.before.servers)
  const leadsAlone = cluster.leader.exists === 'yes' && cluster.state.voters.length === 1
  if (!isRecovery && hasChangedPeers(plan, new Set(startedSteps.steps.map(({id}) => id)), leadsAlone))
    return refuse('ROLLBACK_IMPOSSIBLE', `Plan ${plan.id} has already changed the peer set.`, [
      {why: 'Continue the plan', run: ['resume', plan.id]},
    ])
  const touched = plan.hosts.filter(
    ({host, role}) =>
      (role === 'survivor' || role === 'excluded') && (isRecovery || startedSteps.has(host, 'block-service')),
  )
  const onlyLocked = plan.hosts.filter(host => !touched.includes(host) && startedSteps.has(host.host, 'lock'))
  const unreached = onlyLocked.find(
    ({host}) => !cluster.servers.some(server => server.host === host && server.reached),
  )
  if (unreached !== undefined)
    return refuse('UNKNOWN_FACT', `${unreached.host} does not answer, and the plan may have locked it.`, [
      {why: `Bring ${unreached.host} back, then try again`},
    ])
  const hosts: RollbackHost[] = []
  for (const host of touched) {
    const now = cluster.servers.find(server => server.host === host.host)
    const refusal = now === undefined ? unreachable(host) : (hostRefusal(host, now) ?? undefined)
    if (refusal !== undefined) return refusal
    if (now !== undefined) hosts.push({host, now})
  }
  const removals = plan.method === 'add' ? planRemovals(fleet, hosts) : undefined
  if (removals !== undefined && isRefusal(removals)) return removals
  if (plan.method !== 'add') {
    const committed = checkNoCommitSince(plan, cluster, hosts, startedSteps)
    if (committed !== undefined) return committed
    const newLog = fleet.servers.flatMap(server => newLogSinceFence(plan, server) ?? [])[0]
    if (newLog !== undefined)
      return refuse('ROLLBACK_IMPOSSIBLE', newLog, [{why: 'See the state of the cluster', run: ['doctor']}])
  }
  const foreign = hosts.find(host => fileState(plan, host) === 'foreign')
  if (foreign !== undefined)
    return refuse(
      'ROLLBACK_IMPOSSIBLE',
      `peers.json on ${foreign.host.host} is not the file that this plan wrote.`,
      [{why: `Look at ${foreign.host.raftDir}/peers.json before you start a server`}],
    )
  if (startedSteps.steps.length === 0) return {kind: 'nothing-to-do', why: `Plan ${plan.id} changed nothing.`}
  return {
    kind: 'plan',
    plan: makeRollbackPlan({plan, cluster, hosts, onlyLocked, startedSteps, removals}, context),
    saferOptions: [],
  }
}

function findStartedSteps(plan: Plan, entries: readonly JournalEntry[]): StartedSteps {
  const ids = new Set(entries.flatMap(entry => (entry.type === 'begin' ? [entry.step] : [])))
  const steps = plan.phases.flatMap(phase => phase.steps).filter(step => ids.has(step.id))
  return {
    steps,
    has: (host, action) => steps.some(step => step.host === host && step.action.do === action),
    isVerified: entries.some(entry => entry.type === 'finished' && entry.outcome === 'verified'),
  }
}

function unreachable(host: PlanHost): Refusal {
  return refuse(
    'UNKNOWN_FACT',
    `${host.host} is not among the hosts, and quorate must roll back all hosts together.`,
  )
}

function hostRefusal(host: PlanHost, now: PlannerServer): Refusal | undefined {
  if (!now.reached)
    return refuse(
      'UNKNOWN_FACT',
      `${host.host} does not answer. It may still have ${host.raftDir}/peers.json and would read it at its next start.`,
      [{why: `Bring ${host.host} back, then try again. quorate rolls back all hosts or none`}],
    )
  return checkManageable(now)
}

/** Refuses if there is a leader, or if the log of a survivor has grown since the recovery. */
function checkNoCommitSince(
  plan: Plan,
  cluster: PlannerCluster,
  hosts: readonly RollbackHost[],
  startedSteps: StartedSteps,
): Refusal | undefined {
  const started = hosts.filter(host => mayHaveStarted(plan, host, startedSteps))
  if (started.length === 0) return undefined
  const {leader} = cluster
  if (leader.exists === 'yes')
    return refuseRollback(plan, startedSteps, `${leaderName(cluster)} is the leader`)
  if (leader.exists === 'unknown' && (leader.address !== undefined || leader.unanswered.length > 0))
    return refuseRollback(plan, startedSteps, leader.doubt.replace(/\.$/, ''))
  for (const {host, now} of started) {
    if (now.end === undefined)
      return refuse(
        'UNKNOWN_FACT',
        `The log of ${host.host} was not read, so quorate cannot tell whether a leader has committed writes since the plan ran.`,
      )
    if (host.end !== undefined && host.role === 'survivor' && compareLogEnds(now.end, host.end) > 0)
      return refuseRollback(
        plan,
        startedSteps,
        `the log of ${host.host} ends at index ${now.end.index}, term ${now.end.term}; before the plan it ended at index ${host.end.index}, term ${host.end.term}`,
      )
  }
  return undefined
}

/**
 * Whether a server may have run with the files that the plan wrote. Either the plan started it, or the host rebooted. A
 * reboot removes the block, so the server can start by itself and read peers.json.
 */
function mayHaveStarted(plan: Plan, planned: RollbackHost, startedSteps: StartedSteps): boolean {
  const {host} = planned.host
  if (startedSteps.has(host, 'start-service')) return true
  return (
    wroteFile(plan, planned, startedSteps) &&
    (planned.now.running !== 'no' || fileState(plan, planned) === 'absent')
  )
}

/** Whether the plan may have written its peers.json on a host. */
function wroteFile(plan: Plan, {host}: RollbackHost, startedSteps: StartedSteps): boolean {
  const path = writtenFile(plan, host)?.path
  return startedSteps.steps.some(
    step => step.host === host.host && step.action.do === 'write-file' && step.action.path === path,
  )
}

/**
 * Why a fenced server prevents both resume and rollback: it started by itself and has written a new log, whose
 * entries may have been acknowledged. Undefined if there is no new log or if it is empty.
 */
export function newLogSinceFence(plan: Plan, server: ServerObservation): string | undefined {
  const host = plan.hosts.find(host => host.host === server.host && host.role === 'excluded')
  const {end} = currentRaftState(server)
  if (host === undefined || end === undefined || end.index === 0) return undefined
  const path = fencedDir(host, plan.id)
  if (valueOf(server.traces)?.some(trace => trace.kind === 'fenced' && trace.path === path) !== true)
    return undefined
  return `${host.host} was fenced, and since then it has written a new log in ${host.raftDir}, up to index ${end.index}, term ${end.term}.`
}

function refuseRollback(plan: Plan, {isVerified}: StartedSteps, why: string): Refusal {
  return refuse(
    'ROLLBACK_IMPOSSIBLE',
    `Plan ${plan.id} cannot be rolled back: ${why}. Acknowledged writes would be lost.`,
    [
      ...(isVerified ? [] : [{why: 'Continue the plan', run: ['resume', plan.id]}]),
      {why: 'See the state of the cluster', run: ['doctor']},
    ],
  )
}

type FileState = 'ours' | 'foreign' | 'absent'

function writtenFile(plan: Plan, host: PlanHost): Extract<Action, {do: 'write-file'}> | undefined {
  const actions = plan.phases.flatMap(phase =>
    phase.steps.filter(step => step.host === host.host).map(step => step.action),
  )
  return actions.find(
    (action): action is Extract<Action, {do: 'write-file'}> =>
      action.do === 'write-file' && action.path === `${host.raftDir}/peers.json`,
  )
}

function fileState(plan: Plan, host: RollbackHost): FileState {
  const written = writtenFile(plan, host.host)
  if (written === undefined || isAbsent(host.now.observed.peersFile)) return 'absent'
  const current = valueOf(host.now.observed.peersFile)?.sha256
  if (current === written.sha256 || current === written.replaces) return 'ours'
  // In Consul up to 0.6, a running server rewrites its peers.json itself.
  return plan.method === 'live-list' || host.now.legacy ? 'ours' : 'foreign'
}

interface RollbackParts {
  readonly plan: Plan
  readonly cluster: PlannerCluster
  /** Hosts whose servers or files the plan has changed. */
  readonly hosts: readonly RollbackHost[]
  /** Hosts that the plan has locked, and whose servers keep running. */
  readonly onlyLocked: readonly PlanHost[]
  readonly startedSteps: StartedSteps
  /** The added servers to remove, if the plan adds servers. */
  readonly removals: AddedRemovals | undefined
}

function makeRollbackPlan(parts: RollbackParts, context: PlanContext): Plan {
  const {plan, cluster, hosts, onlyLocked, removals} = parts
  const isRecovery = recoveries.has(plan.method)
  return assemblePlan(
    {cluster, intent: plan.intent, context},
    {
      method: 'rollback',
      reason: isRecovery
        ? `it undoes plan ${plan.id}, and no leader has committed writes since`
        : `it undoes plan ${plan.id}${plan.method === 'add' ? '' : ', which has not changed the peer set'}`,
      before: removals?.before ?? (isRecovery ? plan.after : plan.before),
      after: plan.before,
      data: nothingLost(
        isRecovery
          ? 'Nothing is lost: no leader has committed writes since the plan ran, and every server gets its old files back.'
          : 'Nothing is lost: every server keeps its data.',
      ),
      hosts: [
        ...hosts.map(host => host.host),
        ...onlyLocked.map(host => ({...host, role: 'unchanged' as const})),
        // These report whether the leader has removed the added servers.
        ...(removals?.remaining ?? [])
          .filter(({host}) => !onlyLocked.some(locked => locked.host === host))
          .map(server => planHost(cluster, server, 'unchanged')),
      ],
      risks: [],
      checks: [
        isRecovery
          ? 'there is no leader, and no log has grown since the recovery'
          : plan.method === 'add'
            ? 'the cluster keeps its quorum without the new servers'
            : 'the plan has not changed the peer set',
        `all hosts were reached: ${listNames([...hosts.map(({host}) => host), ...onlyLocked].map(({host}) => host))}`,
      ],
      rollbackOf: plan.id,
      phases: id => rollbackPhases(parts, id, context),
    },
  )
}

function rollbackPhases(
  {plan, hosts, onlyLocked, startedSteps, removals}: RollbackParts,
  id: string,
  context: PlanContext,
): readonly Phase[] {
  const list = new PhaseList()
  const planHosts = hosts.map(host => host.host)
  const locked = [...planHosts, ...onlyLocked]
  lockPhase(list, locked)
  if (removals !== undefined) removalPhases(list, {...removals, id}, planHosts, context)
  const others = hosts.filter(
    ({host}) => removals?.removals.some(({live}) => live?.host === host.host) !== true,
  )
  stopPhases(
    list,
    others.map(({host}) => host),
    host => reasonForSigkill(others.find(planned => planned.host === host)?.now),
  )
  const requires = stoppedConditions(planHosts, [])
  // What a server has copied since it was added must not come back with it.
  const copied = plan.method === 'add' ? others.filter(host => hasNewData(host, startedSteps)) : []
  fencePhase(
    list,
    copied.map(({host}) => host),
    requires,
    id,
  )
  list.add('check-log', hosts.flatMap(rereadLogs))
  const onlyIfStopped = (drafts: readonly Omit<StepDraft, 'requires' | 'undo'>[]): StepDraft[] =>
    drafts.map(draft => ({...draft, requires, undo: 'apply the plan again'}))
  list.add('write', onlyIfStopped(hosts.flatMap(host => removeWrittenFiles(plan, host, startedSteps))))
  list.add('back-up', onlyIfStopped(hosts.flatMap(host => restoreFiles(plan, host, startedSteps))))
  list.add('fence', onlyIfStopped(hosts.flatMap(host => unfence(plan, host, startedSteps))))
  list.add(
    'start',
    hosts.flatMap(({host}) => [
      ...(startedSteps.has(host.host, 'enable-service')
        ? [{host: host.host, action: {do: 'disable-service'} as const, undo: 'enable'}]
        : []),
      ...(host.service?.wasRunning === true
        ? startSteps(host, [])
        : [{host: host.host, action: {do: 'unblock-service'} as const, undo: 'block'}]),
    ]),
  )
  unlockPhase(list, locked)
  return list.phases
}

const hasNewData = ({host, now}: RollbackHost, startedSteps: StartedSteps): boolean =>
  startedSteps.has(host.host, 'unblock-service') && valueOf(now.observed.files)?.raftDir !== undefined

/**
 * Reads the logs again after the stop, and stops the rollback if one has grown. While the operator confirms the plan,
 * the servers can still elect a leader, and it can commit writes (S5, S9).
 */
function rereadLogs({host, now}: RollbackHost): readonly StepDraft[] {
  if (host.role !== 'survivor' || now.end === undefined) return []
  return [
    {
      host: host.host,
      action: {do: 'check-log', end: now.end, configuration: undefined},
      requires: [{is: 'stopped', hosts: [host.host]}],
      undo: undefined,
    },
  ]
}

type Draft = Omit<StepDraft, 'requires' | 'undo'>

/** Moves away the files that the plan added: peers.json if there was none before, and settings for one start. */
function removeWrittenFiles(plan: Plan, planned: RollbackHost, startedSteps: StartedSteps): readonly Draft[] {
  const {host} = planned
  const moved = new Set(
    startedSteps.steps.flatMap(step =>
      step.host === host.host && step.action.do === 'move-away' ? [step.action.path] : [],
    ),
  )
  const written = startedSteps.steps.flatMap(step =>
    step.host === host.host && step.action.do === 'write-file' ? [step.action] : [],
  )
  return written
    .filter(action => action.replaces === undefined && !moved.has(action.path))
    .filter(action => action.path !== `${host.raftDir}/peers.json` || fileState(plan, planned) === 'ours')
    .map(action => ({
      host: host.host,
      action: {
        do: 'move-away',
        path: action.path,
        to: `${backupDir(plan.id)}/rolled-back/${action.path.slice(action.path.lastIndexOf('/') + 1)}`,
      },
    }))
}

/**
 * Restores files from the backup: the whole raft directory if the server may have read the new peers.json, else only
 * the files that the plan replaced or moved away.
 */
function restoreFiles(plan: Plan, planned: RollbackHost, startedSteps: StartedSteps): readonly Draft[] {
  const {host, now} = planned
  if (!startedSteps.has(host.host, 'back-up')) return []
  const written = writtenFile(plan, host)
  const mayHaveWritten = wroteFile(plan, planned, startedSteps)
  const mayHaveRead = !now.legacy && mayHaveStarted(plan, planned, startedSteps)
  const paths = [
    ...(mayHaveRead
      ? [host.raftDir]
      : mayHaveWritten && written?.replaces !== undefined
        ? [written.path]
        : []),
    ...startedSteps.steps.flatMap(step =>
      step.host === host.host &&
      step.action.do === 'move-away' &&
      step.action.path === `${host.dataDir}/${productFor(plan.product).dataFiles.lastSeen}`
        ? [step.action.path]
        : [],
    ),
  ]
  if (paths.length === 0) return []
  return [{host: host.host, action: {do: 'restore-backup', from: backupDir(plan.id), paths}}]
}

function unfence(plan: Plan, planned: RollbackHost, startedSteps: StartedSteps): readonly Draft[] {
  const {host} = planned
  if (!startedSteps.has(host.host, 'fence')) return []
  return [{host: host.host, action: {do: 'fence', from: fencedDir(host, plan.id), to: host.raftDir}}]
}
