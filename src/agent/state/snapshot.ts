import type {Registration} from './catalog.js'
import {readSplitCommands, writeSplitCommands} from './chunks.js'
import {bareEntry} from './commands.js'
import type {KvEntry} from './records.js'
import {CommandType} from './records.js'
import {MsgpackError, MsgpackReader} from '../../formats/msgpack/reader.js'
import {MsgpackWriter} from '../../formats/msgpack/writer.js'
import {eachPair, readAutopilot, readEntry, readRegistration, readSession} from './read-records.js'
import type {RestorePart} from './restore.js'
import {readRestorePart, writeRestorePart} from './restore.js'
import type {PendingRestore} from './tables.js'
import {SEPARATOR, Tables, nodeKey, serviceIndexName} from './tables.js'
import type {Compatibility} from './write-records.js'
import {writeAutopilot, writeEntry, writeRegistration, writeSession} from './write-records.js'

const CHUNK = 64 * 1024
const RECORD_MAX = 64 * 1024 * 1024

/**
 * Encodes a state as `state.bin`: a header, then a type byte and a record for each row, in the order of Consul's
 * `Persist` (agent/consul/fsm/snapshot_oss.go). Equal states give equal bytes.
 */
export function* writeSnapshot(
  tables: Tables,
  lastIndex: number,
  compatibility: Compatibility,
): IterableIterator<Uint8Array> {
  const to = new MsgpackWriter(CHUNK * 2)
  to.map(1).key('LastIndex').integer(lastIndex)
  for (const {value: node} of tables.nodes.from('')) {
    const prefix = nodeKey(node.node) + SEPARATOR
    writeNode(to, {node, skipNodeUpdate: false, service: undefined, checks: []})
    for (const {value: service} of tables.services.prefixed(prefix))
      writeNode(to, {node, skipNodeUpdate: false, service, checks: []})
    for (const {value: check} of tables.checks.prefixed(prefix))
      writeNode(to, {node, skipNodeUpdate: false, service: undefined, checks: [check]})
    if (to.length >= CHUNK) yield to.take()
  }
  for (const {value} of tables.sessions.from('')) {
    writeSession(to.byte(CommandType.session), value, compatibility)
    if (to.length >= CHUNK) yield to.take()
  }
  for (const entry of tables.kv.from('')) {
    writeEntry(to.byte(CommandType.kvs), entry)
    if (to.length >= CHUNK) yield to.take()
  }
  // Tombstones have the form of KV entries, as before Consul 0.6
  for (const {key, value} of tables.tombstones.from('')) {
    writeEntry(to.byte(CommandType.tombstone), {...bareEntry(key), modifyIndex: value})
    if (to.length >= CHUNK) yield to.take()
  }
  if (tables.autopilot !== undefined) writeAutopilot(to.byte(CommandType.autopilot), tables.autopilot)
  // Consul before 1.2 refuses a snapshot with index records, and does not need them
  for (const {key, value} of compatibility === 'since-1.7' ? tables.indexes.from('') : []) {
    to.byte(CommandType.index).map(2)
    to.key('Key').text(key).key('Value').integer(value)
    if (to.length >= CHUNK) yield to.take()
  }
  if (tables.pending !== undefined) yield* writePending(to, tables.pending)
  if (tables.splitCommands !== undefined)
    writeSplitCommands(to.byte(CommandType.splitCommands), tables.splitCommands)
  for (const {type, bytes} of tables.opaque) {
    to.byte(type).verbatim(bytes)
    if (to.length >= CHUNK) yield to.take()
  }
  if (to.length > 0) yield to.take()
}

function* writePending(to: MsgpackWriter, {id, index, parts}: PendingRestore): IterableIterator<Uint8Array> {
  const write = (op: string, data: Uint8Array) =>
    writeRestorePart(to.byte(CommandType.restore), {op, id, data, parts: 0, index})
  write('begin', new Uint8Array(0))
  for (const data of parts) {
    write('part', data)
    if (to.length >= CHUNK) yield to.take()
  }
}

function writeNode(to: MsgpackWriter, registration: Registration): void {
  writeRegistration(to.byte(CommandType.register), registration)
}

/** Decodes a snapshot that arrives in pieces. */
export class SnapshotReader {
  readonly #indexMax: number
  readonly tables = new Tables()
  lastIndex: number | undefined
  #rest: Uint8Array = new Uint8Array(0)
  #problem: string | undefined
  /** The highest index of a key, for snapshots without index records. */
  #kvIndex = 0
  #tombstoneIndex = 0
  #indexed = false

  /**
   * `indexMax` is the highest index that any record may get. Use it for a snapshot of another cluster: the next write
   * must have a higher index than everything that exists.
   */
  constructor(indexMax = Number.MAX_SAFE_INTEGER) {
    this.#indexMax = indexMax
  }

