import type {
  AutopilotConfig,
  CatalogCheck,
  CatalogNode,
  CatalogService,
  KvEntry,
  Session,
  WatchTarget,
} from './records.js'
import type {SplitCommands} from './chunks.js'
import type {Keyed} from './ordered-map.js'
import {OrderedMap} from './ordered-map.js'

/** A value with a separate key. */
export interface Row<T> extends Keyed {
  readonly value: T
}

/** A record of an unknown type. It is kept, so that the next snapshot contains it again. */
export interface OpaqueRecord {
  readonly type: number
  readonly bytes: Uint8Array
}

/** A snapshot that a client is restoring, as far as it has arrived. */
export interface PendingRestore {
  readonly id: string
  /** Index of the entry that began the restore. No restored record gets a higher index. */
  readonly index: number
  readonly parts: readonly Uint8Array[]
}

export type IndexName =
  | 'nodes'
  | 'services'
  | 'checks'
  | 'sessions'
  | 'kvs'
  | 'tombstones'
  | 'autopilot-config'
  | `service.${string}`

/** The index at which a service last lost its last instance. */
export const LAST_EXTINCTION = 'service_last_extinction'

/**
 * The index of the last command that changed data which only real Consul servers keep, such as ACLs. This is an index
 * record because every version of Consul can restore a snapshot with it.
 */
export const CONSUL_ONLY = 'quorate_consul_only_data'

/** Separates the parts of a composed key. Sorts before every character of a name. */
export const SEPARATOR = '\0'

/** All tables of the state machine. A fork is a consistent copy and costs nothing. */
export class Tables {
  readonly kv: OrderedMap<KvEntry>
  /** Deleted keys and prefixes with the index of their deletion, until they are reaped. */
  readonly tombstones: OrderedMap<Row<number>>
  readonly sessions: OrderedMap<Row<Session>>
  /** By node name in lower case. */
  readonly nodes: OrderedMap<Row<CatalogNode>>
  /** By node in lower case, separator, service ID. */
  readonly services: OrderedMap<Row<CatalogService>>
  /** By node in lower case, separator, check ID. */
  readonly checks: OrderedMap<Row<CatalogCheck>>
  readonly indexes: OrderedMap<Row<number>>
  /** Session ID, separator, locked key. Derived from `kv`. */
  readonly locks: OrderedMap<Keyed>
  /** Node in lower case, separator, session ID. Derived from `sessions`. */
  readonly nodeSessions: OrderedMap<Keyed>
  /** Service name in lower case, separator, key in `services`. Derived from `services`. */
  readonly serviceNames: OrderedMap<Keyed>
  /** The checks by node in lower case, separator, service ID, separator, check ID. Derived from `checks`. */
  readonly #serviceChecks: OrderedMap<Row<CatalogCheck>>
  autopilot: AutopilotConfig | undefined
  readonly opaque: OpaqueRecord[]
  pending: PendingRestore | undefined
  splitCommands: SplitCommands | undefined

  constructor(from?: Tables) {
    this.kv = from?.kv.fork() ?? new OrderedMap()
    this.tombstones = from?.tombstones.fork() ?? new OrderedMap()
    this.sessions = from?.sessions.fork() ?? new OrderedMap()
    this.nodes = from?.nodes.fork() ?? new OrderedMap()
    this.services = from?.services.fork() ?? new OrderedMap()
    this.checks = from?.checks.fork() ?? new OrderedMap()
    this.indexes = from?.indexes.fork() ?? new OrderedMap()
    this.locks = from?.locks.fork() ?? new OrderedMap()
    this.nodeSessions = from?.nodeSessions.fork() ?? new OrderedMap()
    this.serviceNames = from?.serviceNames.fork() ?? new OrderedMap()
    this.#serviceChecks = from === undefined ? new OrderedMap() : from.#serviceChecks.fork()
    this.autopilot = from?.autopilot
    this.opaque = from?.opaque.slice() ?? []
    this.pending = from?.pending
    this.splitCommands = from?.splitCommands
  }

