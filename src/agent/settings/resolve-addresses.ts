import {isIpAddress, isIpv4} from '../../formats/address.js'
import type {AgentSettings} from './config.js'
import {printable} from '../../common/text.js'
import type {AgentAddresses, AgentPorts, Listener} from './options.js'

/** An IP address of this machine. */
export interface InterfaceAddress {
  readonly name: string
  readonly address: string
}

export type ReportProblem = (problem: string) => void

const LOOPBACK = '127.0.0.1'

/** The ports, by default Consul's. A value of 0 or less turns a port off (-1). */
export function resolvePorts(
  settings: AgentSettings,
  cliByDefault: boolean,
  report: ReportProblem,
): AgentPorts {
  const port = (path: string, byDefault: number, needed = false): number => {
    const value = settings.number(path) ?? byDefault
    if (!Number.isInteger(value) || value > 65_535 || (needed && value < 1)) {
      report(`${path}: ${value} is not a valid port${settings.sourceText(path)}`)
      return byDefault
    }
    return value < 1 ? -1 : value
  }
  if (port('ports.https', -1) !== -1)
    report(`ports.https is set, but this agent does not support TLS${settings.sourceText('ports.https')}`)
  return {
    server: port('ports.server', 8300, true),
    serfLan: port('ports.serf_lan', 8301, true),
    serfWan: port('ports.serf_wan', 8302),
    http: port('ports.http', 8500),
    dns: port('ports.dns', 8600),
    cli: port('ports.rpc', cliByDefault ? 8400 : -1),
  }
}

/**
 * The addresses to listen on and to advertise (`builder.build`, consul agent/config/builder.go). Unlike Consul, an
 * agent without `bind_addr` and `advertise_addr` listens only on 127.0.0.1. Supports the go-sockaddr templates
 * `GetPrivateIP` and `GetInterfaceIP`.
 */
export function resolveAddresses(
  settings: AgentSettings,
  ports: AgentPorts,
  interfaces: readonly InterfaceAddress[],
  report: ReportProblem,
): AgentAddresses {
  const ipAddress = (byDefault: string, ...paths: readonly string[]): string => {
    const text = settings.text(...paths)
    if (text === undefined) return byDefault
    const path = paths.find(name => settings.text(name) !== undefined) ?? ''
    const addresses = expand(text, interfaces)
    if (addresses.length === 1 && addresses[0] !== undefined) return addresses[0]
    const why = addresses.length > 1 ? 'stands for several addresses' : 'is not an IP address'
    report(`${path}: '${printable(text, 80)}' ${why}${settings.sourceText(path)}`)
    return byDefault
  }
  const bind = ipAddress(
    defaultBind(expand(settings.text('advertise_addr') ?? '', interfaces)[0]),
    'bind_addr',
  )
  const family = isIpv4(bind) ? 'advertise_addr_ipv4' : 'advertise_addr_ipv6'
  const configured = ipAddress('', 'advertise_addr', family)
  const advertise =
    configured !== '' ? configured : isUnspecified(bind) ? ownAddress(bind, interfaces, report) : bind
  if (isUnspecified(advertise)) report('advertise_addr cannot be 0.0.0.0 or ::')
  const advertiseWan = ipAddress(advertise, 'advertise_addr_wan', family.replace('addr_', 'addr_wan_'))
  if (isUnspecified(advertiseWan)) report('advertise_addr_wan cannot be 0.0.0.0 or ::')
  const client = settings.text('client_addr') ?? LOOPBACK
  const listeners = (path: string, port: number): readonly Listener[] =>
    resolveListeners(settings, path, settings.text(path) ?? client, port, interfaces, report)
  return {
    bind,
    serfLanBind: ipAddress(bind, 'serf_lan_bind'),
    serfWanBind: ipAddress(bind, 'serf_wan_bind'),
    advertise,
    advertiseWan,
    http: listeners('addresses.http', ports.http),
    dns: listeners('addresses.dns', ports.dns).flatMap(listener => {
      if (listener.kind === 'tcp') return [listener]
      report(`DNS cannot use the Unix socket ${listener.path}. Set addresses.dns to an IP address`)
      return []
    }),
    cli: listeners('addresses.rpc', ports.cli),
  }
}

