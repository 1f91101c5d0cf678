// Servers restart one at a time while clients write, and one does not come back.
import t from 'tap'
import {Rollout} from './rollout.js'
import {isWhole, scenario, someKeys} from './scenario.js'
import {endedWell} from './steps.js'

t.test('all 3 servers restart, and clients write all the time', async t => {
  const rollout = await Rollout.start(t, 3)
  const before = await rollout.agents()
  const restarted = await rollout.quorate('restart', '--yes')
  t.equal(restarted.code, 0, restarted.out)
  t.match(restarted.out, /restart server\d, server\d and server\d/)
  const after = await rollout.agents()
  for (const {name, pid} of after)
    t.not(pid, before.find(agent => agent.name === name)?.pid, `${name} is new`)
  await rollout.end(t)
})

t.test('an upgrade whose command fails stops at the first server, and rollback starts it again', async t => {
  const rollout = await Rollout.start(t, 3)
  const failed = await rollout.quorate('upgrade', '--with', 'echo no such version >&2; exit 3', '--yes')
  t.equal(failed.code, 8, failed.out)
  t.match(failed.out, /the command ended with 3: no such version/)
  const [, id = ''] = /quorate rollback (\w+)/.exec(failed.out) ?? []
  const back = await rollout.quorate('rollback', id, '--yes')
  t.equal(back.code, 0, back.out)
  t.match(back.out, /(\d+)\/\1 .* unlocked the host/, 'the progress shows the rollback to its last step')
  t.match(back.out, /ROLLED BACK in .* quorate cannot undo the command/)
  t.ok((await rollout.agents()).every(({role}) => role !== null))
  await rollout.end(t)
})

t.test('a new server takes the place of the leader', async t => {
  const rollout = await Rollout.start(t, 3)
  const added = await rollout.quorate('cluster', 'add', '--stopped')
  t.equal(added.code, 0, added.out)
  await rollout.agents()
  const leader = await rollout.leader()
  const replaced = await rollout.quorate('replace-server', leader, 'server4', '--yes')
  t.equal(replaced.code, 0, replaced.out)
  t.match(replaced.out, /3 voters, and is verified/)
  t.not(await rollout.leader(), leader)
  await rollout.end(t)
})

// Part of `npm run sweep drills`, because it takes minutes.
if (process.env['QUORATE_DRILLS'] === 'all')
  scenario(
    'over ssh, 5 servers become 3 and 5 again, restart, and get a new program',
    {servers: 5, manager: 'systemd', login: 'ops'},
    async ({t, lab, operator, keys}) => {
      const written = [...keys]
      const run = async (serving: readonly number[], ...words: readonly string[]): Promise<void> => {
        endedWell(t, await operator.run(...words, '--cluster', 'lab', '--yes'))
        const more = someKeys(`after ${String(written.length)}`, 20)
        written.push(...(await lab.put(await lab.leader(serving), more)))
      }
      await run([1, 2, 3], 'remove-server', 'server4', 'server5')
      t.equal((await lab.peers(1)).length, 3)
      await run(lab.numbers, 'add-server', 'server4', 'server5')
      await run(lab.numbers, 'restart')
      await run(lab.numbers, 'upgrade', '--to', lab.binary.path)
      await isWhole({t, lab, operator, keys: written}, lab.numbers)
    },
  )
