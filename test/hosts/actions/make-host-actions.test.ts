import {chmodSync, statSync} from 'node:fs'
import {join} from 'node:path'
import t from 'tap'
import {sha256Hex} from '../../../src/common/io/sha256.js'
import {makeHostActions} from '../../../src/hosts/actions/make-host-actions.js'
import type {PlanHost} from '../../../src/hosts/actions/plan-host.js'
import type {HostActions, HostQuestions} from '../../../src/hosts/actions/host-actions.js'
import type {CommandResult, HostConnection} from '../../../src/hosts/transport/connection.js'
import {connectHere} from '../../helpers/here.js'
import {controlOf} from '../../helpers/services.js'
import {planFor} from '../../model/rehearsal.js'
import {scenarios} from '../../model/scenarios.js'

/** A connection that gives every program the same result. */
function connectionThat(result: CommandResult): HostConnection {
  const none = (): Promise<never> => Promise.reject(new Error('only programs are run here'))
  return {
    host: 'a',
    access: {transport: 'ssh', user: 'root', root: 'root', sftp: true, forwarding: true},
    run: () => Promise.resolve(result),
    openFile: none,
    forward: none,
    close: () => Promise.resolve(),
  }
}

function aPlanHost(): PlanHost {
  const [scenario] = scenarios
  if (scenario === undefined) throw new Error('no scenario')
  const [host] = planFor(scenario.make(), {remove: scenario.dead}).hosts
  if (host === undefined) throw new Error('the plan has no host')
  return host
}

const unasked = (): Promise<never> => Promise.reject(new Error('nothing is asked here'))
const questions: HostQuestions = {
  whyEnded: unasked,
  isServing: unasked,
  readLog: unasked,
  leader: unasked,
  configuration: unasked,
  logPosition: unasked,
  watchCommitment: unasked,
  join: unasked,
  transferLeader: unasked,
  removePeer: unasked,
  forceLeave: unasked,
  leave: unasked,
}
const commands = {status: ['status'], start: ['start'], stop: ['stop']}
const managers = ['systemd', 'runit', 'supervisor', 'sysv', 'upstart', 'custom'] as const

for (const name of managers)
  void t.test(`${name}: a lost connection and a failed command have different results`, async t => {
    const actionsOver = (result: CommandResult) =>
      makeHostActions({
        connection: connectionThat(result),
        host: aPlanHost(),
        manager: controlOf(name),
        program: {name: 'consul', argument: 'agent'},
        unit: {manager: name, unit: 'consul', custom: commands},
        lock: {plan: 'p1', by: 'op@laptop', run: 'a1', earlierRuns: []},
        questions,
      })
    for (const why of ['lost', 'timed-out'] as const) {
      const actions = actionsOver({kind: 'failed', why, detail: 'the connection broke'})
      const gone = {ok: false, failure: 'lost', note: 'the connection broke'}
      t.match(await actions.block(), gone)
      t.match(await actions.stop({firstSignal: 'SIGTERM', graceMs: 100}), gone)
      t.match(await actions.start(), gone)
      t.match(await actions.unblock(), gone)
    }
    const bytes = new TextEncoder()
    const no = actionsOver({
      ...{kind: 'exited', code: 1, signal: undefined, truncated: false},
      ...{stdout: new Uint8Array(), stderr: bytes.encode('no such service')},
    })
    t.match(await no.block(), {ok: false, failure: 'failed'})
    t.match(await no.start(), {ok: false, failure: 'failed', note: /no such service/})
  })

/** The actions on this machine, as whoever runs the tests. */
async function actionsHere(): Promise<HostActions> {
  const here = await connectHere()
  t.teardown(async () => here.close())
  return makeHostActions({
    connection: {
      ...connectionThat({kind: 'failed', why: 'lost', detail: ''}),
      run: async command => here.run({...command, root: false}),
    },
    host: aPlanHost(),
    manager: controlOf('systemd'),
    program: {name: 'consul', argument: 'agent'},
    unit: {manager: 'systemd', unit: 'consul', custom: commands},
    lock: {plan: 'p1', by: 'op@laptop', run: 'a1', earlierRuns: []},
    questions,
  })
}

void t.test('every user can run a program that the command of an upgrade installs', async t => {
  const program = join(t.testdir(), 'consul')
  await (await actionsHere()).runCommand(`echo new >'${program}' && chmod +x '${program}'`)
  t.equal(statSync(program).mode & 0o777, 0o755)
})

void t.test('the new program must be the same product as the old one', async t => {
  const files = {
    old: '#!/bin/sh\necho Consul v1.7.3',
    consul: '#!/bin/sh\necho Consul v1.9.0',
    nomad: '#!/bin/sh\necho Nomad v1.9.0',
  }
  const directory = t.testdir({...files})
  const program = join(directory, 'old')
  chmodSync(program, 0o755)
  const actions = await actionsHere()
  const copy = async (name: keyof typeof files) =>
    actions.copyProgram({
      from: join(directory, name),
      sha256: sha256Hex(files[name]),
      program,
      to: `${program}.${name}`,
    })
  t.match(await copy('nomad'), {ok: false, note: /is Nomad v1.9.0, but this host has Consul v1.7.3$/})
  t.match(await copy('consul'), {ok: true})
})
