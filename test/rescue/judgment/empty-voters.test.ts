import t from 'tap'
import {end, idOf, liveConsul, peerSet, silent, stoppedConsul} from '../../helpers/fleet.js'
import {plan, planned, refusedWith, stepsOf, withLog} from '../plan/planning.js'
import {adviceText} from './advice.js'

const configuration = peerSet(['a', 'b', 'c'], 1)
const stopped = (host: string, index: number) => stoppedConsul(host, {configuration, end: end(index, 2)})
const empty = liveConsul('b', {end: end(0, 0), leader: ''})

t.test('S31: a server that is behind does not start while an empty voter can elect it', async t => {
  const servers = [stopped('a', 70), empty, stopped('c', 60)]
  const steps = stepsOf(planned(plan(servers))).filter(({action}) => /^(start|stop)-service$/.test(action.do))
  const firstStart = steps.findIndex(({action}) => action.do === 'start-service')
  t.ok(
    steps.slice(0, firstStart).some(({host}) => host === 'b'),
    'b stops first',
  )
  t.notMatch(adviceText(servers), /systemctl start/)
  t.notMatch(adviceText([silent('a'), empty, stopped('c', 60)]), /systemctl start/, 'a can have a better log')
})

t.test('S31: a start is enough if the empty voter is stopped, or if no log is behind', async t => {
  const off = stoppedConsul('b', {end: end(0, 0)})
  t.equal(refusedWith(plan([stopped('a', 70), off, stopped('c', 60)])), 'plan start')
  t.equal(refusedWith(plan([stopped('a', 70), empty, stopped('c', 70)])), 'plan start')
})

t.test(
  'a start is not called harmless if a rebuilt voter can have elected a leader without the latest writes',
  async t => {
    const servers = (nodeId: string) => [
      withLog(stopped('a', 70), 70, 2, [
        [60, 2],
        [63, 2],
      ]),
      withLog(stoppedConsul('b', {configuration, facts: {nodeId}}), 63, 3, [[60, 2]]),
      withLog(stopped('c', 63), 63, 3, [[60, 2]]),
    ]
    t.match(planned(plan(servers(idOf('x')))), {data: {lost: 'unknown'}, risks: [{code: 'DIVERGED_LOGS'}]})
    t.notMatch(adviceText(servers(idOf('x'))), /systemctl start/)
    t.equal(
      planned(plan(servers(idOf('b')))).data.lost,
      'nothing',
      'without a rebuilt voter, they were not committed',
    )
  },
)
