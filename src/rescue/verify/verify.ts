import {assert} from '../../common/assert.js'
import type {ClusterState} from '../cluster/cluster-state.js'
import {checkCluster} from './cluster-checks.js'
import type {CheckInput, Expectation, VerifyContext} from './expectation.js'
import {checkServer} from './server-checks.js'
import type {Check, Verification} from './verification.js'

/**
 * Checks whether a cluster matches its plan, from samples in order of time. A leader alone does not prove that. The checks
 * also find files that were deleted unread, IDs that no server has, different peer sets, gossip that makes the leader
 * remove peers in its next reconcile round, leaders that cannot write, and different data.
 */
export function verifyCluster(
  expectation: Expectation,
  samples: readonly ClusterState[],
  context: VerifyContext,
): Verification {
  const latest = samples.at(-1)
  assert(latest !== undefined, 'a verification needs a sample')
  const servers = expectation.hosts.flatMap(host => {
    const state = latest.servers.find(server => server.host === host.host)
    return state === undefined ? [] : [{host, observed: state.observed, state}]
  })
  const input: CheckInput = {
    expectation,
    context,
    samples,
    latest,
    servers,
    settled: context.nowMs - context.startedAtMs >= context.settleMs,
  }
  const missing = expectation.hosts
    .filter(host => !servers.some(server => server.host === host))
    .map(({host}): Check => ({name: 'up', host, state: 'pending', text: 'it was not observed'}))
  const checks = [
    ...missing,
    ...servers.flatMap(server => checkServer(input, server)),
    ...checkCluster(input),
  ]
  return {verdict: verdictOf(checks), checks}
}

function verdictOf(checks: readonly Check[]): Verification['verdict'] {
  if (checks.some(({state}) => state === 'wrong')) return 'failed'
  return checks.some(({state}) => state === 'pending') ? 'converging' : 'verified'
}