  push(chunk: Uint8Array): void {
    if (this.#problem !== undefined) return
    const bytes = this.#rest.length === 0 ? chunk : joined(this.#rest, chunk)
    const reader = new MsgpackReader(bytes)
    let end = 0
    try {
      for (; reader.at < bytes.length; end = reader.at) this.#record(reader)
    } catch (error) {
      if (!(error instanceof MsgpackError)) throw error
      if (!error.isTruncated) this.#problem = `the snapshot is damaged: ${error.message}`
    }
    this.#rest = bytes.slice(end)
    if (this.#rest.length > RECORD_MAX) this.#problem = 'the snapshot has a record that is too large'
  }

  /** Returns the problem if the snapshot is damaged or incomplete. */
  finish(): string | undefined {
    if (this.#problem !== undefined) return this.#problem
    if (this.lastIndex === undefined) return 'the snapshot has no header'
    if (this.#rest.length > 0) return 'the snapshot ends within a record'
    this.#deriveIndexes(Math.min(this.lastIndex, this.#indexMax))
    return undefined
  }

  #record(reader: MsgpackReader): void {
    if (this.lastIndex === undefined) return this.#header(reader)
    const type = reader.input[reader.at]!
    reader.at++
    switch (type) {
      case CommandType.register:
        return this.#registration(readRegistration(reader))
      case CommandType.session:
        return this.tables.putSession(this.#bounded(readSession(reader)))
      case CommandType.kvs:
        return this.#entry(this.#bounded(readEntry(reader)))
      case CommandType.tombstone: {
        const {key, modifyIndex} = this.#bounded(readEntry(reader))
        if (modifyIndex > this.#tombstoneIndex) this.#tombstoneIndex = modifyIndex
        return void this.tables.tombstones.set({key, value: modifyIndex})
      }
      case CommandType.autopilot:
        this.tables.autopilot = this.#bounded(readAutopilot(reader))
        return
      case CommandType.index:
        return this.#indexRecord(reader)
      case CommandType.restore:
        return this.#restorePart(readRestorePart(reader))
      case CommandType.splitCommands:
        this.tables.splitCommands = readSplitCommands(reader)
        return
      default: {
        const start = reader.at
        reader.skip()
        const bytes = reader.input.slice(start, reader.at)
        this.tables.opaque.push({type, bytes})
      }
    }
  }

  #restorePart({op, id, index, data}: RestorePart): void {
    const parts = op === 'begin' ? [] : [...(this.tables.pending?.parts ?? []), data]
    this.tables.pending = {id, index, parts}
  }

  #header(reader: MsgpackReader): void {
    let lastIndex = 0
    eachPair(reader, key => {
      if (key === 'LastIndex') lastIndex = reader.number()
      else reader.skip()
    })
    this.lastIndex = lastIndex
  }

  #registration({node, service, checks}: Registration): void {
    const index = this.lastIndex ?? 0
    const at = {createIndex: node.createIndex || index, modifyIndex: node.modifyIndex || index}
    this.tables.nodes.set({key: nodeKey(node.node), value: this.#bounded({...node, ...at})})
    if (service !== undefined) this.tables.putService(this.#bounded({...service, node: node.node}))
    for (const check of checks)
      this.tables.putCheck(this.#bounded(check.node === '' ? {...check, node: node.node} : check))
  }

  #bounded<T extends Indexed>(value: T): T {
    const indexMax = this.#indexMax
    if (value.createIndex <= indexMax && value.modifyIndex <= indexMax) return value
    const createIndex = Math.min(value.createIndex, indexMax)
    return {...value, createIndex, modifyIndex: Math.min(value.modifyIndex, indexMax)}
  }

  #entry(entry: KvEntry): void {
    this.tables.putKv(entry)
    if (entry.modifyIndex > this.#kvIndex) this.#kvIndex = entry.modifyIndex
  }

  #indexRecord(reader: MsgpackReader): void {
    let [key, value] = ['', 0]
    eachPair(reader, name => {
      if (name === 'Key') key = reader.text()
      else if (name === 'Value') value = reader.number()
      else reader.skip()
    })
    // Consul compares the names of indexes in lower case
    this.tables.indexes.set({key: key.toLowerCase(), value: Math.min(value, this.#indexMax)})
    this.#indexed = true
  }

  /** Snapshots of old Consul versions have no index records. Use the lowest values that fit the other records. */
  #deriveIndexes(lastIndex: number): void {
    const {tables} = this
    if (tables.kv.size > 0 && (tables.index('kvs') ?? 0) < this.#kvIndex)
      tables.setIndex('kvs', this.#kvIndex)
    if (this.#indexed) return
    if (this.#tombstoneIndex > 0) tables.setIndex('tombstones', this.#tombstoneIndex)
    for (const name of ['nodes', 'services', 'checks', 'sessions'] as const)
      if (tables[name].size > 0) tables.setIndex(name, lastIndex)
    for (const {value} of tables.services.from(''))
      if (tables.index(serviceIndexName(value.service)) === undefined)
        tables.setIndex(serviceIndexName(value.service), lastIndex)
  }
}

interface Indexed {
  readonly createIndex: number
  readonly modifyIndex: number
}

function joined(a: Uint8Array, b: Uint8Array): Uint8Array {
  const bytes = new Uint8Array(a.length + b.length)
  bytes.set(a)
  bytes.set(b, a.length)
  return bytes
}
