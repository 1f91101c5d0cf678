import type {Configuration} from '../../common/configuration.js'
import {voters} from '../../common/configuration.js'
import type {OpenRisk} from './plan.js'
import {quorumSize} from '../../common/quorum.js'
import {isAbsent, valueOf} from '../../common/reading.js'
import {listNames} from '../../common/text.js'
import type {PlannerServer} from './planner-cluster.js'
import type {RecoveryDecision} from './recovery-decision.js'
import type {RecoveryServer} from './recovery-phases.js'
import {targetName} from './select.js'
import {deadArithmetic} from './unfenced.js'

/** The risk that logs which look like one lineage are two, because no entry could be compared (S17). */
export function lineageRisk(servers: readonly PlannerServer[]): OpenRisk {
  return {
    code: 'LINEAGE_UNKNOWN',
    text:
      `The logs of ${listNames(servers.map(({host}) => host))} have no entry in common that quorate could compare. ` +
      'If an earlier recovery separated them, acknowledged writes of one side are lost.',
    mustAccept: true,
  }
}

/** The risk that a server declared dead is alive, because these servers did not report their gossip members (S21). */
export function deadUncheckedRisk(servers: readonly {readonly host: string}[]): OpenRisk {
  return {
    code: 'DEAD_UNCHECKED',
    text: `quorate could not read the gossip of ${listNames(servers.map(({host}) => host))}, so it cannot tell whether the servers declared dead are alive.`,
    mustAccept: true,
  }
}

/** The risk that a server whose log was not read has writes that the others lack. */
export function unreadLogRisk(names: readonly string[]): OpenRisk {
  return {
    code: 'UNREAD_LOG',
    text: `The log of ${listNames(names)} was not read. It may have entries that the best log does not have.`,
    mustAccept: true,
  }
}

/** The risk that a start replaces committed entries, because an empty server elected a leader without them. */
export function outvotedRisk({host}: PlannerServer): OpenRisk {
  return {
    code: 'DIVERGED_LOGS',
    text: `The leader discards entries that only ${host} has. They can be acknowledged writes, because a voter was rebuilt since. Copy the data directory of ${host} first.`,
    mustAccept: true,
  }
}

/** The risks that stay open in a recovery. */
export function recoveryRisks(parts: {
  readonly decision: RecoveryDecision
  readonly after: Configuration
  readonly promoted: readonly string[]
  readonly hostNames: readonly string[]
}): readonly OpenRisk[] {
  const {decision, after} = parts
  const risks: OpenRisk[] = []
  const add = (code: OpenRisk['code'], text: string, mustAccept: boolean): void => {
    risks.push({code, text, mustAccept})
  }
  if (decision.data.lost === 'unknown')
    add('DATA_LOSS', decision.data.sentences.at(-1) ?? 'Committed writes may be lost.', true)
  const before = decision.before.configuration
  const deadIds = new Set(
    decision.declared.dead.flatMap(target => (target.peer === undefined ? [] : [String(target.peer.id)])),
  )
  const dead = voters(before).filter(server => deadIds.has(String(server.id))).length
  if (dead >= quorumSize(voters(before).length)) {
    const names = listNames(decision.declared.dead.map(targetName))
    add('UNFENCED_MAJORITY', `${names}: ${deadArithmetic(before, deadIds)}`, true)
  }
  if (decision.strategy.kind === 'best-log-alone' && decision.strategy.conflicting.length > 0)
    add(
      'DIVERGED_LOGS',
      `Entries that only ${listNames(decision.strategy.conflicting)} ${decision.strategy.conflicting.length === 1 ? 'has' : 'have'} are discarded. quorate renames the old raft directories and does not delete them.`,
      true,
    )
  if (parts.promoted.length > 0)
    add(
      'NONVOTER_PROMOTION',
      `${listNames(parts.promoted)} ${parts.promoted.length === 1 ? 'changes from a nonvoter to a voter' : 'change from nonvoters to voters'}.`,
      true,
    )
  if (!decision.before.agreed) add('PEER_SET_UNKNOWN', decision.before.doubt, true)
  if (!decision.proven) risks.push(lineageRisk(decision.ranked.map(({server}) => server)))
  if (decision.givenUp.length > 0)
    add('BEST_LOG_GIVEN_UP', `${decision.givenUp.join(' ')} Writes in these entries may be lost.`, true)
  if (decision.uncheckedDead.length > 0) risks.push(deadUncheckedRisk(decision.uncheckedDead))
  const unread = [
    ...decision.excluded.flatMap(({target: {server}}) =>
      server?.reached === true && server.end === undefined ? [server.host] : [],
    ),
    ...decision.unreadOthers.map(({host}) => host),
  ]
  if (unread.length > 0) risks.push(unreadLogRisk(unread))
  if (parts.hostNames.length > 0)
    add(
      'HOST_NAMES',
      `peers.json would contain host names (${listNames(parts.hostNames)}), but the servers expect IP addresses.`,
      true,
    )
  const count = voters(after).length
  if (count < 3)
    add(
      'NO_FAULT_TOLERANCE',
      count === 1
        ? '1 voter remains. Losing it loses the quorum.'
        : `${count} voters remain. Losing one loses the quorum.`,
      false,
    )
  return risks
}

