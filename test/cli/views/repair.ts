import {clusterRecord, logPoints} from '../../../src/rescue/apply/cluster-record.js'
import type {JournalEntry} from '../../../src/rescue/apply/journal.js'
import {diagnose} from '../../../src/rescue/diagnose/diagnose.js'
import type {FleetObservation} from '../../../src/rescue/observe/observation.js'
import type {Plan} from '../../../src/rescue/plan/plan.js'
import {match, withFacts} from '../../helpers/fleet.js'
import {observe} from '../../model/observe.js'
import {MemoryJournal, planFor, run} from '../../model/rehearsal.js'
import {World} from '../../model/world.js'

const HOSTILE = '<script>alert(1)</script>'

/** A modeled repair: three of five servers are lost, and the other two get a new peer set. */
export async function repair(): Promise<{plan: Plan; entries: readonly JournalEntry[]}> {
  const names = ['server1', 'server2', 'server3', 'server4', 'server5']
  const world = new World('1.8.19', names)
  world.seed(names, Object.fromEntries(names.map(name => [name, 40])))
  for (const name of names) world.start(name)
  world.pass(20_000)
  for (const name of names.slice(2)) world.destroy(name)
  world.pass(20_000)
  const lost = {atMs: world.nowMs - 15_000}
  const before = withLogLine(observe(world), lost.atMs)
  const plan = planFor(world, {remove: names.slice(2), proof: HOSTILE})
  const journal = new MemoryJournal()
  const about = {format: 1, plan: plan.id, seq: 1} as const
  await journal.append({
    ...about,
    type: 'opened',
    atMs: world.nowMs,
    by: `eve@${HOSTILE}`,
    version: '0.1.0',
    run: 'a1',
    consent: 'name-and-accept',
    accepted: ['DATA_LOSS'],
    fleet: undefined,
  })
  await run(plan, {world, journal, events: []})
  const after = observe(world)
  const record = (seen: FleetObservation) =>
    clusterRecord(diagnose(seen, {nowMs: seen.finishedAtMs, ourVersion: '0.1.0'}))
  await journal.append({
    ...about,
    type: 'observed',
    atMs: world.nowMs,
    before: record(before),
    after: record(after),
    logs: [...logPoints(before), ...logPoints(after)],
  })
  return {plan, entries: journal.lines}
}

/** The same observation, in which the first server has logged that it lost the leader. */
const withLogLine = (seen: FleetObservation, lastAtMs: number): FleetObservation => ({
  ...seen,
  servers: seen.servers.map((server, at) =>
    at > 0
      ? server
      : withFacts(server, {
          serverLog: {
            lines: 9,
            fromMs: lastAtMs,
            toMs: lastAtMs,
            matches: [match('election-start', {lastAtMs, text: `starting election ${HOSTILE}`})],
          },
        }),
  ),
})
