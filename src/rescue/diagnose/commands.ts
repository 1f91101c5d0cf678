import type {ShownCommand} from '../../common/hint.js'
import {shellCommand, shellQuote} from '../../common/text.js'
import type {ServerObservation, Trace} from '../observe/observation.js'
import {SERVICE_MANAGERS} from '../../hosts/services/registry.js'
import {valueOf} from '../../common/reading.js'
import type {ClusterState} from '../cluster/cluster-state.js'
import {leavesOnStop} from '../cluster/leave-on-stop.js'
import {canRunTogether} from '../cluster/lineages.js'
import type {ServerState} from '../cluster/server-state.js'
import {findUnseenServers} from '../cluster/unseen-servers.js'
import {canEmptyVotersMislead, mayBeOutvoted} from '../cluster/empty-voters.js'
import {hasDeletedStore} from '../cluster/deleted-store.js'

/** A command that runs `argv` as root on the host of a server, with the login that quorate used. */
export function onHost(server: ServerObservation, ...argv: readonly string[]): ShownCommand {
  const access = valueOf(server.reached)
  const asRoot = access?.root === 'root' ? argv : ['sudo', ...argv]
  if (access?.transport === 'local') return {shell: shellCommand(asRoot)}
  const target = access === undefined ? server.address : `${access.user}@${server.address}`
  // The remote shell splits the line again, so each argument is also quoted for that shell.
  return {shell: shellCommand(['ssh', target, ...asRoot.map(shellQuote)])}
}

/**
 * Whether stopped servers can start beside the voters that are up or can start. Otherwise one leader can get servers with
 * different data, and no server reports an error (S17). Under a leader, only its own log counts: the others stay stopped.
 */
export function isStartSafe(
  {leader, voters, servers, peerSet}: ClusterState,
  ...stopped: readonly ServerState[]
): boolean {
  // A follower also shows the log of a leader that quorate does not reach.
  const serving = voters.filter(({status, server}) =>
    leader.exists === 'yes'
      ? status === 'up' || server?.namedLeader === leader.address
      : status === 'up' || status === 'startable',
  )
  const together = new Set([...serving.flatMap(({server}) => server ?? []), ...stopped])
  const before = peerSet?.configuration ?? {servers: []}
  if (leader.exists !== 'yes' && findUnseenServers(servers, [...together], before).length > 0) return false
  if (leader.exists !== 'yes' && canEmptyVotersMislead(servers, [...together], before)) return false
  if ([...together].some(server => mayBeOutvoted(server, servers))) return false
  return canRunTogether([...together], leader.exists === 'yes' ? [] : servers) === 'yes'
}

/** The commands that start a server by its service manager. There are none if the manager is unknown. */
export function startCommands(server: ServerObservation): readonly ShownCommand[] {
  const service = valueOf(server.service)
  if (service === undefined) return []
  return SERVICE_MANAGERS[service.manager].startCommands(service, (...argv) => onHost(server, ...argv))
}

/** The commands that remove a block, which a plan left on the host of a server. */
export function unblockCommands(server: ServerObservation, {path, text}: Trace): readonly ShownCommand[] {
  const service = valueOf(server.service)
  const run = (...argv: readonly string[]): ShownCommand => onHost(server, ...argv)
  const commands =
    service && SERVICE_MANAGERS[service.manager].unblockCommands?.(service, {file: path, text}, run)
  return commands ?? [run('rm', path)]
}

/**
 * The commands that stop a server by its service manager. There are none if such a stop makes the server leave the
 * cluster, or if its settings were not read and so do not rule that out. There are none either if a stop loses its data.
 */
export function stopCommands(server: ServerState): readonly ShownCommand[] {
  const service = valueOf(server.observed.service)
  if (service === undefined || leavesOnStop(server) !== 'no' || hasDeletedStore(server)) return []
  return SERVICE_MANAGERS[service.manager].stopCommands(service, (...argv) =>
    onHost(server.observed, ...argv),
  )
}

/** The commands that stop a server and start it again. There are none if there is no safe command to stop it. */
export function restartCommands(server: ServerState): readonly ShownCommand[] {
  const stop = stopCommands(server)
  return stop.length === 0 ? [] : [...stop, ...startCommands(server.observed)]
}
