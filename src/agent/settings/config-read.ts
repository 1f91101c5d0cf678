import {printable} from '../../common/text.js'
import {AGENT_SETTINGS, REFUSED_SETTINGS, UNUSED_SETTINGS, isBlock} from './config-keys.js'
import type {SettingKind} from './config-keys.js'
import type {ConfigEntry, ConfigFormat, ConfigNode} from './config-tree.js'
import {readConfigTree} from './config-tree.js'
import {parseGoDuration} from '../../formats/go-duration.js'
import {nearest} from '../../common/nearest.js'
import {placeOf} from '../../formats/parse-problem.js'

/** A value. Durations are in milliseconds. */
export type SettingValue =
  string | number | boolean | readonly string[] | Readonly<Record<string, string>> | readonly PlacedObject[]

/** An object of a config file, as JSON, and where it is. */
export interface PlacedObject {
  readonly json: Readonly<Record<string, unknown>>
  readonly where: string
}

/** A setting from a file or a flag. */
export interface AgentSetting {
  /** The path in a config file, such as `ports.http`. */
  readonly path: string
  readonly kind: SettingKind
  readonly value: SettingValue
  /** `file:line`, or the flag. */
  readonly where: string
}

/** The settings of one source, with warnings for unused settings. */
export interface AgentSettingsRead {
  readonly settings: readonly AgentSetting[]
  readonly warnings: readonly string[]
  /** One sentence each, with `file:line:column:` in front. Empty if the source is valid. */
  readonly problems: readonly string[]
}

const PROBLEMS_MAX = 20
const NAME_MAX = 80

/**
 * Reads a config file as strictly as Consul 1.0 and later (`Parse`, consul agent/config/config.go): unknown keys and
 * values of the wrong type are problems. The case of keys does not matter. Never throws.
 */
export function readAgentConfig(text: string, format: ConfigFormat, file: string): AgentSettingsRead {
  const shown = printable(file, 200)
  const tree = readConfigTree(text, format, shown)
  if (!tree.ok) {
    const {line, column, message} = tree.problem
    return {settings: [], warnings: [], problems: [`${shown}:${line}:${column}: ${printable(message, 200)}`]}
  }
  const reader = new Reader(text.startsWith('\ufeff') ? text.slice(1) : text, shown)
  reader.entries(tree.value, '', false)
  const {settings, warnings, problems} = reader
  return {settings, warnings, problems}
}

class Reader {
  readonly #text: string
  readonly #file: string
  readonly settings: AgentSetting[] = []
  readonly warnings: string[] = []
  readonly problems: string[] = []

  constructor(text: string, file: string) {
    this.#text = text
    this.#file = file
  }

  /** In an `open` block, every key is allowed. */
  entries(entries: readonly ConfigEntry[], block: string, open: boolean): void {
    for (const entry of entries) {
      if (this.problems.length >= PROBLEMS_MAX) return
      this.#entry(entry, block === '' ? entry.key.toLowerCase() : `${block}.${entry.key.toLowerCase()}`, open)
    }
  }

