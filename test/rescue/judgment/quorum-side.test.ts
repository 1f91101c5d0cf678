import t from 'tap'
import {logIndex} from '../../../src/common/ids.js'
import {planPeersFix} from '../../../src/rescue/plan/peers-fix.js'
import {end, fleet, nonvoter, peerSet, storeOf} from '../../helpers/fleet.js'
import {context, intent, outline, plan, planned, refusedWith, survivors} from '../plan/planning.js'
import {adviceText} from './advice.js'

/** Running servers of a cluster that the first of `peers` has bootstrapped. */
function bootstrapped(
  hosts: readonly string[],
  peers: readonly string[],
  last: ReturnType<typeof end>,
  leader: string,
) {
  const store = storeOf({
    end: last,
    configurations: [
      [1, 1, peerSet(peers.slice(0, 1))],
      [5, 2, peerSet(peers)],
    ],
  })
  return survivors(hosts, peers, {leader, end: last, facts: {store}})
}

t.test('if two clusters claim one server, the one with its data is kept, whoever leads', async t => {
  for (const [ofA, ofC, ofB] of [
    ['', 'b', 'b'],
    ['a', 'a', ''],
  ] as const) {
    const servers = [
      ...bootstrapped(['a'], ['a', 'c'], end(212, 2), ofA),
      ...bootstrapped(['b'], ['b', 'c'], end(11, 3), ofB),
      ...bootstrapped(['c'], ['a', 'c'], end(212, 2), ofC),
    ]
    t.notMatch(adviceText(servers), /Renew [ac]/)
    t.equal(refusedWith(plan(servers)), 'TWO_CLUSTERS')
    t.equal(refusedWith(plan(servers, {lineage: 'b'})), 'TWO_CLUSTERS')
    const kept = planned(plan(servers, {lineage: 'a'}))
    t.same(
      outline(kept).filter(line => line.startsWith('stop')),
      ['stop b:stop-service'],
    )
    t.equal(kept.consent, 'name-and-accept')
  }
})

t.test('a leader with other data joins again only after the quorum has elected its own', async t => {
  const hosts = ['a', 'b', 'c']
  const keep = (sides: readonly (readonly string[])[]) => {
    const contents = {
      hosts,
      upTo: logIndex(78),
      keys: 9,
      same: 8,
      moving: 0,
      doubtful: 0,
      divergent: {keys: 1, sides, examples: []},
    }
    return planPeersFix(
      {...fleet({servers: survivors(hosts, hosts, {leader: 'a'})}), contents},
      intent({lineage: 'b'}),
      context,
    )
  }
  t.match(outline(planned(keep([['b', 'c'], ['a']]))).slice(4), ['fence a:fence', 'verify :await', /^rejoin/])
  t.not(keep([['a'], ['b'], ['c']]).kind, 'plan', 'no side is a quorum')
})

t.test('the plan expects that a new server of the kept side gets its vote', async t => {
  const kept = survivors(['a', 'c'], [], {leader: 'a', configuration: peerSet(['a', nonvoter('c')], 5)})
  const {after} = planned(plan([...kept, ...survivors(['b'], ['b'], {leader: 'b'})], {lineage: 'a'}))
  t.same(
    after.servers.map(({suffrage}) => suffrage),
    ['voter', 'voter', 'voter'],
  )
})