  fork(): Tables {
    return new Tables(this)
  }

  index(name: IndexName | typeof LAST_EXTINCTION | typeof CONSUL_ONLY): number | undefined {
    return this.indexes.get(name)?.value
  }

  setIndex(name: IndexName | typeof LAST_EXTINCTION | typeof CONSUL_ONLY, value: number): void {
    this.indexes.set({key: name, value})
  }

  /** The highest of these indexes; 0 if none exists. */
  maxIndex(...names: readonly IndexName[]): number {
    let max = 0
    for (const name of names) max = Math.max(max, this.index(name) ?? 0)
    return max
  }

  /** Writes an entry and updates `locks`. */
  putKv(entry: KvEntry): void {
    const old = this.kv.set(entry)
    const held = old?.session ?? ''
    if (held === entry.session) return
    if (held !== '') this.locks.delete(held + SEPARATOR + entry.key)
    if (entry.session !== '') this.locks.set({key: entry.session + SEPARATOR + entry.key})
  }

  removeKv(key: string): KvEntry | undefined {
    const old = this.kv.delete(key)
    if (old !== undefined && old.session !== '') this.locks.delete(old.session + SEPARATOR + key)
    return old
  }

  putSession(session: Session): void {
    this.sessions.set({key: session.id, value: session})
    this.nodeSessions.set({key: nodeKey(session.node) + SEPARATOR + session.id})
  }

  putService(service: CatalogService): void {
    const key = partKey(service.node, service.id)
    const old = this.services.set({key, value: service})?.value
    if (old !== undefined) this.serviceNames.delete(serviceKey(old.service) + SEPARATOR + key)
    this.serviceNames.set({key: serviceKey(service.service) + SEPARATOR + key})
  }

  putCheck(check: CatalogCheck): void {
    const old = this.checks.set({key: partKey(check.node, check.checkId), value: check})?.value
    if (old !== undefined) this.#serviceChecks.delete(serviceCheckKey(old))
    this.#serviceChecks.set({key: serviceCheckKey(check), value: check})
  }

  removeCheck(node: string, id: string): CatalogCheck | undefined {
    const old = this.checks.delete(partKey(node, id))?.value
    if (old !== undefined) this.#serviceChecks.delete(serviceCheckKey(old))
    return old
  }

  /** The checks of one service. With an empty ID, those of the node itself. */
  checksOf(node: string, serviceId: string): readonly CatalogCheck[] {
    return valuesWithPrefix(this.#serviceChecks, partKey(node, serviceId) + SEPARATOR)
  }

  removeService(service: CatalogService): void {
    const key = partKey(service.node, service.id)
    this.services.delete(key)
    this.serviceNames.delete(serviceKey(service.service) + SEPARATOR + key)
  }
}

/** The context of one command while it is applied. */
export interface Change {
  readonly tables: Tables
  readonly index: number
  readonly touched: WatchTarget[]
  /** Keys that lost their lock, and the time in nanoseconds until another session can lock them. */
  readonly lockDelays: {readonly key: string; readonly delayNs: number}[]
}

/** Node names are compared in lower case. */
export const nodeKey = (node: string): string => node.toLowerCase()
/** So are service names. */
export const serviceKey = (name: string): string => name.toLowerCase()
/** The name of the index that changes with the instances of a service. */
export const serviceIndexName = (name: string): IndexName => `service.${serviceKey(name)}`
/** The key of a service or a check. */
export const partKey = (node: string, id: string): string => nodeKey(node) + SEPARATOR + id
const serviceCheckKey = ({node, serviceId, checkId}: CatalogCheck): string =>
  partKey(node, serviceId) + SEPARATOR + checkId
/** The values under a prefix as a list, so that the map can change during the iteration. */
export function valuesWithPrefix<T>(map: OrderedMap<Row<T>>, prefix: string): readonly T[] {
  const values: T[] = []
  map.forPrefix(prefix, ({value}) => values.push(value))
  return values
}