  #entry(entry: ConfigEntry, path: string, open: boolean): void {
    const value = single(entry.value)
    if (value.kind === 'null') return
    const kind = AGENT_SETTINGS.get(path)
    if (kind !== undefined) {
      this.#take(entry, path, kind)
      return
    }
    const refusal = REFUSED_SETTINGS.get(path)
    if (refusal !== undefined) {
      if (isOn(value)) this.#problem(entry, `${path} is on, but ${refusal}`)
      return
    }
    const unused = UNUSED_SETTINGS.has(path)
    if (isBlock(path)) {
      const blocks = value.kind === 'list' ? value.items : [value]
      for (const item of blocks)
        if (item.kind === 'object') this.entries(item.entries, path, unused)
        else if (!unused) this.#problem(entry, `${path} is a block of settings`)
    } else if (!unused && !open) this.#unknown(entry, path)
    if ((unused || open) && !isBlock(path) && !path.startsWith('acl')) this.#unused(entry, path)
  }

  #take(entry: ConfigEntry, path: string, kind: SettingKind): void {
    const value = kind === 'objects' ? objectsOf(entry.value, this.#where(entry)) : valueOf(entry.value, kind)
    if (value === undefined) {
      this.#problem(entry, `${path} ${EXPECTED[kind]}`)
      return
    }
    this.settings.push({path, kind, value, where: this.#where(entry)})
  }

  #unknown(entry: ConfigEntry, path: string): void {
    const dot = path.lastIndexOf('.')
    const block = path.slice(0, dot + 1)
    const siblings = [...AGENT_SETTINGS.keys()].filter(
      key => key.startsWith(block) && !key.slice(block.length).includes('.'),
    )
    const name = path.slice(dot + 1)
    const elsewhere = [...AGENT_SETTINGS.keys()].find(key => key.slice(key.lastIndexOf('.') + 1) === name)
    const blocks = block === '' ? ['autopilot', 'ports', 'performance', 'addresses'] : []
    const suggestion = elsewhere ?? nearest(path, [...siblings, ...blocks])
    const hint = suggestion === undefined ? '' : `; did you mean ${suggestion}?`
    this.#problem(entry, `unknown key ${printable(path, NAME_MAX)}${hint}`)
  }

  #unused(entry: ConfigEntry, path: string): void {
    if (this.warnings.length < PROBLEMS_MAX)
      this.warnings.push(`${this.#where(entry)}: ${printable(path, NAME_MAX)} has no effect on this agent`)
  }

  #problem(entry: ConfigEntry, message: string): void {
    const {line, column} = placeOf(this.#text, entry.offset)
    this.problems.push(`${this.#file}:${line}:${column}: ${message}`)
  }

  #where(entry: ConfigEntry): string {
    return `${this.#file}:${placeOf(this.#text, entry.offset).line}`
  }
}

const EXPECTED: Readonly<Record<SettingKind, string>> = {
  text: 'must be a string in quotes',
  number: 'must be a number',
  flag: 'must be true or false',
  duration: 'must be a duration in quotes, such as "30s"',
  texts: 'must be a list of strings, such as ["10.0.0.1"]',
  map: 'must map keys to strings, such as {rack = "a1"}',
  objects: 'must be a block of settings, or a list of them',
}

/** The value of a setting; undefined if it has the wrong type. */
function valueOf(node: ConfigNode, kind: SettingKind): SettingValue | undefined {
  if (kind === 'texts') return textsOf(node)
  if (kind === 'map') return mapOf(single(node))
  const item = single(node)
  if (item.kind !== 'scalar') return undefined
  const {value} = item
  if (kind === 'duration') return typeof value === 'string' ? parseGoDuration(value) : undefined
  if (kind === 'number') return typeof value === 'number' && Number.isFinite(value) ? value : undefined
  return typeof value === (kind === 'flag' ? 'boolean' : 'string') ? value : undefined
}

function objectsOf(node: ConfigNode, where: string): readonly PlacedObject[] | undefined {
  const items = node.kind === 'list' ? node.items : [node]
  if (!items.every(item => item.kind === 'object')) return undefined
  return items.map(item => ({json: jsonOf(item) as Readonly<Record<string, unknown>>, where}))
}

/** A value as JSON. A block that HCL repeats becomes a list. */
function jsonOf(node: ConfigNode): unknown {
  if (node.kind === 'scalar') return node.value
  if (node.kind === 'null') return null
  if (node.kind === 'list') return node.items.map(jsonOf)
  const object = Object.create(null) as Record<string, unknown>
  for (const {key, value} of node.entries) {
    const json = jsonOf(value)
    object[key] = key in object ? [object[key], json].flat() : json
  }
  return object
}

function textsOf(node: ConfigNode): readonly string[] | undefined {
  if (node.kind !== 'list') return undefined
  const texts: string[] = []
  for (const item of node.items) {
    if (item.kind !== 'scalar' || typeof item.value !== 'string') return undefined
    texts.push(item.value)
  }
  return texts
}

function mapOf(node: ConfigNode): Readonly<Record<string, string>> | undefined {
  if (node.kind !== 'object') return undefined
  const map = Object.create(null) as Record<string, string>
  for (const {key, value} of node.entries) {
    if (value.kind !== 'scalar' || typeof value.value !== 'string') return undefined
    map[key] = value.value
  }
  return map
}

/** A list with one value counts as the value (`HookWeakDecodeFromSlice`, consul lib/decode). */
function single(node: ConfigNode): ConfigNode {
  return node.kind === 'list' && node.items.length === 1 ? (node.items[0] ?? node) : node
}

function isOn(node: ConfigNode): boolean {
  if (node.kind === 'scalar') return node.value !== false && node.value !== ''
  if (node.kind === 'list') return node.items.length > 0
  return node.kind !== 'null'
}
