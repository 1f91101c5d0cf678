// Servers are added while clients write, and a quorate that is killed on the way is rolled back.
import t from 'tap'
import type {Test} from 'tap'
import {call, until} from '../helpers/agents.js'
import type {TmuxWindow} from '../helpers/tmux.js'
import {eventually} from '../lab/lab.js'
import {Rollout} from './rollout.js'

/** Adds servers that do not run yet, and returns the address of the first server. */
async function prepare(t: Test, rollout: Rollout, ...names: readonly string[]): Promise<string> {
  for (const name of names)
    t.match(await rollout.quorate('cluster', 'add', '--stopped'), {code: 0, out: new RegExp(`Added ${name}`)})
  const [first] = await rollout.agents()
  return `http://${first?.address ?? '?'}:8500`
}

/** The names of the voters in the peer set that a server reports, and the number of all servers. */
async function peersOf(url: string): Promise<{readonly voters: readonly string[]; readonly all: number}> {
  const {text} = await call(url, '/v1/operator/raft/configuration?stale')
  const {Servers: servers} = JSON.parse(text) as {Servers: readonly {Node: string; Voter: boolean}[]}
  const voters = servers.filter(({Voter: voter}) => voter).map(({Node: node}) => node)
  return {voters: voters.sort(), all: servers.length}
}

/** Confirms each plan of a command, and returns its last screen. */
async function confirmAll(t: Test, window: TmuxWindow): Promise<string> {
  const question = (): string | undefined => /^\? .*(\n.*)?$(?![^])/m.exec(window.screen)?.[0]
  for (;;) {
    const asked = await eventually('a question or the end', async () => window.exit ?? question(), 300_000)
    if (typeof asked === 'number') return window.screen
    t.match(window.screen, /^PLAN /m, 'the plan and its question fit the screen')
    window.types(asked.includes('Type local') ? 'local' : 'y')
    await until('the answer to be taken', () => question() === undefined || undefined)
  }
}

const three = ['server1', 'server2', 'server3']

t.test('a cluster grows from one to three servers and back, and clients write all the time', async t => {
  const rollout = await Rollout.start(t, 1)
  await prepare(t, rollout, 'server2', 'server3')
  const adding = rollout.inTerminal(t, {columns: 80, rows: 24}, 'add-server', 'server2', 'server3')
  t.match(await confirmAll(t, adding), /DONE in .* local has a leader and 3 voters, and is verified/)
  for (const {name, address} of await rollout.agents())
    t.same((await peersOf(`http://${address}:8500`)).voters, three, name)
  t.match(await rollout.quorate('add-server', 'server2'), {code: 0, out: /NOTHING TO DO/})
  const removing = rollout.inTerminal(t, {columns: 200, rows: 50}, 'remove-server', 'server1', 'server3')
  t.match(await confirmAll(t, removing), /DONE in .* local has a leader and 1 voter, and is verified/)
  await rollout.end(t)
})

t.test('a server that does not get its vote is removed again by a rollback', async t => {
  const rollout = await Rollout.start(t, 3)
  const first = await prepare(t, rollout, 'server4')
  const path = '/v1/operator/autopilot/configuration'
  const settings = JSON.parse((await call(first, path)).text) as object
  const changed = JSON.stringify({...settings, ServerStabilizationTime: '1h'})
  t.equal((await call(first, path, 'PUT', changed)).status, 200)

  const {process, ended} = rollout.begin('add-server', 'server4', '--yes')
  await until('server4 in the peer set', async () => ((await peersOf(first)).all === 4 ? true : undefined))
  process.kill('SIGKILL')
  await ended

  const {out} = await rollout.quorate('rollback')
  const [, id = ''] = /quorate rollback ([0-9a-f]{8})/.exec(out) ?? []
  const rolledBack = await rollout.quorate('rollback', id, '--confirm', 'local')
  t.equal(rolledBack.code, 0, rolledBack.out)
  t.same(await peersOf(first), {voters: three, all: 3})
  t.match((await rollout.quorate('cluster', 'status')).out, /server4 .* stopped/)
  await rollout.end(t)
})
