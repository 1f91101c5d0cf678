import type {Configuration} from '../../common/configuration.js'
import {logEndText} from '../../common/ids.js'
import {valueOf} from '../../common/reading.js'
import type {ShownCommand} from '../../common/hint.js'
import {listNames, shellCommand} from '../../common/text.js'
import {formatHostPort} from '../../formats/address.js'
import {relateLogs} from '../cluster/lineages.js'
import type {ServerState} from '../cluster/server-state.js'
import type {QuorumSide} from '../cluster/quorum-side.js'
import type {Side} from '../cluster/sides.js'
import {assemblePlan} from './assemble.js'
import type {PlanContext, PlanRequest} from './context.js'
import {productOf} from '../cluster/product-of.js'
import {checkFenceable, checkManageable, checkUnmasked, planHost} from './hosts.js'
import type {Phase, PlanResult, SaferOption} from './plan.js'
import type {PlannerServer} from './planner-cluster.js'
import {hostPart, withOnlyPeers} from './planner-cluster.js'
import {checkRejoin} from './recovery-peers-json.js'
import type {RecoveryServer} from './recovery-phases.js'
import {reasonForSigkill, rejoinPhases} from './recovery-phases.js'
import type {Refusal} from './select.js'
import {isRefusal, refuse, selectLog} from './select.js'
import {LEADER_WITHIN_MS} from './start-steps.js'
import {
  PhaseList,
  awaitStep,
  fencePhase,
  lockPhase,
  stopPhases,
  stoppedConditions,
  unlockPhase,
} from './steps.js'

const sideText = ({leader, servers}: Side): string => {
  const end = leader.end === undefined ? '' : `, last entry ${logEndText(leader.end)}`
  return `${listNames(servers.map(({host}) => host))} (leader ${leader.host}${end})`
}

/** Refuses to choose between two clusters, and names the command for each choice. The one with a quorum all along is first. */
function refuseToChoose(sides: readonly Side[]): Refusal {
  return refuse(
    'TWO_CLUSTERS',
    `There are ${sides.length} clusters, and each accepts writes that the others do not have: ${sides.map(sideText).join('; ')}.`,
    sides.map(({leader, servers, hadQuorum}) => ({
      why: `Keep ${listNames(servers.map(({host}) => host))}${hadQuorum ? ', which had a quorum all along' : ''}. The other servers join again without their data`,
      run: ['peers', 'fix', '--lineage', leader.host],
    })),
  )
}

/**
 * Plans to keep one of several clusters. The servers of the others are stopped and fenced, which keeps their data, and join
 * the cluster that is kept one at a time. That cluster serves all the time.
 */
export function planKeepSide(request: PlanRequest): PlanResult {
  const {cluster, intent} = request
  const {sides} = cluster.state
  if (intent.lineage === undefined) return refuseToChoose(sides)
  const chosen = selectLog(cluster, intent.lineage)
  if (isRefusal(chosen)) return chosen
  const side = sides.find(({servers}) => servers.some(state => state === chosen.server?.state))
  if (side === undefined) return refuseToChoose(sides)
  const lostSides = sides.filter(other => other !== side)
  return planToKeep(
    request,
    side,
    lostSides,
    `there are ${sides.length} clusters, and you keep the one of ${side.leader.host}`,
  )
}

/** The command that keeps the data of the quorum. */
export const keepQuorumHint = ({side, others}: QuorumSide) => ({
  why: `Keep the data of ${namesOf(side.servers)}. ${namesOf(others)} ${others.length === 1 ? 'joins' : 'join'} again without data`,
  run: ['peers', 'fix', '--lineage', side.leader.host],
})

const namesOf = (servers: readonly ServerState[]): string => listNames(servers.map(({host}) => host))

/** Like `planKeepSide`, if there is one leader and only one side can go on alone. */
export function planKeepQuorum(request: PlanRequest, found: QuorumSide): PlanResult {
  const {cluster, intent} = request
  const {side, others} = found
  const chosen = intent.lineage === undefined ? undefined : selectLog(cluster, intent.lineage)
  if (chosen !== undefined && isRefusal(chosen)) return chosen
  const reason = `the data of ${namesOf(others)} differs from that of ${namesOf(side.servers)}`
  if (!side.servers.some(state => state === chosen?.server?.state))
    return refuse('TWO_CLUSTERS', `The servers cannot be one cluster: ${reason}.`, [keepQuorumHint(found)])
  return planToKeep(
    request,
    side,
    others.map(server => ({leader: server, servers: [server]})),
    reason,
  )
}

/** Once its leader is stable, a new server gets its vote, unless its settings forbid that. */
function withPromotions({servers}: Configuration, running: readonly PlannerServer[]): Configuration {
  const promoted = running.filter(
    ({observed: {config}}) => config.kind === 'read' && config.value.nonVoter !== true,
  )
  return {
    servers: servers.map(server =>
      promoted.some(({peer}) => peer?.id === server.id) ? {...server, suffrage: 'voter'} : server,
    ),
  }
}

type LostSide = Pick<Side, 'leader' | 'servers'>

