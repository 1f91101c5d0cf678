import {sameServers} from '../../../src/common/configuration.js'
import type {FleetObservation} from '../../../src/rescue/observe/observation.js'
import {diagnose} from '../../../src/rescue/diagnose/diagnose.js'
import type {FindingCode} from '../../../src/rescue/diagnose/finding.js'
import {planPeersFix} from '../../../src/rescue/plan/peers-fix.js'
import {intentOfCommand} from '../../../src/rescue/plan/repeat-choices.js'
import {expectedCluster} from '../../../src/rescue/verify/expectation.js'
import {verifyCluster} from '../../../src/rescue/verify/verify.js'
import {NOW_MS} from '../../helpers/fleet.js'
import type {Attempt} from './next-commands.js'
import {attempts, context, firstCommands, isCircle} from './next-commands.js'

const text = (run: readonly string[]): string => run.join(' ')

/** Where doctor, planner and verification contradict each other or themselves about a fleet. */
export function findContradictions(fleet: FleetObservation, tried: readonly Attempt[]): readonly string[] {
  const {findings, cluster} = diagnose(fleet, {nowMs: NOW_MS, ourVersion: '0.1.0'})
  const faults: string[] = []
  const has = (finding: FindingCode): boolean => findings.some(({code}) => code === finding)
  for (const {commands} of findings.flatMap(({fixes}) => fixes))
    for (const command of commands)
      if ('run' in command && text(command.run).startsWith('peers fix')) {
        const result = planPeersFix(fleet, intentOfCommand(command.run), context)
        if (result.kind !== 'plan') faults.push(`doctor prints '${text(command.run)}', which is refused`)
      }
  for (const attempt of tried) {
    const {result, commands} = attempt
    const shown = commands.map(text).join(', then ')
    if (isCircle(attempt)) faults.push(`hints lead in a circle: ${shown}`)
    if (
      result.kind === 'refused' &&
      commands.length > 1 &&
      ['UNKNOWN_SERVER', 'DEAD_BUT_ANSWERS'].includes(result.code)
    )
      faults.push(`a hint leads to ${result.code}: ${shown}`)
    if (
      result.kind === 'refused' &&
      result.code === 'UNRELATED_LOGS' &&
      !result.why.includes('may be') &&
      !has('UNRELATED_LOGS')
    )
      faults.push(`doctor does not report the unrelated logs: ${result.why}`)
    if (result.kind !== 'plan') continue
    const {before, risks, method} = result.plan
    const peers = cluster.peerSet?.configuration
    const isCertain = !has('PEER_SETS_DIFFER') && !risks.some(({code}) => code === 'PEER_SET_UNKNOWN')
    if (
      isCertain &&
      method !== 'keep-side' &&
      commands.length === 1 &&
      peers !== undefined &&
      !sameServers(peers, before)
    )
      faults.push(
        `doctor counts by ${peers.servers.map(({address}) => address).join(' ')}, ${method} by ${before.servers.map(({address}) => address).join(' ')}: ${shown}`,
      )
    const {checks} = verifyCluster(expectedCluster(result.plan, new Set()), [cluster], {
      startedAtMs: NOW_MS,
      nowMs: NOW_MS,
      reconcileMs: 60_000,
      settleMs: 90_000,
      writes: [],
    })
    const verified = checks.find(({name, state}) => name === 'leader' && state === 'ok')
    if (
      method !== 'keep-side' &&
      verified !== undefined &&
      !verified.text.includes(String(cluster.leader.address))
    )
      faults.push(
        `doctor: leader ${cluster.leader.exists} ${cluster.leader.address ?? ''}, verification: ${verified.text}`,
      )
  }
  return faults
}

/** All attempts of an operator with a fleet. */
export const allAttempts = (fleet: FleetObservation): readonly Attempt[] =>
  firstCommands(fleet).flatMap(command => [...attempts(fleet, command)])
