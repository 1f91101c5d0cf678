import type {FileFacts, RaftFiles, ServerObservation} from '../observation.js'
import type {PeersFile} from '../../../formats/peers-json.js'
import type {ProductName} from '../../../common/product-name.js'
import type {Product} from '../../../products/product.js'
import {titleOfProgram} from '../../../products/registry.js'
import {SERVICE_MANAGERS} from '../../../hosts/services/registry.js'
import type {Reading, Unread} from '../../../common/reading.js'
import {mapReading, read, unread, valueOf} from '../../../common/reading.js'
import {keyFingerprint, parseKeyring} from '../../../formats/keyring.js'
import {parsed, problemAt} from '../../../formats/parse-problem.js'
import {parsePeersJson} from '../../../formats/peers-json.js'
import {readConfig} from './config.js'
import {text} from './frames.js'
import type {ProbeSection} from './frames.js'
import {parseDate, parseDisk, parseFibTrie, parseIpAddresses, parseLs, parseStatLines} from './host.js'
import type {StatLine} from './host.js'
import {readLock, readSockets} from './kernel.js'
import {absolute, readAccounts, readProcesses, splitArguments, withHostPaths} from './process.js'
import type {Account, ProbedProcess} from './process.js'
import {ProbeSections} from './sections.js'
import {findService, readService} from './service.js'
import {snapshotsOf} from './snapshots.js'
import {readTraces} from './traces.js'
import {parseSerfSnapshot} from '../../../formats/serf-snapshot.js'

/** The facts of a server that the probe reads. The log store and the API are read separately. */
export type ProbedFacts = Omit<ServerObservation, 'host' | 'address' | 'reached' | 'store' | 'api'>

/** What `readProbe` needs besides the output of the probe. */
export interface ProbeContext {
  readonly host: string
  readonly product: Product
  /** The clock of this machine when the probe was sent, and when its output was complete. */
  readonly sentAtMs: number
  readonly receivedAtMs: number
  /** SHA-256 in lower-case hexadecimal. */
  readonly sha256: (bytes: Uint8Array) => string
  /** Set for a server of a local cluster, which shares this machine. Only this address belongs to the server. */
  readonly only?: {readonly address: string}
  /** Whether the fleet has other servers on the same host. The data directory tells them apart. */
  readonly isSharedHost?: boolean
}

/** The facts of a server, and where its other data is. */
export interface ProbeResult {
  readonly facts: ProbedFacts
  /** The data directory that the probe read; undefined if it found none. */
  readonly dataDir: string | undefined
  readonly raftDir: string | undefined
  /** The data directory in the settings, if it is a different one. Then the probe must run again. */
  readonly configuredDataDir: string | undefined
  /** The network round trip to the host. */
  readonly roundTripMs: number
}

const SERF_TAIL_BYTES = 131072 // the maximum that the probe reads of a gossip snapshot
const PEERS_BYTES = 65536
const NO_DATA_DIR = 'No data directory was found on this host.'