/** What quorate checked when it made the plan. `apply` checks it again. */
export function recoveryChecks(parts: {
  readonly decision: RecoveryDecision
  readonly dialect: 'live-list' | 'list' | 'objects'
  readonly survivors: readonly RecoveryServer[]
}): readonly string[] {
  const {decision, survivors} = parts
  const checks: string[] = []
  const {configuration, agreed, doubt} = decision.before
  const index = configuration.index === undefined ? '' : ` (index ${configuration.index})`
  if (!agreed) checks.push(`peer set: ${doubt}`)
  else if (decision.before.allLeft === true)
    checks.push('every peers.json is empty; the logs name the servers that left, and each still has its log')
  else checks.push(`the servers agree on the peer set${index}`)
  checks.push(decision.strategy.why)
  if (parts.dialect === 'live-list') checks.push('Consul up to 0.6 keeps its peer set in peers.json')
  else {
    const withInfo = survivors.filter(server => valueOf(server.server.observed.peersInfo) === true).length
    checks.push(
      withInfo === survivors.length
        ? 'raft/peers.info exists (without it, the server deletes peers.json unread)'
        : 'raft/peers.info is missing on a server; the plan creates it first (without it, the server deletes peers.json unread)',
    )
    checks.push(
      parts.dialect === 'objects'
        ? 'Raft protocol 3: peers.json lists id, address and non_voter'
        : 'Raft protocol below 3: peers.json lists addresses',
    )
  }
  const leaving = survivors.filter(
    server => valueOf(server.server.observed.config)?.leaveOnTerminate === true,
  )
  checks.push(
    leaving.length === 0
      ? 'stopping a server does not make it leave the cluster'
      : `leave_on_terminate is set on ${listNames(leaving.map(server => server.host.host))}, so quorate sends SIGKILL instead of SIGTERM`,
  )
  const withFile = survivors.filter(
    server => !isAbsent(server.server.observed.peersFile) && parts.dialect !== 'live-list',
  )
  const found = withFile.filter(server => server.server.observed.peersFile.kind === 'read')
  if (found.length > 0)
    checks.push(
      `${listNames(found.map(server => server.host.host))} already ${found.length === 1 ? 'has' : 'have'} a peers.json; quorate backs it up, then replaces it`,
    )
  const moved = survivors.filter(
    server => server.server.peer !== undefined && String(server.server.peer.address) !== server.host.address,
  )
  for (const survivor of moved)
    checks.push(
      `the address of ${survivor.host.host} changes from ${survivor.server.peer?.address ?? '?'} to ${survivor.host.address}`,
    )
  return checks
}
