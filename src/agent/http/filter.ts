import {compilePattern} from '../gossip-io/match-tag.js'
import type {Json} from './json.js'
import type {ParsedRequest} from './request.js'
import {HttpError} from './responses.js'

/** Whether an item of a response is wanted. */
export type Wanted = (item: Json) => boolean

/**
 * Reads the expression of `?filter`, such as `"v1" in Service.Tags and Service.Port != 80`. Fields have the names of the
 * JSON response. Without an expression, everything is wanted.
 */
export function readFilter({query}: ParsedRequest): Wanted {
  const text = query.get('filter')
  return text === '' ? () => true : new FilterReader(text).read()
}

const fail = (why: string): never => {
  throw new HttpError(400, `Invalid filter: ${why}`)
}

type Token = {readonly kind: 'sign' | 'word' | 'value'; readonly text: string} | undefined

const TOKEN = /\s*(?:(==|!=|[()[\].])|("(?:[^"\\]|\\.)*"|`[^`]*`)|(-?\d+(?:\.\d+)?)(?!\w)|([a-z][\w/]*))/iy

/** Deeper expressions would overflow the stack. */
const TOKENS_MAX = 2000

function tokensOf(text: string): readonly Token[] {
  const tokens: Token[] = []
  const end = text.trimEnd().length
  for (let at = 0; at < end; at = TOKEN.lastIndex) {
    TOKEN.lastIndex = at
    const found = TOKEN.exec(text)
    if (found === null) return fail(`cannot read it from ${JSON.stringify(text.slice(at).trim())}`)
    const [, sign, quoted, number, word] = found
    if (sign !== undefined) tokens.push({kind: 'sign', text: sign})
    else if (word !== undefined) tokens.push({kind: 'word', text: word})
    else tokens.push({kind: 'value', text: number ?? unquoted(quoted ?? '')})
  }
  return tokens.length <= TOKENS_MAX ? tokens : fail(`it has more than ${TOKENS_MAX} words and signs`)
}

function unquoted(text: string): string {
  if (text.startsWith('`')) return text.slice(1, -1)
  try {
    return JSON.parse(text) as string
  } catch {
    return fail(`${text} is not a valid text`)
  }
}

/** `or` binds least, then `and`, then `not`. */
class FilterReader {
  readonly #tokens: readonly Token[]
  #at = 0

  constructor(text: string) {
    this.#tokens = tokensOf(text)
  }

  read(): Wanted {
    const wanted = this.#either()
    if (this.#next !== undefined) this.#expected('"and" or "or"')
    return wanted
  }

  get #next(): Token {
    return this.#tokens[this.#at]
  }

  /** Goes on if the next token is this sign or word. */
  #takes(text: string): boolean {
    if (this.#next?.text !== text || this.#next.kind === 'value') return false
    this.#at++
    return true
  }

  #expected(what: string): never {
    return fail(`expected ${what} ${this.#next === undefined ? 'at the end' : `before "${this.#next.text}"`}`)
  }

  #either(): Wanted {
    const left = this.#both()
    if (!this.#takes('or')) return left
    const right = this.#either()
    return item => left(item) || right(item)
  }

  #both(): Wanted {
    const left = this.#one()
    if (!this.#takes('and')) return left
    const right = this.#both()
    return item => left(item) && right(item)
  }

  #one(): Wanted {
    if (this.#takes('not')) {
      const inner = this.#one()
      return item => !inner(item)
    }
    if (!this.#takes('(')) return this.#comparison()
    const inner = this.#either()
    if (!this.#takes(')')) this.#expected('")"')
    return inner
  }

  #comparison(): Wanted {
    const first = this.#next?.kind === 'value' ? [this.#value()] : this.#field()
    const negated = this.#takes('not')
    if (this.#takes('in')) return compare(this.#field(), negated, contains(first.join('.')))
    if (this.#takes('contains')) return compare(first, negated, contains(this.#literal()))
    if (this.#takes('matches')) return compare(first, negated, matches(this.#literal()))
    if (negated) return this.#expected('"in", "contains" or "matches"')
    if (this.#takes('==')) return compare(first, false, equals(this.#literal()))
    if (this.#takes('!=')) return compare(first, true, equals(this.#literal()))
    if (!this.#takes('is')) return this.#expected('an operator such as "=="')
    const filled = this.#takes('not')
    return this.#takes('empty') ? compare(first, filled, isEmpty) : this.#expected('"empty"')
  }

  /** A name like `Service.Meta.version` or `Service.Meta["my-key"]`. */
  #field(): readonly string[] {
    const path = [this.#word()]
    for (;;) {
      if (this.#takes('.')) path.push(this.#word())
      else if (this.#takes('[')) {
        path.push(this.#value())
        if (!this.#takes(']')) this.#expected('"]"')
      } else return path
    }
  }

  #word(): string {
    return this.#next?.kind === 'word' ? this.#value() : this.#expected('the name of a field')
  }

  /** Quotes are optional for a value that looks like a field. */
  #literal(): string {
    return this.#next?.kind === 'word' ? this.#field().join('.') : this.#value()
  }

  #value(): string {
    const token = this.#next
    if (token === undefined || token.kind === 'sign') return this.#expected('a value')
    this.#at++
    return token.text
  }
}

/** A comparison with the value of a field. It gets the name for its error. */
type Test = (value: Json, name: string) => boolean

/** Of a list of objects, one match is enough. */
const compare =
  (path: readonly string[], negated: boolean, test: Test): Wanted =>
  item =>
    valuesAt(item, path).some(value => test(value, path.join('.')) !== negated)

const isList = (value: Json): value is readonly Json[] => Array.isArray(value)

const equals =
  (text: string): Test =>
  (value, name) => {
    if (typeof value === 'object' && value !== null)
      return fail(`${name} is not a single value; use "contains"`)
    return value !== null && String(value) === text
  }

const contains =
  (text: string): Test =>
  (value, name) => {
    if (value === null) return false
    if (typeof value === 'string' || isList(value)) return value.includes(text)
    return typeof value === 'object' ? Object.hasOwn(value, text) : fail(`${name} has no parts; use "=="`)
  }

function matches(text: string): Test {
  const pattern =
    compilePattern(text) ?? fail(`${JSON.stringify(text)} is not a regular expression, or it is too large`)
  return (value, name) =>
    value === null || typeof value === 'string' ? pattern.test(value ?? '') : fail(`${name} is not a text`)
}

const isEmpty: Test = value =>
  value === null || value === '' || (typeof value === 'object' && Object.keys(value).length === 0)

/** Fields that a response leaves out if they are empty. */
const OPTIONAL: Readonly<Record<string, Json>> = {
  Kind: '',
  TaggedAddresses: null,
  ServiceTaggedAddresses: null,
}
/** Fields whose keys are chosen by users. */
const FREE_KEYS = /(?:Meta|TaggedAddresses)$/

/** The values of a field, several if the path leads through a list. A key that a map does not have counts as null. */
function valuesAt(item: Json, path: readonly string[]): readonly Json[] {
  let values: readonly Json[] = [item]
  for (const [depth, name] of path.entries()) {
    const inMap = path.slice(0, depth).some(parent => FREE_KEYS.test(parent))
    values = values
      .flatMap(value => (isList(value) ? value : [value]))
      .map(value => {
        const own =
          typeof value === 'object' && value !== null && !isList(value) && Object.hasOwn(value, name)
        const found = own ? value[name] : inMap ? null : OPTIONAL[name]
        return found === undefined ? fail(`there is no field ${path.slice(0, depth + 1).join('.')}`) : found
      })
  }
  return values
}
