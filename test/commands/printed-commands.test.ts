// Every command that quorate prints or documents must exist and accept its flags and arguments.
import {readFileSync, readdirSync} from 'node:fs'
import {join} from 'node:path'
import t from 'tap'
import type {Test} from 'tap'
import ts from 'typescript'
import {diagnose} from '../../src/rescue/diagnose/diagnose.js'
import {commandText, commandTextOfProd, parseProblem} from '../helpers/command-text.js'
import {declaredCommands} from '../helpers/commands.js'
import {NOW_MS, fleet} from '../helpers/fleet.js'
import {ROOT} from '../helpers/paths.js'
import type {RuleCases} from '../rescue/diagnose/cases/case.js'
import {hostCases} from '../rescue/diagnose/cases/host.js'
import {membershipCases} from '../rescue/diagnose/cases/membership.js'

const filesIn = (directory: string, ending: RegExp): readonly string[] =>
  readdirSync(join(ROOT, directory), {recursive: true, encoding: 'utf8'})
    .filter(name => ending.test(name))
    .map(name => join(directory, name))

/** The arguments of a line, without quotes. Enough for lines that `shellQuote` wrote. */
function wordsOf(line: string): readonly string[] {
  const words = line.match(/(?:'[^']*'|\\.|[^\s'\\])+/g) ?? []
  return words.map(word => word.replaceAll(/'([^']*)'|\\(.)/g, '$1$2'))
}

/** What stands for the elements of an array in the source: values that only a run knows become `x`. */
function wordsOfArray(list: ts.ArrayLiteralExpression): readonly string[] {
  return list.elements.flatMap(element => {
    if (ts.isStringLiteralLike(element)) return [element.text]
    return ts.isSpreadElement(element) ? wordsInside(element.expression) : ['x']
  })
}

/** The words of all arrays inside an expression, such as `names.flatMap(name => ['--remove', name])`. */
function wordsInside(node: ts.Node): readonly string[] {
  return arraysIn(node).flatMap(wordsOfArray)
}

/** The outermost arrays of an expression. */
function arraysIn(node: ts.Node): readonly ts.ArrayLiteralExpression[] {
  if (ts.isArrayLiteralExpression(node)) return [node]
  const arrays: ts.ArrayLiteralExpression[] = []
  ts.forEachChild(node, inner => void arrays.push(...arraysIn(inner)))
  return arrays
}

/** Every `run: […]` of a source file. */
function commandsInSource(path: string): readonly (readonly string[])[] {
  const text = readFileSync(join(ROOT, path), 'utf8')
  if (!text.includes('run:')) return []
  const source = ts.createSourceFile(path, text, ts.ScriptTarget.Latest)
  const found: (readonly string[])[] = []
  const visit = (node: ts.Node): void => {
    const isValue = ts.isPropertyAssignment(node) && !ts.isFunctionLike(node.initializer)
    if (isValue && node.name.getText(source) === 'run')
      found.push(...arraysIn(node.initializer).map(wordsOfArray))
    ts.forEachChild(node, visit)
  }
  visit(source)
  return found
}

t.test('every command of a hint or a fix in the source is accepted', async t => {
  const files = [...filesIn('src', /\.ts$/), ...filesIn('commands', /\.ts$/)]
  const found = files
    .flatMap(file => commandsInSource(file).map(words => ({file, words})))
    .filter(
      ({words}) => words.length > 0 && words[0] !== 'x' && !(words[0] === 'cluster' && words[1] === 'x'),
    )
  t.ok(found.length > 50, `found ${found.length} commands`)
  for (const {file, words} of found)
    t.equal(await parseProblem(words), undefined, `${file}: quorate ${words.join(' ')}`)
})

t.test('every command of a fix that doctor prints is accepted', async t => {
  const lines = new Set<string>()
  const cases: readonly RuleCases[] = Object.values({...membershipCases, ...hostCases})
  for (const {fires, contents} of cases)
    for (const [name, servers] of Object.entries(fires)) {
      const compared = contents?.[name] === undefined ? {} : {contents: contents[name]}
      const {fixes} = diagnose({...fleet({servers}), ...compared}, {nowMs: NOW_MS, ourVersion: '0.1.0'})
      for (const command of fixes.flatMap(fix => fix.commands))
        for (const text of [commandText, commandTextOfProd]) lines.add(text(command))
    }
  const own = [...lines].filter(line => line.startsWith('quorate '))
  t.ok(own.length > 10, `found ${own.length} commands`)
  for (const line of own) t.equal(await parseProblem(wordsOf(line).slice(1)), undefined, line)
})

/** Commands in a text: in backquotes, or alone on a line. Optional parts in brackets are taken, except placeholders. */
function commandsInText(text: string): readonly string[] {
  const quoted = [...text.matchAll(/`quorate ([^`\n]+)`/g)]
  const alone = [...text.matchAll(/^[\s$]*quorate ((?:[a-z-]+|-.*)(?: .*)?)$/gm)]
  return [...quoted, ...alone]
    .map(([, words = '']) => words.replace(/ [|<>#].*$| {2,}.*$/, ''))
    .map(words => words.replaceAll(/ \[[A-Z.]+\]/g, '').replaceAll(/[[\]]/g, ''))
    .filter(words => !words.startsWith('COMMAND'))
}

const first = new Set((await declaredCommands()).map(({id}) => id.split(':')[0]))

/** Fails on commands that do not exist. Prose that begins with the name of the program is no command. */
async function checkText(t: Test, where: string, text: string): Promise<void> {
  for (const line of commandsInText(text)) {
    const words = wordsOf(line)
    const isProse = !text.includes(`\`quorate ${line}`) && !first.has(words[0] ?? '')
    if (!isProse) t.equal(await parseProblem(words), undefined, `${where}: quorate ${line}`)
  }
}

t.test('every command in golden files, manual pages and README is accepted', async t => {
  const pages = filesIn('man', /\.[17]$/)
  const files = [...filesIn('fixtures/golden', /\.txt$/), ...pages, 'README.md', 'ARCHITECTURE.md']
  for (const file of files) {
    const text = readFileSync(join(ROOT, file), 'utf8').replaceAll('\\-', '-').replaceAll('\\(aq', "'")
    await checkText(t, file, text)
  }
})

t.test('every command in examples, summaries and descriptions is accepted', async t => {
  for (const {id, command} of await declaredCommands()) {
    const name = id.replaceAll(':', ' ')
    const texts = [command.summary, command.description, ...(command.examples ?? [])]
    const flags = Object.values({...command.baseFlags, ...command.flags})
    const args = Object.values(command.args)
    const all = [
      ...texts,
      ...flags.flatMap(flag => [flag.summary, flag.description]),
      ...args.map(arg => arg.description),
    ]
    for (const text of all)
      if (typeof text === 'string')
        await checkText(
          t,
          name,
          text.replaceAll('<%= config.bin %>', 'quorate').replaceAll('<%= command.id %>', name),
        )
  }
})
