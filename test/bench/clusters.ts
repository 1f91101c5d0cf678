// Our agent beside real Consul: three servers each on this machine, one cluster after the other.
import {readFileSync} from 'node:fs'
import {join} from 'node:path'
import t from 'tap'
import {sleep, Victims} from '../helpers/victims.js'
import {realConsuls} from '../lab/binaries.js'

export const SECONDS = Number(process.env['QUORATE_BENCH_SECONDS'] ?? 10)
const TICKS_PER_SECOND = 100

/** Numbers by their name and unit. */
export type Figures = Record<string, number>

/** Measures our servers and those of the newest Consul, and prints the figures with their ratios. */
export function compareWithConsul(
  title: string,
  measure: (servers: Victims, leader: number) => Promise<Figures>,
): void {
  void t.test(title, async t => {
    const directory = t.testdir()
    const run = async (name: string, program?: string): Promise<Figures> => {
      const settings = [
        '-hcl=limits { http_max_conns_per_client = 2000 }',
        '-hcl=performance { raft_multiplier = 1 }',
        '-hcl=disable_update_check = true',
      ]
      const servers = new Victims(join(directory, name), 3, '71.20', settings, program)
      try {
        for (let n = 1; n <= servers.count; n++) servers.start(n)
        await untilLed(servers)
        await sleep(12_000) // until autopilot has given all of them a vote
        return await measure(servers, await untilLed(servers))
      } finally {
        await servers.killAll()
      }
    }
    const consul = realConsuls().at(-1)
    const ours = await run('quorate')
    const theirs = consul && (await run('consul', consul.path))
    for (const [name, value] of Object.entries(ours)) {
      const other = theirs?.[name]
      const beside = other === undefined ? '' : `, Consul ${consul?.version} ${other.toFixed(1)}`
      t.comment(
        `${name}: quorate ${value.toFixed(1)}${beside}${other ? `, ratio ${(value / other).toFixed(2)}` : ''}`,
      )
    }
    t.ok(Object.values(ours).every(Number.isFinite), 'everything was measured')
  })
}

/** The share of a processor that the busiest server uses while nobody asks it. */
export async function idleCpuPercent(servers: Victims, seconds: number): Promise<number> {
  const before = pids(servers).map(cpuSeconds)
  await sleep(seconds * 1000)
  return (Math.max(...pids(servers).map((pid, i) => cpuSeconds(pid) - (before[i] ?? 0))) / seconds) * 100
}

/** Does `count` tasks, `width` at a time. */
export async function inParallel(
  count: number,
  width: number,
  task: (n: number) => Promise<unknown>,
): Promise<void> {
  let next = 0
  const worker = async (): Promise<void> => {
    while (next < count) await task(next++)
  }
  await Promise.all(Array.from({length: width}, worker))
}

const pids = (servers: Victims): number[] => [...servers.processes.values()].flatMap(({pid}) => pid ?? [])

/** Processor time that a process has had, in seconds (proc_pid_stat(5), fields 14 and 15). */
function cpuSeconds(pid: number): number {
  const fields = readFileSync(`/proc/${pid}/stat`, 'utf8').split(') ')[1]?.split(' ') ?? []
  return (Number(fields[11]) + Number(fields[12])) / TICKS_PER_SECOND
}

/** The memory of the largest server. */
export const residentMiB = (servers: Victims): number =>
  Math.max(
    ...pids(servers).map(
      pid => Number(/VmRSS:\s+(\d+)/.exec(readFileSync(`/proc/${pid}/status`, 'utf8'))?.[1]) / 1024,
    ),
  )

export async function untilLed(servers: Victims): Promise<number> {
  for (const end = Date.now() + 60_000; Date.now() < end; await sleep(20)) {
    const leader = await servers.leader()
    if (leader === undefined || !servers.processes.has(leader)) continue
    const answer = await servers.ask(leader, 'PUT', '/v1/kv/bench/ready', 'x', 500)
    if (answer?.status === 200) return leader
  }
  throw new Error('no leader')
}
