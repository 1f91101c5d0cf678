import type {Configuration} from '../../common/configuration.js'
import {voters} from '../../common/configuration.js'
import {hasQuorum} from '../../common/quorum.js'
import {valueOf} from '../../common/reading.js'
import {compareNames, listNames} from '../../common/text.js'
import type {PlanHost} from '../../hosts/actions/plan-host.js'
import {SERVICE_MANAGERS} from '../../hosts/services/registry.js'
import {productFor, unsupportedText} from '../../products/registry.js'
import type {FleetObservation} from '../observe/observation.js'
import {assemblePlan} from './assemble.js'
import type {PlanContext} from './context.js'
import {nothingLost} from './data-statement.js'
import {checkManageable, checkUnmasked, planHost} from './hosts.js'
import {refuseWithoutLeader} from './no-leader.js'
import {breaksQuorum, upOf, upVoterIds} from './online.js'
import {checkStoresKept} from './stores-kept.js'
import {believedSet} from './peer-sets.js'
import type {Action, OpenRisk, Phase, PlanResult} from './plan.js'
import type {PlannerCluster, PlannerServer} from './planner-cluster.js'
import {
  findServer,
  leaderName,
  leads,
  plannerClusterOf,
  votersUp,
  serverNearLeader,
} from './planner-cluster.js'
import {reasonForSigkill} from './recovery-phases.js'
import {intentOfCommand} from './repeat-choices.js'
import type {Refusal} from './select.js'
import {isRefusal, refuse, selectAll, targetName} from './select.js'
import {BEHIND_MAX, CAUGHT_UP_WITHIN_MS, VERIFIED_WITHIN_MS} from './start-steps.js'
import {PhaseList, awaitStep, lockPhase, startSteps, stopPhases, unlockPhase} from './steps.js'

/** What an upgrade changes on a host while its server is stopped. */
export type Upgrade =
  /** Replace the program of the server by a file of this machine. */
  | {readonly kind: 'program'; readonly file: string; readonly sha256: string}
  /** Run a command as root, such as one of the package manager. */
  | {readonly kind: 'command'; readonly command: string}

/** A server reads its whole log store before it answers. */
const BACK_WITHIN_MS = 180_000
/** Autopilot gives a server its vote after it was stable for 10 s, by default. */
const VOTES_WITHIN_MS = 180_000

/**
 * Plans to restart servers one at a time, the leader last. The next one stops only when the one before follows the leader again
 * and has caught up. With an upgrade, each server starts with its new program. Without names, all servers restart.
 */
export function planRestart(
  fleet: FleetObservation,
  {servers: words, upgrade}: {readonly servers: readonly string[]; readonly upgrade?: Upgrade | undefined},
  context: PlanContext,
): PlanResult {
  const unsupported = unsupportedText(fleet.product)
  if (unsupported !== undefined) return refuse('UNSUPPORTED_PRODUCT', unsupported)
  const cluster = plannerClusterOf(fleet)
  const via = serverNearLeader(cluster)
  if (via === undefined) return refuseWithoutLeader(cluster.leader, 'restart servers one at a time')
  const before = believedSet(via)
  if (before === undefined) return refuse('PEER_SET_UNKNOWN', `The peer set of ${via.host} was not read.`)
  const upIds = upVoterIds(cluster, before)
  const restarting = findRestarting(cluster, before, words)
  if (isRefusal(restarting)) return restarting
  const refusal =
    restarting.map(server => checkServer(server, fleet, upgrade)).find(found => found !== undefined) ??
    // With three voters, the others keep a leader and send the data again
    (voters(before).length <= 2 ? checkStoresKept(cluster) : undefined) ??
    checkQuorumKept(cluster, before, restarting, upIds)
  if (refusal !== undefined) return refusal

  const place = (server: PlannerServer): number =>
    leads(cluster, server) ? 2 : upIds.has(String(server.peer?.id)) ? 1 : 0
  const inOrder = [...restarting].sort((a, b) => place(a) - place(b) || compareNames(a.host, b.host))
  // The leader counts for the quorum even if quorate does not reach it, but then it cannot be asked.
  const up = votersUp(cluster, before).filter(({reached}) => reached)
  const hosts = [...new Set([...inOrder, ...up])].map(server => planHost(cluster, server, 'unchanged'))
  const restarts = inOrder.flatMap((server): readonly Restart[] => {
    const host = hosts.find(({host}) => host === server.host)
    return host === undefined ? [] : [{host, server, leads: leads(cluster, server) && up.length > 1}]
  })
  const stops = voters(before).length <= 2
  const plan = assemblePlan(
    {cluster, intent: intentOfCommand([]), context},
    {
      method: 'restart',
      reason: `there is a leader (${leaderName(cluster)}), and the others keep the quorum`,
      before,
      after: before,
      data: nothingLost(
        `Nothing is lost: every server keeps its data${stops ? '' : ', and the others keep serving'}.`,
      ),
      hosts,
      risks: stops ? [pauseRisk(before)] : [],
      checks: [
        stops
          ? 'all voters are up'
          : 'without the server that restarts, the voters that are up are always a quorum',
      ],
      phases: id => restartPhases(restarts, up, upgrade, id),
    },
  )
  return {kind: 'plan', plan, saferOptions: []}
}

