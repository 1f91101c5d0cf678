import {setTimeout as sleep} from 'node:timers/promises'
import type {WatchTarget} from '../state/records.js'
import type {StateMachine} from '../state/state-machine.js'
import type {QueryMeta} from '../state/rpc-response.js'
import {readQueryResponse} from '../state/rpc-response.js'
import type {RpcQuery} from '../state/rpc-query.js'
import {EMPTY_QUERY, encodeRpcQuery} from '../state/rpc-query.js'
import {MsgpackError} from '../../formats/msgpack/reader.js'
import type {MsgpackReader} from '../../formats/msgpack/reader.js'
import {parseGoDuration} from '../../formats/go-duration.js'
import type {QueryTime} from '../settings/options.js'
import type {AgentBackend, HttpResponse, AgentRequest, Problem} from '../backend.js'
import type {Headers} from './responses.js'
import {HttpError, NOT_LEADER, NO_LEADER, NO_SERVERS} from './responses.js'
import type {ParsedRequest, Query} from './request.js'

/** How long a request waits for a leader (`rpc_hold_timeout` of Consul 0.7 and later). */
const HOLD_MS = 7000
const RETRY_MS = 100
/** The timeout of an RPC to a real Consul server. */
const RPC_TIMEOUT_MS = 30_000
/** A blocking query waits up to a sixteenth longer, so that clients do not return all at once. */
const JITTER = 16
/** The error for requests that only a quorate leader can answer. */
export const FOREIGN_LEADER =
  'the leader is a real Consul server, and quorate agents cannot forward this request to it'
/** Marks a forwarded request. Its receiver must not forward it again. */
export const FORWARDED = 'x-quorate-forwarded'

export type ConsistencyMode = 'default' | 'consistent' | 'stale'

/** The result of a query. `answer` builds the response, and is called only if it is sent. */
export interface QueryResult extends Indexed {
  answer(meta: Headers): HttpResponse | Promise<HttpResponse>
}

export interface Indexed {
  readonly index: number
}

/** A query of the state machine. */
export interface StateRead<T extends Indexed> {
  readonly watch: readonly WatchTarget[]
  run(machine: StateMachine): T
}

/** A query of the state machine over HTTP. */
export interface StateQuery extends StateRead<QueryResult> {
  /** The same query as an RPC. It is needed if the leader is a real Consul server. */
  readonly rpc?: LeaderQuery<(meta: Headers) => HttpResponse>
  /** Catalog and health queries name the consistency mode in a header, and send the query headers with errors too. */
  readonly catalog?: boolean
}

/** A query as an RPC to a Consul server. */
export interface LeaderQuery<T> {
  readonly method: string
  readonly argument: Partial<RpcQuery>
  /** The field of the response that has the result. */
  readonly field: string
  read(reader: MsgpackReader): T
}

interface LeaderCallOptions {
  /** Whether the call can be repeated without harm. */
  readonly isIdempotent: boolean
  /** How long the server may wait for a change before it answers. */
  readonly waitMs?: number | undefined
  readonly onClose?: AgentRequest['onClose']
}

/**
 * Decides where a request is served and how fresh its data must be. Forwards requests to the leader, and runs blocking
 * queries.
 */
export class Consistency {
  readonly #backend: AgentBackend
  readonly #queryTimeMs: QueryTime

  constructor(backend: AgentBackend, queryTimeMs: QueryTime) {
    this.#backend = backend
    this.#queryTimeMs = queryTimeMs
  }

