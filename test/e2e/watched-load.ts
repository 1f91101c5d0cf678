// Write load during a rollout. It records the longest gap in accepting writes, and whether the voters that had caught up were
// always a quorum.
import {setTimeout as sleep} from 'node:timers/promises'
import type {Test} from 'tap'
import {quorumSize} from '../../src/common/quorum.js'
import {askApi} from '../../src/practice/api.js'
import {readKeys, WriteLoad} from '../../src/practice/drill/load.js'

/** What the clients of a cluster saw. */
export interface LoadResult {
  readonly acknowledged: number
  readonly lostKeys: readonly string[]
  readonly longestGapMs: number
  readonly samples: number
  /** The samples in which the voters that had caught up were no quorum. */
  readonly tooFew: readonly string[]
}

interface RaftView {
  /** Their addresses, without ports. */
  readonly voters: readonly string[]
  readonly last: number
  readonly commit: number
}

const SAMPLE_MS = 300

/** Writes through all addresses in turn, and samples the Raft state of their servers. */
export class WatchedLoad {
  readonly #addresses: () => readonly string[]
  readonly #load: WriteLoad
  #sampling: Promise<void> | undefined
  #stopped = false
  readonly #tooFew: string[] = []
  #samples = 0

  constructor(addresses: () => readonly string[]) {
    this.#addresses = addresses
    this.#load = new WriteLoad('rollout', addresses)
  }

  async start(): Promise<void> {
    await this.#load.write(100, 60_000)
    this.#load.start()
    this.#sampling = this.#sample()
  }

  async stop(): Promise<void> {
    this.#stopped = true
    await this.#sampling
    await this.#load.stop()
  }

  /** Stops the load, and reads back what was acknowledged. */
  async end(): Promise<LoadResult> {
    await this.stop()
    const {acknowledged} = this.#load
    const times = [...acknowledged.map(({atMs}) => atMs), Date.now()]
    const kept = await readKeys(this.#addresses(), 'rollout')
    return {
      acknowledged: acknowledged.length,
      lostKeys: acknowledged.filter(({key, value}) => kept?.get(key) !== value).map(({key}) => key),
      longestGapMs: Math.max(...times.slice(1).map((atMs, place) => atMs - (times[place] ?? atMs))),
      samples: this.#samples,
      tooFew: this.#tooFew,
    }
  }

  /** A server that does not answer in time may well take part. Only one that is stopped or late does not. */
  async #sample(): Promise<void> {
    let committed = 0
    while (!this.#stopped) {
      const addresses = this.#addresses()
      const views = await Promise.all(addresses.map(raftView))
      const known = views.filter(view => typeof view === 'object')
      const voters = [...known].sort((a, b) => b.last - a.last)[0]?.voters ?? []
      const up = voters
        .map(address => views[addresses.indexOf(address)])
        .filter(view => view === 'silent' || (typeof view === 'object' && view.last >= committed)).length
      if (voters.length > 0) {
        this.#samples += 1
        if (up < quorumSize(voters.length)) this.#tooFew.push(`${up} of ${voters.length} at ${Date.now()}`)
      }
      committed = Math.max(committed, ...known.map(({commit}) => commit))
      await sleep(SAMPLE_MS)
    }
  }
}

/** Checks that no acknowledged write is lost, and that the quorum never depended on a late server. */
export function checkLoad(
  t: Test,
  {acknowledged, lostKeys, longestGapMs, samples, tooFew}: LoadResult,
): void {
  t.same(lostKeys, [], `all ${acknowledged} acknowledged writes are there`)
  t.comment(`longest gap in accepting writes: ${longestGapMs} ms`)
  t.same(tooFew, [], `the voters that had caught up were a quorum in all ${samples} samples`)
  t.ok(samples > 5)
}

async function raftView(address: string): Promise<RaftView | 'stopped' | 'silent'> {
  try {
    const {text} = await askApi(address, '/v1/agent/self')
    const {raft} = (JSON.parse(text) as {Stats: {raft: Readonly<Record<string, string>>}}).Stats
    const voters = (raft['latest_configuration'] ?? '').matchAll(/Suffrage:Voter ID:\S+ Address:([\d.]+)/g)
    return {
      voters: [...voters].map(([, voter = '']) => voter),
      last: Number(raft['last_log_index']),
      commit: Number(raft['commit_index']),
    }
  } catch (error) {
    return (error as {code?: string}).code === 'ECONNREFUSED' ? 'stopped' : 'silent'
  }
}
