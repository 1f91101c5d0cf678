import type {AgentLog} from '../logger.js'
import {CatalogSync} from '../services/catalog-sync.js'
import {DefinitionError} from '../services/definitions.js'
import {LocalServices} from '../services/local-services.js'
import type {Source} from '../services/local-services.js'
import {DEFAULT_LIMITS, DEFAULT_QUERY_TIME_MS} from '../settings/options.js'
import type {QueryTime} from '../settings/options.js'
import type {AgentBackend, HttpResponse, AgentRequest, Problem} from '../backend.js'
import {HttpError, emptyResponse, textResponse} from './responses.js'
import {Consistency} from './consistency.js'
import type {Context} from './context.js'
import {entryWriter} from './kv.js'
import {KvLists} from './kv-lists.js'
import {LockDelays} from './lock-delays.js'
import {parseRequest} from './request.js'
import type {ParsedRequest} from './request.js'
import {findRoute} from './routes.js'
import {SessionTimers} from './session-timers.js'

/** How long a request waits until the catalog has what it changed. Without a leader, that comes later. */
const SYNC_MS = 500

/** Consul's HTTP API. Requests come from HTTP clients or are forwarded by other agents. */
export class HttpApi {
  /** Logs unexpected errors. */
  readonly #logError: (text: string) => void
  readonly context: Context
  /** Limits for one client. They can change at a reload. */
  limits = DEFAULT_LIMITS

  readonly #sync: CatalogSync

  constructor(
    backend: AgentBackend,
    logError: (text: string) => void,
    {
      queryTimeMs = DEFAULT_QUERY_TIME_MS,
      scriptsFrom = [],
      log = () => undefined,
      saved = () => undefined,
    }: {
      readonly queryTimeMs?: QueryTime
      readonly scriptsFrom?: readonly Source[]
      readonly log?: AgentLog
      /** Resolves when the services and checks are on disk. */
      readonly saved?: () => Promise<Problem | undefined> | undefined
    } = {},
  ) {
    this.#logError = logError
    const {identity} = backend
    const local = new LocalServices({
      ...{nodeName: identity.nodeName, scriptsFrom, log},
      ask: target => this.ask('GET', target),
    })
    this.#sync = new CatalogSync({
      ...{local, identity, log},
      ask: (...request) => this.ask(...request),
    })
    const lockDelays = new LockDelays(() => backend.monotonicMs())
    const sessionTimers = new SessionTimers(backend)
    const consistency = new Consistency(backend, queryTimeMs)
    this.context = {
      backend,
      consistency,
      kvLists: new KvLists(entryWriter),
      lockDelays,
      sessionTimers,
      local,
      synced: async () => {
        const [failure] = await Promise.all([saved(), this.#sync.settled(SYNC_MS)])
        if (failure !== undefined) throw new HttpError(500, failure.problem)
      },
      limits: () => this.limits,
    }
    if (backend.machine !== undefined)
      backend.machine.onLockDelay = (key, delayMs) => lockDelays.add(key, delayMs)
  }

  start(): void {
    this.context.sessionTimers.start()
    this.#sync.compare()
  }

  stop(): void {
    this.context.sessionTimers.stop()
    this.#sync.stop()
    this.context.local.stop()
  }

  /**
   * Compares the catalog with this agent. Call this when there is a new leader, because it may lack changes that the one
   * before did not commit, and when the metadata of the node has changed.
   */
  compareCatalog(): void {
    this.#sync.compare()
  }

  /** Asks this API, and returns the JSON of the answer. Throws if it is an error. */
  async ask(method: string, target: string, body?: unknown): Promise<unknown> {
    const sent = body === undefined ? new Uint8Array(0) : Buffer.from(JSON.stringify(body))
    const answer = await this.answer({method, target, headers: {}, body: sent})
    const chunks: Uint8Array[] = []
    if (answer.body instanceof Uint8Array) chunks.push(answer.body)
    else for await (const chunk of answer.body) chunks.push(chunk)
    const text = Buffer.concat(chunks).toString()
    if (answer.status !== 200) throw new Error(text)
    return JSON.parse(text)
  }

  /** Answers a request. Never rejects. */
  async answer(request: AgentRequest): Promise<HttpResponse> {
    try {
      return await this.#dispatch(parseRequest(request))
    } catch (error) {
      if (error instanceof HttpError) return textResponse(error.status, error.message, error.headers)
      if (error instanceof DefinitionError) return textResponse(error.status, error.message)
      this.#logError(
        `http: ${request.method} failed: ${error instanceof Error ? error.message : String(error)}`,
      )
      return textResponse(500, 'Internal error')
    }
  }

  #dispatch(parsed: ParsedRequest): HttpResponse | Promise<HttpResponse> {
    const {path, request} = parsed
    if (hasControls(path)) return emptyResponse(400)
    const clean = cleaned(path)
    if (clean !== path) return moved(clean, parsed)
    const found = findRoute(path)
    if (found === undefined) return unknown(path)
    const {methods, handler} = found.route
    if (methods.includes(request.method)) return handler(this.context, parsed, found.rest)
    const allow = {Allow: ['OPTIONS', ...methods].join(',')}
    return request.method === 'OPTIONS'
      ? emptyResponse(200, allow)
      : textResponse(405, `method ${request.method} not allowed`, allow)
  }
}

function unknown(path: string): HttpResponse {
  return path.startsWith('/v1/')
    ? textResponse(404, 'Invalid URL path: not a recognized HTTP API endpoint\n')
    : textResponse(404, '404 page not found\n', {'X-Content-Type-Options': 'nosniff'})
}

/** A path with control characters is refused (`PrintablePathCheckHandler`, hashicorp/go-cleanhttp). */
function hasControls(path: string): boolean {
  for (let i = 0; i < path.length; i++) {
    const code = path.charCodeAt(i)
    if (code < 0x20 || code === 0x7f) return true
  }
  return false
}

/** Removes empty, `.` and `..` segments, as Go's ServeMux does. */
function cleaned(path: string): string {
  if (!path.includes('//') && !path.includes('/.')) return path
  const segments: string[] = []
  for (const segment of path.split('/')) {
    if (segment === '' || segment === '.') continue
    if (segment === '..') segments.pop()
    else segments.push(segment)
  }
  const slash = path.endsWith('/') && segments.length > 0 ? '/' : ''
  return `/${segments.join('/')}${slash}`
}

function moved(path: string, {request}: ParsedRequest): HttpResponse {
  const escaped = path
    .split('/')
    .map(segment => segment.replace(/[^A-Za-z0-9._~!$&'()*+,;=:@-]/g, percent))
    .join('/')
  const mark = request.target.indexOf('?')
  const location = escaped + (mark < 0 ? '' : request.target.slice(mark))
  return {
    status: 301,
    headers: {'Content-Type': 'text/html; charset=utf-8', Location: location},
    body: Buffer.from(
      `<a href="${location.replaceAll('&', '&amp;').replaceAll('"', '&#34;')}">Moved Permanently</a>.\n\n`,
    ),
  }
}

const percent = (char: string): string => `%${char.charCodeAt(0).toString(16).toUpperCase().padStart(2, '0')}`
