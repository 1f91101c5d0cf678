import type {Environment} from '../common/environment.js'
import {execFile} from 'node:child_process'
import {existsSync} from 'node:fs'
import {readdir, readFile, rm} from 'node:fs/promises'
import {randomBytes} from 'node:crypto'
import {promisify} from 'node:util'
import {setTimeout as sleep} from 'node:timers/promises'
import {printable} from '../common/text.js'
import {QuorateError} from '../common/errors.js'
import {askSelf, leaderSeenBy} from './api.js'
import {LocalCluster, newAgent} from './cluster.js'
import {withLock} from './lock.js'
import {chooseNetwork} from './network.js'
import {killAndWait, findAgent, signalAgent} from './process.js'
import {clusterDirectory, clusterNames, agentFiles, readState} from './state.js'
import type {AgentProgram, LocalAgent, LocalClusterState} from './state.js'

export interface ClusterOptions {
  readonly name: string
  readonly servers: number
  readonly clients: number
  readonly raftProtocol: number
  readonly encrypt: boolean
  readonly program: AgentProgram
  readonly leaderWithinMs: number
  /** Additional servers that never vote. */
  readonly nonvoters?: number
  /** Additional settings for an agent. */
  readonly settings?: (agent: LocalAgent) => Readonly<Record<string, unknown>>
  /** Called when all files are written, before the agents start. */
  readonly prepare?: (cluster: LocalCluster) => Promise<void>
  /** The agents that must report a leader. Default: all. */
  readonly awaited?: (cluster: LocalCluster) => readonly LocalAgent[]
}

/** A cluster with a leader. `resumed` is true if it existed before. */
export interface StartedCluster {
  readonly cluster: LocalCluster
  readonly resumed: boolean
  readonly leader: string
}

const POLL_MS = 50
const LOG_BYTES = 8000
const GRACE_MS = 5000
/** An agent that has not answered by then may still be starting on a slow machine. */
const STARTED_WITHIN_MS = 15_000

/**
 * Creates a cluster and waits for a leader. If the cluster exists, starts its stopped agents, so an interrupted call
 * can be repeated. Throws CLUSTER_EXISTS if the existing cluster has another size or other options, and AGENT_FAILED if
 * an agent exits or there is no leader in time.
 */
export async function clusterUp(env: Environment, options: ClusterOptions): Promise<StartedCluster> {
  const directory = clusterDirectory(env, options.name)
  const {cluster, resumed} = await withLock(directory, async () => {
    const existing = await readState(directory)
    if (existing === undefined) {
      await removeLeftovers(directory)
      return {cluster: await createCluster(env, directory, options), resumed: false}
    }
    requireSameShape(existing, options)
    return {cluster: LocalCluster.of(directory, existing), resumed: true}
  })
  const status = await cluster.status()
  const free = status
    .filter(({blockedBy, isDestroyed}) => blockedBy === undefined && !isDestroyed)
    .map(({agent}) => agent)
  await cluster.start(free)
  const leader = await waitForLeader(cluster, options.awaited?.(cluster) ?? free, options.leaderWithinMs)
  await recordVersion(cluster)
  return {cluster, resumed, leader}
}

async function createCluster(
  env: Environment,
  directory: string,
  options: ClusterOptions,
): Promise<LocalCluster> {
  const {servers, clients, nonvoters = 0} = options
  const count = servers + nonvoters + clients
  const network = await chooseNetwork(directory, count, await takenNetworks(env))
  const agents: LocalAgent[] = []
  for (let number = 1; number <= count; number++)
    agents.push(newAgent(agents, network, number, kindOf(number, servers, nonvoters)))
  const state: LocalClusterState = {
    format: 1,
    name: options.name,
    network,
    raftProtocol: options.raftProtocol,
    encrypt: options.encrypt ? randomBytes(32).toString('base64') : null,
    expect: options.servers,
    ...options.program,
    version: null,
    agents,
  }
  const cluster = LocalCluster.of(directory, state)
  for (const agent of agents) {
    // If somebody deleted the directory of a running cluster, its agents are still running
    await killAndWait(cluster.files(agent), GRACE_MS)
    await cluster.writeFiles(agent, options.settings?.(agent))
  }
  await options.prepare?.(cluster)
  // Save the state last: a directory without it is incomplete and is created again
  await cluster.save(state)
  return cluster
}