/** Reads the facts from the sections of a probe. Never throws: a missing or invalid section is an unread fact with a reason. */
export function readProbe(sections: readonly ProbeSection[], context: ProbeContext): ProbeResult {
  const probe = new ProbeSections(context.host, sections)
  const begin = parseDate(probe.text('begin'))
  const end = parseDate(probe.text('end'))
  const [, , uptime] = probe.text('host').split('\n')
  const uptimeSeconds = Number(uptime?.split(' ')[0] || NaN)
  const accounts = readAccounts(probe.text('passwd'))
  const dataDir = probe.text('data-dir').startsWith('/') ? probe.text('data-dir') : undefined
  const all = readProcesses(sections, context.product, accounts, {
    nowSeconds: begin,
    uptimeSeconds: Number.isFinite(uptimeSeconds) ? uptimeSeconds : undefined,
  })
  const processes = processesOf(all, dataDir, context)
  const raftDir = dataDir === undefined ? undefined : context.product.raftDir(dataDir)
  const main =
    processes.find(process => process.dataDir !== undefined && process.dataDir === dataDir) ?? processes[0]
  const version = readVersion(probe, context.product)
  const known: ProbeFacts = {
    probe,
    context,
    accounts,
    processes,
    main,
    dataDir,
    raftDir,
    version: valueOf(version),
  }
  const service = readService(probe, context.product)
  const command = commandOf(probe, main) ?? {argv: unitArgv(service), workingDir: undefined}
  const {config, gossipKey} = readConfig(probe, context.product, command, valueOf(version))
  const configured = absolute(valueOf(config)?.dataDir, main?.workingDir)
  const isFound = [probe.text('data-dir.named'), probe.text('data-dir.used')].some(
    path => path !== '' && absolute(path, main?.workingDir) === configured,
  )
  const stats = readStats(known, (end ?? begin ?? 0) * 1000)
  const [dataOpen, raftOpen] = probe.text('searchable').split(' ')
  const files = readFiles(known, stats, dataOpen === 'open')
  const facts: ProbedFacts = {
    product: readProduct(known, mayHaveDataDir(known, stats, dataOpen === 'open')),
    version,
    clockOffsetMs: readOffset(known, begin, end),
    hostAddresses: readAddresses(probe, context),
    processes: readProcessList(known, isFound ? probe.text('data-dir.used') || configured : configured),
    service,
    sockets: ownSockets(readSockets(probe, processes), context),
    config,
    disk: readDisk(known, stats),
    files,
    nodeId: probe.file('node-id', 'file', file =>
      context.product.probe.parseNodeId(file.bytes, valueOf(version)),
    ),
    peersFile: readPeersFile(known),
    peersInfo: readPeersInfo(known),
    lastSeenUnix: probe.file('metadata', 'file', file => context.product.probe.parseLastSeen(file.bytes)),
    snapshots:
      raftDir === undefined
        ? noDataDir(probe, 'snapshots')
        : snapshotsOf(probe, raftDir, stats, raftOpen === 'open'),
    serfSnapshot: probe.file('serf', 'file', file => parsed(parseSerfSnapshot(serfTail(file.bytes)))),
    keyring: readKeyring(known, gossipKey),
    storeLock: readLock(probe, stats, raftDir),
    serverLog: readServerLog(known),
    traces: read(readTraces(probe), probe.source('file', 'traces of quorate')),
  }
  return {
    facts,
    dataDir,
    raftDir,
    configuredDataDir: configured === dataDir || isFound ? undefined : configured,
    roundTripMs: roundTrip(context, begin, end),
  }
}

/**
 * The processes of the server that uses a data directory. Other servers of the host have other directories. If no process
 * uses this one, the operator may have named a wrong one. So a process with another directory still counts, unless it
 * runs in a container, or the fleet has more servers on this host.
 */
function processesOf(
  all: readonly ProbedProcess[],
  dataDir: string | undefined,
  {only, isSharedHost = false}: ProbeContext,
): readonly ProbedProcess[] {
  const own = all.filter(process => process.dataDir === dataDir)
  if (only !== undefined) return own
  if (dataDir === undefined) return all
  const mayBeWrong = own.length === 0 && !isSharedHost
  return all.filter(
    process =>
      process.dataDir === undefined || process.dataDir === dataDir || (mayBeWrong && !process.isContained),
  )
}

interface ProbeFacts {
  readonly probe: ProbeSections
  readonly context: ProbeContext
  readonly accounts: readonly Account[]
  readonly processes: readonly ProbedProcess[]
  readonly main: ProbedProcess | undefined
  readonly dataDir: string | undefined
  readonly raftDir: string | undefined
  readonly version: string | undefined
}

