import t from 'tap'
import type {Plan} from '../../../src/rescue/plan/plan.js'
import {planRestart} from '../../../src/rescue/plan/restart.js'
import {planRollback} from '../../../src/rescue/plan/rollback.js'
import {planOf} from '../../model/kill-anywhere.js'
import {observe} from '../../model/observe.js'
import {MemoryJournal, planContext, planFor, run} from '../../model/rehearsal.js'
import type {Rehearsal} from '../../model/rehearsal.js'
import {World} from '../../model/world.js'

const upgrade = {kind: 'program', file: '/opt/consul', sha256: 'f'.repeat(64)} as const

function healthy(...names: readonly string[]): Rehearsal {
  const world = new World('1.8.19', names)
  world.seed(names, Object.fromEntries(names.map(name => [name, 9])))
  for (const name of names) {
    world.host(name).disk.write('/usr/bin/consul', 'old')
    world.start(name)
  }
  world.pass(20_000)
  return {world, journal: new MemoryJournal(), events: []}
}

const upgradeOfB = (world: World): Plan =>
  planOf(planRestart(observe(world), {servers: ['b'], upgrade}, planContext(world)))
const removalOfB = (world: World): Plan => planFor(world, {remove: ['b']})

for (const [title, planIn] of [
  ['an upgrade', upgradeOfB],
  ['a removal', removalOfB],
] as const)
  t.test(`S29: ${title} stops no server while a voter is down that failed after planning`, async t => {
    const rehearsal = healthy('a', 'b', 'c')
    const {world} = rehearsal
    const plan = planIn(world)
    world.kill('c')
    t.match(await run(plan, rehearsal), {
      why: /would lose the quorum: without it, 1 of 3 voters is up and 2 are needed. Bring c back/,
      left: {stopped: {length: 0}, blocked: {length: 0}},
    })
    t.ok(world.put('still', 'served'))
    world.start('c')
    t.match(await run(plan, rehearsal), {outcome: 'verified'}, 'it continues when the voter is back')
  })

t.test('S29: the rollback of an upgrade stops no server that the quorum needs', async t => {
  const rehearsal = healthy('a', 'b', 'c')
  const {world, journal} = rehearsal
  const plan = upgradeOfB(world)
  await run(plan, rehearsal)
  world.kill('c')
  const rollback = planOf(planRollback(plan, journal.lines, observe(world), planContext(world)))
  t.match(await run(rollback, rehearsal, 'rollback/'), {why: /would lose the quorum/})
  t.equal(world.host('b').disk.text('/usr/bin/consul'), upgrade.sha256)
})

t.test('one or two voters still restart, because they cannot avoid a pause', async t => {
  for (const rehearsal of [healthy('b'), healthy('a', 'b')])
    t.match(await run(upgradeOfB(rehearsal.world), rehearsal), {outcome: 'verified'})
})