  /** Answers a query of the state. Blocks if the request has an index. */
  async query(parsed: ParsedRequest, query: StateQuery): Promise<HttpResponse> {
    const mode = modeOf(parsed.query)
    const wait = this.#waitOf(parsed.query)
    this.checkDatacenter(parsed.query.get('dc'))
    // The leader needs no await here, which saves time
    const forwarded = this.#backend.isLeader()
      ? undefined
      : await this.#forwardIfNeeded(parsed.request, mode, query.catalog === true)
    if (forwarded !== undefined) return forwarded
    const {machine} = this.#backend
    if (machine === undefined || (mode !== 'stale' && this.usesLeaderRpc()))
      return this.#queryViaRpc({mode, wait, onClose: parsed.request.onClose}, query)
    const read = await this.read(machine, {mode, wait, onClose: parsed.request.onClose}, query)
    if (read === undefined) return this.query(parsed, query)
    if ('problem' in read) return this.#throwProblem(read.problem, query.catalog === true)
    return read.answer(this.#headers(this.meta(read.index), mode, query.catalog === true))
  }

  /**
   * Queries the state of this server with the requested consistency. Undefined if this server lost its leadership while
   * it waited; the caller must start again.
   */
  async read<T extends Indexed>(
    machine: StateMachine,
    {mode, wait, onClose}: ReadOptions,
    query: StateRead<T>,
  ): Promise<T | Problem | undefined> {
    const problem = await this.#confirmFreshness(mode)
    if (problem !== undefined) return problem
    const found = query.run(machine)
    if (wait === undefined || found.index > wait.index) return found
    const changed = await this.#waitForChange(machine, query, found, wait, onClose)
    if (mode === 'stale') return changed
    // The awaited change may have been applied after another server became the leader
    if (!this.#backend.isLeader()) return undefined
    return (await this.#confirmFreshness(mode)) ?? query.run(machine)
  }

  /**
   * Forwards a request to the leader. Undefined if this server is the leader and must answer itself. Throws if the
   * leader is a real Consul server.
   */
  async forwardRequest(request: AgentRequest): Promise<HttpResponse | undefined> {
    const answer = await this.forwardCommand(request)
    if (answer === undefined && this.usesLeaderRpc()) throw new HttpError(500, FOREIGN_LEADER)
    return answer
  }

  /**
   * Like `forwardRequest`, for requests that only need a log command. A real Consul server can apply these through an
   * RPC, so the result is also undefined if the leader is one.
   */
  forwardCommand(request: AgentRequest): Promise<HttpResponse | undefined> | undefined {
    return this.#backend.isLeader() ? undefined : this.#forwardToLeader(request)
  }

  /** Whether this agent has to use Consul's RPCs, because the leader is a real Consul server. */
  usesLeaderRpc(): boolean {
    return !this.#backend.isLeader() && this.#backend.foreignServer() !== undefined
  }

  /** Calls an RPC of the leader. A client calls any server. Returns the response. */
  async callLeader(method: string, argument: Uint8Array, how: LeaderCallOptions): Promise<Uint8Array> {
    const backend = this.#backend
    const ask = async (): Promise<{readonly body: Uint8Array} | Problem> => {
      const to = backend.foreignServer()
      if (to === undefined) return {problem: NO_LEADER}
      const onStart = (abandon: () => void): void => how.onClose?.(abandon)
      const timeoutMs = RPC_TIMEOUT_MS + (how.waitMs ?? 0) * 2
      const result = await backend.call(to, method, argument, {timeoutMs, onStart})
      if (result.kind === 'value') return result
      if (result.kind === 'unreachable')
        return {problem: `rpc error making call to ${to}: the connection failed`}
      if (result.text.endsWith(NO_LEADER)) return {problem: NO_LEADER}
      throw new HttpError(500, `rpc error making call: ${result.text}`)
    }
    const answer = backend.identity.server ? await this.withLeader(how.isIdempotent, ask) : await ask()
    if (answer === undefined) throw new HttpError(500, NO_LEADER)
    if ('problem' in answer) throw new HttpError(500, answer.problem)
    return answer.body
  }

  /** Runs a query as an RPC. */
  async queryLeader<T>(
    query: LeaderQuery<T>,
    options: ReadOptions,
  ): Promise<{readonly result: T; readonly meta: QueryMeta}> {
    const {mode, wait, onClose} = options
    const argument = encodeRpcQuery({
      ...EMPTY_QUERY,
      datacenter: this.#backend.identity.datacenter,
      minIndex: wait?.index ?? 0,
      maxWaitMs: wait?.ms ?? 0,
      stale: mode === 'stale',
      consistent: mode === 'consistent',
      ...query.argument,
    })
    const body = await this.callLeader(query.method, argument, {
      isIdempotent: true,
      waitMs: wait?.ms,
      onClose,
    })
    let result: {readonly value: T} | undefined
    try {
      const meta = readQueryResponse(body, query.field, reader => {
        result = {value: query.read(reader)}
      })
      if (result !== undefined) return {result: result.value, meta}
    } catch (error) {
      if (!(error instanceof MsgpackError)) throw error
    }
    throw new HttpError(500, `rpc error making call: the response of ${query.method} is invalid`)
  }

  /**
   * Like `forwardRequest`, for questions that only the leader can answer. With `?stale`, any server can answer them.
   */
  async forwardQuery(parsed: ParsedRequest): Promise<HttpResponse | undefined> {
    this.checkDatacenter(parsed.query.get('dc'))
    const answer = await this.#forwardIfNeeded(
      parsed.request,
      parsed.query.has('stale') ? 'stale' : 'default',
      false,
    )
    if (answer === undefined && this.#backend.machine === undefined) throw new HttpError(500, FOREIGN_LEADER)
    return answer
  }

  /** Refuses requests for other datacenters, because this agent cannot forward them. */
  checkDatacenter(wanted: string): void {
    if (wanted !== '' && wanted !== this.#backend.identity.datacenter)
      throw new HttpError(500, 'No path to datacenter')
  }

  /**
   * On a client, forwards a request to any server. Undefined on a server, and if all servers are real Consul servers.
   */
  async forwardFromClient(request: AgentRequest): Promise<HttpResponse | undefined> {
    if (this.#backend.identity.server || this.usesLeaderRpc()) return undefined
    if (!this.#backend.knowsServers()) throw new HttpError(500, NO_SERVERS)
    const answer = await this.#backend.forward('any-server', request)
    if ('problem' in answer) throw new HttpError(500, answer.problem)
    return answer
  }

  /**
   * A server answers stale reads only after it has caught up with a leader since its start. Until then its state can be
   * much older than its last contact with the leader.
   */
  async awaitCatchUp(): Promise<void> {
    if (!(await this.#backend.awaitCatchUp(HOLD_MS))) throw new HttpError(500, NO_LEADER)
  }

  /**
   * Calls `ask` when there is a leader, and waits for one as long as Consul does. Undefined if this server becomes the
   * leader, or if `ask` returns `here`. If the connection fails, only an idempotent call is repeated, because the
   * leader may have applied the request.
   */
  async withLeader<T extends object>(
    isIdempotent: boolean,
    ask: () => Promise<T | Problem | 'here'>,
  ): Promise<T | undefined> {
    const backend = this.#backend
    const until = backend.monotonicMs() + HOLD_MS
    let why = NO_LEADER
    for (;;) {
      if (backend.isLeader()) return undefined
      if (backend.leader() !== undefined) {
        const answer = await ask()
        if (answer === 'here') return undefined
        if (!('problem' in answer)) return answer
        why = answer.problem
        // The write may have been applied. Only the client can decide whether to repeat it.
        if (why !== NO_LEADER && !isIdempotent) throw new HttpError(500, why)
      }
      const left = until - backend.monotonicMs()
      if (left <= 0) throw new HttpError(500, why)
      if (backend.leader() === undefined) await backend.awaitLeader(left)
      // The known leader may still be establishing its leadership, or may just have lost it
      else await sleep(Math.min(RETRY_MS, left))
    }
  }

  /** How long a query may block that asks for `ms`; 0 if it names no time (`blockingQuery`, consul agent/consul/rpc.go). */
  waitTimeMs(ms: number): number {
    return ms <= 0 ? this.#queryTimeMs.default : Math.min(ms, this.#queryTimeMs.max)
  }

  /** What a query waits for that names this index and time. Undefined without an index, because it does not block then. */
  blockingWait(index: number, ms: number): BlockingWait | undefined {
    return index === 0 ? undefined : {index, ms: this.waitTimeMs(ms)}
  }

  /** The metadata of a query's response. */
  meta(index: number): QueryMeta {
    const backend = this.#backend
    const leads = backend.isLeader()
    return {
      index: Math.max(1, index),
      lastContactMs: leads ? 0 : Math.round(backend.lastContactMs() ?? 0),
      knownLeader: leads || backend.leader() !== undefined,
    }
  }

  /** Makes sure that the applied state is fresh enough for this consistency mode. */
  #confirmFreshness(mode: ConsistencyMode): Promise<Problem | undefined> | undefined {
    const trusted = mode === 'stale' || (mode === 'default' && this.#backend.holdsLease())
    return trusted ? undefined : this.#backend.confirmLeadership()
  }

  async #forwardIfNeeded(
    request: AgentRequest,
    mode: ConsistencyMode,
    catalog: boolean,
  ): Promise<HttpResponse | undefined> {
    try {
      const fromServer = await this.forwardFromClient(request)
      if (fromServer !== undefined || !this.#backend.identity.server) return fromServer
      if (mode !== 'stale') return this.#backend.isLeader() ? undefined : await this.#forwardToLeader(request)
      await this.awaitCatchUp()
      return undefined
    } catch (error) {
      if (error instanceof HttpError && catalog) throw new HttpError(error.status, error.message, NO_META)
      throw error
    }
  }

  /** Forwards a request to the leader. Undefined if this server must answer it. */
  async #forwardToLeader(request: AgentRequest): Promise<HttpResponse | undefined> {
    const backend = this.#backend
    const fromServer = await this.forwardFromClient(request)
    if (fromServer !== undefined || !backend.identity.server) return fromServer
    if (request.headers[FORWARDED] !== undefined) throw new HttpError(500, NO_LEADER)
    const marked = {...request, headers: {...request.headers, [FORWARDED]: '1'}}
    return this.withLeader(request.method === 'GET', async () => {
      if (this.usesLeaderRpc()) return 'here'
      const answer = await backend.forward('leader', marked)
      return 'problem' in answer || !saysNoLeader(answer) ? answer : {problem: NO_LEADER}
    })
  }

  async #waitForChange<T extends Indexed>(
    machine: StateMachine,
    query: StateRead<T>,
    first: T,
    wait: BlockingWait,
    onGone: AgentRequest['onClose'],
  ): Promise<T> {
    const backend = this.#backend
    const until = backend.monotonicMs() + wait.ms + (backend.random() * wait.ms) / JITTER
    const pause = new Pause()
    onGone?.(() => pause.end())
    let found = first
    const {generation} = machine
    while (found.index <= wait.index && !pause.ended && machine.generation === generation) {
      const left = until - backend.monotonicMs()
      if (left <= 0) break
      const cancels = query.watch.map(target => machine.watch(target, () => pause.wake()))
      await pause.wait(left)
      for (const cancel of cancels) cancel()
      found = query.run(machine)
    }
    return found
  }

  async #queryViaRpc(options: ReadOptions, {rpc, catalog = false}: StateQuery): Promise<HttpResponse> {
    if (rpc === undefined) throw new HttpError(500, FOREIGN_LEADER)
    const {result, meta} = await this.queryLeader(rpc, options)
    return result(this.#headers(meta, options.mode, catalog))
  }

  /** The wait that a request asks for; undefined if it does not block (`parseWait`, consul agent/http.go). */
  #waitOf(query: Query): BlockingWait | undefined {
    const waitText = query.get('wait')
    const ms = waitText === '' ? 0 : parseGoDuration(waitText)
    if (ms === undefined) throw new HttpError(400, 'Invalid wait time')
    const indexText = query.get('index')
    if (indexText === '') return undefined
    if (!/^\d{1,20}$/.test(indexText)) throw new HttpError(400, 'Invalid index')
    return this.blockingWait(Number(indexText), ms)
  }

  #headers(meta: QueryMeta, mode: ConsistencyMode, catalog: boolean): Headers {
    return {
      ...(catalog ? {'X-Consul-Effective-Consistency': mode === 'default' ? 'leader' : mode} : undefined),
      'X-Consul-Index': String(meta.index),
      'X-Consul-Knownleader': meta.knownLeader ? 'true' : 'false',
      'X-Consul-Lastcontact': String(Math.round(meta.lastContactMs)),
    }
  }

  #throwProblem(problem: string, catalog: boolean): never {
    throw new HttpError(500, problem === NOT_LEADER ? NO_LEADER : problem, catalog ? NO_META : {})
  }
}

const NO_META: Headers = {
  'X-Consul-Index': '1',
  'X-Consul-Knownleader': 'false',
  'X-Consul-Lastcontact': '0',
}

/** Waits until the timeout or until `wake`. After `end` it never waits again. */
class Pause {
  ended = false
  #resolve: () => void = () => undefined

  wait(ms: number): Promise<void> {
    return new Promise(resolve => {
      const timer = setTimeout(resolve, ms)
      this.#resolve = () => {
        clearTimeout(timer)
        resolve()
      }
    })
  }

  wake(): void {
    this.#resolve()
  }

  end(): void {
    this.ended = true
    this.#resolve()
  }
}

/** What a blocking query waits for. */
export interface BlockingWait {
  readonly index: number
  readonly ms: number
}

export interface ReadOptions {
  readonly mode: ConsistencyMode
  /** Undefined for a query that does not block. */
  readonly wait: BlockingWait | undefined
  readonly onClose: AgentRequest['onClose']
}

function modeOf(query: Query): ConsistencyMode {
  const [stale, consistent] = [query.has('stale'), query.has('consistent')]
  if (stale && consistent)
    throw new HttpError(400, 'Cannot specify ?stale with ?consistent, conflicting semantics.')
  return stale ? 'stale' : consistent ? 'consistent' : 'default'
}

function saysNoLeader(answer: HttpResponse): boolean {
  return (
    answer.status === 500 &&
    answer.body instanceof Uint8Array &&
    answer.body.length === NO_LEADER.length &&
    Buffer.from(answer.body).toString('latin1') === NO_LEADER
  )
}
