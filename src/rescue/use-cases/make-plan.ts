import type {Clock} from '../../common/clock.js'
import {QuorateError} from '../../common/errors.js'
import {valueOf} from '../../common/reading.js'
import type {Fleet} from '../fleet/fleet.js'
import type {FleetObservation} from '../observe/observation.js'
import type {PlanContext} from '../plan/context.js'
import type {Plan, PlanResult, SaferOption} from '../plan/plan.js'
import {checkUnfinished} from './check-unfinished.js'
import {compareData} from './doctor.js'

/** The result of planning. Refusals are thrown with their codes. */
export type PlanningResult =
  | {
      readonly kind: 'plan'
      readonly plan: Plan
      readonly saferOptions: readonly SaferOption[]
      readonly observation: FleetObservation
    }
  | {readonly kind: 'nothing-to-do'; readonly why: string; readonly observation: FleetObservation}

/** Makes a plan from an observation: what the operator asked for. */
export interface Planner {
  (observation: FleetObservation, context: PlanContext): PlanResult
  /** Whether it needs to know if the servers have the same keys. */
  readonly comparesData?: boolean
}

/** Told how much longer planning waits, so that the operator sees why it takes so long. */
export type OnWait = (secondsLeft: number) => void

/** An observation, and what the planner makes of it. */
export interface Attempt {
  readonly observation: FleetObservation
  readonly result: PlanResult
}

/** The pause between two observations. */
const SAMPLE_EVERY_MS = 2000

/** How many more observations a plan gets that depends on how the logs end. */
const LOG_ATTEMPTS_MAX = 3

/** Methods that assume that there is no leader. One observation is not enough for that. */
const leaderlessMethods: ReadonlySet<string> = new Set(['peers-json', 'best-log-alone', 'start'])

/** Refusals that can pass: for some seconds, survivors report a lost leader or elect a new one, and gossip reports a lost member as alive. */
const passingRefusals: ReadonlySet<string> = new Set(['LEADER_DISPUTED', 'DEAD_BUT_ANSWERS', 'NO_LEADER'])

/**
 * How long gossip can report a lost member as alive: it is probed within seconds, and suspected for up to six times the shortest
 * suspicion time (memberlist config.go, `SuspicionMaxTimeoutMult`). Elections can be faster.
 */
const GOSSIP_FAILURE_MS = 15_000

/** Observes the fleet and makes a plan. Throws the code of a refusal. */
export async function makePlan(fleet: Fleet, planner: Planner, onWait: OnWait): Promise<PlanningResult> {
  const {observation, result} = await tryToPlan(fleet, planner, onWait)
  if (result.kind === 'refused') throw new QuorateError(result.code, result.why, {hints: result.hints})
  return {...result, observation}
}

/**
 * Observes the fleet and asks the planner for a plan. A plan that assumes that there is no leader needs a cluster without a leader for longer
 * than an election can take: for up to 13 s with Consul's defaults, survivors still report a lost leader, or elect a new one.
 */
export async function tryToPlan(fleet: Fleet, planner: Planner, onWait: OnWait): Promise<Attempt> {
  const {clock} = fleet.deps.collect
  const observation = await observe(fleet, planner)
  fleet.requireServers(observation)
  fleet.requireReached(observation)
  await checkUnfinished(fleet, observation)
  const plan = (seen: FleetObservation): PlanResult =>
    planner(seen, {nowMs: seen.finishedAtMs, sha256: fleet.deps.sha256Text})
  const first = {observation, result: plan(observation)}
  const tryAgain = async (): Promise<Attempt> => {
    const again = await observe(fleet, planner)
    return {observation: again, result: plan(again)}
  }
  const settled = await waitForElection(first, tryAgain, clock, onWait)
  return waitForLogs(settled, tryAgain, clock)
}

/** Repeats the attempt while an election can still change its result. */
async function waitForElection(
  first: Attempt,
  tryAgain: () => Promise<Attempt>,
  clock: Clock,
  onWait: OnWait,
): Promise<Attempt> {
  const electionTakesMs = isAnyRunning(first.observation) ? electionMs(first.observation) : 0
  const refusalPassesMs = electionTakesMs === 0 ? 0 : Math.max(electionTakesMs, GOSSIP_FAILURE_MS)
  const giveUpAtMs = clock.nowMs() + refusalPassesMs
  let attempt = first
  let leaderlessSinceMs = assumesNoLeader(first.result) ? clock.nowMs() : undefined
  for (;;) {
    const {result} = attempt
    const canPass = result.kind === 'refused' && passingRefusals.has(result.code)
    const untilMs =
      leaderlessSinceMs === undefined ? (canPass ? giveUpAtMs : 0) : leaderlessSinceMs + electionTakesMs
    const remainingMs = untilMs - clock.nowMs()
    if (remainingMs <= 0) return attempt
    onWait(Math.ceil(remainingMs / 1000))
    await clock.sleep(Math.min(SAMPLE_EVERY_MS, remainingMs))
    attempt = await tryAgain()
    leaderlessSinceMs = assumesNoLeader(attempt.result) ? (leaderlessSinceMs ?? clock.nowMs()) : undefined
  }
}

/** Repeats the attempt while the plan depends on logs that could not be compared: a server may have written to them. */
async function waitForLogs(first: Attempt, tryAgain: () => Promise<Attempt>, clock: Clock): Promise<Attempt> {
  let attempt = first
  for (let attempts = 0; attempts < LOG_ATTEMPTS_MAX && needsLogComparison(attempt.result); attempts++) {
    await clock.sleep(SAMPLE_EVERY_MS)
    attempt = await tryAgain()
  }
  return attempt
}

/** The best log is recovered alone if the others have diverged, and also if it is unknown whether they have. */
const needsLogComparison = (result: PlanResult): boolean =>
  result.kind === 'plan' && result.plan.method === 'best-log-alone'

const assumesNoLeader = (result: PlanResult): boolean =>
  result.kind === 'plan' && leaderlessMethods.has(result.plan.method)

async function observe(fleet: Fleet, {comparesData}: Planner): Promise<FleetObservation> {
  const collected = await fleet.observe()
  return comparesData === true ? compareData(fleet, collected) : collected.observation
}

const isAnyRunning = (observation: FleetObservation): boolean =>
  observation.servers.some(server => (valueOf(server.processes)?.length ?? 0) > 0)

/**
 * How long an election can take. From Consul 0.7 on, the heartbeat timeout is 1 s times the Raft multiplier (5 by default). A
 * follower waits for up to twice that time before it starts an election, and as long again for the votes (`DefaultConfig`,
 * agent/consul/config.go). Up to 0.6 there is no multiplier. If the settings of some servers were read, only those count: they
 * are the servers that quorate sees, and that report a lost leader or elect a new one.
 */
export function electionMs(observation: FleetObservation): number {
  const known = observation.servers.filter(server => server.config.kind === 'read')
  const multipliers = (known.length > 0 ? known : observation.servers).map(
    server => valueOf(server.config)?.performanceMultiplier ?? defaultMultiplier(valueOf(server.version)),
  )
  return 3000 * Math.max(1, ...multipliers)
}

function defaultMultiplier(version: string | undefined): number {
  const isOld = version !== undefined && /^0\.[0-6]\./.test(version)
  return isOld ? 1 : 5
}
