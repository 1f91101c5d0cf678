import type {Configuration, Server} from '../../common/configuration.js'
import {sameServers} from '../../common/configuration.js'
import {isAbsent, valueOf} from '../../common/reading.js'
import type {CheckInput, CheckedServer} from './expectation.js'
import {isPlannedSet, pendingOrWrong} from './expectation.js'
import type {Check} from './verification.js'

const result = (name: string, {host}: CheckedServer, state: Check['state'], text: string): Check => ({
  name,
  host: host.host,
  state,
  text,
})

const peersText = ({servers}: Configuration): string =>
  servers.map(({address}) => address).join(', ') || 'empty'

/** The checks of a single server. */
export function checkServer(input: CheckInput, server: CheckedServer): readonly Check[] {
  return [
    checkUp(input, server),
    checkPeersFile(input, server),
    checkPeerSet(input, server),
    checkOwnId(server),
    checkPeerCount(input, server),
    checkBootstrap(server),
    checkUnblocked(input, server),
  ].filter(check => check !== undefined)
}

function checkUp(input: CheckInput, server: CheckedServer): Check {
  const processes = valueOf(server.observed.processes)
  if (server.state.namedLeader !== undefined) return result('up', server, 'ok', 'it runs and answers')
  if (processes === undefined) return result('up', server, 'pending', 'the host does not answer')
  if (processes.length > 0) return result('up', server, 'pending', 'it runs but does not answer yet')
  return result('up', server, pendingOrWrong(input), 'it does not run')
}

/**
 * The server must have applied peers.json. If the file is gone but the old peer set is still there, the server deleted it
 * unread, as Consul and Nomad do without peers.info (`setupRaft`). Time does not fix that.
 */
function checkPeersFile(input: CheckInput, server: CheckedServer): Check | undefined {
  const {expectation} = input
  if (!expectation.files.has(server.host.host)) return undefined
  if (server.state.legacy) return checkLegacyPeersFile(input, server)
  const {peersFile} = server.observed
  const name = 'peers.json'
  if (peersFile.kind === 'read')
    return result(name, server, pendingOrWrong(input), 'peers.json is still there, so it was not applied')
  if (!isAbsent(peersFile))
    return result(name, server, 'pending', 'it is unknown whether peers.json was applied')
  const {configuration} = server.state.current
  if (configuration === undefined)
    return result(name, server, 'pending', 'peers.json is gone, but the peer set was not read')
  const isPlanned = isPlannedSet(configuration, expectation)
  if (!isPlanned && sameServers(configuration, expectation.plan.before))
    return result(
      name,
      server,
      'wrong',
      `it deleted peers.json unread, and its peer set is still ${peersText(configuration)}`,
    )
  return result(name, server, 'ok', 'peers.json was applied')
}

/** Consul up to 0.6 keeps its peer set in peers.json, so the file must stay as it was written. */
function checkLegacyPeersFile(input: CheckInput, server: CheckedServer): Check {
  const name = 'peers.json'
  const {peersFile} = server.observed
  const file = valueOf(peersFile)
  if (file === undefined)
    return isAbsent(peersFile)
      ? result(name, server, 'wrong', 'its peers.json is missing')
      : result(name, server, 'pending', 'its peers.json was not read')
  const listed = new Set(file.servers.map(({address}) => address))
  const planned = input.expectation.servers.map(({address}) => String(address))
  const isPlanned = listed.size === planned.length && planned.every(address => listed.has(address))
  return isPlanned
    ? result(name, server, 'ok', 'its peers.json is as planned')
    : result(
        name,
        server,
        pendingOrWrong(input),
        `its peers.json has ${[...listed].join(', ') || 'no servers'}`,
      )
}

function checkPeerSet(input: CheckInput, server: CheckedServer): Check {
  const {configuration} = server.state.current
  const name = 'peer set'
  if (configuration === undefined) return result(name, server, 'pending', 'its peer set was not read')
  if (isPlannedSet(configuration, input.expectation))
    return result(
      name,
      server,
      'ok',
      `it has the planned peer set of ${configuration.servers.length} servers`,
    )
  return result(
    name,
    server,
    pendingOrWrong(input),
    `its peer set is ${peersText(configuration)}, which is not the planned one`,
  )
}

/**
 * hashicorp/raft accepts a peer set with a wrong ID for the server without an error. The server then never starts an
 * election (`not part of stable configuration`).
 */
function checkOwnId(server: CheckedServer): Check | undefined {
  const {host} = server
  const {configuration} = server.state.current
  if (configuration === undefined || server.state.legacy) return undefined
  const {nodeId} = server.state
  if (nodeId === undefined) return undefined
  const peer = configuration.servers.find(({address}) => address === host.address)
  if (peer === undefined || peer.id === nodeId || String(peer.id) === String(peer.address))
    return result('own ID', server, 'ok', 'its peer set has its own ID')
  return result(
    'own ID',
    server,
    'wrong',
    `its ID is ${nodeId}, but its peer set has ${peer.id}, so it never starts an election`,
  )
}

function checkPeerCount(input: CheckInput, server: CheckedServer): Check | undefined {
  const raft = valueOf(server.observed.api.self)?.raft
  if (raft === undefined) return undefined
  const {servers, absent} = input.expectation
  const isOther = ({suffrage, id, address}: Server): boolean =>
    suffrage === 'voter' && id !== server.host.id && address !== server.host.address
  const planned = servers.filter(isOther).length
  if (raft.numPeers <= planned && raft.numPeers >= planned - absent.filter(isOther).length)
    return result('peer count', server, 'ok', `other voters that it counts: ${raft.numPeers}`)
  return result(
    'peer count',
    server,
    pendingOrWrong(input),
    `other voters that it counts: ${raft.numPeers}, planned: ${planned}`,
  )
}

/** Up to Consul 0.6, a server with a bootstrap setting elects itself alone at a later start, whatever data it has. */
function checkBootstrap(server: CheckedServer): Check | undefined {
  const config = valueOf(server.observed.config)
  if (config === undefined || !server.state.legacy) return undefined
  if (config.bootstrap === true || config.bootstrapExpect === 1)
    return result(
      'bootstrap',
      server,
      'wrong',
      `it still has a bootstrap setting (${config.bootstrapSource ?? 'config'})`,
    )
  return result('bootstrap', server, 'ok', 'it has no bootstrap setting')
}

function checkUnblocked(input: CheckInput, server: CheckedServer): Check | undefined {
  const service = valueOf(server.observed.service)
  if (service === undefined) return undefined
  const isBlocked = valueOf(server.observed.traces)?.some(({kind}) => kind === 'block') === true
  const wasMasked = server.host.service?.masked ?? false
  if (!isBlocked && (!service.masked || wasMasked))
    return result('service manager', server, 'ok', 'its service manager can start it')
  return result('service manager', server, pendingOrWrong(input), 'it is still blocked from starting')
}
