// A careful person without knowledge of Raft solves drills with `quorate recover`, on a real terminal. The person knows what
// the drill tells, reads the screen, and types. One drill by default; QUORATE_DRILLS=all plays all of them.
import {spawn} from 'node:child_process'
import {mkdtempSync, rmSync} from 'node:fs'
import {rm} from 'node:fs/promises'
import {tmpdir} from 'node:os'
import {join} from 'node:path'
import {setTimeout as sleep} from 'node:timers/promises'
import t from 'tap'
import {LocalCluster} from '../../src/practice/cluster.js'
import {SCENARIOS} from '../../src/practice/drill/scenarios/index.js'
import {CLI} from '../helpers/paths.js'
import {TmuxWindow} from '../helpers/tmux.js'
import {converse} from './person.js'
import type {Person} from './person.js'

const ROUNDS = 6

const deletes =
  (file: (cluster: LocalCluster, name: string) => string) =>
  async (cluster: LocalCluster): Promise<void> => {
    for (const {name} of cluster.servers) await rm(file(cluster, name), {force: true})
  }

interface Player extends Person {
  /** What the person does to the machines after the first look, because recover or the drill says so. */
  readonly mends?: (cluster: LocalCluster) => Promise<void>
}

const people: Readonly<Record<string, Player>> = {
  'majority-dead': {lost: ['server3', 'server4', 'server5']},
  'one-survivor-behind': {lost: ['server3', 'server4', 'server5']},
  'wrong-dialect': {lost: ['server3']},
  'only-nonvoters': {lost: ['server1', 'server2', 'server3']},
  'two-bootstrap': {
    prefers: /server1/,
    mends: async cluster => {
      for (const server of cluster.servers) await cluster.writeFiles(server, {bootstrap_expect: undefined})
    },
  },
  'rolling-restart': {
    mends: async cluster => {
      await deletes((cluster, name) => join(cluster.directory, name, 'config', 'zz-tuning.json'))(cluster)
      await cluster.start(cluster.servers)
    },
  },
  'disk-full': {mends: deletes((cluster, name) => join(cluster.directory, name, 'data', 'ballast'))},
}

for (const {name, unplayable} of process.env['QUORATE_DRILLS'] === 'all'
  ? SCENARIOS
  : SCENARIOS.slice(0, 1)) {
  t.test(`a careful person solves ${name} with recover`, async t => {
    const why = unplayable?.()
    if (why !== undefined) return t.pass(why)
    const person = people[name] ?? {}
    const state = mkdtempSync(join(tmpdir(), 'quorate-recover-'))
    const env = {PATH: process.env['PATH'] ?? '', HOME: state, XDG_STATE_HOME: state, LANG: 'C.UTF-8'}
    const drill = spawn(process.execPath, [CLI, 'drill', name], {env})
    let report = ''
    drill.stdout.setEncoding('utf8').on('data', (text: string) => (report += text))
    const over = new Promise(resolve => drill.once('close', resolve))
    t.teardown(async () => {
      drill.kill('SIGTERM')
      await over
      rmSync(state, {recursive: true, force: true})
    })
    while (!report.includes('In another terminal')) {
      if (drill.exitCode !== null) return t.fail(`the drill ended: ${report}`)
      await sleep(200)
    }
    for (let round = 0; round < ROUNDS && drill.exitCode === null; round++) {
      const size = round % 2 === 0 ? {columns: 80, rows: 24} : {columns: 200, rows: 50}
      const window = new TmuxWindow([process.execPath, CLI, 'recover'], size, env)
      try {
        const screens = await converse(window, person)
        t.comment(`${size.columns}x${size.rows}, exit ${window.exit}\n${screens.join('\n--\n')}`)
      } finally {
        window.close()
      }
      if (round === 0) await person.mends?.(await LocalCluster.open(env, 'drill'))
      await Promise.race([over, sleep(15_000)])
    }
    await Promise.race([over, sleep(60_000)])
    t.match(report, /solved, 100 of 100 points/)
  })
}
