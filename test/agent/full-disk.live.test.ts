// A server that is started on a full disk must end, so that its service manager can start it again when there is room.
import {execFileSync} from 'node:child_process'
import {appendFileSync, mkdirSync, mkdtempSync, readFileSync, rmSync} from 'node:fs'
import {tmpdir} from 'node:os'
import {join} from 'node:path'
import t from 'tap'
import {sleep, Victims} from '../helpers/victims.js'

const ROUNDS = 4
const VALUE = 'y'.repeat(50_000)

function fill(file: string): void {
  try {
    for (;;) appendFileSync(file, 'x'.repeat(4096))
  } catch (error) {
    if ((error as {code?: string}).code !== 'ENOSPC') throw error
  }
}

t.test('a server whose disk is full ends at whatever moment it notices', async t => {
  const directory = mkdtempSync(join(tmpdir(), 'quorate-full-disk-'))
  const disk = join(directory, 's3')
  mkdirSync(disk)
  execFileSync('mount', ['-t', 'tmpfs', '-o', 'size=40m', 'none', disk])
  const servers = new Victims(directory, 3, '36.32')
  t.teardown(async () => {
    await servers.killAll()
    execFileSync('umount', [disk])
    rmSync(directory, {recursive: true})
  })
  for (let n = 1; n <= 3; n++) servers.start(n)
  const writes = async (): Promise<void> => {
    let written = 0
    for (let i = 0; written < 40 && i < 2000; i++) {
      const answer = await servers.ask((i % 2) + 1, 'PUT', `/v1/kv/k${i % 50}`, VALUE)
      if (answer?.status === 200) written += 1
      else await sleep(50)
    }
    t.equal(written, 40, 'the other two servers accept writes')
  }
  await writes()
  for (let round = 1; round <= ROUNDS; round++) {
    await servers.kill(3)
    fill(join(disk, 'ballast'))
    await writes()
    servers.start(3)
    for (let i = 0; i < 300 && servers.processes.has(3); i++) await sleep(100)
    t.notOk(servers.processes.has(3), `round ${round}: it ended`, {
      log: readFileSync(join(directory, 's3.log'), 'utf8').slice(-2000),
    })
    rmSync(join(disk, 'ballast'))
  }
})