function kindOf(number: number, servers: number, nonvoters: number): LocalAgent['kind'] {
  if (number <= servers) return 'server'
  return number <= servers + nonvoters ? 'nonvoter' : 'client'
}

async function takenNetworks(env: Environment): Promise<ReadonlySet<string>> {
  const states = await Promise.all(
    (await clusterNames(env)).map(async name =>
      readState(clusterDirectory(env, name)).catch(() => undefined),
    ),
  )
  return new Set(states.flatMap(state => (state === undefined ? [] : [state.network])))
}

function requireSameShape(existing: LocalClusterState, options: ClusterOptions): void {
  const servers = existing.agents.filter(agent => agent.kind === 'server').length
  const clients = existing.agents.filter(agent => agent.kind === 'client').length
  const same =
    servers === options.servers &&
    clients === options.clients &&
    existing.raftProtocol === options.raftProtocol &&
    (existing.encrypt !== null) === options.encrypt
  if (same) return
  throw new QuorateError(
    'CLUSTER_EXISTS',
    `Cluster '${existing.name}' already exists with other options: ${servers} servers, ${clients} clients, Raft protocol ` +
      `${existing.raftProtocol}, ${existing.encrypt === null ? 'unencrypted' : 'encrypted'} gossip.`,
    {
      hints: [
        {why: 'Delete the old cluster', run: ['cluster', 'down', '--name', existing.name]},
        {why: 'Or start one with another name', run: ['cluster', 'up', '--name', 'another']},
      ],
    },
  )
}

/**
 * Starts agents and waits until they answer. Throws AGENT_FAILED with the reason from the log if one stops at once, for
 * example because of an invalid config file.
 */
export async function startAndCheck(cluster: LocalCluster, agents: readonly LocalAgent[]): Promise<void> {
  await cluster.start(agents)
  const end = Date.now() + STARTED_WITHIN_MS
  for (let waiting = agents; waiting.length > 0 && Date.now() < end;) {
    const processes = waiting.map(agent => cluster.process(agent))
    const stopped = waiting.filter((_, i) => processes[i] === undefined)
    if (stopped.length > 0) throw await agentFailed(cluster, stopped, 'stopped right after its start')
    // A paused agent cannot answer
    const running = waiting.filter((_, i) => processes[i]?.paused === false)
    const seen = await Promise.all(running.map(async agent => leaderSeenBy(agent.address)))
    waiting = running.filter((_, i) => seen[i] === undefined)
    if (waiting.length > 0) await sleep(POLL_MS)
  }
}

/** Waits until all these agents report the same leader. Throws AGENT_FAILED if one exits or the time is over. */
export async function waitForLeader(
  cluster: LocalCluster,
  agents: readonly LocalAgent[],
  withinMs: number,
): Promise<string> {
  const end = Date.now() + withinMs
  for (;;) {
    const ended = agents.filter(agent => cluster.process(agent) === undefined)
    if (ended.length > 0) throw await agentFailed(cluster, ended, 'stopped')
    const seen = await Promise.all(agents.map(async agent => leaderSeenBy(agent.address)))
    const [first] = seen
    if (first !== undefined && first !== '' && seen.every(leader => leader === first)) return first
    if (Date.now() > end) {
      const leaderless = agents.filter((_, i) => (seen[i] ?? '') === '')
      throw await agentFailed(
        cluster,
        leaderless.length > 0 ? leaderless : agents,
        `has no leader after ${Math.round(withinMs / 1000)} s`,
      )
    }
    await sleep(POLL_MS)
  }
}

