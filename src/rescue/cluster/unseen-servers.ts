import type {Configuration} from '../../common/configuration.js'
import type {Reading} from '../../common/reading.js'
import {isAbsent, valueOf} from '../../common/reading.js'
import {compareNames} from '../../common/text.js'
import {isIpAddress, parseHostPort} from '../../formats/address.js'
import {canonicalIp} from '../../formats/address-bytes.js'
import {triedAddresses} from './host-addresses.js'
import type {ServerState} from './server-state.js'

const ipOf = (address: string): string => parseHostPort(address)?.host ?? address

/** A bootstrap and a forced recovery both give the peer set this index. A change by a leader gives it a higher one. */
const FIRST_INDEX = 1
const isUnchanged = ({index}: Configuration): boolean => index !== undefined && index <= FIRST_INDEX

/**
 * The addresses of servers outside the peer set that these servers would meet after their start, and that quorate did not
 * reach: an earlier plan excluded them, or nobody has changed the peer set since a bootstrap or a recovery by hand, and the
 * settings name them. They may have a leader of their own.
 */
export function findUnseenServers(
  servers: readonly ServerState[],
  started: readonly ServerState[],
  before: Configuration,
): readonly string[] {
  const excluded = started.flatMap(({observed}) =>
    (valueOf(observed.traces) ?? []).flatMap(trace => trace.excluded?.servers ?? []),
  )
  const joined = started.flatMap(({observed}) => {
    const config = valueOf(observed.config)
    return config === undefined ? [] : [...config.retryJoin, ...config.startJoin]
  })
  const named = [...excluded.map(({address}) => address), ...(isUnchanged(before) ? joined : [])]
  const ips = named.map(ipOf).filter(isIpAddress).map(canonicalIp)
  const peers = new Set(before.servers.map(({address}) => canonicalIp(ipOf(address))))
  const isReached = (ip: string): boolean =>
    servers.some(
      ({observed, ownAddresses}) =>
        observed.reached.kind === 'read' &&
        (ownAddresses?.has(ip) === true || triedAddresses(observed).has(ip)),
    )
  return [...new Set(ips)].filter(ip => !peers.has(ip) && !isReached(ip)).sort(compareNames)
}

/** The servers on which quorate could not read the files that `findUnseenServers` needs. */
export function mayHideServers(
  started: readonly ServerState[],
  before: Configuration,
): readonly ServerState[] {
  const failed = (reading: Reading<unknown>): boolean =>
    reading.kind === 'unread' && !isAbsent(reading) && reading.why !== 'not-asked'
  return started.filter(
    ({observed}) => failed(observed.traces) || (isUnchanged(before) && failed(observed.config)),
  )
}
