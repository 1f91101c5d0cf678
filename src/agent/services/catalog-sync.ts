import {isIP} from 'node:net'
import {checkJson, serviceJson} from '../http/catalog-json.js'
import {sortedMap} from '../http/json.js'
import type {AgentIdentity} from '../backend.js'
import type {AgentLog} from '../logger.js'
import type {CatalogCheck} from '../state/records.js'
import {SERF_HEALTH} from '../server/member-reconciler.js'
import type {LocalServices} from './local-services.js'
import {idOf} from './local-services.js'

/** How often everything is compared with the catalog (`ae_interval` in Consul). */
const COMPARE_MS = 60_000
const RETRY_MS = 1000
const AT_ONCE_MAX = 64

export interface CatalogSyncDeps {
  readonly local: LocalServices
  readonly identity: AgentIdentity
  readonly log: AgentLog
  /** Sends a request to this agent's own HTTP API, which reaches the leader. Returns the JSON of the answer. */
  readonly ask: (method: 'GET' | 'PUT', target: string, body?: unknown) => Promise<unknown>
}

interface CatalogServiceJson {
  readonly Tags: readonly string[] | null
}

type ChangedItem = `${'service' | 'check'}:${string}`

/**
 * Keeps the catalog in line with the metadata, addresses, services and checks of this agent (anti-entropy, consul agent/ae and agent/local):
 * a change is sent at once, and everything is compared each minute and when there is a new leader.
 */
export class CatalogSync {
  readonly #deps: CatalogSyncDeps
  readonly #changed = new Set<ChangedItem>()
  /** The checks that were sent, by ID. */
  readonly #sent = new Map<string, CatalogCheck>()
  /** The service of each check, until the removal of the check is sent. */
  readonly #serviceOf = new Map<ChangedItem, ChangedItem>()
  #isRunning = false
  #stopped = false
  #needsComparison = true
  #retry: NodeJS.Timeout | undefined
  readonly #comparisons = setInterval(() => this.compare(), COMPARE_MS).unref()
  #waiting: (() => void)[] = []

  constructor(deps: CatalogSyncDeps) {
    this.#deps = deps
    deps.local.onChange(change => {
      const item = `${change.startsWith('service:') ? 'service' : 'check'}:${idOf(change)}` as const
      const added = change.startsWith('check:') ? deps.local.checks.get(idOf(change)) : undefined
      if (added !== undefined) this.#serviceOf.set(item, `service:${added.check.serviceId}`)
      // The output can change with each run, and each write goes to all servers. The next comparison sends it.
      if (this.#hasOnlyNewOutput(item)) return
      this.#changed.add(item)
      void this.#run()
    })
  }

  /** Compares everything now. Call this when there is a new leader. */
  compare(): void {
    this.#needsComparison = true
    void this.#run()
  }

  /** Resolves when the catalog has all changes, or after the timeout. */
  async settled(timeoutMs: number): Promise<void> {
    if (this.#changed.size === 0 && !this.#isRunning) return
    await new Promise<void>(resolve => {
      const timer = setTimeout(resolve, timeoutMs)
      this.#waiting.push(() => {
        clearTimeout(timer)
        resolve()
      })
    })
  }

