import t from 'tap'
import {isStoreDeleted} from '../../../src/rescue/observe/probe/process.js'
import {planRestart} from '../../../src/rescue/plan/restart.js'
import {fleet, missing, processOf, silent} from '../../helpers/fleet.js'
import {context, plan, refusedWith, survivors} from '../plan/planning.js'
import {adviceText, doctor} from './advice.js'

const abc = ['a', 'b', 'c']

t.test('a server that runs on a deleted log store is not healthy, and no recovery stops it', async t => {
  for (const facts of [{store: missing('a', 'absent')}, {processes: [processOf({storeDeleted: true})]}]) {
    t.equal(doctor(survivors(abc, abc, {leader: 'a', facts})).verdict, 'degraded')
    const last = [...survivors(['a'], abc, {facts}), silent('b'), silent('c')]
    t.equal(refusedWith(plan(last, {remove: ['b', 'c']})), 'OTHER_CAUSE')
    t.match(adviceText(last), /kv export/)
  }
})

t.test('the open files of a process show that its log store was deleted', async t => {
  t.ok(isStoreDeleted('5 -> /d/raft/raft.db (deleted)\n6 -> socket:[1]\n'))
  t.ok(isStoreDeleted('5 -> /d/raft/wal/wal-meta.db (deleted)\n'))
  t.notOk(isStoreDeleted('5 -> /d/raft/raft.db (deleted)\n6 -> /d/raft/raft.db\n'))
  t.notOk(isStoreDeleted('1 -> /var/log/consul.log (deleted)\n'))
})

t.test('no rollout stops the server with the last copy of the data', async t => {
  const deleted = {leader: 'a', facts: {processes: [processOf({storeDeleted: true})]}}
  const alone = fleet({servers: survivors(['a'], ['a'], deleted)})
  t.equal(refusedWith(planRestart(alone, {servers: []}, context)), 'OTHER_CAUSE')
  const servers = [...survivors(['a', 'b'], abc, deleted), ...survivors(['c'], abc, {leader: 'a'})]
  t.equal(refusedWith(plan(servers, {remove: ['c']})), 'OTHER_CAUSE')
  t.equal(refusedWith(plan(servers, {remove: ['b']})), 'plan online')
})
