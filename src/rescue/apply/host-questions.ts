import {peerSetFromApi, raftStateOnDisk} from '../cluster/raft-state.js'
import {startFailureOf} from '../cluster/start-failure.js'
import type {ServerObservation} from '../observe/observation.js'
import type {Server} from '../../common/configuration.js'
import {addressList} from '../../common/configuration.js'
import {valueOf} from '../../common/reading.js'
import {isSameAddress} from '../../formats/address-bytes.js'
import {printable} from '../../common/text.js'
import type {Clock} from '../../common/clock.js'
import {watchCommitment} from './watch-commit.js'
import type {Answer, HostQuestions, RereadLog} from '../../hosts/actions/host-actions.js'
import type {ServerApi} from '../../products/server-api.js'

/** What is needed to ask the server of one host. */
export interface HostQuestionsParts {
  /** The host as it was observed when the plan began. */
  readonly seen: ServerObservation
  readonly api: ServerApi | undefined
  readonly clock: Clock
  /** Observes the host again: everything, or only its files and store. */
  readonly observeAgain: (options: {readonly storeOnly: boolean}) => Promise<ServerObservation>
}

/** The actions that read the server's log store or use its API. */
export function makeHostQuestions(parts: HostQuestionsParts): HostQuestions {
  const {api, clock} = parts
  const noApi = {ok: false, failure: 'failed', note: 'the address of its API is unknown'} as const
  return {
    whyEnded: async () => startFailureOf(await parts.observeAgain({storeOnly: false}))?.text,
    readLog: () => readLog(parts),
    isServing: async () => (await api?.isServing()) ?? noApi,
    leader: async () => {
      const leader = await api?.leader()
      if (leader === undefined) return noApi
      if (leader.kind === 'read') return {ok: true, value: leader.value}
      return {ok: false, failure: 'failed', note: `the API does not answer (${leader.why})`}
    },
    configuration: async planned => {
      const answers = await api?.observe(valueOf(parts.seen.version))
      if (answers === undefined) return noApi
      if (answers.leader.kind === 'unread')
        return {ok: false, failure: 'failed', note: `the API does not answer (${answers.leader.why})`}
      // Count only what the running server reports, not what its files had when the plan began.
      const reported = peerSetFromApi({...parts.seen, api: answers})
      if (reported !== undefined) return {ok: true, value: reported.servers}
      // Without a token, the server tells only the addresses.
      const addresses = valueOf(answers.statusPeers)
      if (addresses === undefined) return {ok: false, failure: 'failed', note: 'the peer set was not read'}
      const servers = addressList(addresses).servers
      return {ok: true, value: servers.map(server => planned.find(isAt(server)) ?? server)}
    },
    logPosition: async () => {
      if (api === undefined) return noApi
      const raft = await api.raftStats()
      return raft === undefined
        ? {ok: false, failure: 'failed', note: 'the position in the log was not read'}
        : {ok: true, value: {last: raft.lastLogIndex, applied: raft.appliedIndex}}
    },
    watchCommitment: async times => (api === undefined ? noApi : await watchCommitment(clock, api, times)),
    join: async addresses => (await api?.join(addresses)) ?? noApi,
    transferLeader: async () => (await api?.transferLeader()) ?? noApi,
    leave: async () => (await api?.leave()) ?? noApi,
    removePeer: async peer => (await api?.removePeer(peer)) ?? noApi,
    forceLeave: async node => (await api?.forceLeave(node)) ?? noApi,
  }
}

const isAt =
  ({address}: Server) =>
  (other: Server): boolean =>
    isSameAddress(address, other.address)

async function readLog(parts: HostQuestionsParts): Promise<Answer<RereadLog>> {
  const seen = await parts.observeAgain({storeOnly: true})
  if (seen.reached.kind === 'unread')
    return {ok: false, failure: 'lost', note: `no answer from the host (${seen.reached.why})`}
  // The version was not observed again: only files were read.
  const disk = raftStateOnDisk({...seen, version: parts.seen.version})
  if (disk.end === undefined)
    return {ok: false, failure: 'failed', note: printable(disk.problems.join(' ') || 'the log was not read')}
  const configuration = disk.configurationKnown ? disk.configuration : undefined
  return {ok: true, value: {end: disk.end, configuration}}
}
