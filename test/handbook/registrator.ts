import {readFileSync} from 'node:fs'
import type {Test} from 'tap'
import {call} from '../helpers/agents.js'
import {fixture} from '../helpers/paths.js'

/** Registrator starts, a container with a port runs, and the container stops. */
type Event = 'start' | 'run' | 'stop'
type Recording = Record<Event, readonly {method: string; path: string; body?: string}[]>

/** What Registrator was given with -ip. A replay uses the address of the agent. */
const RECORDED_IP = '127.71.1.1'

/** Sends an agent the requests that Registrator v7 sent after these events. Each must succeed. */
export async function replayRegistrator(t: Test, url: string, ...events: readonly Event[]): Promise<void> {
  const recording = JSON.parse(readFileSync(fixture('wire', 'registrator.json'), 'utf8')) as Recording
  for (const {method, path, body} of events.flatMap(event => recording[event]))
    t.match(
      await call(url, path, method, body?.replace(RECORDED_IP, new URL(url).hostname)),
      {status: 200},
      `${method} ${path}`,
    )
}
