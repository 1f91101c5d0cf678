import type {TextMap} from '../state/records.js'

/** The fields of a JSON object. As in Go's decoder, the case of names does not matter. */
export interface BodyFields {
  has(name: string): boolean
  value(name: string): unknown
  /** Empty if the field is missing or not a string. */
  text(name: string): string
  /** An integer; 0 if the field is missing or not an integer. */
  number(name: string): number
  boolean(name: string): boolean
  list(name: string): readonly unknown[] | undefined
  texts(name: string): readonly string[] | undefined
  map(name: string): TextMap | null
  /** A nested object; empty if the field is missing. */
  object(name: string): BodyFields
  names(): readonly string[]
}

/** Reads a JSON value. A value that is not an object has no fields. */
export function readFields(json: unknown): BodyFields {
  const own = new Map<string, unknown>()
  if (typeof json === 'object' && json !== null && !Array.isArray(json))
    for (const [name, value] of Object.entries(json)) if (value !== null) own.set(plainName(name), value)
  const value = (name: string): unknown => own.get(plainName(name))
  const text = (name: string): string => {
    const found = value(name)
    return typeof found === 'string' ? found : ''
  }
  const list = (name: string): readonly unknown[] | undefined => {
    const found = value(name)
    return Array.isArray(found) ? (found as unknown[]) : undefined
  }
  return {
    has: name => own.has(plainName(name)),
    value,
    text,
    number: name => {
      const found = value(name)
      return typeof found === 'number' && Number.isSafeInteger(found) ? found : 0
    },
    boolean: name => value(name) === true,
    list,
    texts: name => list(name)?.filter(item => typeof item === 'string'),
    map: name => textMap(value(name)),
    object: name => readFields(value(name)),
    names: () => (typeof json === 'object' && json !== null ? Object.keys(json) : []),
  }
}

/** `lock_delay` and `LockDelay` are the same name. */
export const plainName = (name: string): string => name.replaceAll('_', '').toLowerCase()

function textMap(value: unknown): TextMap | null {
  if (typeof value !== 'object' || value === null || Array.isArray(value)) return null
  const pairs = Object.entries(value).filter((pair): pair is [string, string] => typeof pair[1] === 'string')
  return Object.fromEntries(pairs)
}
