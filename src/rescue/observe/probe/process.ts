import type {ServerProcess} from '../observation.js'
import type {Product} from '../../../products/product.js'
import {UNSUPPORTED_PROGRAMS} from '../../../products/registry.js'
import type {ProbeSection} from './frames.js'
import {text} from './frames.js'

/** A server process, with facts that only the probe needs. */
export interface ProbedProcess extends ServerProcess {
  readonly uid: number
  readonly gid: number
  /** Whether its root directory is another one than that of the host. */
  readonly isContained: boolean
  /** For a process in a container: the paths on its command line, and their paths on the host. */
  readonly hostPaths: ReadonlyMap<string, string>
  /** The inodes of its open sockets, as in /proc/net/tcp. */
  readonly sockets: ReadonlySet<number>
  readonly workingDir: string | undefined
}

/** A line of /etc/passwd. */
export interface Account {
  readonly name: string
  readonly uid: number
  readonly gid: number
}

/** The clock and the uptime of the host. They convert times of the kernel, which count from the boot. */
export interface HostTimes {
  readonly nowSeconds: number | undefined
  readonly uptimeSeconds: number | undefined
}

/** Programs that have the server's command line as arguments but are not the server. */
const WRAPPERS =
  /^(sudo|doas|su|sh|dash|bash|ash|ksh|busybox|chpst|softlimit|setuidgid|runuser|setpriv|timeout|env|strace|nsenter|unshare|chroot|start-stop-daemon|daemon|tini|dumb-init|catatonit|docker|docker-init|docker-proxy|podman|conmon|runc|crun|systemd-nspawn|ssh|vi|vim|less|grep|tail)$/
/** Programs that run the agent of quorate. */
const INTERPRETERS = /^(node|nodejs|bun)$/
const TICKS_PER_SECOND = 100 // USER_HZ, which is 100 on all common platforms

/** The server processes that the probe found. */
export function readProcesses(
  sections: readonly ProbeSection[],
  product: Product,
  accounts: readonly Account[],
  times: HostTimes,
): readonly ProbedProcess[] {
  const processes: ProbedProcess[] = []
  for (const [i, section] of sections.entries()) {
    if (section.name !== 'process') continue
    const parts = new Map<string, Uint8Array>()
    for (let j = i + 1; sections[j]?.name.startsWith('process.') === true; j++) {
      const part = sections[j]
      if (part !== undefined) parts.set(part.name.slice('process.'.length), part.bytes)
    }
    const process = readProcess(Number(text(section.bytes)), parts, accounts, times)
    if (process !== undefined && isServer(process, product)) processes.push(process)
  }
  return processes
}

/** Reads /etc/passwd. Skips invalid lines. */
export function readAccounts(passwd: string): readonly Account[] {
  const accounts: Account[] = []
  for (const line of passwd.split('\n')) {
    const [name, , uid, gid] = line.split(':')
    if (name === undefined || !/^\d{1,10}$/.test(uid ?? '') || !/^\d{1,10}$/.test(gid ?? '')) continue
    accounts.push({name, uid: Number(uid), gid: Number(gid)})
  }
  return accounts
}

/** The value of a flag as Go's flag package reads it: `-name value` or `-name=value`, also with two dashes. The last one counts. */
export function flagValue(argv: readonly string[], name: string): string | undefined {
  let value: string | undefined
  for (const [i, argument] of argv.entries()) {
    const bare = argument.startsWith('--') ? argument.slice(1) : argument
    if (bare === `-${name}`) value = argv[i + 1] ?? value
    else if (bare.startsWith(`-${name}=`)) value = bare.slice(name.length + 2)
  }
  return value
}

/** Splits the text of /proc/PID/cmdline. Ignores more NULs at the end, which a process can leave when it changes its title. */
export function splitArguments(bytes: Uint8Array): readonly string[] {
  let end = bytes.length
  while (end > 0 && bytes[end - 1] === 0) end--
  const argv: string[] = []
  for (let start = 0; start < end;) {
    const zero = bytes.indexOf(0, start)
    const stop = zero === -1 || zero > end ? end : zero
    argv.push(text(bytes.subarray(start, stop)))
    start = stop + 1
  }
  return argv
}

