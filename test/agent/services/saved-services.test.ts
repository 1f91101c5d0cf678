import {readdirSync, renameSync, rmSync, writeFileSync} from 'node:fs'
import {join} from 'node:path'
import {setTimeout as sleep} from 'node:timers/promises'
import t, {type Test} from 'tap'
import {readFields} from '../../../src/agent/http/body.js'
import {readServiceDefinition} from '../../../src/agent/services/definitions.js'
import {LocalServices} from '../../../src/agent/services/local-services.js'
import {SavedServices} from '../../../src/agent/services/saved-services.js'

function start(t: Test, directory: string, configured: readonly string[] = []) {
  const log = (): void => undefined
  const local = new LocalServices({nodeName: 'n', scriptsFrom: [], log, ask: () => Promise.resolve(null)})
  t.teardown(() => local.stop())
  local.applyConfig(
    configured.map(Name => readServiceDefinition(readFields({Name}), 'n')),
    [],
  )
  const saved = new SavedServices(directory, local, log)
  saved.restore()
  return {
    local,
    saved,
    add: (service: object) => local.addService(readServiceDefinition(readFields(service), 'n'), 'client'),
    restart: async (whileStopped?: () => unknown) => {
      local.stop()
      await saved.settled()
      await whileStopped?.()
      return start(t, directory)
    },
  }
}

t.test('a service that is deregistered after a restart does not come back', async t => {
  const directory = t.testdir()
  let agent = start(t, directory)
  for (const Name of ['web', 'db']) agent.add({Name, Check: {TTL: '1h'}})
  agent = await agent.restart(() => {
    // Old versions of Consul name their files by another hash
    const [name = ''] = readdirSync(join(directory, 'services'))
    renameSync(join(directory, 'services', name), join(directory, 'services', 'old'))
  })
  for (const id of ['web', 'db']) t.ok(agent.local.removeService(id))
  agent = await agent.restart()
  t.same([...agent.local.services.keys(), ...agent.local.checks.keys()], [])
})

t.test('maintenance mode survives a restart', async t => {
  const before = start(t, t.testdir())
  before.add({Name: 'web'})
  before.local.setMaintenance('web', true, 'new version')
  before.local.setMaintenance('', true, 'new disk')
  const {local} = await before.restart()
  t.match(local.checksOf('web'), [{status: 'critical', notes: 'new version'}])
  t.match(local.checksOf(''), [{status: 'critical', notes: 'new disk'}])
})

t.test('after a restart, a check passes only if its last report is still valid', async t => {
  const before = start(t, t.testdir())
  before.add({Name: 'valid', Check: {TTL: '1h'}})
  before.add({Name: 'expired', Check: {TTL: '50ms'}})
  before.add({Name: 'tcp', Check: {TCP: '127.0.0.1:1', Interval: '1h', Status: 'passing'}})
  for (const id of ['valid', 'expired']) before.local.reportTtl(`service:${id}`, 'passing', 'fine')
  const {local} = await before.restart(() => sleep(100))
  t.match(local.checksOf('valid'), [{status: 'passing', output: 'fine'}])
  t.match(local.checksOf('expired'), [{status: 'critical'}])
  t.match(local.checksOf('tcp'), [{status: 'critical'}])
})

t.test('a registration that cannot be saved is reported', async t => {
  const directory = t.testdir()
  const agent = start(t, directory)
  rmSync(join(directory, 'services'), {recursive: true})
  writeFileSync(join(directory, 'services'), '')
  agent.add({Name: 'web'})
  t.match(await agent.saved.settled(), {problem: /failed to save service:web: .*ENOTDIR/})
})

t.test('a saved check that cannot run is critical', async t => {
  const directory = t.testdir()
  const before = start(t, directory)
  const types = {script: {ScriptArgs: ['true']}, udp: {UDP: 'localhost:53'}}
  for (const [Name, type] of Object.entries(types)) {
    before.add({Name})
    const saved = {Check: {CheckID: Name, Name, ServiceID: Name}, ChkType: {...type, Interval: 1e9}}
    writeFileSync(join(directory, 'checks', Name), JSON.stringify(saved))
  }
  const {local} = await (await before.restart()).restart()
  t.match(local.checksOf('script'), [{status: 'critical', output: /enable_script_checks/}])
  t.match(local.checksOf('udp'), [{status: 'critical', output: /does not support UDP/}])
})

t.test('nothing comes back of a service that was removed from the config files', async t => {
  const directory = t.testdir()
  const first = start(t, directory)
  first.add({Name: 'web', Check: {TTL: '1h'}})
  await first.saved.settled()
  const without = await start(t, directory, ['web']).restart()
  t.equal(without.local.services.size, 0)
  without.add({Name: 'web'})
  t.equal((await without.restart()).local.checks.size, 0)
})
