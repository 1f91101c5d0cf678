import {decodeGossipKey} from '../../formats/keyring.js'
import {isProviderText, parseProvider} from '../discovery/provider-text.js'
import type {AgentSettings} from './config.js'
import {RETRY_JOIN_BLOCKS} from './config-keys.js'
import type {PlacedObject} from './config-read.js'
import type {BodyFields} from '../http/body.js'
import {readFields} from '../http/body.js'
import {DefinitionError, readCheckDefinition, readServiceDefinition} from '../services/definitions.js'
import {withKnownKeys} from '../services/known-keys.js'
import {LOG_LEVELS, parseLogLevel} from '../log-line.js'
import type {LogLevel} from '../log-line.js'
import {FACILITIES} from '../syslog.js'
import {printable} from '../../common/text.js'
import {DEFAULT_LIMITS, DEFAULT_QUERY_TIME_MS} from './options.js'
import type {
  AgentLimits,
  AgentOptions,
  AutopilotSettings,
  EncryptionOptions,
  GossipTimings,
  JoinOptions,
  RaftSettings,
} from './options.js'
import type {ReportProblem, InterfaceAddress} from './resolve-addresses.js'
import {isUnspecified, resolveAddresses, resolvePorts} from './resolve-addresses.js'
import {resolveDns} from './resolve-dns.js'

export interface MachineFacts {
  readonly hostname: string
  readonly interfaces: readonly InterfaceAddress[]
  readonly absolute: (path: string) => string
}

/** Options that only the command line has. */
export interface AgentMode {
  readonly dev: boolean
  /** The data directory for dev mode. */
  readonly devDir: string
  readonly peerFilterFile: string | undefined
  readonly sources: readonly string[]
}

export interface ResolvedOptions {
  /** Valid only if there are no problems. */
  readonly options: AgentOptions
  readonly warnings: readonly string[]
  readonly problems: readonly string[]
}

/**
 * Adds defaults and checks the settings against each other, with Consul's messages (`builder.build` and `validate`,
 * consul agent/config/builder.go; `readConfig`, consul command/agent/command.go for protocol 0).
 */
export function resolveOptions(
  settings: AgentSettings,
  mode: AgentMode,
  surroundings: MachineFacts,
): ResolvedOptions {
  const problems: string[] = []
  const warnings: string[] = []
  const report: ReportProblem = problem => problems.push(problem)
  const {dev} = mode
  const server = settings.flag('server') ?? dev
  const raft = resolveRaft(settings, dev, report)
  const old = raft.protocol === 0
  const bootstrap = resolveBootstrap(settings, server, dev, warnings, report)
  const ports = resolvePorts(settings, raft.protocol < 3, report)
  if ((settings.number('ports.grpc') ?? -1) > 0 || (settings.number('ports.grpc_tls') ?? -1) > 0)
    warnings.push('ports.grpc has no effect: this agent does not serve gRPC')
  const dataDir = dev ? mode.devDir : settings.text('data_dir')
  if (dataDir === undefined) report('data_dir cannot be empty. Set it with -data-dir')
  const nodeName = settings.text('node_name') ?? surroundings.hostname
  if (!/^[A-Za-z0-9-]+$/.test(nodeName))
    warnings.push(
      `node name '${printable(nodeName, 80)}' cannot be found by DNS. Use only letters, digits and dashes`,
    )
  const path = (name: string): string | undefined => {
    const text = settings.text(name)
    return text === undefined ? undefined : surroundings.absolute(text)
  }
  const {interfaces, absolute} = surroundings
  const addresses = resolveAddresses(settings, ports, interfaces, report)
  const options: AgentOptions = {
    server,
    nonVoter: settings.flag('read_replica', 'non_voting_server') ?? false,
    dev,
    dataDir: absolute(dataDir ?? '.'),
    nodeName,
    nodeId: resolveNodeId(settings, report),
    nodeMeta: resolveNodeMeta(settings, report),
    datacenter: resolveDatacenter(settings, report),
    ...bootstrap,
    addresses,
    ports,
    join: {lan: resolveJoin(settings, '', report), wan: resolveJoin(settings, '_wan', report)},
    encryption: resolveEncryption(settings, report),
    leaveOnTerminate: settings.flag('leave_on_terminate') ?? (dev || (!old && !server)),
    skipLeaveOnInterrupt: settings.flag('skip_leave_on_interrupt') ?? (dev || (!old && server)),
    leaveDrainMs: settings.number('performance.leave_drain_time') ?? (dev ? 0 : 5000),
    rejoinAfterLeave: settings.flag('rejoin_after_leave') ?? false,
    reconnectTimeoutMs: {
      lan: settings.number('reconnect_timeout') ?? THREE_DAYS_MS,
      wan: settings.number('reconnect_timeout_wan') ?? THREE_DAYS_MS,
    },
    gossip: {
      lan: resolveGossip(settings, 'gossip_lan', dev ? DEV_GOSSIP : LAN_GOSSIP, report),
      wan: resolveGossip(settings, 'gossip_wan', dev ? DEV_GOSSIP : WAN_GOSSIP, report),
    },
    raft,
    autopilot: resolveAutopilot(settings),
    ...resolveServices(settings, nodeName, report),
    dns: resolveDns(settings, report),
    queryTimeMs: {
      default: settings.number('default_query_time') ?? DEFAULT_QUERY_TIME_MS.default,
      max: settings.number('max_query_time') ?? DEFAULT_QUERY_TIME_MS.max,
    },
    limits: resolveLimits(settings, report),
    logLevel: resolveLogLevel(settings, dev, report),
    logJson: settings.flag('log_json') ?? false,
    logFile: path('log_file'),
    syslogFacility: resolveSyslog(settings, report),
    pidFile: path('pid_file'),
    sources: mode.sources,
    peerFilterFile: mode.peerFilterFile === undefined ? undefined : absolute(mode.peerFilterFile),
  }
  checkListeners(options, report)
  checkLeaderKey(options, report)
  return {options, warnings, problems}
}

