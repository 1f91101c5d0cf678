import t from 'tap'
import type {Test} from 'tap'
import {rollbackPrefix} from '../../../src/rescue/apply/resume-point.js'
import {planRollback} from '../../../src/rescue/plan/rollback.js'
import {isExcludedRecord} from '../../../src/rescue/observe/excluded-record.js'
import type {Plan} from '../../../src/rescue/plan/plan.js'
import type {ApplyOutcome} from '../../../src/rescue/apply/progress.js'
import {QuorateError} from '../../../src/common/errors.js'
import {paths} from '../../model/disk.js'
import {observe} from '../../model/observe.js'
import {dead, outage, works} from '../../model/outage.js'
import {MemoryJournal, planContext, planFor, run} from '../../model/rehearsal.js'
import type {Moment, Rehearsal} from '../../model/rehearsal.js'
import {appendEntries, raftOf} from '../../model/server.js'
import {dies} from '../../model/scenarios.js'
import {Killed, World} from '../../model/world.js'

const stopped = (outcome: ApplyOutcome): Extract<ApplyOutcome, {kind: 'stopped'}> => {
  if (outcome.kind !== 'stopped') throw new Error(`it finished: ${outcome.outcome}`)
  return outcome
}

t.test('each step is in the journal before it acts, and its end before the next step begins', async t => {
  const {rehearsal, plan, journal} = outage()
  const acting = new Map<string, string>()
  const moment: Moment = place => {
    const [when, what, , host] = place.split(' ')
    if (when === 'before' && what !== 'record' && host !== undefined) {
      const last = journal.lines.filter(entry => 'host' in entry && entry.host === host).at(-1)
      if (['writeFile', 'fence', 'backUp', 'stop', 'start', 'block', 'unblock'].includes(what ?? ''))
        if (last?.type !== 'begin') acting.set(place, last?.type ?? 'nothing')
    }
    return undefined
  }
  t.match(await run(plan, {...rehearsal, moment}), {kind: 'finished', outcome: 'verified'})
  t.same([...acting], [])
  const steps = plan.phases.flatMap(phase => phase.steps).length
  t.equal(journal.lines.filter(entry => entry.type === 'done').length, steps)
  t.equal(journal.lines.at(-1)?.type, 'finished')
  t.same(
    journal.lines.map(entry => entry.seq),
    journal.lines.map((_, at) => at + 1),
  )
})

t.test('each step that writes follows one new stopped check of every server', async t => {
  const {rehearsal, plan} = outage()
  const proofs = new Map<string, number>()
  const before: string[] = []
  const records = plan.phases
    .flatMap(phase => phase.steps)
    .filter(({action}) => action.do === 'write-file' && isExcludedRecord(action.path))
  const aboutRecord = (place: string): boolean => records.some(step => place.endsWith(` ${step.id}`))
  const moment: Moment = place => {
    const proved = /^after checkStopped on (.)/.exec(place)?.[1]
    if (proved !== undefined) proofs.set(proved, (proofs.get(proved) ?? 0) + 1)
    if (place.startsWith('after record done') && place.includes('.a.')) proofs.clear()
    if (
      place.startsWith('before record begin') &&
      /\.a\.(write-file|fence)/.test(place) &&
      !aboutRecord(place)
    )
      before.push(`${proofs.get('a') ?? 0} ${proofs.get('b') ?? 0}`)
    return undefined
  }
  t.match(await run(plan, {...rehearsal, moment}), {kind: 'finished'})
  t.ok(before.length > 0)
  t.same(
    before.filter(counts => counts !== '1 1'),
    [],
  )
})

t.test(
  'if two operators apply plans at the same time, the second is refused and unlocks its hosts',
  async t => {
    const {rehearsal, world, plan} = outage()
    const before = world.hosts.map(host => host.disk.changes)
    world.host('b').lock = {plan: 'other', by: 'eve@desk', run: 'e1'}
    const outcome = stopped(await run(plan, rehearsal))
    t.match(outcome, {code: 'LOCKED', asBefore: true, why: /^b: locked by eve@desk, plan other/})
    t.same(world.host('b').lock, {plan: 'other', by: 'eve@desk', run: 'e1'})
    t.equal(world.host('a').lock, undefined)
    t.same(
      world.hosts.map(host => host.disk.changes),
      before,
    )
    world.host('b').lock = {plan: plan.id, by: 'eve@desk', run: 'e1'}
    t.match(
      stopped(await run(plan, rehearsal)),
      {code: 'LOCKED'},
      'another operator with the same plan is another run',
    )
    world.host('b').lock = undefined
    t.match(await run(plan, rehearsal), {kind: 'finished'}, 'the plan continues when the other run is done')
  },
)

