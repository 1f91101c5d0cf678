import t from 'tap'
import {end, member, missing, silent} from '../../helpers/fleet.js'
import {survivors} from '../plan/planning.js'
import {adviceText, doctor} from './advice.js'

const abc = ['a', 'b', 'c']
const refused = missing('a', 'refused')
const alone = survivors(['a'], ['a'], {end: end(70, 13), facts: {api: {leader: refused, self: refused}}})

t.test('S18: doctor does not advise to connect a server that may lead a second cluster', async t => {
  const members = [member('a', {status: 'failed'}), member('b'), member('c')]
  const servers = [...alone, ...survivors(['b', 'c'], abc, {leader: 'b', members})]
  t.match(doctor(servers).sentence, /a may lead a second cluster/)
  t.notMatch(adviceText(servers), /Open the Raft/)
})

t.test('S18: servers without a leader prove nothing about a server with another peer set', async t => {
  t.equal(doctor([...alone, ...survivors(['b', 'c'], abc)]).cluster.leader.exists, 'unknown')
})

t.test('if half of the voters do not answer, the verdict says that they may have a leader', async t => {
  const servers = [...survivors(['a', 'b'], [...abc, 'd']), silent('c'), silent('d')]
  t.match(doctor(servers).sentence, /may have a leader/)
})