function readProcess(
  pid: number,
  parts: ReadonlyMap<string, Uint8Array>,
  accounts: readonly Account[],
  times: HostTimes,
): ProbedProcess | undefined {
  const part = (name: string): string => text(parts.get(name) ?? new Uint8Array())
  const status = part('status')
  const argv = splitArguments(parts.get('cmdline') ?? new Uint8Array())
  // Without a status, the process has ended since the probe found it
  if (!Number.isSafeInteger(pid) || !/^State:/m.test(status)) return undefined
  const uid = Number(/^Uid:\s+\d+\s+(\d+)/m.exec(status)?.[1] ?? -1)
  const gid = Number(/^Gid:\s+\d+\s+(\d+)/m.exec(status)?.[1] ?? -1)
  const workingDir = part('cwd') || undefined
  const hostPaths = pairsOf(part('paths'))
  const onHost = withHostPaths(argv, {hostPaths, workingDir})
  return {
    pid,
    ppid: Number(/^PPid:\s+(\d+)/m.exec(status)?.[1] ?? 0),
    user: accounts.find(account => account.uid === uid)?.name ?? String(uid),
    uid,
    gid,
    argv: onHost,
    executable: part('exe').replace(/ \(deleted\)$/, '') || undefined,
    startedAtMs: startedAt(part('stat'), times),
    state: /^State:\s+(\S)/m.exec(status)?.[1] ?? '?',
    dataDir: part('data') || absolute(flagValue(onHost, 'data-dir'), workingDir),
    ...(part('net') === '' ? {} : {ownNetwork: true}),
    ...(isStoreDeleted(part('fd')) ? {storeDeleted: true} : {}),
    workingDir,
    isContained: parts.has('paths'),
    hostPaths,
    sockets: socketsOf(part('fd')),
  }
}

function pairsOf(lines: string): ReadonlyMap<string, string> {
  const words = lines.split('\n')
  const pairs = new Map<string, string>()
  for (let i = 0; i + 1 < words.length; i += 2) pairs.set(words[i] ?? '', words[i + 1] ?? '')
  return pairs
}

/** The arguments of a process with the paths that the host has for its files. */
export function withHostPaths(
  argv: readonly string[],
  {hostPaths, workingDir}: Pick<ProbedProcess, 'hostPaths' | 'workingDir'>,
): readonly string[] {
  if (hostPaths.size === 0) return argv
  return argv.map(argument => {
    const [, flag = '', value = ''] = /^(-[^=]*=)?([\s\S]*)$/.exec(argument) ?? []
    const path = value.startsWith('/') ? value : `${workingDir ?? ''}/${value}`
    const found = hostPaths.get(path) ?? hostPaths.get(path.replace(/(.)\/+$/, '$1'))
    return found === undefined ? argument : `${flag}${found}`
  })
}

/** Makes a path of a process absolute; undefined if its working directory is needed and unknown. */
export function absolute(path: string | undefined, workingDir: string | undefined): string | undefined {
  if (path === undefined || path === '') return undefined
  const whole = path.startsWith('/') ? path : workingDir === undefined ? undefined : `${workingDir}/${path}`
  if (whole === undefined) return undefined
  const parts: string[] = []
  for (const part of whole.split('/')) {
    if (part === '..') parts.pop()
    else if (part !== '' && part !== '.') parts.push(part)
  }
  return `/${parts.join('/')}`
}

/** Field 22 of /proc/PID/stat is the start in ticks since the boot. The name in field 2 can contain spaces and parentheses. */
function startedAt(stat: string, times: HostTimes): number | undefined {
  const fields = stat.slice(stat.lastIndexOf(')') + 2).split(' ')
  const ticks = Number(fields[19])
  if (!Number.isFinite(ticks) || times.nowSeconds === undefined || times.uptimeSeconds === undefined)
    return undefined
  return Math.round((times.nowSeconds - times.uptimeSeconds + ticks / TICKS_PER_SECOND) * 1000)
}

/** Whether a listing of /proc/PID/fd has a log store, and only deleted ones. */
export function isStoreDeleted(listing: string): boolean {
  const stores = listing.match(/\/(?:raft|wal-meta)\.db(?: \(deleted\))?$/gm) ?? []
  return stores.length > 0 && stores.every(name => name.endsWith('(deleted)'))
}

function socketsOf(listing: string): ReadonlySet<number> {
  return new Set([...listing.matchAll(/ -> socket:\[(\d{1,15})\]$/gm)].map(match => Number(match[1])))
}

/** Whether a process is a server of the product, and not a program that only has its command line as arguments. */
function isServer(process: ProbedProcess, product: Product): boolean {
  const program = baseName(process.executable ?? process.argv[0] ?? '')
  if (WRAPPERS.test(program) || UNSUPPORTED_PROGRAMS.includes(program)) return false
  return product.probe.isServer(program, argumentsWithoutFlags(process.argv, program), process.argv)
}

/** The arguments that are not flags. For an interpreter, those after the name of the script. */
function argumentsWithoutFlags(argv: readonly string[], program: string): readonly string[] {
  const words = argv.slice(1).filter(argument => !argument.startsWith('-'))
  return INTERPRETERS.test(program) ? words.slice(1) : words
}

function baseName(path: string): string {
  return path.slice(path.lastIndexOf('/') + 1)
}
