import type {Configuration} from '../../common/configuration.js'
import {voters} from '../../common/configuration.js'
import {compareLogEnds} from '../../common/ids.js'
import {hasQuorum} from '../../common/quorum.js'
import {findServer} from './cluster-state.js'
import {relateLogs} from './lineages.js'
import type {ServerState} from './server-state.js'
import {hasAddressId, hasOtherId} from './server-state.js'

const isBehind = (a: ServerState, b: ServerState | undefined): boolean =>
  a.end !== undefined && b?.end !== undefined && compareLogEnds(a.end, b.end) < 0

/**
 * Whether running voters without data can elect one of `candidates` that lacks committed entries (safety rule S31). They vote
 * for any log, even if they have a new node ID.
 */
export function canEmptyVotersMislead(
  servers: readonly ServerState[],
  candidates: readonly ServerState[],
  peerSet: Configuration,
): boolean {
  const all = voters(peerSet).map(peer => findServer(servers, peer)?.server)
  const empty = all.filter(server => server?.hasData === 'no' && server.running !== 'no').length
  const read = all.filter(server => server?.hasData === 'yes' && server.end !== undefined)
  // Only a quorum of the logs certainly includes every committed entry.
  const mayMissBest = !hasQuorum(all.length, read.length) && all.some(server => server?.end === undefined)
  const behind = candidates.filter(
    server => mayMissBest || read.some(other => isBehind(server, other)),
  ).length
  return empty > 0 && behind > 0 && hasQuorum(all.length, empty + behind)
}

/**
 * Whether the entries that only this server has may be committed, although a later leader wrote others in their place. One of
 * its voters was rebuilt since, and can have elected that leader while it was empty.
 */
export function mayBeOutvoted(server: ServerState, servers: readonly ServerState[]): boolean {
  const hasRebuiltVoter = voters(server.peerSet ?? {servers: []}).some(peer => {
    const voter = findServer(servers, peer)?.server
    return voter !== undefined && voter !== server && !hasAddressId(peer) && hasOtherId(voter, peer)
  })
  return (
    hasRebuiltVoter &&
    servers.some(other => isBehind(server, other) && relateLogs(server, other).kind === 'diverged')
  )
}