/** The command line with its secrets. Only `readConfig` may use it. */
function commandOf(
  probe: ProbeSections,
  main: ProbedProcess | undefined,
): {argv: readonly string[]; workingDir: string | undefined} | undefined {
  if (main === undefined) return undefined
  const at = probe.all.findIndex(
    section => section.name === 'process' && text(section.bytes) === String(main.pid),
  )
  const cmdline = probe.all.slice(at).find(section => section.name === 'process.cmdline')
  const argv = splitArguments(cmdline?.bytes ?? new Uint8Array())
  return {argv: withHostPaths(argv, main), workingDir: main.workingDir}
}

function readVersion(probe: ProbeSections, product: Product): Reading<string> {
  const executable = probe.text('executable')
  const source = probe.source('process', `${executable || 'executable'} version`)
  const version = product.probe.parseVersion(probe.text('version'))
  if (version !== undefined) return read(version, source)
  if (executable === '' && probe.find('process') === undefined)
    return unread('absent', source, 'No program of the product was found.')
  return unread(
    'denied',
    source,
    'The program could not be run, or root should not run it because another user owns it.',
  )
}

/** False only if the data directory certainly does not exist. */
function mayHaveDataDir({dataDir}: ProbeFacts, stats: readonly StatLine[], searchable: boolean): boolean {
  return dataDir !== undefined && (!searchable || stats.some(stat => stat.path === dataDir))
}

/**
 * The product that the host runs. It counts as another product only if nothing of this one is there except its program,
 * which agents and operators use too.
 */
function readProduct(known: ProbeFacts, mayHaveData: boolean): Reading<ProductName> {
  const {probe, context, main, dataDir} = known
  if (main !== undefined) return read(context.product.name, probe.source('process', `process ${main.pid}`))
  const source = probe.source('host', 'processes, units and files')
  const other = probe
    .text('others')
    .split('\n')
    .map(titleOfProgram)
    .find(name => name !== undefined)
  if (other !== undefined && !mayHaveData && findService(probe) === undefined)
    return unread('unsupported', source, `${context.host} runs ${other}, which quorate does not support yet.`)
  if (known.version !== undefined)
    return read(context.product.name, probe.source('process', probe.text('executable')))
  if (dataDir !== undefined && probe.find('stat') !== undefined)
    return read(context.product.name, probe.source('file', dataDir))
  return unread('absent', source, `No program, process or data of ${context.product.title} was found.`)
}

/**
 * How far the clock of the host is ahead of this machine. The probe reads the clock of the host at its start and its end. As in
 * NTP, the mean of both differences removes the network delay, if it is the same in both directions.
 */
function readOffset(known: ProbeFacts, begin: number | undefined, end: number | undefined): Reading<number> {
  const source = known.probe.source('host', 'date')
  if (begin === undefined || end === undefined)
    return unread('failed', source, 'The host did not report its time.')
  const {sentAtMs, receivedAtMs} = known.context
  return read(Math.round((begin * 1000 - sentAtMs + (end * 1000 - receivedAtMs)) / 2), source)
}

function roundTrip(context: ProbeContext, begin: number | undefined, end: number | undefined): number {
  const whole = context.receivedAtMs - context.sentAtMs
  const onHost = begin === undefined || end === undefined ? 0 : (end - begin) * 1000
  return Math.max(0, whole - onHost)
}

function readAddresses(probe: ProbeSections, {only}: ProbeContext): Reading<readonly string[]> {
  if (only !== undefined) return read([only.address], probe.source('host', 'local cluster'))
  const ip = probe.find('ip')
  const own = ip === undefined ? parseFibTrie(probe.text('fib')) : parseIpAddresses(text(ip.bytes))
  // A container can have addresses of its own, and also be reached at those of the host
  const addresses = [...new Set([...own, ...parseFibTrie(probe.text('server-fib'))])]
  const source = probe.source('host', ip === undefined ? '/proc/net/fib_trie' : 'ip addr')
  return addresses.length === 0
    ? unread('failed', source, 'The host did not report its addresses.')
    : read(addresses, source)
}

