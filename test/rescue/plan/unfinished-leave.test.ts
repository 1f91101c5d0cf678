import t from 'tap'
import {diagnose} from '../../../src/rescue/diagnose/diagnose.js'
import {end, fleet, peerSet, stoppedConsul, storeOf} from '../../helpers/fleet.js'
import {context, plan, planned, ready, survivors} from './planning.js'

// a has left. Then the leader c removed itself, but b had stopped and never got that entry.
const sets = [
  [1, 1, peerSet(['a', 'b', 'c'])],
  [60, 2, peerSet(['b', 'c'])],
  [70, 2, peerSet(['b'])],
] as const
const left = (host: string, last: number) =>
  ready(stoppedConsul, host, {
    facts: {
      store: storeOf({
        end: end(last, 2),
        configurations: sets.filter(([index]) => index <= last),
        points: [end(50, 1), end(60, 2), end(last, 2)],
      }),
      serfSnapshot: {members: [], left: true, clock: 9},
    },
  })
const servers = [left('a', 60), left('b', 69), left('c', 70)]

t.test('a start is no fix if the last voter does not know that it is alone', async t => {
  const {method, after, risks} = planned(plan(servers))
  t.equal(method, 'peers-json')
  t.equal(after.servers.length, 3)
  t.same(
    risks.filter(({mustAccept}) => mustAccept),
    [],
  )
  const {findings} = diagnose(fleet({servers}), {...context, ourVersion: '0.1.0'})
  t.notOk(findings.some(({code}) => code === 'TRANSIENT_LOSS'))
  t.match(findings.find(({code}) => code === 'PEER_SETS_DIFFER')?.fixes.at(-1), {
    commands: [{run: ['peers', 'fix']}],
  })
})

t.test('the same plan works after somebody has started that voter', async t => {
  const {store} = left('b', 69)
  const running = survivors(['b'], ['b', 'c'], {end: end(69, 2), facts: {store}})
  t.equal(planned(plan([left('a', 60), ...running, left('c', 70)])).method, 'peers-json')
})