const THREE_DAYS_MS = 72 * 3_600_000
const LAN_GOSSIP: GossipTimings = {
  gossipIntervalMs: 200,
  gossipNodes: 3,
  probeIntervalMs: 1000,
  probeTimeoutMs: 500,
  suspicionMultiplier: 4,
  retransmitMultiplier: 4,
}
const WAN_GOSSIP: GossipTimings = {
  ...LAN_GOSSIP,
  gossipIntervalMs: 500,
  probeIntervalMs: 5000,
  probeTimeoutMs: 3000,
  suspicionMultiplier: 6,
}
const DEV_GOSSIP: GossipTimings = {
  ...LAN_GOSSIP,
  gossipIntervalMs: 100,
  probeIntervalMs: 100,
  probeTimeoutMs: 100,
  suspicionMultiplier: 3,
}

function resolveBootstrap(
  settings: AgentSettings,
  server: boolean,
  dev: boolean,
  warnings: string[],
  report: ReportProblem,
): {readonly bootstrap: boolean; readonly bootstrapExpect: number} {
  const bootstrap = settings.flag('bootstrap') ?? false
  const expect = settings.number('bootstrap_expect') ?? 0
  const whence = settings.sourceText(expect === 0 ? 'bootstrap' : 'bootstrap_expect')
  if (!Number.isInteger(expect) || expect < 0)
    report(`bootstrap_expect cannot be ${expect}. Must be greater than or equal to zero${whence}`)
  if (expect > 0 && dev) report(`'bootstrap_expect > 0' not allowed in dev mode${whence}`)
  if (expect > 0 && !server) report(`'bootstrap_expect > 0' requires 'server = true'${whence}`)
  if (bootstrap && !server) report(`'bootstrap = true' requires 'server = true'${whence}`)
  if (expect > 0 && bootstrap)
    report(`'bootstrap_expect > 0' and 'bootstrap = true' are mutually exclusive${whence}`)
  const alone = bootstrap || expect === 1
  if (expect === 1) warnings.push('BootstrapExpect is set to 1; this is the same as Bootstrap mode.')
  if (alone && !dev) warnings.push('bootstrap = true: do not enable unless necessary')
  if (expect === 2)
    warnings.push('bootstrap_expect = 2: A cluster with 2 servers will provide no failure tolerance.')
  else if (expect > 2 && expect % 2 === 0)
    warnings.push(
      'bootstrap_expect is even number: A cluster with an even number of servers does not achieve optimum fault tolerance.',
    )
  if (expect > 1) warnings.push(`bootstrap_expect > 0: expecting ${expect} servers`)
  return {bootstrap: alone || dev, bootstrapExpect: alone || dev ? 0 : expect}
}

