// Which data a recovery keeps, and which logs it gives up.
import {relateLogs} from '../cluster/lineages.js'
import type {Configuration} from '../../common/configuration.js'
import {voters} from '../../common/configuration.js'
import {compareLogEnds, logEndText} from '../../common/ids.js'
import type {DataStatement} from './plan.js'
import {dataStatement} from './data-statement.js'
import type {RecoveryDecision} from './recovery-decision.js'
import type {Declarations} from './declarations.js'
import {checkManageable, checkUnmasked, checkWritable} from './hosts.js'
import type {Refusal} from './select.js'
import {refuse} from './select.js'
import type {PlannerServer} from './planner-cluster.js'
import {knownCommitIndex} from './strategy.js'
import type {RankedSurvivor} from './survivors.js'
import {survivorLog, knownTerms} from './survivors.js'

const isRelated = (a: PlannerServer, b: PlannerServer): boolean =>
  a === b || ['same', 'diverged'].includes(relateLogs(a.state, b.state).kind)

/**
 * Better logs on servers that the operator removes. Refuses to give up one that could be used (S24): that server must be kept
 * until there is a leader.
 */
export function betterLogs(declared: Declarations, best: RankedSurvivor): readonly string[] | Refusal {
  const givenUp: string[] = []
  for (const {server} of declared.excluded) {
    if (server?.end === undefined || server.empty || !isRelated(best.server, server)) continue
    if (compareLogEnds(server.end, best.end) <= 0) continue
    const unusable = checkManageable(server) ?? checkUnmasked(server) ?? checkWritable(server)
    if (unusable === undefined)
      return refuse(
        'REMOVES_BEST_LOG',
        `Cannot remove ${server.host} now: it has the best log (${logEndText(server.end)}). ` +
          `The best log on the remaining servers ends at ${logEndText(best.end)} (${best.server.host}).`,
        [{why: `Keep ${server.host} for the recovery. Remove it through the leader afterwards`}],
      )
    givenUp.push(
      `The log of ${server.host} ends at ${logEndText(server.end)}, after ${logEndText(best.end)} on ${best.server.host}, and is not used. ${unusable.why}`,
    )
  }
  return givenUp
}

/** IDs of the servers whose log was compared with the best log: survivors and excluded servers. */
function comparedIds(
  declared: Declarations,
  ranked: readonly RankedSurvivor[],
  best: RankedSurvivor,
): ReadonlySet<string> {
  const excluded = declared.excluded.flatMap(target => {
    const {server} = target
    if (server?.end === undefined || server.empty || compareLogEnds(server.end, best.end) > 0) return []
    return isRelated(best.server, server) ? [server] : []
  })
  const all = [...ranked.map(survivor => survivor.server), ...excluded]
  // A server that was removed still counts in the peer set before that
  return new Set(
    all.flatMap(({peer, certain, state}) =>
      peer === undefined ? (state.nodeId ?? []) : certain ? String(peer.id) : [],
    ),
  )
}

export function stateData({
  before,
  declared,
  ranked,
  best,
  unrelated,
}: Pick<RecoveryDecision, 'before' | 'declared' | 'ranked'> & {
  readonly best: RankedSurvivor
  readonly unrelated: readonly PlannerServer[]
}): DataStatement {
  const compared = comparedIds(declared, ranked, best)
  const count = (set: Configuration): {readonly voters: number; readonly compared: number} => {
    const all = voters(set)
    return {voters: all.length, compared: all.filter(peer => compared.has(String(peer.id))).length}
  }
  const logs = ranked.flatMap(survivor => survivorLog(survivor.server) ?? [])
  const bestLog = survivorLog(best.server)
  const committed = bestLog === undefined ? 0 : knownCommitIndex(bestLog, logs)
  return dataStatement({
    sets: [before.configuration, ...before.others].map(count),
    agreed: before.agreed,
    best: {host: best.server.host, end: best.end},
    committed,
    committedTerm: knownTerms(best.server).get(committed),
    unrelated: [
      ...declared.excluded
        .flatMap(({server}) => server ?? [])
        .filter(server => !server.empty && server.end !== undefined && !isRelated(best.server, server)),
      ...unrelated,
    ].map(({host}) => host),
  })
}