t.test(
  'if a server declared dead answers while the others are stopped, the plan ends and writes nothing',
  async t => {
    const {rehearsal, world, plan} = outage()
    const dead = plan.hosts.find(host => host.role === 'dead')?.host ?? 'nobody'
    const answeringDead = [`${dead} was declared dead, and its host answers.`]
    const outcome = stopped(await run(plan, {...rehearsal, answeringDead}))
    t.match(outcome, {code: 'PLAN_STALE', asBefore: true, why: answeringDead[0]})
    t.same(outcome.left, {stopped: [], blocked: [], locked: [], written: [], fenced: []})
    t.notOk(
      plan.phases.some(
        phase => phase.name === 'write' && phase.steps.some(step => outcome.done.includes(step.id)),
      ),
      'no write began',
    )
    for (const name of ['a', 'b']) t.ok(world.host(name).running, `${name} runs as before`)
  },
)

t.test(
  'if a log has grown between planning and the stop, the servers are started again and the plan is stale',
  async t => {
    const {rehearsal, world, plan} = outage()
    const moment: Moment = place => {
      if (place === 'before stop on b')
        appendEntries(world.host('b'), [{index: 10, term: 3, kind: 'put', key: 'k10', value: 'v10'}], 3)
      return undefined
    }
    const outcome = stopped(await run(plan, {...rehearsal, moment}))
    t.match(outcome, {
      code: 'PLAN_STALE',
      asBefore: true,
      why: /^b: the log ends at index 10, term 3; the plan was made for index 9, term 3/,
    })
    t.same(outcome.left, {stopped: [], blocked: [], locked: [], written: [], fenced: []})
    for (const name of ['a', 'b']) {
      const host = world.host(name)
      t.same(
        [host.running !== undefined, host.blocked, host.lock],
        [true, false, undefined],
        `${name} is as it was`,
      )
      t.notOk(host.disk.exists(paths.peers))
    }
  },
)

t.test('a higher current term alone does not stop the plan', async t => {
  const {rehearsal, world, plan} = outage()
  const b = world.host('b')
  b.disk.set(paths.store, {kind: 'store', entries: raftOf(b).entries, currentTerm: 77})
  t.match(await run(plan, rehearsal), {kind: 'finished', outcome: 'verified'})
})

t.test(
  'if the hosts of a stale plan cannot be restored, the plan counts as stopped, not as refused',
  async t => {
    const {rehearsal, world, plan} = outage()
    const moment: Moment = place => {
      if (place === 'before stop on b')
        appendEntries(world.host('b'), [{index: 10, term: 3, kind: 'put', key: 'k10', value: 'v10'}], 3)
      return place === 'before unblock on a' ? 'lost' : undefined
    }
    const outcome = stopped(await run(plan, {...rehearsal, moment}))
    t.match(outcome, {
      code: 'STEP_FAILED',
      asBefore: false,
      left: {stopped: ['a'], blocked: ['a'], locked: ['a']},
    })
  },
)

t.test(
  'if a step fails, the other hosts finish their steps, and the outcome says in what state the hosts are',
  async t => {
    const {rehearsal, world, plan} = outage()
    const b = world.host('b').disk
    const copy = b.copy.bind(b)
    b.copy = () => {
      throw new Error('full')
    }
    await t.rejects(
      run(plan, rehearsal),
      /full/,
      'an unexpected error is thrown, not reported as a failed step',
    )
    b.copy = copy
    const there = `/var/backups/quorate/${plan.id}`
    t.ok(world.host('a').disk.exists(there), 'the other host finished its backup')
    const moment: Moment = place => (place === 'before backUp on b' ? 'lost' : undefined)
    const outcome = stopped(await run(plan, {...rehearsal, moment}))
    t.match(outcome, {code: 'CONNECTION_LOST', asBefore: false})
    t.same(outcome.left, {
      stopped: ['a', 'b'],
      blocked: ['a', 'b'],
      locked: ['a', 'b'],
      written: [],
      fenced: [],
    })
    t.equal(outcome.at?.action.do, 'back-up')
    t.ok(outcome.done.some(id => id.endsWith('a.back-up')))
    t.ok(outcome.notDone.every(id => !outcome.done.includes(id)))
    t.match(await run(plan, rehearsal), {kind: 'finished'})
  },
)

t.test('an unexpected error of the journal ends the run before the next write', async t => {
  const {rehearsal, world, plan, journal} = outage()
  const append = journal.append.bind(journal)
  journal.append = async entry => {
    if (entry.type === 'begin' && entry.step.endsWith('b.write-file')) throw new Error('ENOSPC')
    await append(entry)
  }
  await t.rejects(run(plan, rehearsal), /ENOSPC/)
  t.notOk(world.host('b').disk.exists(paths.peers), 'a step without a journal entry does not run')
})