function resolveRaft(settings: AgentSettings, dev: boolean, report: ReportProblem): RaftSettings {
  const protocol = settings.number('raft_protocol') ?? 3
  if (![0, 1, 2, 3].includes(protocol))
    report(
      `raft_protocol version ${protocol} is not supported. Use 0 to 3${settings.sourceText('raft_protocol')}`,
    )
  const multiplier = settings.number('performance.raft_multiplier') ?? 1
  if (!(multiplier >= 0.1 && multiplier <= 10))
    report(
      `performance.raft_multiplier cannot be ${multiplier}. Must be between 0.1 and 10${settings.sourceText('performance.raft_multiplier')}`,
    )
  return {
    protocol: protocol as RaftSettings['protocol'],
    heartbeatTimeoutMs: Math.round((dev ? 200 : 1000) * multiplier),
    electionTimeoutMs: Math.round((dev ? 200 : 1000) * multiplier),
    leaderLeaseTimeoutMs: Math.round((dev ? 100 : 500) * multiplier),
    commitTimeoutMs: Math.max(5, Math.round(50 * Math.min(1, multiplier))),
    snapshotThreshold: count(settings, 'raft_snapshot_threshold', 16_384, report),
    snapshotIntervalMs: positive(settings, 'raft_snapshot_interval', 30_000, report),
    trailingLogs: count(settings, 'raft_trailing_logs', 10_240, report),
  }
}

function resolveJoin(settings: AgentSettings, pool: '' | '_wan', report: ReportProblem): JoinOptions {
  const addresses = (path: string): readonly string[] =>
    settings.texts(path).filter(address => address.trim() !== '')
  const [startJoin, path] = [`start_join${pool}`, `retry_join${pool}`]
  const once = addresses(startJoin)
  if (once.some(isProviderText))
    report(`${startJoin}: use ${path} for a provider${settings.sourceText(startJoin)}`)
  const retry = [...addresses(path), ...(pool === '' ? providersOfBlocks(settings) : [])].flatMap(text => {
    const provider = isProviderText(text) ? parseProvider(text) : undefined
    if (typeof provider !== 'string') return provider ?? text
    report(`${path}: ${provider}${settings.sourceText(path)}`)
    return []
  })
  const retryMax = settings.number(`retry_max${pool}`) ?? 0
  return {
    once,
    retry,
    retryIntervalMs: positive(settings, `retry_interval${pool}`, 30_000, report),
    retryMax: Math.max(0, retryMax),
  }
}

/** The blocks `retry_join_ec2` and `retry_join_gce` of Consul 0.7, as text for `retry_join`. */
function providersOfBlocks(settings: AgentSettings): readonly string[] {
  return (['ec2', 'gce'] as const).flatMap(cloud => {
    const block = `retry_join_${cloud}`
    const values = RETRY_JOIN_BLOCKS[cloud].flatMap(name => {
      const value = settings.text(`${block}.${name}`)
      return value === undefined ? [] : [`${name}=${JSON.stringify(value)}`]
    })
    return values.length === 0 ? [] : [`provider=${cloud === 'ec2' ? 'aws' : 'gce'} ${values.join(' ')}`]
  })
}

/** A key that names the leader also decides who bootstraps the cluster. */
function checkLeaderKey({join, bootstrap, bootstrapExpect, raft}: AgentOptions, report: ReportProblem): void {
  const keysIn = ({retry}: JoinOptions) =>
    retry.flatMap(entry => (typeof entry !== 'string' && entry.name.endsWith('-kv') ? entry.name : []))
  if (keysIn(join.wan).length > 0) report('retry_join_wan: consul-kv and etcd-kv are only for retry_join')
  const [name, another] = keysIn(join.lan)
  if (name === undefined) return
  if (another !== undefined) report(`retry_join: use only one of ${name} and ${another}`)
  if (bootstrap || bootstrapExpect > 0)
    report(
      `retry_join: remove bootstrap and bootstrap_expect. With ${name}, the first server bootstraps the cluster`,
    )
  if (raft.protocol === 0) report(`retry_join: ${name} needs raft_protocol 1 or later`)
}