/** The servers to restart, each in the peer set and reached. */
function findRestarting(
  cluster: PlannerCluster,
  before: Configuration,
  words: readonly string[],
): readonly PlannerServer[] | Refusal {
  const targets =
    words.length === 0
      ? before.servers.map(peer => ({peer, server: findServer(cluster, peer)}))
      : selectAll(cluster, words)
  if (isRefusal(targets)) return targets
  const outside = targets.find(({peer}) => !before.servers.some(({id}) => id === peer?.id))
  if (outside !== undefined)
    return refuse('UNKNOWN_SERVER', `${targetName(outside)} is not in the peer set.`, [
      {why: 'List the servers', run: ['peers', 'list']},
    ])
  const unreached = targets.filter(({server}) => server?.reached !== true)
  if (unreached.length > 0) {
    const names = listNames(unreached.map(targetName))
    return refuse(
      'UNKNOWN_FACT',
      `${names} ${unreached.length === 1 ? 'was' : 'were'} not reached, so quorate cannot restart ${unreached.length === 1 ? 'it' : 'them'}.`,
      words.length === 0 ? [{why: 'To restart some of the servers, name them'}] : [],
    )
  }
  return targets.flatMap(({server}) => server ?? [])
}

function checkServer(
  server: PlannerServer,
  fleet: FleetObservation,
  upgrade: Upgrade | undefined,
): Refusal | undefined {
  const unmanageable = checkManageable(server) ?? checkUnmasked(server)
  return unmanageable ?? (upgrade?.kind === 'program' ? checkProgram(server, fleet) : undefined)
}

/** Refuses to replace a program that other software on the host may use, or that belongs to an image. */
function checkProgram({host, observed}: PlannerServer, fleet: FleetObservation): Refusal | undefined {
  const process = valueOf(observed.processes)?.[0]
  const service = valueOf(observed.service)
  const isContainer = service !== undefined && SERVICE_MANAGERS[service.manager].isContainer === true
  const {name} = productFor(fleet.product).program
  const withCommand = {
    why: 'Give the command that installs the new version',
    run: ['upgrade', host, '--with', 'COMMAND'],
  }
  if (isContainer || process?.ownNetwork === true)
    return refuse(
      'CANNOT_REPLACE',
      `The server on ${host} runs in a container, so its program belongs to an image.`,
    )
  if (process?.executable === undefined)
    return refuse(
      'UNKNOWN_FACT',
      `quorate does not know the program of the server on ${host}, because it does not run.`,
      [withCommand],
    )
  const file = process.executable.slice(process.executable.lastIndexOf('/') + 1)
  if (file.startsWith(name)) return undefined
  return refuse(
    'CANNOT_REPLACE',
    `The server on ${host} runs with ${process.executable}, and quorate replaces only a program named ${name}.`,
    [withCommand],
  )
}

/**
 * Refuses if the voters that stay up would be no quorum while a server restarts. One or two voters cannot avoid that, so it is
 * only a risk if all of them are up.
 */
