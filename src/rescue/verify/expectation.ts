import type {Configuration, Server} from '../../common/configuration.js'
import {sameServers} from '../../common/configuration.js'
import type {WriteTest} from '../../products/server-api.js'
import type {PlanHost} from '../../hosts/actions/plan-host.js'
import type {ClusterState} from '../cluster/cluster-state.js'
import type {ServerState} from '../cluster/server-state.js'
import type {ServerObservation} from '../observe/observation.js'
import type {Plan} from '../plan/plan.js'
import type {Check} from './verification.js'

/** What verification needs besides the plan and the samples. */
export interface VerifyContext {
  /** When the last server of the plan was started. */
  readonly startedAtMs: number
  readonly nowMs: number
  /** How long Raft and gossip must agree: the reconcile interval of a leader, 60 s in Consul. */
  readonly reconcileMs: number
  /** So long after the start, a pending check counts as wrong: 90 s. */
  readonly settleMs: number
  readonly writes: readonly WriteTest[]
}

/** What a cluster must be like after its plan. */
export interface Expectation {
  readonly plan: Plan
  readonly servers: readonly Server[]
  /**
   * Those of them that the plan did not reach and keeps in the peer set. They need not be alive, and the product may remove
   * them by itself, as Consul does with failed servers.
   */
  readonly absent: readonly Server[]
  /** Hosts whose servers must run and agree. */
  readonly hosts: readonly PlanHost[]
  /** The path of peers.json on each host where the plan wrote one. */
  readonly files: ReadonlyMap<string, string>
}

/** A server in the latest sample, and its host in the plan. */
export interface CheckedServer {
  readonly host: PlanHost
  readonly observed: ServerObservation
  readonly state: ServerState
}

export interface CheckInput {
  readonly expectation: Expectation
  readonly context: VerifyContext
  /** At least one, the oldest first. */
  readonly samples: readonly ClusterState[]
  readonly latest: ClusterState
  readonly servers: readonly CheckedServer[]
  /** Whether the servers had enough time, so that a pending check counts as wrong. */
  readonly settled: boolean
}

/** The state of a check that is not ok but that time can fix. */
export function pendingOrWrong({settled}: CheckInput): Check['state'] {
  return settled ? 'wrong' : 'pending'
}

/**
 * What the plan promises at this moment. An excluded server that rejoins counts only after its start, which comes after
 * the first verification.
 */
export function expectedCluster(plan: Plan, rejoined: ReadonlySet<string>): Expectation {
  const hosts = plan.hosts.filter(
    ({host, role, rejoins}) =>
      role === 'survivor' || role === 'unchanged' || (role === 'excluded' && rejoins && rejoined.has(host)),
  )
  const files = new Map<string, string>()
  for (const {host, action} of plan.phases.flatMap(phase => phase.steps))
    if (action.do === 'write-file' && action.path.endsWith('/raft/peers.json')) files.set(host, action.path)
  const waiting = plan.hosts.filter(({host, role}) => role === 'excluded' && !rejoined.has(host))
  const servers = plan.after.servers.filter(
    server => !waiting.some(({id, address}) => id === server.id || address === server.address),
  )
  const absent = servers.filter(
    server => !plan.hosts.some(({id, address}) => id === server.id || address === server.address),
  )
  return {plan, servers, absent, hosts, files}
}

/** Whether a peer set is the planned one. Servers that the plan did not reach may be missing. */
export function isPlannedSet(configuration: Configuration, {servers, absent}: Expectation): boolean {
  const known = ({id, address}: Server): boolean =>
    !absent.some(server => server.id === id || server.address === address)
  return sameServers({servers: configuration.servers.filter(known)}, {servers: servers.filter(known)})
}