function resolveEncryption(settings: AgentSettings, report: ReportProblem): EncryptionOptions {
  const text = settings.text('encrypt')
  const key = text === undefined ? undefined : decodeGossipKey(text)
  // Do not show the key, because it is secret
  if (text !== undefined && key === undefined)
    report(`encrypt: the key must be base64 of 16, 24 or 32 bytes${settings.sourceText('encrypt')}`)
  return {
    key,
    verifyIncoming: settings.flag('encrypt_verify_incoming') ?? true,
    verifyOutgoing: settings.flag('encrypt_verify_outgoing') ?? true,
    disableKeyringFile: settings.flag('disable_keyring_file') ?? false,
  }
}

function resolveGossip(
  settings: AgentSettings,
  block: string,
  base: GossipTimings,
  report: ReportProblem,
): GossipTimings {
  return {
    gossipIntervalMs: positive(settings, `${block}.gossip_interval`, base.gossipIntervalMs, report),
    gossipNodes: positive(settings, `${block}.gossip_nodes`, base.gossipNodes, report),
    probeIntervalMs: positive(settings, `${block}.probe_interval`, base.probeIntervalMs, report),
    probeTimeoutMs: positive(settings, `${block}.probe_timeout`, base.probeTimeoutMs, report),
    suspicionMultiplier: positive(settings, `${block}.suspicion_mult`, base.suspicionMultiplier, report),
    retransmitMultiplier: positive(settings, `${block}.retransmit_mult`, base.retransmitMultiplier, report),
  }
}

function resolveLimits(settings: AgentSettings, report: ReportProblem): AgentLimits {
  const connections = settings.number('limits.http_max_conns_per_client')
  const path = 'limits.http_max_conns_per_client'
  if (connections !== undefined && !(Number.isInteger(connections) && connections >= 0))
    report(`${path} must be an integer, 0 for no limit${settings.sourceText(path)}`)
  return {
    kvValueBytesMax: positive(settings, 'limits.kv_max_value_size', DEFAULT_LIMITS.kvValueBytesMax, report),
    txnBytesMax: positive(settings, 'limits.txn_max_req_len', DEFAULT_LIMITS.txnBytesMax, report),
    httpConnectionsMax: connections === 0 ? Infinity : (connections ?? DEFAULT_LIMITS.httpConnectionsMax),
  }
}

function resolveAutopilot(settings: AgentSettings): AutopilotSettings {
  return {
    cleanupDeadServers: settings.flag('autopilot.cleanup_dead_servers') ?? true,
    lastContactThresholdMs: settings.number('autopilot.last_contact_threshold') ?? 200,
    maxTrailingLogs: settings.number('autopilot.max_trailing_logs') ?? 250,
    minQuorum: settings.number('autopilot.min_quorum') ?? 0,
    serverStabilizationMs: settings.number('autopilot.server_stabilization_time') ?? 10_000,
  }
}

function resolveNodeId(settings: AgentSettings, report: ReportProblem): string | undefined {
  const id = settings.text('node_id')?.trim().toLowerCase()
  if (id !== undefined && !/^[0-9a-f]{8}(-[0-9a-f]{4}){3}-[0-9a-f]{12}$/.test(id))
    report(`node_id: '${printable(id, 60)}' is not a UUID${settings.sourceText('node_id')}`)
  return id
}

/** The same limits as `ValidateMetaData` (consul agent/structs/structs.go). */
function resolveNodeMeta(settings: AgentSettings, report: ReportProblem): Readonly<Record<string, string>> {
  const meta = settings.map('node_meta')
  if (Object.keys(meta).length > 64) report('node_meta cannot contain more than 64 key pairs')
  for (const [key, value] of Object.entries(meta)) {
    const bad =
      !/^[A-Za-z0-9_-]{1,128}$/.test(key) ||
      /^consul-/i.test(key) ||
      new TextEncoder().encode(value).length > 512
    if (bad) report(`node_meta: '${printable(key, 60)}' is not a valid key, or its value is too long`)
  }
  return meta
}

