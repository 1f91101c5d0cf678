import {valueOf} from '../../common/reading.js'
import {watchCommit} from '../apply/watch-commit.js'
import type {Diagnosis} from '../diagnose/diagnose.js'
import type {Fleet} from '../fleet/fleet.js'
import {collectContents} from '../observe/collect-contents.js'
import type {CollectedFleet} from '../observe/collect.js'
import type {FleetObservation} from '../observe/observation.js'

/** What the commands that diagnose a cluster set. */
export interface DoctorOptions {
  readonly ourVersion: string
  /** Whether to compare the data of the servers; true by default. A caller that does not want it has to say so itself. */
  readonly compareContents?: boolean
  /** Whether to read whole snapshots and check their checksums; false by default. */
  readonly deep?: boolean
  /** The time for each host, if not that of the fleet. */
  readonly hostMs?: (host: string) => number
}

/** Limits of comparing the data. An operator waits for the diagnosis. */
const CONTENTS_LIMITS = {rounds: 3, allMs: 10_000, maxBytes: 8 * 1024 * 1024}

/** Observes the fleet and diagnoses the cluster. Changes nothing. */
export async function doctor(fleet: Fleet, options: DoctorOptions): Promise<Diagnosis> {
  const compare = options.compareContents ?? true
  const observing = fleet.observe({
    deep: options.deep ?? false,
    ...(compare ? {contentsBytes: CONTENTS_LIMITS.maxBytes} : {}),
    ...(options.hostMs === undefined ? {} : {hostMs: options.hostMs}),
  })
  // Load the rules while the hosts answer.
  const [collected, {diagnose}] = await Promise.all([observing, import('../diagnose/diagnose.js')])
  fleet.requireServers(collected.observation)
  const compared = compare ? await compareData(fleet, collected) : collected.observation
  const watched = await watchCommit(fleet.deps.collect.clock, collected.hosts, compared)
  const observation = await withBackup(fleet, watched)
  return diagnose(observation, {
    nowMs: observation.finishedAtMs,
    ourVersion: options.ourVersion,
    comparesData: compare,
  })
}

/** The newest backup says something about servers that do not answer. */
async function withBackup(fleet: Fleet, observation: FleetObservation): Promise<FleetObservation> {
  if (observation.servers.every(({reached}) => reached.kind === 'read')) return observation
  const backup = await fleet.deps.newestBackup(observation.cluster)
  return backup === undefined ? observation : {...observation, backup}
}

/**
 * Compares the data of the servers that follow a leader. One leader, one peer set and accepted writes do not prove that all
 * servers have the same data (safety rule S16). Without a leader the logs say more, and one server has nothing to compare with.
 */
export async function compareData(fleet: Fleet, collected: CollectedFleet): Promise<FleetObservation> {
  const following = collected.observation.servers.filter(
    ({api}) => (valueOf(api.leader) ?? '') !== '' && api.self.kind === 'read',
  )
  if (following.length < 2) return collected.observation
  const {collect, options} = fleet.deps
  const {parallel} = options
  return await collectContents(collect, collected, {
    ...CONTENTS_LIMITS,
    ...(parallel === undefined ? {} : {parallel}),
  })
}
