import t from 'tap'
import type {ServerObservation} from '../../../src/rescue/observe/observation.js'
import {
  checkReplacement,
  planRemoveServers,
  removableServers,
  serversLeft,
} from '../../../src/rescue/plan/remove-server.js'
import {toleranceOf} from '../../../src/rescue/plan/tolerance.js'
import {
  fleet,
  liveConsul,
  missing,
  peerSet,
  serviceOf,
  silent,
  stoppedConsul,
  withFacts,
} from '../../helpers/fleet.js'
import {context, outline, planned, ready, refusedWith, stepsOf} from './planning.js'

const five = ['a', 'b', 'c', 'd', 'e']

/** Servers with `a` as the leader. Those in `lost` do not answer. */
function led(hosts: readonly string[], lost: readonly string[] = []): readonly ServerObservation[] {
  const configuration = peerSet(hosts, 5)
  return hosts.map(host =>
    lost.includes(host) ? silent(host) : ready(liveConsul, host, {configuration, leader: 'a'}),
  )
}

const remove = (servers: readonly ServerObservation[], ...named: readonly string[]) =>
  planRemoveServers(fleet({servers}), named, context)

t.test('a follower is stopped and fenced, removed from the peer set and then from gossip', async t => {
  const plan = planned(remove(led(five), 'e'))
  t.same(outline(plan), [
    'lock a:lock e:lock',
    'block e:block-service',
    'stop e:stop-service',
    'check-stopped e:check-stopped',
    'fence e:fence',
    'verify :await',
    'change a:remove-peer a:force-leave a:await b:await c:await d:await',
    'verify :await',
    'start e:disable-service e:unblock-service',
    'unlock a:unlock e:unlock',
  ])
  t.match(toleranceOf(plan), {
    before: {voters: 5, up: 5, quorum: 3, tolerance: 2},
    after: {voters: 4, up: 4, quorum: 3, tolerance: 1},
  })
})

t.test('the leader hands over leadership before it is stopped', async t => {
  const plan = planned(remove(led(five), 'a'))
  t.same(outline(plan).slice(0, 3), [
    'lock b:lock a:lock',
    'change a:transfer-leader',
    'block a:block-service',
  ])
})

t.test('several servers are removed in a safe order: silent ones together, then one by one', async t => {
  const servers = led([...five, 'f', 'g'], ['f', 'g'])
  const named = ['a', 'e', 'f', 'g']
  const first = planned(remove(servers, ...named))
  t.same(first.intent.remove, ['f', 'g'])
  t.same(serversLeft(fleet({servers}), named, first), ['a', 'e'])
  t.same(planned(remove(led(five), 'a', 'e')).intent.remove, ['e'], 'the leader goes last')
})

t.test('S11: nothing is removed if a later removal would lose the quorum', async t => {
  const servers = led(five, ['d'])
  t.equal(refusedWith(remove(servers, 'b')), 'plan online')
  const refused = remove(servers, 'b', 'c')
  t.match(refused, {
    kind: 'refused',
    code: 'BREAKS_QUORUM',
    why: 'Removing c would lose the quorum: with c stopped, 2 of 4 voters are up and 3 are needed.',
    hints: [{run: ['remove-server', 'd']}],
  })
})

t.test('S11: one of two voters leaves before its stop, unless it would be started again', async t => {
  const two = led(['a', 'b'])
  t.same(outline(planned(remove(two, 'b'))).slice(1, 5), [
    'block b:block-service',
    'change b:leave',
    'change a:await',
    'stop b:stop-service',
  ])
  const supervised = two.map(server => withFacts(server, {service: serviceOf({manager: 'supervisor'})}))
  t.match(remove(supervised, 'b'), {code: 'BREAKS_QUORUM', hints: [{why: 'Add a server first'}]})
})

t.test('without a leader there is no plan, and recover is named', async t => {
  const configuration = peerSet(five, 5)
  const leaderless = [
    ...['a', 'b'].map(host => ready(liveConsul, host, {configuration, leader: ''})),
    ...['c', 'd', 'e'].map(silent),
  ]
  const startable = five.map(host =>
    host < 'c'
      ? ready(liveConsul, host, {configuration, leader: ''})
      : ready(stoppedConsul, host, {configuration}),
  )
  for (const servers of [leaderless, startable])
    for (const named of [[], ['c'], ['c', 'd', 'e']])
      t.match(remove(servers, ...named), {code: 'NO_LEADER', hints: [{run: ['recover']}]})
})

t.test('whatever was not read, only the named server is stopped, and only through the leader', async t => {
  const apiFacts = ['leader', 'self', 'members'] as const
  const hostFacts = ['processes', 'service', 'nodeId', 'store'] as const
  const bad: string[] = []
  let plans = 0
  for (const named of ['a', 'e'])
    for (const hidden of [['a'], ['b'], ['e'], five])
      for (const fact of [...apiFacts, ...hostFacts]) {
        const isApi = apiFacts.some(name => name === fact)
        const servers = led(five).map(server => {
          const unread = {[fact]: missing(server.host, 'denied')}
          return hidden.includes(server.host) ? withFacts(server, isApi ? {api: unread} : unread) : server
        })
        const got = remove(servers, named)
        if (got.kind !== 'plan') continue
        plans += 1
        const stops = stepsOf(got.plan).filter(({action}) => action.do === 'stop-service')
        if (got.plan.method !== 'online' || stops.map(({host}) => host).join() !== named)
          bad.push(`${named}, without ${fact} of ${hidden.join()}`)
      }
  t.same(bad, [])
  t.ok(plans > 20, `${plans} plans`)
})

t.test('the list to choose from marks the leader and servers that take no part', async t => {
  const configuration = peerSet(five, 5)
  const servers = led(five, ['d']).map(server =>
    server.host === 'e' ? ready(stoppedConsul, 'e', {configuration}) : server,
  )
  t.same(
    removableServers(fleet({servers})).map(({word, state}) => `${word} ${state}`),
    ['a leader', 'b up', 'c up', 'd silent', 'e down'],
  )
})

t.test('a replacement needs an old server that exists and is not the new one', async t => {
  const seen = fleet({servers: led(five)})
  for (const same of ['b', '10.0.0.2', 'ops@b'])
    t.match(checkReplacement(seen, {old: 'b', new: same}), {why: 'Cannot replace b with itself.'})
  t.match(checkReplacement(seen, {old: 'typo', new: 'f'}), {code: 'UNKNOWN_SERVER'})
  t.equal(checkReplacement(seen, {old: 'b', new: 'f'}), undefined)
})