t.test('a peers.json that a server deleted unread is noticed', async t => {
  const {rehearsal, world, plan} = outage()
  const moment: Moment = place => {
    if (place === 'before start on b') world.host('b').disk.remove(paths.peersInfo)
    return undefined
  }
  const outcome = stopped(await run(plan, {...rehearsal, moment}))
  t.match(outcome, {code: 'STEP_FAILED', why: /b: the peer set is 10\.0\.0\.1:8300, .*10\.0\.0\.5:8300/})
})

t.test('after a failed verification the hosts are unblocked and unlocked', async t => {
  const {rehearsal, world, plan, journal} = outage()
  const moment: Moment = place => {
    if (place.startsWith('before record begin') && place.endsWith('cluster.await'))
      world.host('b').running?.gossip.delete('a')
    return undefined
  }
  const outcome = stopped(await run(plan, {...rehearsal, moment}))
  t.match(outcome, {code: 'VERIFY_FAILED', why: /not alive in gossip/})
  t.same(outcome.left.locked, [])
  t.match(journal.lines.at(-1), {type: 'finished', outcome: 'verify-failed'})
})

t.test(
  'a full disk stops the plan before the next action, and the outcome says which steps are done',
  async t => {
    for (const [type, act] of [
      ['begin', 'write-file'],
      ['done', 'stop-service'],
    ] as const) {
      const {rehearsal, world, plan, journal} = outage()
      let full = false
      const append = journal.append.bind(journal)
      journal.append = async entry => {
        full ||= entry.type === type && entry.step.includes(`.a.${act}`)
        if (full) throw new QuorateError('JOURNAL_UNUSABLE', 'No space left on device.')
        await append(entry)
      }
      const outcome = stopped(await run(plan, rehearsal))
      t.match(outcome, {code: 'STEP_FAILED', why: 'a: No space left on device.'})
      t.ok(outcome.notDone.some(id => id.includes('.a.write-file')))
      t.notOk(world.host('a').disk.exists(paths.peers), 'nothing is written without a journal entry')
      journal.append = append
      t.match(
        await run(plan, rehearsal),
        {kind: 'finished', outcome: 'verified'},
        'resume finishes the plan when there is space again',
      )
      t.ok(works(world))
    }
  },
)

t.test('a server that ends right after its start stops the plan there, with its last words', async t => {
  const {rehearsal, world, plan} = outage()
  const b = world.host('b')
  b.restart = false
  const moment: Moment = place => {
    if (place !== 'after start on b') return undefined
    world.kill('b')
    b.exited = 'config.json:1:39: invalid character'
    return undefined
  }
  const outcome = stopped(await run(plan, {...rehearsal, moment}))
  t.match(outcome, {
    code: 'STEP_FAILED',
    why: 'b: the server started and ended again: config.json:1:39: invalid character',
    works: 'no',
  })
  t.equal(outcome.at?.action.do, 'start-service')
  t.match(await run(plan, rehearsal), {kind: 'finished', outcome: 'verified'}, 'resume starts it again')
})

t.test('a server that ends while the plan waits for a leader is named, with its last words', async t => {
  const {rehearsal, world, plan} = outage()
  const b = world.host('b')
  b.restart = false
  const moment: Moment = place => {
    if (place !== 'after running on b') return undefined
    world.kill('b')
    b.exited = 'the disk is slow, and the settings are wrong'
    return undefined
  }
  const outcome = stopped(await run(plan, {...rehearsal, moment}))
  t.match(outcome, {
    why: 'b: the server started and ended again: the disk is slow, and the settings are wrong',
  })
  t.equal(outcome.at?.action.do, 'await')
})

t.test('resume starts the servers again that the plan had started and that are down again', async t => {
  const {rehearsal, world, plan, journal} = outage()
  const waits = (): boolean =>
    journal.lines.some(line => line.type === 'done' && /start-service/.test(line.step))
  stopped(await run(plan, {...rehearsal, stopRequested: waits}))
  for (const name of ['a', 'b']) {
    world.host(name).restart = false
    world.kill(name)
  }
  t.match(await run(plan, rehearsal), {kind: 'finished', outcome: 'verified'})
  t.ok(works(world))
})

/** Five servers that work, or of which only two run. */
function fiveServers(running: readonly string[]): {rehearsal: Rehearsal; world: World} {
  const names = ['a', 'b', 'c', 'd', 'e']
  const world = new World('1.8.19', names)
  world.seed(names, {a: 9, b: 9, c: 9, d: 9, e: 9})
  for (const name of running) world.start(name)
  world.pass(20_000)
  return {world, rehearsal: {world, journal: new MemoryJournal(), events: []}}
}

async function rollsBack(t: Test, plan: Plan, rehearsal: Rehearsal): Promise<void> {
  const {world, journal} = rehearsal
  const back = planRollback(plan, journal.lines, observe(world), planContext(world))
  if (back.kind !== 'plan') throw new Error(JSON.stringify(back))
  t.match(await run(back.plan, rehearsal, rollbackPrefix), {kind: 'finished', outcome: 'rolled-back'})
  for (const {lock, blocked} of world.hosts) t.same([lock, blocked], [undefined, false])
}