/** An agent that advertises an address must be reachable there, also behind the port mapping of a container. */
function defaultBind(advertised = LOOPBACK): string {
  if (advertised.startsWith('127.') || advertised === '::1') return advertised
  return isIpv4(advertised) ? '0.0.0.0' : '::'
}

/** Whether the address stands for all addresses of the machine. */
export function isUnspecified(address: string): boolean {
  return address === '0.0.0.0' || /^[0:]*$/.test(address)
}

const SOCKET_PATH_BYTES_MAX = 107

function resolveListeners(
  settings: AgentSettings,
  path: string,
  text: string,
  port: number,
  interfaces: readonly InterfaceAddress[],
  report: ReportProblem,
): readonly Listener[] {
  if (port === -1) return []
  const unix = /^unix:\/\/(.+)$/.exec(text)?.[1]
  if (unix !== undefined) {
    const mode = settings.text('unix_sockets.mode')
    if (mode !== undefined && !/^[0-7]{1,4}$/.test(mode))
      report("unix_sockets.mode must be an octal number such as '0770'")
    // The kernel would silently cut off a longer path
    if (Buffer.byteLength(unix) > SOCKET_PATH_BYTES_MAX)
      report(
        `${path}: the path of a socket can have at most ${SOCKET_PATH_BYTES_MAX} bytes${settings.sourceText(path)}`,
      )
    return [
      {
        kind: 'unix',
        path: unix,
        mode: mode === undefined ? undefined : parseInt(mode, 8),
        user: settings.text('unix_sockets.user'),
        group: settings.text('unix_sockets.group'),
      },
    ]
  }
  const hosts = expand(text, interfaces)
  if (hosts.length === 0) {
    const from = settings.text(path) === undefined ? 'client_addr' : path
    report(
      `${from}: '${printable(text, 80)}' is not an IP address or unix:// path${settings.sourceText(from)}`,
    )
  }
  return hosts.map(host => ({kind: 'tcp', host, port}))
}

/** The IP addresses of a setting: a list separated by spaces, or templates. Empty if one of them is invalid. */
function expand(text: string, interfaces: readonly InterfaceAddress[]): readonly string[] {
  const filled = text.replace(
    /\{\{\s*(\w+)(?:\s+"([^"]*)")?\s*\}\}/g,
    (whole, name: string, argument?: string) => {
      const found = interfaces.filter(({address, name: of}) => {
        if (name === 'GetPrivateIP') return isPrivate(address)
        return name === 'GetInterfaceIP' && of === argument && isIpv4(address)
      })
      return found[0]?.address ?? whole
    },
  )
  const words = filled.split(/\s+/).filter(word => word !== '')
  const bare = words.map(word => word.replace(/^\[(.*)\]$/, '$1'))
  return bare.every(isIpAddress) ? bare : []
}

/** The address to advertise if the agent listens on all addresses: the only private address of the machine. */
function ownAddress(bind: string, interfaces: readonly InterfaceAddress[], report: ReportProblem): string {
  const four = isIpv4(bind)
  const own = interfaces.filter(({address}) => (four ? isPrivate(address) : isGlobal6(address)))
  const kind = four ? 'private IPv4' : 'public IPv6'
  if (own.length === 1 && own[0] !== undefined) return own[0].address
  const found = own.length === 0 ? `no ${kind} address` : `several ${kind} addresses`
  const list = own
    .map(({address}) => address)
    .slice(0, 8)
    .join(', ')
  report(
    `this machine has ${found}${list === '' ? '' : ` (${list})`}. Choose the address with -bind or -advertise`,
  )
  return own[0]?.address ?? LOOPBACK
}

function isPrivate(address: string): boolean {
  return (
    isIpv4(address) &&
    /^(10\.|192\.168\.|172\.(1[6-9]|2\d|3[01])\.|100\.(6[4-9]|[7-9]\d|1[01]\d|12[0-7])\.)/.test(address)
  )
}

function isGlobal6(address: string): boolean {
  return !isIpv4(address) && !/^(::1$|fe[89ab]|ff)/i.test(address)
}