function checkQuorumKept(
  cluster: PlannerCluster,
  before: Configuration,
  restarting: readonly PlannerServer[],
  upIds: ReadonlySet<string>,
): Refusal | undefined {
  const all = voters(before)
  for (const {host, peer} of restarting) {
    const others = all.filter(({id}) => id !== peer?.id)
    const othersUp = others.filter(({id}) => upIds.has(String(id)))
    const isVoter = others.length < all.length
    if (
      !isVoter ||
      hasQuorum(all.length, othersUp.length) ||
      (all.length <= 2 && othersUp.length === others.length)
    )
      continue
    const down = others.filter(server => !othersUp.includes(server))
    return breaksQuorum(cluster, `Restarting ${host}`, down, `with ${host} stopped, ${upOf(othersUp, all)}`)
  }
  return undefined
}

const pauseRisk = (before: Configuration): OpenRisk => ({
  code: 'NO_FAULT_TOLERANCE',
  text: `${voters(before).length === 1 ? 'There is only one voter' : 'Both voters are needed'}, so writes stop while a server restarts, usually for 10 to 20 s.`,
  mustAccept: false,
})

/** A server that restarts. */
interface Restart {
  readonly host: PlanHost
  readonly server: PlannerServer
  /** Whether it must transfer leadership first. */
  readonly leads: boolean
}

/** Where the new program waits until its server is stopped, and where the old one is kept. */
export const programPaths = (
  program: string,
  plan: string,
): {readonly next: string; readonly old: string} => ({
  next: `${program}.quorate-${plan}`,
  old: `${program}.before-${plan}`,
})

function restartPhases(
  restarts: readonly Restart[],
  up: readonly PlannerServer[],
  upgrade: Upgrade | undefined,
  plan: string,
): readonly Phase[] {
  const list = new PhaseList()
  const hosts = restarts.map(({host}) => host)
  lockPhase(list, hosts)
  if (upgrade?.kind === 'program')
    // A program that does not run there is found before any server stops.
    list.add(
      'write',
      hosts.flatMap(({host, executable: program}) => {
        if (program === undefined) return []
        const {file: from, sha256} = upgrade
        const action = {
          do: 'copy-program',
          from,
          sha256,
          program,
          to: programPaths(program, plan).next,
        } as const
        return [{host, action, undo: undefined}]
      }),
    )
  const change = ({executable: program}: PlanHost): Action | undefined => {
    if (upgrade?.kind === 'command') return {do: 'run-command', command: upgrade.command}
    if (upgrade === undefined || program === undefined) return undefined
    const {next, old} = programPaths(program, plan)
    return {do: 'replace-program', program, by: next, keep: old}
  }
  for (const restart of restarts)
    restartOne(
      list,
      restart,
      up.map(({host}) => host),
      change(restart.host),
    )
  list.add('verify', [awaitStep('', {is: 'verified'}, VERIFIED_WITHIN_MS)])
  unlockPhase(list, hosts)
  return list.phases
}

/** Stops a server, changes its host, starts it, and waits until it takes part again. `up` are the hosts of the voters. */
export function restartOne(
  list: PhaseList,
  {host, server, leads}: Restart,
  up: readonly string[],
  change: Action | undefined,
): void {
  const others = up.filter(name => name !== host.host)
  if (leads) list.add('change', [{host: host.host, action: {do: 'transfer-leader'}, undo: undefined}])
  stopPhases(list, [host], () => reasonForSigkill(server))
  if (change !== undefined)
    list.add('change', [
      {
        host: host.host,
        action: change,
        requires: [{is: 'stopped', hosts: [host.host]}],
        undo: change.do === 'replace-program' ? 'put the old program back' : undefined,
      },
    ])
  list.add('start', startSteps(host, []))
  list.add('verify', [awaitStep('', {is: 'leader', hosts: [...others, host.host]}, BACK_WITHIN_MS)])
  const [other] = others
  if (other !== undefined)
    list.add('verify', [
      awaitStep(
        host.host,
        {is: 'caught-up', host: host.host, leader: other, behind: BEHIND_MAX, snapshotMs: undefined},
        CAUGHT_UP_WITHIN_MS,
      ),
      // A leader can take the vote of a server that was away for long, and gives it back later.
      ...(server.peer?.suffrage === 'voter' && !server.legacy
        ? [awaitStep(host.host, {is: 'peer', host: other, server: server.peer, voter: true}, VOTES_WITHIN_MS)]
        : []),
    ])
}
