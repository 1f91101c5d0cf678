import {createRequire} from 'node:module'

/** The part of the package re2js that is used here. */
interface Re2js {
  readonly RE2JS: {compile(expression: string): {test(text: string): boolean}}
  readonly RE2JSException: new () => Error
}

/** Loaded when it is first needed: few queries have tag filters, and loading takes about 30 ms. */
let re2js: Re2js | undefined

/**
 * RE2 compiles `x{1000}` to a thousand copies of `x`. An expression that needs more copies than this is
 * refused.
 */
const ATOMS_MAX = 4000
const EXPRESSION_CHARACTERS_MAX = 512

/**
 * Whether a regular expression in Go's syntax matches anywhere in the value of a tag (`shouldProcessQuery`,
 * serf query.go). An invalid expression matches nothing. Anybody who can send a packet to the agent can
 * choose the expression. RE2 matches in linear time, and the limits above keep it cheap to compile.
 */
export function matchTag(expression: string, value: string): boolean {
  return compilePattern(expression)?.test(value) ?? false
}

/** Compiles a regular expression that anybody may have chosen. Undefined if it is invalid or too large. */
export function compilePattern(expression: string): {test(text: string): boolean} | undefined {
  if (expression.length > EXPRESSION_CHARACTERS_MAX || countAtoms(expression) > ATOMS_MAX) return undefined
  re2js ??= createRequire(import.meta.url)('re2js') as Re2js
  try {
    return re2js.RE2JS.compile(expression)
  } catch (error) {
    if (error instanceof re2js.RE2JSException) return undefined
    throw error
  }
}

/**
 * How many characters, classes and escapes an expression has if its counted repetitions are written out.
 */
function countAtoms(expression: string): number {
  const groups = [0]
  let last = 0
  for (const [token, low, high] of expression.matchAll(/\{(\d+)(?:,(\d*))?\}|\\.|\[\^?\]?[^\]]*\]|[^]/g)) {
    if (token === '(') {
      groups.push(0)
      continue
    }
    const before = groups.length > 1 && token === ')' ? (groups.pop() ?? 0) : 0
    const copies = low === undefined ? 1 : Math.max(1, Number(high || low)) - 1
    if (low === undefined) last = token === ')' ? before : 1
    groups[groups.length - 1] = (groups.at(-1) ?? 0) + last * copies
    last *= low === undefined ? 1 : copies + 1
  }
  return groups.reduce((sum, atoms) => sum + atoms, 0)
}
