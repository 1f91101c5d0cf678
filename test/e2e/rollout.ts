// A local cluster of the built program under write load.
import {execFile} from 'node:child_process'
import type {ChildProcess} from 'node:child_process'
import {mkdtempSync, rmSync} from 'node:fs'
import {tmpdir} from 'node:os'
import {join} from 'node:path'
import {setTimeout as sleep} from 'node:timers/promises'
import type {Test} from 'tap'
import {CLI} from '../helpers/paths.js'
import {TmuxWindow} from '../helpers/tmux.js'
import {checkLoad, WatchedLoad} from './watched-load.js'

/** How a quorate command ended. */
export interface CommandEnd {
  readonly code: number
  readonly out: string
}

interface AgentView {
  readonly name: string
  readonly address: string
  readonly role: string | null
  readonly pid: number | null
}

/** A cluster under load. `end` checks what must be true of every rollout. */
export class Rollout {
  readonly #home = mkdtempSync(join(tmpdir(), 'quorate-rollout-'))
  readonly #env = {
    PATH: process.env['PATH'] ?? '',
    HOME: this.#home,
    XDG_STATE_HOME: this.#home,
    QUORATE_RECONCILE: '5',
  }
  #agents: readonly AgentView[] = []
  readonly #load = new WatchedLoad(() => this.#agents.map(({address}) => address))

  /** Starts a cluster and its load. It is deleted at the end of the test. */
  static async start(t: Test, servers: number): Promise<Rollout> {
    const rollout = new Rollout()
    t.teardown(async () => {
      await rollout.#load.stop()
      await rollout.quorate('cluster', 'down')
      rmSync(rollout.#home, {recursive: true, force: true})
    })
    const up = await rollout.quorate('cluster', 'up', String(servers))
    if (up.code !== 0) throw new Error(up.out)
    await rollout.agents()
    await rollout.#load.start()
    return rollout
  }

  /** Runs a quorate command to its end. */
  async quorate(...words: readonly string[]): Promise<CommandEnd> {
    return this.begin(...words).ended
  }

  /** Starts a quorate command in a terminal. */
  inTerminal(
    t: Test,
    size: {readonly columns: number; readonly rows: number},
    ...words: readonly string[]
  ): TmuxWindow {
    const window = new TmuxWindow([process.execPath, CLI, ...words], size, this.#env)
    t.teardown(() => window.close())
    return window
  }

  /** Starts a quorate command, so that the test can kill it. */
  begin(...words: readonly string[]): {readonly process: ChildProcess; readonly ended: Promise<CommandEnd>} {
    let end: (ended: CommandEnd) => void
    const ended = new Promise<CommandEnd>(resolve => (end = resolve))
    const options = {env: this.#env, maxBuffer: 64 << 20}
    const process_ = execFile(process.execPath, [CLI, ...words], options, (error, stdout, stderr) =>
      end({code: Number(error?.code ?? 0), out: `${stdout}\n${stderr}`}),
    )
    return {process: process_, ended}
  }

  /** The servers now. Those that were added since the last call are watched from now on. */
  async agents(): Promise<readonly AgentView[]> {
    const {out} = await this.quorate('cluster', 'status', '--json')
    this.#agents = (JSON.parse(out) as {result: {agents: readonly AgentView[]}}).result.agents
    return this.#agents
  }

  /** The name of the server that leads. */
  async leader(): Promise<string> {
    for (let attempt = 0; attempt < 60; attempt++) {
      const leader = (await this.agents()).find(({role}) => role === 'leader')
      if (leader !== undefined) return leader.name
      await sleep(500)
    }
    throw new Error('no server leads')
  }

  /** Ends the load, and checks that no acknowledged write is lost and that the quorum never depended on a late server. */
  async end(t: Test): Promise<void> {
    checkLoad(t, await this.#load.end())
  }
}
