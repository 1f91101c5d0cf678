import {setTimeout as sleep} from 'node:timers/promises'
import {randomUUID} from 'node:crypto'
import {mkdir, rm} from 'node:fs/promises'
import {join} from 'node:path'
import type {GossipMember} from './gossip/member.js'
import {LocalBackend} from './agent-backend.js'
import {AgentError, reasonsOf} from './agent-error.js'
import type {AgentIdentity, HttpResponse, AgentRequest, Problem} from './backend.js'
import {callMethods} from './rpc/methods/index.js'
import {serveCliPort} from './cli-port.js'
import {lockDataDir} from './data-dir-lock.js'
import type {DataDirLock} from './data-dir-lock.js'
import {LeaderKeyWriter} from './discovery/founding.js'
import type {FoundingServer} from './discovery/founding.js'
import {leaderKeyOf} from './discovery/leader-key.js'
import {formatHostPort} from '../formats/address.js'
import type {Gossip, GossipNotice} from './gossip-io/gossip.js'
import {DnsCatalog} from './dns-io/catalog.js'
import {DnsResolver} from './dns-io/resolver.js'
import {serveDns} from './dns-io/server.js'
import {HttpApi} from './http/api.js'
import {serveHttp} from './http/server.js'
import type {HttpServer} from './http/server.js'
import type {AgentLogger} from './logger.js'
import type {AgentOptions, DnsOptions, JoinOptions, Listener} from './settings/options.js'
import {watchPeerFilter} from './server/peer-filter.js'
import type {PeerFilter} from './server/peer-filter.js'
import {startLanPool, startWanPool} from './pools.js'
import {CallPool} from './rpc/call-pool.js'
import {forwardHttp} from './rpc/http-call.js'
import {retryJoin} from './retry-join.js'
import type {RunningAgent, StartAgent} from './running-agent.js'
import {agentTags, parseServerTags, VERSIONS} from './server/members.js'
import {ServerRole} from './server/role.js'
import {SavedServices} from './services/saved-services.js'
import {loadNodeId} from './storage/identity-files.js'
import {withPermissions} from './unix-socket.js'
import {decodeUserEvent, UserEventLog} from './user-events.js'

/** The timeout of a forwarded request. It is longer if blocking queries may wait longer. */
const FORWARD_TIMEOUT_MS = 660_000
/** Time for the client that asked the agent to leave to receive the response. */
const LAST_RESPONSE_MS = 100
const NEW_LEADER = 'consul:new-leader'

export const startAgent: StartAgent = async (options, logger, reread) => {
  const agent = new Agent(options, logger, reread)
  try {
    await agent.start()
  } catch (error) {
    await agent.stop()
    throw error
  }
  return agent
}

class Agent implements RunningAgent {
  #options: AgentOptions
  readonly #logger: AgentLogger
  readonly #reread: () => AgentOptions
  nodeId = ''
  readonly ready: Promise<void>
  #resolveReady: () => void = () => undefined
  readonly stopped: Promise<number>
  #resolveStopped: (code: number) => void = () => undefined
  readonly #filter: PeerFilter
  readonly #pool: CallPool
  readonly #userEvents = new UserEventLog()
  #lock: DataDirLock | undefined
  #role: ServerRole | undefined
  #lan: Gossip | undefined
  #wan: Gossip | undefined
  #api: HttpApi | undefined
  #saved: SavedServices | undefined
  #leaderKey: LeaderKeyWriter | undefined
  readonly #listeners: {close(): Promise<void>}[] = []
  #ending: Promise<void> | undefined
  /** Why the agent must end, if it gave up by itself. */
  #fatal: string | undefined
  #leaving: Promise<void> | undefined

