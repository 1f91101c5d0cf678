import type {NotRead, Reading, Source, Unread} from '../common/reading.js'
import {unread} from '../common/reading.js'
import type {Clock} from '../common/clock.js'
import type {ServerAddress} from '../common/ids.js'
import type {ActionResult, Answer, PeerToRemove} from '../hosts/actions/host-actions.js'
import type {HttpClient} from '../hosts/http/http.js'
import type {ServerOverrides} from '../hosts/server-overrides.js'
import type {HostConnection} from '../hosts/transport/connection.js'
import type {ContentsDigest, ContentsSample} from './contents.js'
import type {AgentSelf, ApiObservation, ListeningSocket, RaftStats, ServerConfig} from './facts.js'

/** What requests to the API of one server need. */
export interface ApiAccess {
  readonly host: string
  /** In the network of the server, which is not that of the host if it runs in a container. */
  readonly connection: HostConnection
  readonly http: HttpClient
  readonly clock: Clock
  readonly overrides: ServerOverrides
  readonly config: ServerConfig | undefined
  readonly sockets: readonly ListeningSocket[]
  readonly token: string | undefined
  /** For each request that only reads. */
  readonly timeoutMs: number
}

/** The data of one server. `sample` is undefined if it was not read. */
export interface ContentsRead {
  readonly reading: Reading<ContentsDigest>
  readonly sample: ContentsSample | undefined
}

/** Data that was not read. */
export function unreadContents(why: Unread, source: Source, detail: string): ContentsRead {
  const reading: NotRead = unread(why, source, detail)
  return {reading, sample: undefined}
}

/** The result of writing a test key through the leader, reading it back and deleting it. */
export interface WriteTest {
  readonly atMs: number
  /** `not-allowed`: the token of quorate may not write, which says nothing about the cluster. */
  readonly result: 'ok' | 'failed' | 'not-allowed'
  readonly note: string
}

/** The API of one server: questions to it, and changes through it. */
export interface ServerApi {
  /**
   * What the server reports about itself and the cluster. `version` is that of its program. `readContents` reads the data in
   * parallel with the later requests, if there is a leader.
   */
  observe(
    version: string | undefined,
    readContents?: (self: AgentSelf) => Promise<Reading<ContentsDigest>>,
  ): Promise<ApiObservation>
  /** The address of the leader that this server knows; empty if it knows none. */
  leader(): Promise<Reading<ServerAddress | ''>>
  /** The current Raft statistics; undefined if the server does not tell them. */
  raftStats(): Promise<RaftStats | undefined>
  /**
   * Reads the data of this server, not that of the leader, to compare it with other servers (safety rule S16). Data above
   * `maxBytes` is not read. `before` has Raft statistics that were already read.
   */
  readContents(options: {
    readonly maxBytes: number
    readonly before: RaftStats | undefined
  }): Promise<ContentsRead>
  /** A snapshot of the leader's data, as the product can restore it. */
  fetchSnapshot(): Promise<Answer<Uint8Array>>
  /** Whether the server answers a read that only a leader with a quorum can answer. */
  isServing(): Promise<Answer<boolean>>
  /** Tells the server to join the servers at these addresses. Waits until a server that was just started accepts requests. */
  join(addresses: readonly string[]): Promise<ActionResult>
  /** Asks the leader to let another server lead. Fails if the version cannot do that. */
  transferLeader(): Promise<ActionResult>
  /** A peer that the leader does not have is a success. */
  removePeer(peer: PeerToRemove): Promise<ActionResult>
  /** Asks the server to leave the cluster and end. Only the peer set of the others shows whether it did. */
  leave(): Promise<ActionResult>
  /** Tells the cluster that a member is gone for good. A member that gossip does not know is a success. */
  forceLeave(node: string): Promise<ActionResult>
  /** Writes a test key named after the plan through the leader, reads it back from the leader, and deletes it. */
  tryWrite(plan: string): Promise<WriteTest>
}