function planToKeep(
  request: PlanRequest,
  side: Side,
  lostSides: readonly LostSide[],
  reason: string,
): PlanResult {
  const {cluster, context} = request
  const scoped = withOnlyPeers(cluster, side.peerSet.servers)
  const inSide = (of: Side): readonly PlannerServer[] =>
    scoped.servers.filter(({state}) => of.servers.includes(state))
  const keptServers = inSide(side)
  const otherSides = lostSides.flatMap(({servers}) => servers)
  // A stopped server of another side would bring its data along when it starts.
  const isApart = ({state, reached, empty, peer}: PlannerServer): boolean =>
    reached &&
    !empty &&
    (peer === undefined || !['same', 'diverged'].includes(relateLogs(side.leader, state).kind))
  const others = scoped.servers.filter(
    server => !keptServers.includes(server) && (otherSides.includes(server.state) || isApart(server)),
  )
  for (const server of others) {
    const refusal =
      checkManageable(server) ?? checkUnmasked(server) ?? checkFenceable(server) ?? checkRejoin(server)
    if (refusal !== undefined) return refusal
  }
  const leaderFirst = [...keptServers].sort(
    (a, b) => Number(b.state === side.leader) - Number(a.state === side.leader),
  )
  const kept: RecoveryServer[] = leaderFirst.map(server => ({
    server,
    host: planHost(scoped, server, 'unchanged'),
  }))
  const rejoining: RecoveryServer[] = others.map(server => ({
    server,
    host: planHost(scoped, server, 'excluded', {rejoins: true}),
  }))
  const names = listNames(others.map(({host}) => host))
  const staying = withPromotions(side.peerSet, keptServers)
  const after: Configuration = {
    servers: [
      ...staying.servers,
      ...others.flatMap(({id, address}) =>
        id === undefined || address === undefined || side.peerSet.servers.some(peer => peer.id === id)
          ? []
          : [{id, address, suffrage: 'voter' as const}],
      ),
    ],
  }
  const lost = `Writes that only ${names} accepted are not in the cluster anymore. Their raft directories are kept on the hosts.`
  const plan = assemblePlan(request, {
    method: 'keep-side',
    reason,
    before: side.peerSet,
    after,
    data: {
      kept: {all: false, upTo: side.leader.end, why: `The data of ${side.leader.host} is kept.`},
      added: undefined,
      lost: 'unknown',
      sentences: [`The data of ${side.leader.host} is kept.`, lost],
    },
    hosts: [...kept, ...rejoining].map(({host}) => host),
    risks: [{code: 'DIVERGED_LOGS', text: lost, mustAccept: true}],
    checks: [`the servers that stay are a quorum of their peer set: ${namesOf(side.servers)}`],
    phases: id =>
      keepSidePhases({plan: id, survivors: kept, excluded: rejoining, configuration: staying}, context),
  })
  return {kind: 'plan', plan, saferOptions: lostSides.map(exportOption)}
}

/**
 * The command that saves the keys that a server itself has, in a file that `kv import` reads. If its API listens only on
 * loopback, which is the default, the command runs on its host.
 */
export function exportCommand({observed, raftAddress}: ServerState): ShownCommand {
  const {ports, program} = productOf(observed)
  const port = valueOf(observed.config)?.ports.http ?? ports.http
  const access = valueOf(observed.reached)
  const listening = (valueOf(observed.sockets) ?? []).filter(
    socket => socket.protocol === 'tcp' && socket.port === port,
  )
  const isLocal = listening.length > 0 && listening.every(({address}) => /^(127\.|::1$)/.test(address))
  if (isLocal && access !== undefined && access.transport !== 'local') {
    const target = `${access.user}@${observed.address}`
    return {shell: shellCommand(['ssh', target, program.name, 'kv', 'export', '-stale'])}
  }
  const address = formatHostPort(hostPart(String(raftAddress ?? observed.address)), port)
  return {run: ['kv', 'export', '--stale', '--http-addr', address]}
}

const exportOption = ({leader, servers}: LostSide): SaferOption => ({
  title: `save the keys of ${listNames(servers.map(({host}) => host))} in a file first`,
  risk: 'nothing',
  commands: [exportCommand(leader)],
})

function keepSidePhases(shape: Parameters<typeof rejoinPhases>[1], context: PlanContext): readonly Phase[] {
  const list = new PhaseList()
  const lost = shape.excluded.map(({host}) => host)
  const [leader] = shape.survivors
  const locked = leader === undefined ? lost : [leader.host, ...lost]
  lockPhase(list, locked)
  stopPhases(list, lost, host =>
    reasonForSigkill(shape.excluded.find(server => server.host === host)?.server),
  )
  fencePhase(list, lost, stoppedConditions(lost, []), shape.plan)
  // A server without data must not take part in their election (S31)
  const hosts = shape.survivors.map(({host}) => host.host)
  if (leader?.server.state.role !== 'leader')
    list.add('verify', [awaitStep('', {is: 'leader', hosts}, LEADER_WITHIN_MS)])
  rejoinPhases(list, shape, context)
  unlockPhase(list, locked)
  return list.phases
}
