import {mkdtempSync, readFileSync, rmSync} from 'node:fs'
import {tmpdir} from 'node:os'
import {join} from 'node:path'
import t from 'tap'
import {runBuilt} from '../helpers/run-command.js'

t.test('a backup of a local cluster can be restored, and there is none without a leader', async t => {
  const state = mkdtempSync(join(tmpdir(), 'quorate-backup-'))
  const env = {XDG_STATE_HOME: state}
  const run = (...argv: readonly string[]) => runBuilt(argv, {env})
  t.teardown(() => {
    run('cluster', 'down')
    rmSync(state, {recursive: true, force: true})
  })
  t.equal(run('cluster', 'up').exit, 0)
  const saved = run('backup', '--cluster', 'local', '--json')
  t.equal(saved.exit, 0, saved.stdout)
  const {path, servers} = (JSON.parse(saved.stdout) as {result: {path: string; servers: {id: string}[]}})
    .result
  t.equal(servers.length, 3)
  const peers = JSON.parse(readFileSync(join(path, 'peers.json'), 'utf8')) as {id: string}[]
  t.same(peers.map(({id}) => id).sort(), servers.map(({id}) => id).sort())
  t.match(JSON.parse(readFileSync(join(path, 'settings.json'), 'utf8')), [
    {host: 'server1', files: [{text: /retry_join/}]},
  ])
  const archive = readFileSync(join(path, 'snapshot.tgz'))
  const leader = JSON.parse(run('cluster', 'status', '--json').stdout) as {
    result: {agents: {address: string}[]}
  }
  const address = leader.result.agents[0]?.address ?? ''
  const restored = await fetch(`http://${address}:8500/v1/snapshot`, {method: 'PUT', body: archive})
  t.equal(restored.status, 200, await restored.text())
  t.equal(run('cluster', 'kill', 'server1', 'server2', 'server3').exit, 0)
  t.equal(run('backup', '--cluster', 'local').exit, 5)
})