/** For a server of a local cluster, only the sockets of this server. */
function ownSockets(
  sockets: ServerObservation['sockets'],
  {only}: ProbeContext,
): ServerObservation['sockets'] {
  return only === undefined
    ? sockets
    : mapReading(sockets, all =>
        all.filter(({address, pid}) => address === only.address || pid !== undefined),
      )
}

function readProcessList(
  known: ProbeFacts,
  configuredDataDir: string | undefined,
): ServerObservation['processes'] {
  const {probe, processes, main} = known
  const source = probe.source('process', '/proc')
  const section = probe.find('processes')
  if (section === undefined || section.status === 'cut')
    return unread('failed', source, 'The host did not list its processes.')
  if (section.status !== 0)
    return unread('denied', source, 'This login cannot see the processes of other users (hidepid).')
  const shown = processes.map(
    ({pid, ppid, user, argv, executable, startedAtMs, state, dataDir, ownNetwork, storeDeleted}) => ({
      ...{pid, ppid, user, argv, executable, startedAtMs, state},
      ...(ownNetwork === undefined ? {} : {ownNetwork}),
      ...(storeDeleted === undefined ? {} : {storeDeleted}),
      // The settings are those of the main process, because they come from its command line
      dataDir: dataDir ?? (pid === main?.pid ? configuredDataDir : undefined),
    }),
  )
  return read(shown, source)
}

function readStats(known: ProbeFacts, hostNowMs: number): readonly StatLine[] {
  const stat = known.probe.find('stat')
  return stat === undefined ? parseLs(known.probe.text('ls'), hostNowMs) : parseStatLines(text(stat.bytes))
}

function readFiles(known: ProbeFacts, stats: readonly StatLine[], searchable: boolean): Reading<RaftFiles> {
  const {probe, dataDir, raftDir} = known
  if (dataDir === undefined || raftDir === undefined) return noDataDir(probe, 'raft files')
  const source = probe.source('file', raftDir)
  const find = (path: string): FileFacts | undefined => {
    const line = stats.find(stat => stat.path === path)
    if (line === undefined) return undefined
    const {device: _device, inode: _inode, ...facts} = line
    return facts
  }
  if (find(dataDir) === undefined) {
    return searchable || probe.text('searchable') === ''
      ? unread('absent', source, 'There is no such directory.')
      : unread('denied', source, 'No permission to read the data directory.')
  }
  return read(
    {
      dataDir: find(dataDir),
      raftDir: find(raftDir),
      store: find(`${raftDir}/raft.db`) ?? find(`${raftDir}/wal/wal-meta.db`),
      peersJson: find(`${raftDir}/peers.json`),
      peersInfo: find(`${raftDir}/peers.info`),
      serviceUser: serviceUser(known),
    },
    source,
  )
}

/** The user of the running server, or else the user that its unit names. */
function serviceUser(known: ProbeFacts): RaftFiles['serviceUser'] {
  const {main, accounts, probe} = known
  if (main !== undefined && main.uid >= 0) return {uid: main.uid, gid: main.gid, name: main.user}
  const found = findService(probe)
  const named = found === undefined ? undefined : SERVICE_MANAGERS[found.manager].readUser?.(found.probed)
  const account = accounts.find(({name, uid}) => name === named || String(uid) === named)
  return account === undefined ? undefined : {uid: account.uid, gid: account.gid, name: account.name}
}

function readDisk(known: ProbeFacts, stats: readonly StatLine[]): ServerObservation['disk'] {
  const {probe, dataDir, raftDir} = known
  if (dataDir === undefined || raftDir === undefined) return noDataDir(probe, 'df')
  const inside = stats.filter(line => line.path.startsWith(`${raftDir}/`) && line.kind === 'file')
  const raftBytes = stats.some(line => line.path === raftDir)
    ? inside.reduce((sum, line) => sum + line.sizeBytes, 0)
    : undefined
  const outputs = {
    df: probe.text('df'),
    dfi: probe.text('dfi'),
    backupDf: probe.text('backup.df'),
    raftDir: `${probe.text('data.real') || dataDir}${raftDir.slice(dataDir.length)}`,
    mounts: probe.text('mounts'),
  }
  const disk = parseDisk(dataDir, outputs, raftBytes)
  const source = probe.source('host', `df ${dataDir}`)
  return disk === undefined ? unread('failed', source, 'df did not answer.') : read(disk, source)
}

