import {commandName, repeatedArgument} from './exits.js'

/** What a manual page needs of a flag in oclif's manifest. */
export interface ManualFlag {
  readonly name: string
  readonly char?: string
  readonly summary?: string
  readonly description?: string
  readonly helpGroup?: string
  readonly helpValue?: string
  readonly env?: string
  readonly multiple?: boolean
  readonly type: 'boolean' | 'option'
  readonly allowNo?: boolean
  readonly options?: readonly string[]
  readonly default?: unknown
  readonly hidden?: boolean
}

/** What a manual page needs of a command in oclif's manifest. */
export interface ManualCommand {
  readonly id: string
  readonly summary?: string
  readonly description?: string
  readonly examples?: readonly (string | {readonly command: string; readonly description: string})[]
  readonly flags: Readonly<Record<string, ManualFlag>>
  readonly args: Readonly<
    Record<string, {readonly name: string; readonly description?: string; readonly required?: boolean}>
  >
  readonly strict?: boolean
}

/** One entry of a page that lists exit codes, errors or findings. */
export interface CatalogEntry {
  readonly name: string
  /** A number or remark next to the name. May be empty. */
  readonly note: string
  readonly means: string
}

const glyphs: Readonly<Record<string, string>> = {
  '\\': '\\e',
  '-': '\\-',
  "'": '\\(aq',
  '`': '\\(ga',
  '^': '\\(ha',
  '~': '\\(ti',
  '’': '\\(cq',
}

