// Records the screens of the manual: npm run screens. Three of five servers are destroyed, quorate recovers the others, and
// the cluster grows again and changes. Each block below a line `.\" screen NAME` gets what quorate printed.
import {copyFileSync, readFileSync, writeFileSync} from 'node:fs'
import {join} from 'node:path'
import {ROOT} from '../helpers/paths.js'
import {TmuxWindow} from '../helpers/tmux.js'
import {realConsuls, reference} from '../lab/binaries.js'
import {eventually, Lab} from '../lab/lab.js'
import {Operator} from './operator.js'
import {converse} from './person.js'

const PAGES = ['quorate-tour.7', 'quorate-rollouts.7']
const SIZE = {columns: 80, rows: 160}
const KEYS = Array.from({length: 200}, (_, i) => ({key: `app/${i}`, value: `${i}`}))
const LOST = ['server3', 'server4', 'server5']

/** Text as groff prints it unchanged. */
const escaped = (text: string): string =>
  text
    .replaceAll('\\', '\\e')
    .replaceAll('-', '\\-')
    .replaceAll('✓', '\\[u2713]')
    .replaceAll('✔', '\\[u2713]')
    .replaceAll('✗', 'x')
    .replaceAll('…', '\\[u2026]')
    .replaceAll('·', '\\[u00B7]')
    .replace(/[?!](?=\s|$)/gm, '$&\\&')
    .replace(/^(?=[.'])/gm, '\\&')

function replaceScreens(screens: ReadonlyMap<string, string>): void {
  const used = new Set<string>()
  for (const page of PAGES) {
    const path = join(ROOT, 'man', page)
    const text = readFileSync(path, 'utf8').replace(
      /(\.\\" screen (\S+)\n\.nf\n)[^]*?(?=\n\.fi)/g,
      (whole, head: string, name: string) => {
        const screen = screens.get(name)
        if (screen === undefined) throw new Error(`${page}: there is no screen ${name}`)
        used.add(name)
        return head + escaped(screen)
      },
    )
    writeFileSync(path, text)
  }
  const unused = [...screens.keys()].filter(name => !used.has(name))
  if (unused.length > 0) process.stdout.write(`Not in the manual: ${unused.join(', ')}\n`)
}

const screens = new Map<string, string>()
const binary = realConsuls().at(-1) ?? (await reference())
let lab = await Lab.up({servers: 5, manager: 'systemd', binary})
let operator = new Operator(lab, 'ops', 'prod')

/** Runs quorate on a terminal, and answers its questions. When it ends, tmux drops the first line, which is empty. */
async function record(name: string, ...words: readonly string[]): Promise<string> {
  const window = new TmuxWindow(
    ['sh', '-c', 'cd; echo; exec "$@"', 'sh', 'nsenter', ...operator.enter(words)],
    SIZE,
    {
      ...operator.environment,
      TERM: 'xterm-256color',
    },
  )
  try {
    await converse(window, {lost: LOST})
    const {screen} = window
    const text = screen
      .replace(/\n+Pane is dead[^]*$/, '')
      .replaceAll(`${operator.home}/state`, '~/.local/state')
    const shown = `$ quorate ${words.join(' ')}\n${text.replace(/^\n+/, '').trimEnd()}`
    screens.set(name, shown)
    process.stdout.write(`== ${name}: exit ${window.exit}\n${shown}\n`)
    return shown
  } finally {
    window.close()
  }
}

/** A screen of `watch`, which runs until somebody ends it. */
async function recordWatch(): Promise<void> {
  const window = new TmuxWindow(
    ['nsenter', ...operator.enter(['watch'])],
    {columns: 80, rows: 24},
    {
      ...operator.environment,
      TERM: 'xterm-256color',
    },
  )
  try {
    await eventually('the live screen', async () => window.screen.includes('server4') || undefined, 120_000)
    screens.set('watch', `$ quorate watch\n${window.screen.replace(/\n{3,}/g, '\n\n')}`)
  } finally {
    window.close()
  }
}

/** With new reference servers, because recent versions of Consul find moved peers through gossip. */
async function recordReaddress(): Promise<void> {
  operator.leave()
  await lab.down()
  lab = await Lab.up({servers: 3, manager: 'systemd'})
  await lab.put(await lab.leader(), KEYS)
  await lab.kill(...lab.numbers)
  for (const host of lab.numbers) lab.readdress(host, `192.168.1.2${host}`)
  await Promise.all(lab.numbers.map(async host => lab.boot(host)))
  await lab.leaderless(lab.numbers)
  operator = new Operator(lab, 'ops', 'prod')
  await record('readdress', 'readdress')
}

try {
  await lab.put(await lab.leader(), KEYS)
  await lab.kill(3, 4, 5)
  await lab.bereaved([1, 2])
  const recovery = await record('recover', 'recover')
  const planAt = recovery.indexOf('\nPLAN ') + 1
  const questionAt = recovery.indexOf('Type prod to apply')
  const startAt = recovery.search(/^ *1\/\d+ /m)
  screens.set('recover', recovery.slice(0, planAt).trimEnd())
  screens.set('recover-plan', recovery.slice(planAt, recovery.lastIndexOf('\n', questionAt)).trimEnd())
  screens.set(
    'recover-consent',
    recovery.slice(recovery.lastIndexOf('\n', questionAt) + 1, startAt).trimEnd(),
  )
  screens.set('recover-progress', recovery.slice(startAt))
  await record('doctor', 'doctor')
  for (const host of [3, 4]) {
    lab.strip(host)
    await lab.boot(host)
  }
  await record('add-server', 'add-server', 'server3')
  await record('restart', 'restart')
  await record('replace-server', 'replace-server', 'server1', 'server4')
  copyFileSync(binary.path, join(operator.home, 'consul'))
  await record('upgrade', 'upgrade', '--to', './consul')
  await record('remove-server', 'remove-server', 'server2')
  await record('backup', 'backup')
  await recordWatch()
  await record('report', 'report', operator.plans().at(-1) ?? '')
  await recordReaddress()
  replaceScreens(screens)
} finally {
  operator.leave()
  await lab.down()
}