  constructor(options: AgentOptions, logger: AgentLogger, reread: () => AgentOptions) {
    this.#options = options
    this.#logger = logger
    this.#reread = reread
    this.ready = new Promise(resolve => (this.#resolveReady = resolve))
    this.stopped = new Promise(resolve => (this.#resolveStopped = resolve))
    this.#filter = watchPeerFilter(options.peerFilterFile)
    const {bind} = options.addresses
    this.#pool = new CallPool({
      localAddress: bind === '0.0.0.0' || bind === '::' ? undefined : bind,
      filter: this.#filter,
      connectTimeoutMs: Math.max(1000, options.raft.heartbeatTimeoutMs),
      onProblem: (address, text) => logger.log('debug', 'agent.rpc', `connection to ${address}: ${text}`),
    })
  }

  async start(): Promise<void> {
    const options = this.#options
    const logger = this.#logger
    const filter = this.#filter
    const pool = this.#pool
    await mkdir(join(options.dataDir, 'serf'), {recursive: true, mode: 0o755})
    this.#lock = await lockDataDir(options.dataDir)
    this.nodeId = await loadNodeId(options.dataDir, options.nodeId, randomUUID)
    if (options.server)
      this.#role = await ServerRole.open({
        options,
        nodeId: this.nodeId,
        filter,
        pool,
        log: logger.log,
        members: () => this.#lan?.members() ?? [],
        forceLeave: name => this.#lan?.forceLeave(name) ?? Promise.resolve(false),
        announceLeader: () => this.#announceLeader(),
        handleHttp: request => this.#handle(request),
        onFatal: error => this.#giveUp(error.message),
      })
    const poolDeps = {options, nodeId: this.nodeId, filter, log: logger.log, ports: this.#ports()}
    this.#lan = await startLanPool(poolDeps)
    this.#wan = await startWanPool(poolDeps)
    this.#checkAlive()
    this.#lan.on(notice => this.#onLanNotice(notice))
    this.#wan?.on(notice => this.#onWanNotice(notice))
    await this.#startApi(this.#lan)
    await this.#role?.start()
    this.#checkAlive()
    for (const member of this.#lan.members()) this.#memberChanged(member)
    this.#keepLeaderKey()
    await this.#join(this.#lan, options.join.lan, 'LAN')
    if (this.#wan !== undefined) await this.#join(this.#wan, options.join.wan, 'WAN')
    this.#checkAlive()
  }

  /** Ends the start if the agent gave up meanwhile, for example because its disk is full. It must not open more. */
  #checkAlive(): void {
    if (this.#fatal !== undefined) throw new AgentError(this.#fatal)
  }

  leave(): Promise<void> {
    return (this.#leaving ??= this.#leaveGracefully().then(() => this.#end(0)))
  }

  stop(): Promise<void> {
    return this.#end(1)
  }

  /**
   * Applies the settings that Consul also reloads (`reloadConfigInternal`, consul agent/agent.go). The others need a
   * restart.
   */
  reload(options: AgentOptions): Promise<void> {
    const {logLevel, nodeMeta, limits, dns, services, checks} = options
    const {snapshotIntervalMs, snapshotThreshold, trailingLogs} = options.raft
    const raft = {...this.#options.raft, snapshotIntervalMs, snapshotThreshold, trailingLogs}
    const changed = {...this.#options, logLevel, nodeMeta, limits, dns, services, checks, raft}
    this.#options = changed
    this.#logger.setLevel(logLevel)
    if (this.#api !== undefined) this.#api.limits = limits
    this.#api?.context.local.applyConfig(services, checks)
    this.#api?.compareCatalog()
    this.#role?.reload(changed)
    this.#lan?.setTags(agentTags(changed, this.nodeId, 'lan', this.#ports()))
    return Promise.resolve()
  }

  /** Stops everything without leaving the cluster. */
  async close(): Promise<void> {
    this.#leaderKey?.stop()
    this.#api?.stop()
    await this.#saved?.settled()
    await Promise.all(this.#listeners.map(listener => listener.close()))
    await Promise.all([this.#lan?.shutdown(), this.#wan?.shutdown()])
    await this.#role?.stop()
    this.#pool.close()
    this.#filter.close()
    await this.#lock?.release()
  }

  #ports(): {readonly server: number; readonly serfWan: number} {
    const {ports} = this.#options
    return {server: this.#role?.serverPort ?? ports.server, serfWan: ports.serfWan}
  }

  #end(code: number): Promise<void> {
    return (this.#ending ??= this.close()
      .catch((error: unknown) => this.#logger.log('error', 'agent', `error while stopping: ${String(error)}`))
      .then(() => this.#resolveStopped(code)))
  }

  #giveUp(why: string): void {
    this.#fatal ??= why
    this.#logger.log('error', 'agent', `shutting down: ${why}`)
    void this.#end(1)
  }

  async #startApi(lan: Gossip): Promise<void> {
    const {nodeId} = this
    const options = this.#options
    const logger = this.#logger
    const nodeMeta = (): AgentOptions['nodeMeta'] => this.#options.nodeMeta
    const identity: AgentIdentity = {
      nodeName: options.nodeName,
      nodeId,
      datacenter: options.datacenter,
      server: options.server,
      version: VERSIONS[options.raft.protocol],
      revision: 'quorate',
      address: options.addresses.advertise,
      wanAddress: options.addresses.advertiseWan,
      get nodeMeta() {
        return nodeMeta()
      },
    }
    const backend = new LocalBackend({
      identity,
      server: this.#role?.parts,
      lan,
      wan: this.#wan,
      userEvents: this.#userEvents,
      logger,
      sendHttp: (address, request) => this.#sendHttp(address, request),
      call: (...call) => this.#pool.callEncoded(...call),
      leave: () => this.#leaveForClient(),
      reload: () => this.#reloadForClient(),
      debugConfig: () => debugConfig(this.#options, nodeId),
    })
    const {queryTimeMs, scriptsFrom} = options
    const api = new HttpApi(backend, text => logger.log('error', 'agent.http', text), {
      ...{queryTimeMs, scriptsFrom, log: logger.log},
      saved: () => this.#saved?.settled(),
    })
    this.#api = api
    api.limits = options.limits
    const {local} = api.context
    local.applyConfig(options.services, options.checks)
    this.#saved = new SavedServices(options.dataDir, local, logger.log)
    this.#saved.restore()
    this.#role?.addMethods(callMethods(api.context))
    api.start()
    for (const listener of options.addresses.http) this.#listeners.push(await this.#listen(listener, api))
    await this.#startDns(api)
    for (const listener of options.addresses.cli) {
      const served = await serveCliPort(backend, listener)
      this.#listeners.push(await withPermissions(served, listener))
    }
  }

  async #startDns(api: HttpApi): Promise<void> {
    const options = (): DnsOptions => this.#options.dns
    const catalog = new DnsCatalog({
      context: api.context,
      allowStale: () => options().allowStale,
      ask: (...request) => api.ask(...request),
    })
    const {datacenter, addresses} = this.#options
    const resolver = new DnsResolver({datacenter, catalog, options, log: this.#logger.log})
    for (const listener of addresses.dns) this.#listeners.push(await serveDns(resolver, listener))
  }

  async #listen(listener: Listener, api: HttpApi): Promise<HttpServer> {
    if (listener.kind === 'tcp') return serveHttp(api, listener)
    await rm(listener.path, {force: true})
    const server = await serveHttp(api, {path: listener.path})
    return withPermissions(server, listener)
  }

  #handle(request: AgentRequest): Promise<HttpResponse> {
    if (this.#api === undefined) throw new AgentError('this agent is not ready')
    return this.#api.answer(request)
  }

  async #sendHttp(address: string, request: AgentRequest): Promise<HttpResponse | Problem> {
    const {default: byDefault, max} = this.#options.queryTimeMs
    // A blocking query can take a sixteenth longer than its time
    const timeoutMs = Math.max(FORWARD_TIMEOUT_MS, Math.max(byDefault, max) * 1.1)
    const answer = await forwardHttp(this.#pool, address, request, timeoutMs)
    return answer ?? {problem: `rpc error making call to ${address}: the connection failed`}
  }

  #onLanNotice(notice: GossipNotice): void {
    switch (notice.on) {
      case 'member':
        return this.#memberChanged(
          notice.change === 'reap' ? {...notice.member, status: 'left'} : notice.member,
        )
      case 'user-event': {
        if (notice.name === NEW_LEADER) {
          this.#resolveReady()
          this.#api?.compareCatalog()
          const name = new TextDecoder().decode(notice.payload)
          return this.#logger.log('info', 'server', `New leader elected: payload=${JSON.stringify(name)}`)
        }
        const event = decodeUserEvent(notice.name, notice.payload, notice.lamportTime)
        return event === undefined ? undefined : this.#userEvents.add(event)
      }
      case 'name-lost':
        return this.#giveUp('another member of the LAN pool has the name of this agent')
      case 'query':
        return
    }
  }

  #onWanNotice(notice: GossipNotice): void {
    if (notice.on === 'name-lost') this.#giveUp('another member of the WAN pool has the name of this agent')
  }

  #memberChanged(member: GossipMember): void {
    this.#role?.memberChanged(member)
    const server = parseServerTags(member)
    if (server === undefined || member.status !== 'alive' || this.#wan === undefined) return
    // Servers of the same LAN pool add each other to the WAN pool
    const wanName = `${server.name}.${server.datacenter}`
    if (server.wanJoinPort === undefined || this.#wan.member(wanName)?.status === 'alive') return
    if (server.name === this.#options.nodeName) return
    void this.#wan.join([formatHostPort(server.ip, server.wanJoinPort)])
  }

  #announceLeader(): void {
    this.#lan?.userEvent(NEW_LEADER, new TextEncoder().encode(this.#options.nodeName), {coalesce: false})
    void this.#leaderKey?.write()
  }

  /** Joins the `start_join` addresses now, and keeps trying the `retry_join` addresses in the background. */
  async #join(gossip: Gossip, join: JoinOptions, pool: string): Promise<void> {
    const {once} = join
    if (once.length > 0) {
      const {contacted, problems} = await gossip.join(once)
      if (contacted === 0) throw new AgentError(`Failed to join the ${pool} pool: ${problems.join('; ')}`)
      this.#resolveReady()
    }
    if (join.retry.length === 0) return
    const server = this.#foundingServer()
    const isEnding = () => this.#ending !== undefined
    void retryJoin({gossip, options: join, pool, server, log: this.#logger.log, isEnding}).then(joined => {
      if (joined) this.#resolveReady()
      else this.#giveUp(`max join retry exhausted, exiting: cluster=${pool}`)
    })
  }

  #keepLeaderKey(): void {
    const server = this.#foundingServer()
    const [key] = this.#options.join.lan.retry.flatMap(entry =>
      typeof entry === 'string' ? [] : (leaderKeyOf(entry) ?? []),
    )
    if (server !== undefined && key !== undefined)
      this.#leaderKey = new LeaderKeyWriter(key, server, this.#logger.log)
  }

  #foundingServer(): FoundingServer | undefined {
    const role = this.#role
    if (role === undefined) return undefined
    const {addresses, ports} = this.#options
    const at = (port: number): string => formatHostPort(addresses.advertise, port)
    return {
      record: {
        id: this.nodeId,
        api_addr: ports.http === -1 ? '' : `http://${at(ports.http)}`,
        addr: at(ports.serfLan),
      },
      isEmpty: () => role.isEmpty,
      isLeader: () => role.parts.driver.status().role === 'leader',
      bootstrap: () => role.bootstrapAlone(),
    }
  }

  async #leaveGracefully(): Promise<void> {
    const logger = this.#logger
    const options = this.#options
    const role = this.#role
    logger.log(
      'info',
      options.server ? 'server' : 'client',
      options.server ? 'server starting leave' : 'client starting leave',
    )
    await role?.beginLeave()
    await Promise.all([this.#wan?.leave(), this.#lan?.leave()])
    await role?.endLeave()
    if (options.server && options.leaveDrainMs > 0) await sleep(options.leaveDrainMs)
  }

  async #leaveForClient(): Promise<Problem | undefined> {
    this.#leaving ??= this.#leaveGracefully().then(async () => {
      setTimeout(() => void this.#end(0), LAST_RESPONSE_MS)
    })
    try {
      await this.#leaving
      return undefined
    } catch (error) {
      return {problem: error instanceof Error ? error.message : String(error)}
    }
  }

  async #reloadForClient(): Promise<Problem | undefined> {
    try {
      await this.reload(this.#reread())
      return undefined
    } catch (error) {
      return {problem: `Failed to reload configs: ${reasonsOf(error).join('; ')}`}
    }
  }
}

/** The settings in `/v1/agent/self`, without keys. */
function debugConfig(options: AgentOptions, nodeId: string): Readonly<Record<string, unknown>> {
  const {addresses, ports} = options
  return {
    BindAddr: addresses.bind,
    Bootstrap: options.bootstrap,
    BootstrapExpect: options.bootstrapExpect,
    DataDir: options.dataDir,
    ClientAddrs: addresses.http.flatMap(listener => ('host' in listener ? listener.host : [])),
    DNSDomain: `${options.dns.domain}.`,
    Datacenter: options.datacenter,
    EncryptKey: options.encryption.key === undefined ? '' : 'hidden',
    LeaveOnTerm: options.leaveOnTerminate,
    NodeID: nodeId,
    NodeName: options.nodeName,
    RaftProtocol: options.raft.protocol,
    RaftSnapshotThreshold: options.raft.snapshotThreshold,
    RaftTrailingLogs: options.raft.trailingLogs,
    RejoinAfterLeave: options.rejoinAfterLeave,
    RPCAdvertiseAddr: `tcp://${addresses.advertise}:${ports.server}`,
    SerfPortLAN: ports.serfLan,
    SerfPortWAN: ports.serfWan,
    ServerMode: options.server,
    ServerPort: ports.server,
    SkipLeaveOnInt: options.skipLeaveOnInterrupt,
  }
}
