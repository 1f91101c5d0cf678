import {QuorateError} from '../../common/errors.js'
import {readSnapshotArchive} from '../../common/io/snapshot-archive.js'
import {serverId} from '../../common/ids.js'
import {valueOf} from '../../common/reading.js'
import {writePeersJson} from '../../formats/peers-json.js'
import {parseSnapshotMeta} from '../../formats/raft-store/snapshots.js'
import type {ClusterState} from '../cluster/cluster-state.js'
import {buildClusterState, findServer} from '../cluster/cluster-state.js'
import {usesNodeId} from '../cluster/server-state.js'
import {saveBackup} from '../files/backup-files.js'
import type {Fleet} from '../fleet/fleet.js'
import type {Backup, BackupRecord} from '../observe/backup.js'
import {BACKUP_FORMAT} from '../observe/backup.js'
import type {ObservedHost} from '../observe/observe-host.js'
import {readGossipKey, readSettingsFiles} from './read-text.js'

/** Saves a verified snapshot of a cluster that has a leader, with its peer set and a peers.json for a recovery. */
export async function backUp(fleet: Fleet, directory: string): Promise<Backup> {
  const {observation, hosts} = await fleet.observe()
  fleet.requireServers(observation)
  fleet.requireReached(observation)
  const state = buildClusterState(observation)
  const {leader, servers} = state
  const source = leader.server ?? servers.find(({namedLeader}) => namedLeader === leader.address)
  const api = hosts.find(({server}) => server.host === source?.host)?.api
  if (leader.exists !== 'yes' || api === undefined || state.peerSet === undefined)
    throw new QuorateError('API_NO_LEADER', 'Cannot back up: quorate found no leader.', {
      hints: [{why: 'See what is wrong with the cluster', run: ['doctor']}],
    })
  const refuse = (why: string): QuorateError =>
    new QuorateError('API_REFUSED', `${source?.host ?? '?'} sent no usable snapshot: ${why}.`)
  const snapshot = await api.fetchSnapshot()
  if (!snapshot.ok) throw refuse(snapshot.note)
  const files = await readSnapshotArchive(snapshot.value)
  if ('problem' in files) throw refuse(files.problem)
  const {index, term} = parseSnapshotMeta(files.meta)
  const record: BackupRecord = {
    format: BACKUP_FORMAT,
    madeAtMs: observation.finishedAtMs,
    cluster: observation.cluster,
    product: observation.product,
    snapshot: {index, term, bytes: snapshot.value.length},
    servers: serversOf(state),
  }
  const path = await saveBackup(directory, record, {
    'snapshot.tgz': snapshot.value,
    'peers.json': peersJsonOf(state),
    'settings.json': `${JSON.stringify(await Promise.all(hosts.map(settingsOf)), undefined, 2)}\n`,
  })
  return {...record, path}
}

/** The settings files of a server as they are, and its gossip key. A new server needs both. They are never printed. */
async function settingsOf({server, connection}: ObservedHost): Promise<object> {
  const {host, config} = server
  if (connection === undefined || config.kind === 'unread')
    return {host, unread: 'Its settings were not read.'}
  try {
    return {
      host,
      files: await readSettingsFiles(connection, server),
      gossipKey: await readGossipKey(connection, server),
    }
  } catch (error) {
    if (!(error instanceof QuorateError)) throw error
    return {host, unread: error.message}
  }
}

function serversOf({peerSet, servers}: ClusterState): BackupRecord['servers'] {
  return (peerSet?.configuration.servers ?? []).map(peer => {
    const server = findServer(servers, peer)?.server
    const config = server === undefined ? undefined : valueOf(server.observed.config)
    return {
      ...{id: String(peer.id), address: String(peer.address), suffrage: peer.suffrage},
      ...{host: server?.host, nodeName: server?.nodeName},
      version: server === undefined ? undefined : valueOf(server.observed.version),
      settings: config === undefined ? undefined : {...config},
    }
  })
}

/** The peer set in the format that the servers read after a recovery. From Raft protocol 3 on, they look for their node IDs. */
function peersJsonOf({peerSet, servers}: ClusterState): string {
  const peers = peerSet?.configuration.servers ?? []
  const byId = servers.some(server => usesNodeId(server) === true)
  if (!byId) return writePeersJson({servers: peers.map(peer => ({...peer, suffrage: 'voter'}))}, 'list')
  const withNodeId = peers.map(peer => {
    const nodeId = findServer(servers, peer)?.server.nodeId
    return nodeId === undefined ? peer : {...peer, id: serverId(nodeId)}
  })
  return writePeersJson({servers: withNodeId}, 'objects')
}
