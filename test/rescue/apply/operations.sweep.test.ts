// Operations besides recoveries, additions and new programs, which have their own files. `replace-server` applies the plan of an
// addition and that of a removal. `npm run sweep crash` kills at every moment, and `npm test` at some.
import t from 'tap'
import {serverAddress} from '../../../src/common/ids.js'
import type {Plan} from '../../../src/rescue/plan/plan.js'
import {readdressIntent} from '../../../src/rescue/plan/readdress.js'
import {planRemoveServers} from '../../../src/rescue/plan/remove-server.js'
import {planRestart} from '../../../src/rescue/plan/restart.js'
import type {Upgrade} from '../../../src/rescue/plan/restart.js'
import {planRollback} from '../../../src/rescue/plan/rollback.js'
import {killAnywhere, planOf} from '../../model/kill-anywhere.js'
import {observe} from '../../model/observe.js'
import {planContext, planFor} from '../../model/rehearsal.js'
import {shortfalls} from '../../model/scenarios.js'
import {appendEntries, asVoter} from '../../model/server.js'
import {World} from '../../model/world.js'

const three = ['a', 'b', 'c']
const every = process.env['QUORATE_CRASH_POINTS'] === 'all' ? 1 : 23

interface Operation {
  /** What happens to three servers that work, before the plan is made. */
  readonly event?: (world: World) => void
  readonly planIn: (world: World) => Plan
  readonly removes?: string
  readonly names?: readonly string[]
}

const restart = (upgrade?: Upgrade): Operation => ({
  planIn: world => planOf(planRestart(observe(world), {servers: [], upgrade}, planContext(world))),
})
const removal = (name: string): Operation => ({
  planIn: world => planOf(planRemoveServers(observe(world), [name], planContext(world))),
  removes: name,
})

/** Gives all servers a peer set with addresses that their hosts do not have. */
function moveAll(world: World): void {
  const servers = world.hosts.map(({identity}, i) => ({
    ...asVoter(identity),
    address: serverAddress(`10.9.0.${i + 1}:8300`),
  }))
  for (const name of three) world.kill(name)
  for (const host of world.hosts) appendEntries(host, [{index: 11, term: 4, kind: 'peers', servers}], 4)
  for (const name of three) world.start(name)
}

const operations: Readonly<Record<string, Operation>> = {
  'a restart': restart(),
  'an upgrade by a command': restart({kind: 'command', command: 'install-consul'}),
  'the removal of the leader': removal('a'),
  'the removal of a follower': removal('b'),
  'the removal of one of two voters': {...removal('a'), names: ['a', 'b']},
  'the removal of a dead server': {...removal('c'), event: world => world.destroy('c')},
  'a change of addresses': {
    event: moveAll,
    planIn: world => planFor(world, readdressIntent(observe(world)) ?? {}),
  },
  'the start of stopped servers': {
    event: world => three.forEach(name => world.kill(name)),
    planIn: world => planFor(world, {}),
  },
}

for (const [title, {event, planIn, removes, names = three}] of Object.entries(operations))
  t.test(`${title} that is killed is finished by resume, or undone by rollback`, async t => {
    const {bad, moments} = await killAnywhere({
      every,
      make: () => {
        const world = new World('1.8.19', names)
        world.seed(names, Object.fromEntries(names.map(name => [name, 9])))
        for (const name of names) world.start(name)
        world.pass(20_000)
        event?.(world)
        world.pass(20_000)
        return world
      },
      planIn,
      rollbackOf: (plan, {world, journal}) => {
        const result = planRollback(plan, journal.lines, observe(world), planContext(world))
        return result.kind === 'refused' && result.code === 'ROLLBACK_IMPOSSIBLE' ? undefined : result
      },
      wrongAfter: (world, end) => {
        // A rollback does not undo the failure.
        if (end === 'back' && event !== undefined)
          return world.hosts
            .filter(({blocked, lock}) => blocked || lock !== undefined)
            .map(({identity}) => `${identity.name} is blocked or locked`)
        return shortfalls(world, {kept: names.filter(name => end === 'back' || name !== removes), lastKey: 9})
      },
    })
    t.same(bad, [])
    t.ok(moments > 23, `the plan has ${moments} moments`)
  })