async function agentFailed(
  cluster: LocalCluster,
  agents: readonly LocalAgent[],
  how: string,
): Promise<QuorateError> {
  const [agent] = agents
  if (agent === undefined) return new QuorateError('AGENT_FAILED', `Cluster '${cluster.name}' has no agents.`)
  const lines = (await cluster.logTail(agent, LOG_BYTES)).trimEnd().split('\n')
  const cause = lastError(lines)
  const text = cause === '' ? '.' : `: ${printable(cause, 240)}`
  return new QuorateError('AGENT_FAILED', `${agent.name} ${how}${text}`, {
    hints: [
      {why: 'Read its log', run: ['cluster', 'logs', agent.name, '--name', cluster.name]},
      {why: 'Delete the cluster', run: ['cluster', 'down', '--name', cluster.name]},
    ],
    details: {agent: agent.name, log: lines.slice(-20)},
  })
}

/** The last error in a log, whose text may be wrapped and followed by a stack trace. */
function lastError(lines: readonly string[]): string {
  const own = lines.findLastIndex(line => line.startsWith('Error:'))
  const start = own === -1 ? lines.findLastIndex(line => /\berror\b|\bfailed\b|\bcannot\b/i.test(line)) : own
  if (start === -1) return ''
  const length = lines.slice(start + 1).findIndex(line => /^(?:$|\s|Code:|==>|\d{4}[-/])/.test(line))
  const end = length === -1 ? lines.length : start + 1 + length
  return lines.slice(start, end).join(' ').trim()
}

/** Records the version while an agent can report it. */
async function recordVersion(cluster: LocalCluster): Promise<void> {
  for (const agent of cluster.servers) {
    const version = (await askSelf(agent.address))?.version
    if (version === undefined) continue
    return cluster.recordVersion(version)
  }
}

export interface RemovedCluster {
  readonly name: string
  /** The agents that were running. */
  readonly ended: readonly string[]
  readonly existed: boolean
}

/** Kills all agents of a cluster and deletes its files. Succeeds if there is no such cluster. */
export async function clusterDown(env: Environment, name: string): Promise<RemovedCluster> {
  const directory = clusterDirectory(env, name)
  if (!existsSync(directory)) return {name, ended: [], existed: false}
  return withLock(directory, async () => {
    const ended = await removeLeftovers(directory)
    return {name, ended, existed: true}
  })
}

/** Finds the agents by their directories, because the creation of the cluster may have been interrupted. */
async function removeLeftovers(directory: string): Promise<readonly string[]> {
  if (!existsSync(directory)) return []
  const entries = await readdir(directory, {withFileTypes: true})
  const names = entries.filter(entry => entry.isDirectory()).map(entry => entry.name)
  const all = names.map(agent => ({name: agent, files: agentFiles(directory, agent)}))
  const running = all.filter(({files}) => findAgent(files) !== undefined)
  for (const {files} of running) signalAgent(files, 'SIGKILL')
  for (const {name, files} of running) {
    if (!(await killAndWait(files, GRACE_MS)))
      throw new QuorateError(
        'STILL_RUNS',
        `${name} is still running after SIGKILL. Its files are in ${directory}.`,
      )
  }
  await unmountBelow(directory)
  await rm(directory, {recursive: true, force: true})
  return running.map(({name}) => name)
}

/** A drill may have mounted a small file system for the data of a server. */
async function unmountBelow(directory: string): Promise<void> {
  const mounts = await readFile('/proc/mounts', 'utf8').catch(() => '')
  const below = mounts.split('\n').flatMap(line => line.split(' ')[1] ?? [])
  for (const path of below.filter(path => path.startsWith(`${directory}/`)))
    // Lazily, because the threads of a killed server can keep its files open for a moment
    await promisify(execFile)('umount', ['-l', path])
}
