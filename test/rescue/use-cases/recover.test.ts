import t from 'tap'
import type {FleetObservation} from '../../../src/rescue/observe/observation.js'
import {ruleFleets} from '../judgment/known-fleets.js'
import {survivors} from '../plan/planning.js'
import {fleet, member, silent} from '../../helpers/fleet.js'
import {talk} from './recover-talk.js'

const five = ['a', 'b', 'c', 'd', 'e']

const threeSilent = (): FleetObservation =>
  fleet({servers: [...survivors(['a', 'b'], five), ...['c', 'd', 'e'].map(silent)]})

t.test('if all silent servers are destroyed, the plan goes on without them', async t => {
  const {ended, said} = await talk([threeSilent()], ['1', '1', '1', '', 'fire'])
  const known = {declaredDead: ['c', 'd', 'e'], proof: 'fire'}
  // Nobody is asked again whether the servers are destroyed.
  const accepted = ['UNFENCED_MAJORITY']
  t.match(ended, {kind: 'plan', plan: {method: 'peers-json', intent: known}, accepted})
  const questions = said.filter(text => text.includes('What do you know about it?'))
  t.same(
    questions.map(text => text.split(' ')[0]),
    ['c', 'd', 'e'],
  )
})

t.test('an answer that is not in the list is asked again', async t => {
  const {ended, said} = await talk([threeSilent()], ['yes', '0', '4', '1', '1', '1', 'fire'])
  t.match(ended, {kind: 'plan'})
  t.ok(said.includes("'yes' is not a number from 1 to 3."))
})

t.test(
  'if a silent server may live, quorate waits and does not ask again until something changes',
  async t => {
    const led = fleet({
      servers: [
        ...survivors(['a'], five, {leader: 'a', role: 'leader'}),
        ...survivors(['b', 'c'], five, {leader: 'a'}),
        ...['d', 'e'].map(silent),
      ],
    })
    for (const answer of ['2', '3']) {
      const {ended, said, session} = await talk(
        [threeSilent(), threeSilent(), threeSilent(), led],
        ['1', '1', answer],
      )
      t.match(ended, {kind: 'nothing-to-do'}, 'the leader is back')
      t.match(said.at(-1), /^Do not recover now\. e may still work without the others/)
      t.match(said.at(-1), /Start e, or repair the network/)
      t.equal(said.filter(text => text.includes('What do you know')).length, 3)
      t.ok(session.nowMs >= 1_030_000, 'it looks every 10 s')
    }
  },
)

t.test('an answer without a reason declares nobody dead', async t => {
  const led = fleet({servers: survivors(five, five, {leader: 'a'})})
  for (const reason of [
    'dunno',
    "I don't know",
    'not sure',
    "I'm not sure",
    'I think so',
    'probably, they do not answer',
    '?',
  ]) {
    const {ended, said} = await talk([threeSilent(), threeSilent(), led], ['1', '1', '1', reason])
    t.match(ended, {kind: 'nothing-to-do'}, reason)
    t.match(said.at(-1), /^Do not recover now\. c, d and e may still work/)
  }
})

t.test('Enter stops at any question, and nothing is planned', async t => {
  for (const answers of [[], ['1'], ['1', '1']])
    t.match((await talk([threeSilent()], answers)).ended, {code: 'NOT_CONFIRMED'})
})

t.test('without a terminal the refusal says what is missing', async t => {
  const {ended, said} = await talk([threeSilent()], [], {interactive: false})
  t.match(ended, {code: 'MAJORITY_ELSEWHERE'})
  t.same(said, [])
})

t.test('between unrelated logs the operator chooses whose log to keep', async t => {
  const unrelated = ruleFleets().find(({name}) => name.startsWith('UNRELATED_LOGS'))
  if (unrelated === undefined) throw new Error('no fleet has unrelated logs')
  const {ended, said} = await talk([unrelated.fleet], ['1', '1', 'fire'])
  t.match(said[1], /Keep the log of a\nKeep the log of b/)
  t.match(ended, {kind: 'plan', plan: {intent: {lineage: 'a', declaredDead: ['10.0.0.3:8300']}}})
})

t.test('right after a loss, quorate waits for gossip to notice it, and then asks', async t => {
  const members = five.map(host => member(host))
  const early = fleet({servers: [...survivors(['a', 'b'], five, {members}), ...['c', 'd', 'e'].map(silent)]})
  t.match((await talk([early, threeSilent()], ['1', '1', '1', 'fire'])).ended, {kind: 'plan'})
  t.match(
    (await talk([early], [])).ended,
    {code: 'MAJORITY_ELSEWHERE'},
    'servers that stay alive are refused',
  )
})