  stop(): void {
    this.#stopped = true
    clearTimeout(this.#retry)
    clearInterval(this.#comparisons)
    this.#wake()
  }

  async #run(): Promise<void> {
    if (this.#isRunning || this.#stopped) return
    this.#isRunning = true
    clearTimeout(this.#retry)
    // The other changes of the same request come first, so that a check is sent with its service
    await Promise.resolve()
    try {
      while (!this.#stopped && (this.#needsComparison || this.#changed.size > 0)) {
        if (this.#needsComparison) await this.#compareOnce()
        const sends = this.#nextItems().map(item => this.#send(item))
        // After a failure, no older request may overtake the next attempt
        await Promise.allSettled(sends)
        await Promise.all(sends)
      }
      this.#wake()
    } catch (error) {
      this.#retry = setTimeout(() => void this.#run(), RETRY_MS).unref()
      const why = error instanceof Error ? error.message : String(error)
      this.#deps.log(
        'debug',
        'agent',
        `failed to sync services with the catalog: error=${JSON.stringify(why)}`,
      )
    } finally {
      this.#isRunning = false
    }
  }

  /** A check waits for its service. If it were removed first, a failing service would be healthy for a moment. */
  #nextItems(): readonly ChangedItem[] {
    const items: ChangedItem[] = []
    for (const item of this.#changed) {
      const service = this.#serviceOf.get(item)
      if (service === undefined || !this.#changed.has(service)) items.push(item)
      if (items.length === AT_ONCE_MAX) break
    }
    return items
  }

  async #compareOnce(): Promise<void> {
    this.#needsComparison = false
    try {
      await this.#findDifferences()
    } catch (error) {
      this.#needsComparison = true
      throw error
    }
  }

  #wake(): void {
    for (const resolve of this.#waiting.splice(0)) resolve()
  }

  #hasOnlyNewOutput(item: ChangedItem): boolean {
    const id = idOf(item)
    const check = item.startsWith('check:') ? this.#deps.local.checks.get(id)?.check : undefined
    const sent = this.#sent.get(id)
    return check !== undefined && sent !== undefined && withoutOutput(sent) === withoutOutput(check)
  }

  /** Marks what differs between this agent and the catalog. */
  async #findDifferences(): Promise<void> {
    const {local, identity, ask} = this.#deps
    const node = encodeURIComponent(identity.nodeName)
    const [found, checks] = (await Promise.all([
      ask('GET', `/v1/catalog/node/${node}`),
      ask('GET', `/v1/health/node/${node}`),
    ])) as [
      {readonly Node: object; readonly Services?: Readonly<Record<string, CatalogServiceJson>>} | null,
      readonly {readonly CheckID: string; readonly ServiceID: string}[] | null,
    ]
    // The leader registers the node first
    if (found === null) throw new Error('the leader has not registered this node yet')
    const meta = sortedMap(identity.nodeMeta)
    const addresses = taggedAddresses(identity)
    if (!isSame(found.Node, {Meta: meta, TaggedAddresses: addresses}))
      await ask('PUT', '/v1/catalog/register', {...found.Node, NodeMeta: meta, TaggedAddresses: addresses})
    const services = new Map(Object.entries(found.Services ?? {}))
    for (const [id, {service, source}] of local.services) {
      const known = services.get(id)
      // Others may change the tags of such a service in the catalog
      const mayDiffer = service.enableTagOverride && !this.#changed.has(`service:${id}`)
      if (mayDiffer && known !== undefined && plain(known.Tags) !== plain(service.tags))
        local.addService({service: {...service, tags: known.Tags ?? []}, checks: []}, source)
      if (known === undefined || !isSame(known, serviceJson(service))) this.#changed.add(`service:${id}`)
    }
    for (const id of services.keys())
      if (id !== 'consul' && !local.services.has(id)) this.#changed.add(`service:${id}`)
    const known = new Map((checks ?? []).map(check => [check.CheckID, check]))
    for (const [id, {check}] of local.checks) {
      const there = known.get(id)
      if (there === undefined || !isSame(there, checkJson(check))) this.#changed.add(`check:${id}`)
    }
    for (const [id, {ServiceID}] of known) {
      if (id === SERF_HEALTH || local.checks.has(id)) continue
      this.#changed.add(`check:${id}`)
      this.#serviceOf.set(`check:${id}`, `service:${ServiceID}`)
    }
  }

  async #send(item: ChangedItem): Promise<void> {
    const {local, identity, ask} = this.#deps
    // A check may have gone with its service
    if (!this.#changed.delete(item)) return
    const id = idOf(item)
    const {nodeName, address} = identity
    const node = {Node: nodeName, Address: address, SkipNodeUpdate: true}
    let sent: readonly CatalogCheck[] = []
    try {
      if (item.startsWith('service:')) {
        const known = local.services.get(id)
        if (known === undefined)
          return void (await ask('PUT', '/v1/catalog/deregister', {Node: nodeName, ServiceID: id}))
        // With its checks, because a service without checks counts as healthy
        sent = local.checksOf(id)
        for (const check of sent) {
          this.#changed.delete(`check:${check.checkId}`)
          this.#sent.set(check.checkId, check)
        }
        const body = {...node, Service: serviceJson(known.service), Checks: sent.map(checkJson)}
        return void (await ask('PUT', '/v1/catalog/register', body))
      }
      const check = local.checks.get(id)?.check
      this.#sent.delete(id)
      if (check === undefined) {
        this.#serviceOf.delete(item)
        return void (await ask('PUT', '/v1/catalog/deregister', {Node: nodeName, CheckID: id}))
      }
      // It goes with its service
      if (this.#changed.has(`service:${check.serviceId}`)) return
      this.#sent.set(id, check)
      await ask('PUT', '/v1/catalog/register', {...node, Check: checkJson(check)})
    } catch (error) {
      this.#changed.add(item)
      for (const {checkId} of sent) this.#changed.add(`check:${checkId}`)
      throw error
    }
  }
}

const withoutOutput = (check: CatalogCheck): string => JSON.stringify({...check, output: ''})

/** The addresses of a node by tag, in the order of the tags. */
const taggedAddresses = ({address, wanAddress}: AgentIdentity) => ({
  lan: address,
  [`lan_ipv${isIP(address)}`]: address,
  wan: wanAddress,
  [`wan_ipv${isIP(wanAddress)}`]: wanAddress,
})

/** Old servers do not keep the type of a check, and an empty value can be missing. */
const IGNORED = new Set(['CreateIndex', 'ModifyIndex', 'Type'])
const plain = (value: unknown): string => {
  const text = JSON.stringify(value ?? null)
  return text === '{}' || text === '[]' || text === '""' ? 'null' : text
}

/** Whether the catalog has the same record. */
function isSame(known: object, wanted: object): boolean {
  const there = known as Readonly<Record<string, unknown>>
  return Object.entries(wanted).every(
    ([name, value]) => IGNORED.has(name) || plain(there[name]) === plain(value),
  )
}