/** Escapes characters that roff would read as commands or replace by typographic ones. */
function roff(text: string): string {
  return text.replaceAll(/[\\\-'`^~’]/g, character => glyphs[character] ?? character).replace(/^\./gm, '\\&.')
}

/** A sentence as roff. Text between backticks is what the reader types, and becomes bold. */
function prose(text: string): string {
  return text
    .split(/`([^`]+)`/)
    .map((part, index) => (index % 2 === 1 ? bold(part) : roff(part)))
    .join('')
}

const bold = (text: string): string => `\\fB${roff(text)}\\fR`
const italic = (text: string): string => `\\fI${roff(text)}\\fR`

/** Turns off hyphenation and justification, so that readers can copy commands and names. */
function header(title: string, section: number, version: string): string {
  return [
    `.TH ${roff(title.toUpperCase())} ${section} "" "quorate ${version}" "quorate manual"`,
    '.nh',
    '.ad l',
  ].join('\n')
}

function flagEntry(flag: ManualFlag): string[] {
  const value =
    flag.type === 'option'
      ? ` ${italic(flag.helpValue ?? (flag.options === undefined ? 'N' : flag.options.join('|')))}`
      : ''
  const long = flag.allowNo === true ? `--[no-]${flag.name}` : `--${flag.name}`
  const short = flag.char === undefined ? '' : `${bold(`-${flag.char}`)}, `
  const plain = typeof flag.default === 'string' || typeof flag.default === 'number'
  const notes = [
    flag.multiple === true ? 'May be repeated.' : '',
    plain ? `Default ${String(flag.default)}.` : '',
    flag.env === undefined ? '' : `Environment: ${flag.env}.`,
  ].filter(note => note !== '')
  return [
    '.TP',
    `${short}${bold(long)}${value}`,
    prose([flag.summary ?? flag.description ?? '', ...notes].join(' ')),
  ]
}

function exitEntries(exits: readonly CatalogEntry[]): string[] {
  return [
    '.SH "EXIT STATUS"',
    ...exits.flatMap(exit => ['.TP', `${bold(exit.note)} ${roff(exit.name)}`, prose(exit.means)]),
  ]
}

/** Commands on lines of their own, for copying. */
function commandLines(commands: readonly string[]): string[] {
  return ['.PP', '.RS 4', '.nf', ...commands.map(roff), '.fi', '.RE']
}

function exampleLines(command: ManualCommand): string[] {
  const lines: string[] = []
  for (const example of command.examples ?? []) {
    const text = typeof example === 'string' ? example : example.command
    const typed = text
      .replaceAll('<%= config.bin %>', 'quorate')
      .replaceAll('<%= command.id %>', commandName(command.id))
    if (typeof example !== 'string') lines.push('.PP', prose(example.description))
    lines.push(...commandLines(typed.split('\n')))
  }
  return lines.length === 0 ? [] : ['.SH EXAMPLES', ...lines]
}

function flagLines(command: ManualCommand): string[] {
  const lines = ['.SH OPTIONS']
  const flags = Object.values(command.flags).filter(flag => flag.hidden !== true)
  const groups = [...new Set(flags.map(flag => flag.helpGroup ?? ''))].sort((a, b) => a.localeCompare(b))
  for (const group of groups) {
    const own = flags
      .filter(flag => (flag.helpGroup ?? '') === group)
      .sort((a, b) => a.name.localeCompare(b.name))
    if (group !== '') lines.push(`.SS "${roff(groupTitles[group] ?? group)}"`)
    lines.push(...own.flatMap(flagEntry))
  }
  return lines
}

const groupTitles: Readonly<Record<string, string>> = {
  ADDRESSES: 'Addresses and ports',
  AGENT: 'Agent',
  API: 'The agent to ask',
  CONSENT: 'Confirmation',
  FILES: 'Files',
  FLEET: 'Servers and how to reach them',
  GLOBAL: 'All commands',
  JOINING: 'Joining and Raft',
  LOG: 'Log',
  UNUSED: 'Accepted without effect',
}

/** Renders the manual page of one command. */
export function commandPage(command: ManualCommand, exits: readonly CatalogEntry[], version: string): string {
  const name = `quorate ${commandName(command.id)}`
  const args = Object.values(command.args)
  const usage = args.map(arg => (arg.required === true ? arg.name : `[${arg.name}]`).toUpperCase())
  if (command.strict === false && args.length === 0) usage.push(repeatedArgument(command.id))
  const lines = [
    header(name.replaceAll(' ', '-'), 1, version),
    '.SH NAME',
    `${roff(name.replaceAll(' ', '-'))} \\- ${roff(namePhrase(command.summary ?? ''))}`,
    '.SH SYNOPSIS',
    `${bold(name)} ${italic([...usage, '[FLAGS]'].join(' '))}`,
  ]
  const paragraphs = (command.description ?? '').split('\n\n').filter(text => text !== '')
  if (paragraphs.length > 0)
    lines.push('.SH DESCRIPTION', ...paragraphs.flatMap(text => ['.PP', prose(text)]))
  if (args.length > 0) {
    lines.push('.SH ARGUMENTS')
    for (const arg of args) lines.push('.TP', italic(arg.name.toUpperCase()), prose(arg.description ?? ''))
  }
  lines.push(...exampleLines(command), ...flagLines(command), ...exitEntries(exits))
  return [
    ...lines,
    '.SH "SEE ALSO"',
    seeAlso([
      ['quorate', 1],
      ['quorate-inventory', 7],
      ['quorate-recovery', 7],
      ['quorate-findings', 7],
      ['quorate-errors', 7],
    ]),
    '',
  ].join('\n')
}

/** The summary for the NAME line, which is a phrase and not a sentence. */
function namePhrase(summary: string): string {
  return summary.charAt(0).toLowerCase() + summary.slice(1).replace(/\.$/, '')
}

function seeAlso(pages: readonly (readonly [string, number])[]): string {
  return pages.map(([name, section]) => `${bold(name)}(${section})`).join(', ')
}

/** Renders quorate(1), which lists the commands. */
export function mainPage(
  commands: readonly ManualCommand[],
  exits: readonly CatalogEntry[],
  version: string,
): string {
  return [
    header('quorate', 1, version),
    '.SH NAME',
    'quorate \\- inspect, diagnose and repair clusters of Consul servers',
    '.SH SYNOPSIS',
    `${bold('quorate')} ${italic('COMMAND [HOST...] [FLAGS]')}`,
    '.SH DESCRIPTION',
    roff(
      'quorate helps if Consul reports "No cluster leader". It asks every server over SSH, running or stopped, and says what is wrong. Then it plans a repair, runs it after you confirm, and verifies the result.',
    ),
    '.PP',
    'To begin, name your servers:',
    ...commandLines(['quorate doctor server1 server2 server3']),
    '.PP',
    'To practice on a local cluster:',
    ...commandLines(['quorate drill']),
    '.PP',
    `Read ${bold('quorate-recovery')}(7) before an outage.`,
    '.SH COMMANDS',
    ...commands.flatMap(command => ['.TP', bold(commandName(command.id)), prose(command.summary ?? '')]),
    ...exitEntries(exits),
    '.SH FILES',
    '.TP',
    bold('quorate.yaml'),
    'The inventory, in the working directory or in ~/.config/quorate. See quorate\\-inventory(7).',
    '.TP',
    bold('~/.local/state/quorate/journal'),
    'Plans and their journals. quorate never deletes them. $XDG_STATE_HOME replaces ~/.local/state.',
    '.SH "SEE ALSO"',
    seeAlso([
      ['quorate-recovery', 7],
      ['quorate-tour', 7],
      ['quorate-rollouts', 7],
      ['quorate-compatibility', 7],
      ['quorate-inventory', 7],
      ['quorate-findings', 7],
      ['quorate-errors', 7],
      ['quorate-glossary', 7],
    ]),
    '',
  ].join('\n')
}

/** Renders a page that lists errors or findings by code. */
export function catalogPage(
  page: {readonly title: string; readonly about: string; readonly introduction: string},
  entries: readonly CatalogEntry[],
  version: string,
): string {
  return [
    header(page.title, 7, version),
    '.SH NAME',
    `${roff(page.title)} \\- ${roff(page.about)}`,
    '.SH DESCRIPTION',
    prose(page.introduction),
    ...entries.flatMap(entry => [
      '.TP',
      entry.note === '' ? bold(entry.name) : `${bold(entry.name)} (${roff(entry.note)})`,
      prose(entry.means),
    ]),
    '.SH "SEE ALSO"',
    seeAlso([
      ['quorate', 1],
      ['quorate-recovery', 7],
    ]),
    '',
  ].join('\n')
}