function readPeersFile(known: ProbeFacts): Reading<PeersFile> {
  return known.probe.file('peers.json', 'file', file =>
    file.bytes.length >= PEERS_BYTES
      ? problemAt('it is longer than 64 KiB, which no peer set needs', {line: 1, column: 1})
      : parsed(parsePeersJson(file.bytes, known.context.sha256(file.bytes))),
  )
}

function readPeersInfo(known: ProbeFacts): Reading<boolean> {
  const {probe, raftDir} = known
  const status = probe.find('peers.info')?.status
  if (raftDir === undefined || status === undefined) return noDataDir(probe, 'peers.info')
  const source = probe.source('file', `${raftDir}/peers.info`)
  // Only the existence of the file matters, not its content
  if (status === 'absent') return read(false, source)
  if (status === 'denied') return unread('denied', source, 'No permission to read the raft directory.')
  return status === 'cut'
    ? unread('failed', source, 'The output of the probe ended early.')
    : read(true, source)
}

function readKeyring(known: ProbeFacts, gossipKey: string | undefined): ServerObservation['keyring'] {
  const {probe, context} = known
  const reading = probe.file('keyring', 'file', file => parseKeyring(file.bytes, context.sha256))
  const configured = gossipKey === undefined ? undefined : keyFingerprint(gossipKey, context.sha256)
  if (reading.kind === 'read' || configured === undefined) return reading
  // The server writes the keyring file at its first start. Before that, the key in the settings counts
  return read({fingerprints: [configured]}, probe.source('config', 'encrypt'))
}

function readServerLog(known: ProbeFacts): ServerObservation['serverLog'] {
  const {probe, context} = known
  const section = probe.find('log')
  const found = findService(probe)
  const command = found && SERVICE_MANAGERS[found.manager].logCommand?.(found.probed.unit)
  const source = probe.source('server-log', command ?? 'log file')
  if (section === undefined || section.status === 'cut')
    return unread('failed', source, 'The host did not send the log.')
  if (section.bytes.length === 0 && command !== undefined && probe.text('uid') !== '0')
    return unread('denied', source, 'Only root can read the log of the service.')
  if (section.bytes.length === 0)
    return unread('absent', source, 'There is no log of the server, or it is empty.')
  return read(context.product.probe.readLog(section.bytes, utcOffsetMs(probe)), source)
}

/** How far the time zone of the host is ahead of UTC. */
function utcOffsetMs(probe: ProbeSections): number | undefined {
  const match = /^([+-])(\d\d)(\d\d)$/.exec(probe.text('zone').trim())
  if (match === null) return undefined
  const minutes = Number(match[2]) * 60 + Number(match[3])
  return (match[1] === '-' ? -minutes : minutes) * 60_000
}

/** Drops the first line if the probe read only the end of the file, because that line can be incomplete. */
function serfTail(bytes: Uint8Array): Uint8Array {
  return bytes.length < SERF_TAIL_BYTES ? bytes : bytes.subarray(bytes.indexOf(10) + 1)
}

function noDataDir(
  probe: ProbeSections,
  what: string,
): {kind: 'unread'; why: Unread; source: ReturnType<ProbeSections['source']>; detail: string} {
  return {kind: 'unread', why: 'not-asked', source: probe.source('file', what), detail: NO_DATA_DIR}
}

/** The command of the unit. Leaves out shell variables, because Go's flags would end there. */
function unitArgv(service: ServerObservation['service']): readonly string[] {
  return (valueOf(service)?.execStart ?? []).filter(word => !word.includes('$'))
}
