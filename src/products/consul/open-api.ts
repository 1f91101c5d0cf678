import type {ApiAccess, ServerApi} from '../server-api.js'
import {
  fetchSnapshot,
  forceLeave,
  isServing,
  join,
  leave,
  removePeer,
  transferLeader,
  tryWrite,
} from './api-changes.js'
import {consulTarget, rpcTarget} from './api-target.js'
import {askConsul, askLeader} from './api.js'
import type {ConsulApi} from './api.js'
import {askRaftStats, readContents} from './contents.js'

/** The API of a Consul server. */
export function openConsulApi({overrides, config, sockets, ...access}: ApiAccess): ServerApi {
  const api: ConsulApi = {
    ...access,
    ...consulTarget(overrides, config, sockets),
    rpc: rpcTarget(config, sockets),
  }
  return {
    observe: (version, contents) => askConsul(api, version, contents),
    leader: () => askLeader(api),
    raftStats: () => askRaftStats(api),
    readContents: options => readContents(api, options),
    fetchSnapshot: () => fetchSnapshot(api),
    isServing: () => isServing(api),
    join: addresses => join(api, addresses),
    transferLeader: () => transferLeader(api),
    leave: () => leave(api),
    removePeer: peer => removePeer(api, peer),
    forceLeave: node => forceLeave(api, node),
    tryWrite: plan => tryWrite(api, plan),
  }
}
