import type {Clock} from '../../common/clock.js'
import type {ClusterState} from '../cluster/cluster-state.js'
import {buildClusterState} from '../cluster/cluster-state.js'
import type {FleetObservation} from '../observe/observation.js'
import type {Plan} from '../plan/plan.js'
import {expectedCluster} from '../verify/expectation.js'
import type {WriteTest} from '../../products/server-api.js'
import {unmetChecks} from '../verify/verification.js'
import type {Verification} from '../verify/verification.js'
import {verifyCluster} from '../verify/verify.js'

/** What a verification needs from outside. */
export interface VerifyDeps {
  readonly clock: Clock
  /** Observes the hosts of the plan, and compares their data. */
  readonly observe: () => Promise<FleetObservation>
  /** Writes a test key through the leader, reads it back and deletes it. */
  readonly tryWrite: (plan: Plan) => Promise<WriteTest>
}

/** Time limits of a verification. */
export interface VerifyTimes {
  /** The longest time that the verification takes. */
  readonly withinMs: number
  /** The interval in which a leader reconciles Raft with gossip. */
  readonly reconcileMs: number
  /** After this time from the start of the servers, what is missing counts as wrong. */
  readonly settleMs: number
  /** The pause between two samples. */
  readonly everyMs: number
}

/** Consul's reconcile interval (`ReconcileInterval`, agent/consul/config.go), and the time that its servers may need. */
export const verifyTimes: VerifyTimes = {
  withinMs: 150_000,
  reconcileMs: 60_000,
  settleMs: 90_000,
  everyMs: 2000,
}

/** The number of samples that are kept: enough for a reconcile interval at one sample a second. */
const SAMPLES_MAX = 150

/** Samples the cluster until it matches the plan, certainly does not match it, or time is up. The last result counts. */
export async function verifyWithin(
  deps: VerifyDeps,
  plan: Plan,
  options: VerifyTimes & {
    /** Excluded hosts whose servers have started again. */
    readonly rejoined: ReadonlySet<string>
    /** When the servers were started; now by default. */
    readonly startedAtMs?: number
    readonly onVerdict?: (verification: Verification, missing: readonly string[]) => void
  },
): Promise<Verification> {
  const beganAtMs = deps.clock.nowMs()
  const expected = expectedCluster(plan, options.rejoined)
  const samples: ClusterState[] = []
  const writes: WriteTest[] = []
  for (;;) {
    const sample = buildClusterState(await deps.observe())
    samples.push(sample)
    if (samples.length > SAMPLES_MAX) samples.shift()
    if (sample.leader.address !== undefined && writes.at(-1)?.result !== 'ok')
      writes.push(await deps.tryWrite(plan))
    const verification = verifyCluster(expected, samples, {
      startedAtMs: options.startedAtMs ?? beganAtMs,
      nowMs: deps.clock.nowMs(),
      reconcileMs: options.reconcileMs,
      settleMs: options.settleMs,
      writes,
    })
    options.onVerdict?.(verification, unmetChecks(verification))
    if (verification.verdict !== 'converging') return verification
    const remainingMs = beganAtMs + options.withinMs - deps.clock.nowMs()
    if (remainingMs <= 0) return verification
    await deps.clock.sleep(Math.min(options.everyMs, remainingMs))
  }
}
