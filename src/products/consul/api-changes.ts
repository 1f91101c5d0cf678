import {hideSecrets} from '../../common/hide-secrets.js'
import {printable, printableBytes} from '../../common/text.js'
import type {ActionResult, Answer, PeerToRemove} from '../../hosts/actions/host-actions.js'
import type {HttpAnswer, HttpRequest} from '../../hosts/http/http.js'
import type {WriteTest} from '../server-api.js'
import {askLeader, request} from './api.js'
import type {ConsulApi} from './api.js'

/** A server keeps a request for up to 7 s while there is no leader (`rpc_hold_timeout`). */
const LIMITS = {timeoutMs: 10_000, maxBytes: 65_536}
/** A snapshot is held in memory to verify it. */
const SNAPSHOT_LIMITS = {timeoutMs: 600_000, maxBytes: 1024 * 1024 * 1024}
/** A server refuses connections after its start until it has read its log store, which can take seconds. */
const START_MS = 60_000
/** A server that leaves waits for gossip and for its clients. */
const LEAVE_MS = 60_000
const API_CHECK_EVERY_MS = 500

/** Asks for a read that the leader answers only after a quorum has confirmed that it still leads. */
export async function isServing(api: ConsulApi): Promise<Answer<boolean>> {
  const leader = await askLeader(api)
  if (leader.kind === 'unread')
    return leader.why === 'refused'
      ? {ok: true, value: false}
      : {ok: false, failure: 'failed', note: `the API does not answer (${leader.why})`}
  if (leader.value === '') return {ok: true, value: false}
  const answer = await request(api, '/v1/kv/quorate/verify?consistent', LIMITS)
  if (answer.kind === 'failed' || isDenied(answer))
    return {ok: false, failure: 'failed', note: answerText(answer)}
  return {ok: true, value: answer.status === 200 || answer.status === 404}
}

/** Asks the leader for a snapshot (`/v1/snapshot`, Consul 0.7.1 and later). */
export async function fetchSnapshot(api: ConsulApi): Promise<Answer<Uint8Array>> {
  const answer = await request(api, '/v1/snapshot', SNAPSHOT_LIMITS)
  if (answer.kind === 'failed' || answer.status !== 200)
    return {ok: false, failure: 'failed', note: answerText(answer)}
  return answer.truncated
    ? {ok: false, failure: 'no-space', note: `it is larger than ${SNAPSHOT_LIMITS.maxBytes / 2 ** 20} MiB`}
    : {ok: true, value: answer.body}
}

/** Tells the server to join others. Fails only if it joined none. */
export async function join(api: ConsulApi, addresses: readonly string[]): Promise<ActionResult> {
  await waitForApi(api)
  const joined = await Promise.all(
    addresses.map(address => send(api, 'PUT', `/v1/agent/join/${encodeURIComponent(address)}`)),
  )
  const succeeded = joined.filter(result => result.ok).length
  const [first] = joined
  if (succeeded === 0 && first !== undefined) return first
  return {ok: true, already: false, note: `joined ${succeeded} of ${addresses.length} servers`}
}

/** Waits until the API accepts connections, for as long as a start can take. */
async function waitForApi(api: ConsulApi): Promise<void> {
  const untilMs = api.clock.nowMs() + START_MS
  while (api.clock.nowMs() < untilMs) {
    const leader = await askLeader(api)
    if (leader.kind === 'read' || leader.why !== 'refused') return
    await api.clock.sleep(API_CHECK_EVERY_MS)
  }
}

/** Lets the leader choose another server to lead. Consul can do that from 1.15 on. */
export const transferLeader = (api: ConsulApi): Promise<ActionResult> =>
  send(api, 'POST', '/v1/operator/raft/transfer-leader')

/**
 * Removes a server from the peer set through the leader. Autopilot may have removed it already, because it cleans up failed
 * servers.
 */
export function removePeer(api: ConsulApi, {id, address, byId}: PeerToRemove): Promise<ActionResult> {
  const which = byId ? `id=${encodeURIComponent(id)}` : `address=${encodeURIComponent(address)}`
  return send(api, 'DELETE', `/v1/operator/raft/peer?${which}`, /was not found in the Raft configuration/)
}

/** Asks the server to leave (Consul 0.7.2 and later). It can end before it has answered. */
export async function leave(api: ConsulApi): Promise<ActionResult> {
  const answer = await request(api, '/v1/agent/leave', {method: 'PUT', ...LIMITS, timeoutMs: LEAVE_MS})
  return answer.kind === 'answered' && answer.status !== 200
    ? {ok: false, failure: 'failed', note: answerText(answer)}
    : {ok: true, already: false, note: 'PUT /v1/agent/leave'}
}

/** Changes the state of a member to left, or to leaving if gossip has not noticed yet that the member failed. */
export const forceLeave = (api: ConsulApi, node: string): Promise<ActionResult> =>
  send(api, 'PUT', `/v1/agent/force-leave/${encodeURIComponent(node)}`, /No node found with name/i)

/** Sends a change. `done` matches the message of an error that means that no change was needed. */
async function send(
  api: ConsulApi,
  method: HttpRequest['method'],
  path: string,
  done?: RegExp,
): Promise<ActionResult> {
  const answer = await request(api, path, {method, ...LIMITS})
  if (answer.kind === 'answered' && answer.status !== 200 && done?.test(printableBytes(answer.body, 400)))
    return {ok: true, already: true, note: answerText(answer)}
  if (answer.kind === 'answered' && answer.status === 200)
    return {ok: true, already: false, note: `${method} ${printable(path, 120)}`}
  const lost = answer.kind === 'failed' && (answer.why === 'lost' || answer.why === 'timed-out')
  return {ok: false, failure: lost ? 'lost' : 'failed', note: answerText(answer)}
}

/** Writes a test key through the leader, reads it back from the leader, and deletes it. */
export async function tryWrite(api: ConsulApi, plan: string): Promise<WriteTest> {
  const atMs = api.clock.nowMs()
  const path = `/v1/kv/quorate/verify/${encodeURIComponent(plan)}`
  const value = `${plan} ${atMs}`
  const failed = (what: string, answer: HttpAnswer): WriteTest => ({
    atMs,
    result: isDenied(answer) ? 'not-allowed' : 'failed',
    note: `${what}: ${answerText(answer)}`,
  })
  const is = (answer: HttpAnswer, text: string): boolean =>
    answer.kind === 'answered' &&
    answer.status === 200 &&
    new TextDecoder().decode(answer.body).trim() === text
  const put = await request(api, path, {method: 'PUT', body: new TextEncoder().encode(value), ...LIMITS})
  if (!is(put, 'true')) return failed('writing', put)
  const readBack = await request(api, `${path}?raw&consistent`, LIMITS)
  const deleted = await request(api, path, {method: 'DELETE', ...LIMITS})
  if (!is(readBack, value)) return failed('reading back', readBack)
  if (deleted.kind !== 'answered' || deleted.status !== 200) return failed('deleting', deleted)
  return {atMs, result: 'ok', note: ''}
}

const isDenied = (answer: HttpAnswer): boolean =>
  answer.kind === 'answered' && (answer.status === 401 || answer.status === 403)

/** An answer that is not a success, as text. */
function answerText(answer: HttpAnswer): string {
  if (answer.kind === 'failed') return printable(hideSecrets(answer.detail || answer.why))
  return `status ${answer.status}: ${hideSecrets(printableBytes(answer.body, 160))}`
}
