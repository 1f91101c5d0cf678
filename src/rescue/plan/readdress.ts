import {isIpAddress, parseHostPort} from '../../formats/address.js'
import {canonicalIp, isSameAddress} from '../../formats/address-bytes.js'
import type {Server} from '../../common/configuration.js'
import {serverAddress} from '../../common/ids.js'
import {buildClusterState} from '../cluster/cluster-state.js'
import {findLostAddresses, findUnusedAddresses} from '../cluster/moved-peers.js'
import type {FleetObservation} from '../observe/observation.js'
import type {PeersFixIntent, PlanResult} from './plan.js'
import type {PlanRequest} from './context.js'
import {planRecovery} from './recovery.js'
import {intentOfCommand} from './repeat-choices.js'
import type {Refusal, Target} from './select.js'
import {isRefusal, refuse, select, targetName} from './select.js'
import {productFor} from '../../products/registry.js'
import type {NewAddress, PlannerCluster} from './planner-cluster.js'
import {findServer, hostPart, joinAddress, withNewAddresses} from './planner-cluster.js'

/**
 * What `quorate readdress` asks for: the new address of every server that moved. Undefined if none has moved, or if a new
 * address is unknown.
 */
export function readdressIntent(fleet: FleetObservation): PeersFixIntent | undefined {
  const cluster = buildClusterState(fleet)
  const moved = [...findLostAddresses(cluster), ...findUnusedAddresses(cluster)]
  const readdress = moved.flatMap(({peer, server: {raftAddress}}) =>
    raftAddress === undefined || isSameAddress(raftAddress, peer.address)
      ? []
      : [{from: String(peer.address), to: String(raftAddress)}],
  )
  if (readdress.length === 0 || readdress.length < moved.length) return undefined
  return {...intentOfCommand([]), readdress}
}

/**
 * Plans new addresses for servers that kept their data. No server is added or removed, and IDs and votes stay the same.
 * Every server of the peer set takes part, so nothing is lost, and the plan needs less consent than a recovery.
 */
export function planReaddress(request: PlanRequest): PlanResult {
  const {cluster, intent} = request
  const moved = new Map<string, Server['address']>()
  const moves = new Map<string, NewAddress>()
  for (const {from, to} of intent.readdress) {
    const old = entryOf(cluster, from)
    if (isRefusal(old)) return old
    if (old.peer === undefined)
      return refuse('UNKNOWN_SERVER', `${targetName(old)} is not in the peer set.`, [
        {why: 'List the servers', run: ['peers', 'list']},
      ])
    const target = select(cluster, to)
    const server = isRefusal(target) ? undefined : target.server
    const address = newAddress(cluster, to, old.peer)
    if (address === undefined)
      return refuse('UNKNOWN_SERVER', `'${to.slice(0, 80)}' is not an address. Use HOST or HOST:PORT.`)
    const former = findServer(cluster, old.peer)
    const hasAddress = former?.state.ownAddresses?.has(canonicalIp(hostPart(address)))
    const holder = hasAddress === true ? former : (server ?? (hasAddress === false ? undefined : former))
    if (holder === undefined || !holder.reached)
      return refuse('UNKNOWN_FACT', `No host that was reached has the address ${to.slice(0, 80)}.`, [
        {why: 'Name the host that has this address, so that quorate can read its data'},
      ])
    moved.set(String(old.peer.id), address)
    moves.set(holder.host, {peerId: String(old.peer.id), address})
  }
  const names = intent.readdress.map(({from, to}) => `${from} to ${to}`).join(', ')
  const result = planRecovery(
    {...request, cluster: withNewAddresses(cluster, moves)},
    {
      why: `addresses changed (${names}) and there is no leader that could change the peer set`,
      newAddresses: moved,
    },
  )
  if (result.kind !== 'refused' || !leavesSilent.has(result.code)) return result
  const mayHaveMoved = {
    why: 'Every server needs the new addresses, and these may have moved as well. Name their hosts at the new addresses',
  }
  return {...result, hints: [mayHaveMoved, ...result.hints]}
}

/** Refusals because servers were not reached. */
const leavesSilent: ReadonlySet<string> = new Set(['NOT_DECLARED_DEAD', 'MAJORITY_ELSEWHERE'])

/**
 * The entry with an old address. Another host can have that address now, for example if two servers swapped theirs. So an
 * entry counts more than a host.
 */
function entryOf(cluster: PlannerCluster, from: string): Target | Refusal {
  const isOld = ({address}: Server): boolean =>
    isSameAddress(address, from) || canonicalIp(hostPart(address)) === canonicalIp(from)
  const [peer, other] = cluster.peers.filter(isOld)
  return peer === undefined || other !== undefined
    ? select(cluster, from)
    : {peer, server: findServer(cluster, peer)}
}

/**
 * Entries with an old address of a server whose new address is in the peer set as well. Such an entry is no server of its
 * own, so it must be removed.
 */
export function duplicateEntries(cluster: PlannerCluster, {readdress}: PeersFixIntent): readonly string[] {
  const olds = readdress.map(({from}) => entryOf(cluster, from))
  const changed = olds.flatMap(old => (isRefusal(old) ? [] : (old.peer?.id ?? [])))
  return readdress.flatMap(({to}, place) => {
    const old = olds[place]
    if (old === undefined || isRefusal(old) || old.peer === undefined) return []
    const address = newAddress(cluster, to, old.peer)
    const isTaken = cluster.peers.some(
      peer => !changed.includes(peer.id) && address !== undefined && isSameAddress(peer.address, address),
    )
    return isTaken ? [String(old.peer.id)] : []
  })
}

/**
 * The new address: `text` itself if it has a port, else the address of the server with that name, else `text` with the
 * port of the old address.
 */
function newAddress(cluster: PlannerCluster, text: string, old: Server): Server['address'] | undefined {
  if (parseHostPort(text) !== undefined) return serverAddress(text)
  const port = parseHostPort(String(old.address))?.port ?? productFor(cluster.fleet.product).ports.raft
  if (isIpAddress(text)) return joinAddress(text, port)
  const named = cluster.servers.find(server => server.host === text || server.nodeName === text)
  if (named?.address !== undefined) return named.address
  return /^[0-9A-Za-z.-]+$/.test(text) ? joinAddress(text, port) : undefined
}