t.test('a removal through the leader can be rolled back until the leader removes the server', async t => {
  const {rehearsal, world} = fiveServers(['a', 'b', 'c', 'd', 'e'])
  const plan = planFor(world, {remove: ['e']})
  t.equal(plan.method, 'online')
  const hasFenced = (): boolean =>
    rehearsal.journal.lines.some(line => line.type === 'done' && /fence/.test(line.step))
  const outcome = stopped(await run(plan, {...rehearsal, stopRequested: hasFenced}))
  t.match(outcome, {canRollBack: true, works: 'yes', left: {stopped: ['e'], fenced: ['e']}})
  await rollsBack(t, plan, rehearsal)
  t.ok(world.host('e').running)
  t.equal(world.allContents('e').get('k9')?.value, 'v9', 'the server has its data again')

  const again = fiveServers(['a', 'b', 'c', 'd', 'e'])
  const moment: Moment = place => (place.startsWith('after removePeer') ? 'lost' : undefined)
  const late = stopped(await run(plan, {...again.rehearsal, moment}))
  t.match(late, {canRollBack: false, works: 'yes'})
  const {journal} = again.rehearsal
  t.match(planRollback(plan, journal.lines, observe(again.world), planContext(again.world)), {
    kind: 'refused',
    hints: [{run: ['resume', plan.id]}],
  })
})

t.test('the rollback of a start unlocks the hosts and lets the servers run', async t => {
  const {rehearsal, world} = fiveServers(['a', 'b'])
  const plan = planFor(world, {})
  t.equal(plan.method, 'start')
  const hasStarted = (): boolean =>
    rehearsal.journal.lines.some(line => line.type === 'done' && /start-service/.test(line.step))
  t.match(stopped(await run(plan, {...rehearsal, stopRequested: hasStarted})), {canRollBack: true})
  await rollsBack(t, plan, rehearsal)
  t.ok(world.hosts.some(host => host.running !== undefined && !['a', 'b'].includes(host.identity.name)))
})

/** Two of five servers of Consul 0.6. Their first leader commits nothing until it was restarted `restarts` times. */
function vainLeaders(restarts: number): {
  rehearsal: Rehearsal
  world: World
  plan: Plan
  notes: () => readonly string[]
} {
  const names = ['a', 'b', ...dead]
  const world = new World('0.6.4', names)
  world.seed(names, {a: 9, b: 9, c: 9, d: 9, e: 9})
  for (const name of ['a', 'b']) world.start(name)
  for (const name of dead) world.destroy(name)
  world.pass(20_000)
  const journal = new MemoryJournal()
  const plan = planFor(world, {declaredDead: dead})
  // The plan itself stops each server once.
  for (const name of ['a', 'b']) world.host(name).stopsBeforeCommit = restarts + 1
  const notes = (): readonly string[] =>
    journal.lines.flatMap(line =>
      line.type === 'done' && line.step.includes('.await-commit') ? [line.note] : [],
    )
  return {world, plan, notes, rehearsal: {world, journal, events: []}}
}

t.test('Consul 0.6: a leader that cannot commit is restarted, and a healthy leader is not', async t => {
  const sound = vainLeaders(0)
  t.match(await run(sound.plan, sound.rehearsal), {kind: 'finished', outcome: 'verified'})
  t.notMatch(sound.notes().join('\n'), /restart/)
  t.equal(sound.notes().length, 2)
  const vain = vainLeaders(1)
  t.match(await run(vain.plan, vain.rehearsal), {kind: 'finished', outcome: 'verified'})
  t.match(vain.notes().join('\n'), /committed to its end, after 1 restart of a leader that could not commit/)
  t.same(
    ['a', 'b'].filter(name => vain.world.host(name).blocked),
    [],
  )
})

t.test(
  'Consul 0.6: after a run was killed while it restarted a leader, resume leaves no service blocked',
  async t => {
    for (const act of ['block', 'stop', 'unblock', 'start']) {
      const {world, plan, rehearsal} = vainLeaders(1)
      let settling = false
      const moment: Moment = place => {
        if (place.includes('begin') && place.includes('.await-commit')) settling = true
        if (!settling || !place.startsWith(`after ${act} on`)) return undefined
        throw new Killed(place)
      }
      t.ok(await dies(run(plan, {...rehearsal, moment})), `killed after ${act}`)
      world.killed = false
      t.match(await run(plan, rehearsal), {kind: 'finished', outcome: 'verified'}, `after ${act}`)
      t.same(
        ['a', 'b'].filter(name => world.host(name).blocked || world.host(name).running === undefined),
        [],
      )
    }
  },
)
