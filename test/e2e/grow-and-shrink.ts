// `npm run sweep rollouts`: a cluster grows from 1 to 3 to 5 servers and shrinks again, while clients write.
import {join} from 'node:path'
import {execa} from 'execa'
import t from 'tap'
import type {Test} from 'tap'
import {realConsuls, reference} from '../lab/binaries.js'
import {Lab} from '../lab/lab.js'
import {Operator} from './operator.js'
import {Rollout} from './rollout.js'
import type {CommandEnd} from './rollout.js'
import {checkLoad} from './watched-load.js'
import type {LoadResult} from './watched-load.js'

const LIMIT = {timeout: 1_800_000}
/** Each command, and the voters after it. server1 leads at first, so the leader is removed as well. */
const CHANGES = [
  [['add-server', 'server2', 'server3'], 3],
  [['add-server', 'server4', 'server5'], 5],
  [['remove-server', 'server1', 'server5'], 3],
  [['remove-server', 'server3', 'server4'], 1],
] as const

async function growAndShrink(
  t: Test,
  quorate: (words: readonly string[]) => Promise<CommandEnd>,
): Promise<void> {
  for (const [words, voters] of CHANGES) {
    const ended = await quorate(words)
    const out = new RegExp(`has a leader and ${voters} voters?, and is verified`)
    if (!t.match(ended, {code: 0, out}, `${words.join(' ')} ends with ${voters} voters`)) return
  }
}

t.test('a local cluster grows and shrinks, and loses no write', LIMIT, async t => {
  const rollout = await Rollout.start(t, 1)
  for (let added = 0; added < 4; added++) await rollout.quorate('cluster', 'add', '--stopped')
  await rollout.agents()
  await growAndShrink(t, async words => rollout.quorate(...words, '--confirm', 'local'))
  await rollout.end(t)
})

for (const binary of [await reference(), ...realConsuls()])
  t.test(
    `over ssh, ${binary.kind} ${binary.version} grows and shrinks, and loses no write`,
    LIMIT,
    async t => {
      const config = {client_addr: '0.0.0.0'}
      const lab = await Lab.up({servers: 5, manager: 'systemd', apart: true, binary, config})
      t.teardown(async () => lab.down())
      const operator = new Operator(lab, 'ops')
      t.teardown(() => operator.leave())
      const newHosts = lab.numbers.slice(1)
      await lab.kill(...newHosts)
      for (const host of newHosts) lab.strip(host)
      await Promise.all(newHosts.map(async host => lab.boot(host)))

      const script = [join(import.meta.dirname, 'load-process.js'), ...lab.numbers.map(i => lab.address(i))]
      const load = execa('nsenter', [`--net=/run/netns/ql${lab.id}-ops`, process.execPath, ...script], {
        ipc: true,
      })
      t.teardown(() => void load.kill())
      await load.getOneMessage()
      await growAndShrink(t, async words => {
        const {exitCode, stdout, stderr} = await operator.run(...words, '--yes', '--confirm', 'lab')
        return {code: exitCode ?? -1, out: `${stdout}\n${stderr}`}
      })
      await load.sendMessage('end')
      checkLoad(t, JSON.parse((await load).stdout) as LoadResult)
    },
  )