/** The services and checks of the config files, and who may register checks with scripts. */
function resolveServices(
  settings: AgentSettings,
  nodeName: string,
  report: ReportProblem,
): Pick<AgentOptions, 'services' | 'checks' | 'scriptsFrom'> {
  const readEach = <T>(objects: readonly PlacedObject[], read: (fields: BodyFields) => T): readonly T[] =>
    objects.flatMap(({json, where}) => {
      try {
        return [read(readFields(json))]
      } catch (error) {
        if (!(error instanceof DefinitionError)) throw error
        report(`${where}: ${error.message}`)
        return []
      }
    })
  const isAllowed = settings.flag('enable_script_checks') ?? false
  const isAllowedHere = isAllowed || (settings.flag('enable_local_script_checks') ?? false)
  return {
    services: readEach(settings.objects('service', 'services'), fields =>
      readServiceDefinition(withKnownKeys(fields, 'service'), nodeName),
    ),
    checks: readEach(settings.objects('check', 'checks'), fields =>
      readCheckDefinition(withKnownKeys(fields, 'check')),
    ),
    scriptsFrom: [
      ...(isAllowedHere ? (['config'] as const) : []),
      ...(isAllowed ? (['client'] as const) : []),
    ],
  }
}

function resolveDatacenter(settings: AgentSettings, report: ReportProblem): string {
  const datacenter = (settings.text('datacenter') ?? 'dc1').toLowerCase()
  if (!/^[a-z0-9_-]{1,64}$/.test(datacenter))
    report(
      `datacenter can only contain lowercase alphanumeric, - or _ characters, not '${printable(datacenter, 60)}'${settings.sourceText('datacenter')}`,
    )
  return datacenter
}

function resolveLogLevel(settings: AgentSettings, dev: boolean, report: ReportProblem): LogLevel {
  const text = settings.text('log_level')
  if (text === undefined) return dev ? 'debug' : 'info'
  const known = parseLogLevel(text)
  if (known === undefined)
    report(
      `log_level: '${printable(text, 40)}' is not a log level. Use one of ${LOG_LEVELS.join(', ')}${settings.sourceText('log_level')}`,
    )
  return known ?? 'info'
}

function resolveSyslog(settings: AgentSettings, report: ReportProblem): number | undefined {
  const name = settings.text('syslog_facility') ?? 'local0'
  const facility = FACILITIES.get(name.toLowerCase())
  if (facility === undefined)
    report(
      `syslog_facility: '${printable(name, 40)}' is not a facility. Use one of ${[...FACILITIES.keys()].join(', ')}${settings.sourceText('syslog_facility')}`,
    )
  return settings.flag('enable_syslog') ? facility : undefined
}

function positive(settings: AgentSettings, path: string, byDefault: number, report: ReportProblem): number {
  const value = settings.number(path) ?? byDefault
  if (value > 0) return value
  report(`${path} must be more than zero${settings.sourceText(path)}`)
  return byDefault
}

/** A number of entries, which must be an integer. */
function count(settings: AgentSettings, path: string, byDefault: number, report: ReportProblem): number {
  const value = positive(settings, path, byDefault, report)
  if (Number.isInteger(value)) return value
  report(`${path} must be an integer${settings.sourceText(path)}`)
  return byDefault
}

/** Two listeners cannot use the same port (`addrUnique`, consul agent/config/builder.go). */
function checkListeners({addresses, ports}: AgentOptions, report: ReportProblem): void {
  const taken: {readonly what: string; readonly host: string; readonly port: number}[] = []
  const take = (what: string, host: string, port: number): void => {
    if (port === -1) return
    const clash = taken.find(
      other =>
        other.port === port && (other.host === host || isUnspecified(other.host) || isUnspecified(host)),
    )
    if (clash !== undefined) report(`${what} and ${clash.what} cannot both listen on port ${port}`)
    taken.push({what, host, port})
  }
  take('ports.server', addresses.bind, ports.server)
  take('ports.serf_lan', addresses.serfLanBind, ports.serfLan)
  take('ports.serf_wan', addresses.serfWanBind, ports.serfWan)
  for (const {host, port} of addresses.dns) take('ports.dns', host, port)
  for (const [what, listeners] of [
    ['ports.http', addresses.http],
    ['ports.rpc', addresses.cli],
  ] as const)
    for (const listener of listeners) if (listener.kind === 'tcp') take(what, listener.host, listener.port)
}
