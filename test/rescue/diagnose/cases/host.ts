import type {ContentsComparison} from '../../../../src/products/contents.js'
import type {LogSignatureId} from '../../../../src/products/log-signatures.js'
import type {FindingCode} from '../../../../src/rescue/diagnose/finding.js'
import {logIndex, term} from '../../../../src/common/ids.js'
import type {DataDisk, FileFacts, Trace} from '../../../../src/rescue/observe/observation.js'
import type {SnapshotMeta} from '../../../../src/formats/raft-store/store-state.js'
import type {PeersFile, PeersProblem} from '../../../../src/formats/peers-json.js'
import {read} from '../../../../src/common/reading.js'
import type {Unread} from '../../../../src/common/reading.js'
import {
  NOW_MS,
  configOf,
  end,
  liveConsul,
  match,
  member,
  missing,
  oldPeerSet,
  peerSet,
  peersList,
  peersObjects,
  processOf,
  server,
  serviceOf,
  silent,
  stoppedConsul,
  storeOf,
  voter,
} from '../../../helpers/fleet.js'
import type {RuleCases} from './case.js'
import {abc, leaderless, led, stopped} from './case.js'

const unreadApi = (why: Unread, detail: string) => {
  const reading = missing('a', why, detail)
  return {leader: reading, self: reading, members: reading, statusPeers: reading}
}
const serverLog = (signature: LogSignatureId, text: string = signature) => ({
  lines: 100,
  fromMs: undefined,
  toMs: undefined,
  matches: [match(signature, {text})],
})
const refusal = {
  lines: 4,
  fromMs: undefined,
  toMs: undefined,
  matches: [],
  lastWords: 'failed to parse /etc/consul.d/x.json: invalid config key x',
}
const problem = (kind: PeersProblem['kind'], text: string): PeersProblem => ({kind, line: 1, column: 2, text})
const file = (base: PeersFile, ...problems: PeersProblem[]): PeersFile => ({...base, problems})
const objects = peersObjects(abc.servers)
const addresses = abc.servers.map(peer => String(peer.address))
const list = peersList(addresses)
const waiting = (peersFile: PeersFile) => ({a: {peersFile}, b: {peersFile}, c: {peersFile}})
const old = (facts: Parameters<typeof stoppedConsul>[1] & object = {}) =>
  stoppedConsul('a', {version: '0.6.4', configuration: oldPeerSet(['a', 'b', 'c'], 1), ...facts})
const disk = (parts: Partial<DataDisk>): DataDisk => ({
  dataDir: '/var/consul',
  fileSystem: 'ext4',
  sizeBytes: 20 * 2 ** 30,
  freeBytes: 6 * 2 ** 30,
  freeInodes: 1000,
  raftBytes: 2 ** 20,
  readOnly: false,
  ...parts,
})
const facts = (path: string, parts: Partial<FileFacts> = {}): FileFacts => ({
  path,
  kind: 'file',
  sizeBytes: 100,
  mode: 0o100600,
  uid: 100,
  gid: 100,
  mtimeMs: NOW_MS,
  ...parts,
})
const files = (parts: {
  readonly peersJson?: FileFacts
  readonly raftDir?: FileFacts
  readonly store?: FileFacts
}) => ({
  dataDir: undefined,
  raftDir: parts.raftDir ?? facts('/var/consul/raft', {kind: 'directory', mode: 0o40755}),
  store: parts.store ?? facts('/var/consul/raft/raft.db'),
  peersJson: parts.peersJson,
  peersInfo: undefined,
  serviceUser: {uid: 100, gid: 100, name: 'consul'},
})
const snapshot = (index: number, parts: Partial<SnapshotMeta> = {}): SnapshotMeta => ({
  id: `2-${index}-1`,
  index: logIndex(index),
  term: term(2),
  configuration: abc,
  sizeBytes: 100,
  intact: missing('a', 'not-asked'),
  temporary: false,
  ...parts,
})
const refusesSnapshot = {
  serverLog: serverLog('snapshot-bad', 'failed to load any existing snapshots'),
  snapshots: [snapshot(60)],
}
const compared = (parts: Partial<ContentsComparison>): ContentsComparison => ({
  ...{
    hosts: ['a', 'b'],
    upTo: logIndex(90),
    keys: 200,
    same: 0,
    moving: 0,
    doubtful: 0,
    divergent: undefined,
  },
  ...parts,
})
const digest = (keys: number, sha256: string, at: number) => ({keys, sha256, appliedIndex: logIndex(at)})
const source = {host: 'a', via: 'file', what: 'state.bin'} as const
const trace = (kind: Trace['kind']) => ({
  kind,
  plan: 'p1',
  path: '/var/consul/raft.fenced',
  text: 'd',
})

const leftOut = (...hosts: string[]) => ({
  kind: 'excluded' as const,
  plan: 'p1',
  path: '/var/lib/quorate/excluded-p1',
  text: '{}',
  excluded: {
    plan: 'p1',
    cluster: 'test',
    servers: hosts.map(host => ({...voter(host), name: host})),
    arithmetic: '1 of 4 voters are dead and not fenced.',
  },
})

/** Files, logs, settings, services and hosts. */
export const hostCases = {
  PEERS_JSON_WRONG_FORMAT: {
    fires: {
      'strings for Raft protocol 3': stopped(waiting(list)),
      'objects for Consul 0.7, which needs addresses': [
        stoppedConsul('a', {
          version: '0.7.5',
          configuration: oldPeerSet(['a'], 1),
          facts: {peersFile: objects},
        }),
      ],
      'the server log reports it': [
        server('a', {
          serverLog: serverLog(
            'recovery-parse',
            'recovery failed to parse peers.json: json: cannot unmarshal string into Go value of type raft.configEntry',
          ),
        }),
      ],
    },
    silent: {
      'objects for Raft protocol 3': stopped(waiting(objects)),
      'strings where protocol 2 is configured': [
        stoppedConsul('a', {
          configuration: oldPeerSet(['a', 'b', 'c'], 1),
          facts: {peersFile: list, config: configOf('a', {raftProtocol: 2})},
        }),
      ],
      'the peer set of Consul 0.6': [old()],
      'a version that is not known': [server('a', {product: 'consul', peersFile: list})],
    },
  },
  PEERS_JSON_INVALID: {
    fires: {
      'it does not parse': stopped(waiting({...file(list, problem('syntax', 'x')), dialect: 'unparsable'})),
      'an empty recovery file': stopped(waiting(peersList([]))),
      'a duplicate entry for Consul 0.6': [
        old({
          facts: {
            peersFile: file(
              peersList([addresses[0] ?? '', addresses[0] ?? '']),
              problem('duplicate-address', 'x'),
            ),
          },
        }),
      ],
      'the server log reports it': [
        server('a', {serverLog: serverLog('recovery-parse', 'recovery failed to parse peers.json: EOF')}),
      ],
    },
    silent: {
      'a good file': stopped(waiting(objects)),
      'text behind the value, which Go ignores': stopped(
        waiting(file(objects, problem('trailing-text', 'x'))),
      ),
      'null for Consul 0.6, which is an empty peer set and not a damaged file': [
        old({facts: {peersFile: peersList([])}}),
      ],
    },
  },
  PEERS_JSON_UNKNOWN_KEY: {
    fires: {'a suffrage key': stopped(waiting(file(objects, problem('unknown-key', 'suffrage'))))},
    silent: {'known keys': stopped(waiting(objects))},
  },
  PEERS_JSON_PRESENT: {
    fires: {
      'it waits for the next start': stopped(waiting(objects)),
      'beside a running server': led({a: {peersFile: objects}}),
    },
    silent: {'the peer set of Consul 0.6': [old()], 'there is none': stopped()},
  },
  PEERS_JSON_DIFFERS: {
    fires: {
      'two texts': stopped({...waiting(objects), b: {peersFile: peersObjects([voter('b')])}}),
      'one has none': stopped({a: {peersFile: objects}, b: {peersFile: objects}}),
    },
    silent: {
      'the same everywhere': stopped(waiting(objects)),
      'the third could not be read': stopped({...waiting(objects), c: {peersFile: missing('c', 'denied')}}),
      'the third holds no data': stopped({
        a: {peersFile: objects},
        b: {peersFile: objects},
        c: {store: storeOf(), snapshots: []},
      }),
    },
  },
  PEERS_JSON_PERMISSIONS: {
    fires: {
      'only root can read it': [
        stoppedConsul('a', {
          configuration: abc,
          facts: {files: files({peersJson: facts('p', {uid: 0, gid: 0})})},
        }),
      ],
      'the directory belongs to root': [
        stoppedConsul('a', {
          configuration: abc,
          facts: {
            files: files({
              peersJson: facts('p'),
              raftDir: facts('r', {kind: 'directory', mode: 0o40755, uid: 0, gid: 0}),
            }),
          },
        }),
      ],
      'the server log reports it': [server('a', {serverLog: serverLog('recovery-delete')})],
    },
    silent: {
      'it belongs to root, but everyone can read it': [
        stoppedConsul('a', {
          configuration: abc,
          facts: {files: files({peersJson: facts('p', {uid: 0, gid: 0, mode: 0o100644})})},
        }),
      ],
      'the service’s user is not known': [
        stoppedConsul('a', {
          configuration: abc,
          facts: {files: {...files({peersJson: facts('p', {uid: 0, gid: 0})}), serviceUser: undefined}},
        }),
      ],
    },
  },
  PEERS_JSON_WRONG_PORT: {
    fires: {
      'the port of the API': stopped(waiting(peersObjects([voter('a', {address: '10.0.0.1:8500'})]))),
      'a scheme': stopped(waiting(file(objects, problem('scheme', 'http://10.0.0.1:8300')))),
    },
    silent: {
      'the Raft port': stopped(waiting(objects)),
      'a port that was changed for all': stopped({
        a: {
          peersFile: peersObjects([voter('a', {address: '10.0.0.1:9300'})]),
          config: configOf('a', {
            ports: {server: 9300, serfLan: 8301, http: 8500, https: undefined, rpc: undefined},
          }),
        },
        b: {config: missing('b', 'denied')},
        c: {config: missing('c', 'denied')},
      }),
    },
  },
  PEERS_INFO_MISSING: {
    fires: {
      'a recovery file would be deleted unread': stopped({a: {peersFile: objects, peersInfo: false}}),
      'the server log says that one was': [server('a', {serverLog: serverLog('recovery-discarded')})],
    },
    silent: {
      'Consul up to 0.6 has none': [old()],
      'it was not read': stopped({a: {peersFile: objects, peersInfo: missing('a', 'denied')}}),
      'a new server has none yet': [
        stoppedConsul('a', {facts: {peersInfo: false, store: storeOf(), snapshots: []}}),
      ],
    },
  },
  UNRELATED_LOGS: {
    fires: {
      'entry 1 bootstraps two different clusters': [
        stoppedConsul('a', {configuration: abc, end: end(184, 42)}),
        stoppedConsul('b', {configuration: peerSet(['b', 'x', 'y'], 1), end: end(190, 80)}),
      ],
      'snapshots of one index and two terms': [
        stoppedConsul('a', {
          configuration: abc,
          facts: {snapshots: [snapshot(60)], store: storeOf({end: end(60, 2)})},
        }),
        stoppedConsul('b', {
          configuration: abc,
          facts: {snapshots: [snapshot(60, {term: term(7)})], store: storeOf({end: end(60, 7)})},
        }),
      ],
    },
    silent: {
      'a much higher term after a common entry': [end(184, 42), end(190, 80)].map((last, place) =>
        stoppedConsul(place === 0 ? 'a' : 'b', {
          facts: {store: storeOf({configuration: abc, end: last, points: [end(150, 42), last]})},
        }),
      ),
      'nothing is known of one': [stoppedConsul('a', {configuration: abc}), silent('b')],
    },
  },
  DIVERGED_LOGS: {
    fires: {
      'equal entries, then different terms': ['a', 'b'].map(host =>
        stoppedConsul(host, {
          facts: {
            store: storeOf({
              configuration: abc,
              end: end(90, host === 'a' ? 13 : 14),
              points: [end(50, 12), end(90, host === 'a' ? 13 : 14)],
            }),
          },
        }),
      ),
    },
    silent: {
      'one is only shorter': ['a', 'b'].map(host =>
        stoppedConsul(host, {
          facts: {
            store: storeOf({
              configuration: abc,
              end: end(host === 'a' ? 90 : 80, 13),
              points: [end(50, 12), end(80, 13)],
            }),
          },
        }),
      ),
    },
  },
  DATA_DIFFERS: {
    fires: {
      'a key that one of them lacks': led({
        a: {api: {contents: digest(200, 'aa', 90)}},
        b: {api: {contents: digest(150, 'bb', 90)}},
      }),
    },
    silent: {
      'keys that were changed meanwhile': led({
        a: {api: {contents: digest(200, 'aa', 90)}},
        b: {api: {contents: digest(199, 'bb', 89)}},
      }),
      'keys that look different in the first reading': led({
        a: {api: {contents: digest(200, 'aa', 90)}},
        b: {api: {contents: digest(199, 'bb', 90)}},
      }),
      'the same data': led({
        a: {api: {contents: digest(200, 'aa', 90)}},
        b: {api: {contents: digest(200, 'aa', 90)}},
      }),
      'different data that was not compared': led({
        a: {api: {contents: digest(200, 'aa', 90)}},
        b: {api: {contents: digest(199, 'bb', 90)}},
      }),
    },
    contents: {
      'a key that one of them lacks': compared({
        same: 150,
        divergent: {
          keys: 50,
          sides: [['a'], ['b']],
          examples: [
            {
              key: 'app/x',
              seen: [
                {host: 'a', modified: 5, sum: 'x'},
                {host: 'b', modified: undefined, sum: undefined},
              ],
            },
          ],
        },
      }),
      'keys that were changed meanwhile': compared({same: 198, moving: 2}),
      'keys that look different in the first reading': compared({same: 199, doubtful: 1}),
      'the same data': compared({same: 200}),
    },
  },
  LOG_GAP: {
    fires: {
      'the log begins behind the snapshot': [
        stoppedConsul('a', {
          facts: {
            snapshots: [snapshot(60)],
            store: {...storeOf({end: end(90, 13)}), firstIndex: logIndex(70)},
          },
        }),
      ],
      'indexes are missing inside': [
        stoppedConsul('a', {
          configuration: abc,
          facts: {
            store: {
              ...storeOf({configuration: abc, end: end(90, 13)}),
              gaps: [{before: logIndex(50), after: logIndex(60)}],
            },
          },
        }),
      ],
    },
    silent: {
      'the log begins right behind the snapshot': [
        stoppedConsul('a', {
          facts: {
            snapshots: [snapshot(60)],
            store: {...storeOf({end: end(90, 13)}), firstIndex: logIndex(61)},
          },
        }),
      ],
      'trailing entries lie below it': [
        stoppedConsul('a', {
          facts: {
            snapshots: [snapshot(60)],
            store: {...storeOf({end: end(90, 13)}), firstIndex: logIndex(40)},
          },
        }),
      ],
      'the snapshots were not read': [
        stoppedConsul('a', {
          facts: {
            snapshots: missing('a', 'denied'),
            store: {...storeOf({end: end(90, 13)}), firstIndex: logIndex(70)},
          },
        }),
      ],
    },
  },
  LOG_LAG: {
    fires: {
      'thousands behind': [
        liveConsul('a', {configuration: abc, leader: 'a', end: end(9000, 13)}),
        liveConsul('b', {configuration: abc, leader: 'a', end: end(5000, 13)}),
      ],
    },
    silent: {
      'a few behind, as on any busy leader': [
        liveConsul('a', {configuration: abc, leader: 'a', end: end(9000, 13)}),
        liveConsul('b', {configuration: abc, leader: 'a', end: end(8990, 13)}),
      ],
      'thousands behind only because it was read first, while entries poured in': [
        liveConsul('a', {
          configuration: abc,
          leader: 'a',
          end: end(9000, 13),
          facts: {store: storeOf({end: end(7000, 13)})},
        }),
        liveConsul('b', {
          configuration: abc,
          leader: 'a',
          end: end(7500, 13),
          facts: {store: storeOf({end: end(5000, 13)})},
        }),
      ],
    },
  },
  EMPTY_VOTER: {
    fires: {
      'a voter without log or snapshot': [
        liveConsul('a', {configuration: abc, leader: ''}),
        stoppedConsul('b', {facts: {store: storeOf(), snapshots: []}}),
        silent('c'),
      ],
      'the server log refuses a recovery without state': [
        server('a', {
          serverLog: serverLog(
            'recovery-failed',
            'recovery failed: refused to recover cluster with no initial state',
          ),
        }),
      ],
    },
    silent: {
      'a empty server outside the peer set': [
        ...leaderless(),
        stoppedConsul('d', {facts: {store: storeOf(), snapshots: []}}),
      ],
      'its store was not read': [
        ...leaderless().slice(0, 2),
        stoppedConsul('c', {facts: {store: missing('c', 'denied'), snapshots: []}}),
      ],
      'its log is empty after a recovery, but the snapshot has everything': [
        stoppedConsul('a', {facts: {store: storeOf({term: 13}), snapshots: [snapshot(78)]}}),
      ],
    },
  },
  STORE_CORRUPT: {
    fires: {
      'it could not be read': stopped({a: {store: missing('a', 'corrupt', 'page 10 is not page 10')}}),
      'one meta page is bad': stopped({
        a: {store: {...storeOf({end: end(78, 13)}), damage: ['One of two meta pages is damaged.']}},
      }),
      'the server log reports it': [
        server('a', {serverLog: serverLog('store-bad', 'Failed to start Raft: invalid database')}),
      ],
    },
    silent: {
      'it kept changing while it was read': leaderless({a: {store: missing('a', 'changed')}}),
      'quorate may not read it': stopped({a: {store: missing('a', 'denied')}}),
    },
  },
  STORE_PERMISSIONS: {
    fires: {
      'it belongs to root after a manual start': [
        stoppedConsul('a', {
          configuration: abc,
          facts: {files: files({store: facts('raft.db', {uid: 0, gid: 0})})},
        }),
      ],
      'the server log reports it': [
        server('a', {
          serverLog: serverLog(
            'store-bad',
            'Failed to start Raft: open /var/consul/raft/raft.db: permission denied',
          ),
        }),
      ],
    },
    silent: {
      'it belongs to the user of the service': [
        stoppedConsul('a', {configuration: abc, facts: {files: files({})}}),
      ],
    },
  },
  SNAPSHOT_CORRUPT: {
    fires: {
      'a checksum differs': stopped({a: {snapshots: [snapshot(60, {intact: read(false, source)})]}}),
      'the server log reports it': [server('a', {serverLog: serverLog('snapshot-bad')})],
      'there is no meta.json': stopped({
        a: {snapshots: [snapshot(60, {intact: read(false, source), fault: 'It has no meta.json.'})]},
      }),
    },
    silent: {
      'all servers refuse theirs': stopped({a: refusesSnapshot, b: refusesSnapshot, c: refusesSnapshot}),
      'checked and good': stopped({a: {snapshots: [snapshot(60, {intact: read(true, source)})]}}),
      'a temporary one was never finished': stopped({
        a: {snapshots: [snapshot(60, {intact: read(false, source), temporary: true})]},
      }),
    },
  },
  SNAPSHOT_REFUSED: {
    fires: {
      'all servers refuse theirs': stopped({a: refusesSnapshot, b: refusesSnapshot, c: refusesSnapshot}),
      'the checksum is right': stopped({
        a: {...refusesSnapshot, snapshots: [snapshot(60, {intact: read(true, source)})]},
      }),
    },
    silent: {
      'one server refuses a snapshot that was not checked': stopped({a: refusesSnapshot}),
      'the server found a wrong checksum': stopped({
        a: {serverLog: serverLog('snapshot-bad', 'CRC checksum failed')},
        b: refusesSnapshot,
        c: refusesSnapshot,
      }),
    },
  },
  UNSUPPORTED_STORE: {
    fires: {LMDB: stopped({a: {store: missing('a', 'unsupported', 'LMDB')}})},
    silent: {'there is no store': stopped({a: {store: missing('a', 'absent')}})},
  },
  NETWORK_FILE_SYSTEM: {
    fires: {
      NFS: led({a: {disk: disk({fileSystem: 'nfs4'})}}),
      memory: led({a: {disk: disk({fileSystem: 'tmpfs'})}}),
    },
    silent: {'a local disk': led({a: {disk: disk({fileSystem: 'xfs'})}})},
  },
  DISK_FULL: {
    fires: {
      'no byte left': stopped({a: {disk: disk({freeBytes: 0})}}),
      'no inode left': stopped({a: {disk: disk({freeInodes: 0})}}),
      'no room for a copy': stopped({a: {disk: disk({freeBytes: 2 ** 30, raftBytes: 2 ** 30})}}),
      'mounted read-only': stopped({a: {disk: disk({readOnly: true})}}),
      'the log of a stopped server reports it': stopped({
        a: {disk: disk({}), serverLog: serverLog('disk-full')},
      }),
    },
    silent: {
      'room enough': stopped({a: {disk: disk({})}}),
      'it was full once, and runs again': led({a: {disk: disk({}), serverLog: serverLog('disk-full')}}),
    },
  },
  STORE_DELETED: {
    fires: {
      'the open file was deleted': led({c: {processes: [processOf({storeDeleted: true})]}}),
      'the file was moved away': led({c: {store: missing('c', 'absent')}}),
    },
    silent: {
      'the file was not read': led({c: {store: missing('c', 'denied')}}),
      'another directory was read': led({
        c: {store: missing('c', 'absent'), processes: [processOf({dataDir: '/srv'})]},
      }),
    },
  },
  OTHER_DATA_DIR: {
    fires: {'the process has another': led({a: {processes: [processOf({dataDir: '/srv/consul'})]}})},
    silent: {
      'the same directory, written differently': led({
        a: {processes: [processOf({dataDir: '/var//consul/'})]},
      }),
      'it is not on the command line': led({a: {processes: [processOf({dataDir: undefined})]}}),
    },
  },
  VERSIONS_DIFFER: {
    fires: {
      'two versions': led({a: {version: '1.8.4'}}),
      'the server log meets entries of a newer one': [server('a', {serverLog: serverLog('old-log-type')})],
    },
    silent: {'one version': led(), 'one was not read': led({a: {version: missing('a', 'failed')}})},
  },
  PROTOCOLS_DIFFER: {
    fires: {
      'gossip shows 2 and 3': led({
        a: {api: {members: [member('a'), member('b', {raftProtocol: 3}), member('d', {raftProtocol: 2})]}},
      }),
      'the server log refuses the one that is configured': [
        server('a', {serverLog: serverLog('protocol-refused')}),
      ],
    },
    silent: {
      'all use protocol 3': led(),
      'a client agent uses another protocol': led({
        a: {api: {members: [member('a'), member('d', {raftProtocol: 2, server: false})]}},
      }),
    },
  },
  EXPECT_DIFFERS: {
    fires: {
      'three and five': led({
        a: {config: configOf('a', {bootstrapExpect: 3})},
        b: {config: configOf('b', {bootstrapExpect: 5})},
      }),
      'the server log reports it': [server('a', {serverLog: serverLog('expect-mismatch')})],
      'the server log meets a server in bootstrap mode': [
        server('a', {serverLog: serverLog('expect-bootstrap')}),
      ],
    },
    silent: {
      'three and three': led({
        a: {config: configOf('a', {bootstrapExpect: 3})},
        b: {config: configOf('b', {bootstrapExpect: 3})},
      }),
      'three and not set': led({a: {config: configOf('a', {bootstrapExpect: 3})}}),
      'three and zero': led({
        a: {config: configOf('a', {bootstrapExpect: 3})},
        b: {config: configOf('b', {bootstrapExpect: 0})},
      }),
    },
  },
  SETTINGS_UNREAD: {
    fires: {
      'a file is not readable': led({a: {config: missing('a', 'denied')}}),
      'the files are too large': led({a: {config: missing('a', 'over-budget')}}),
      'a link leads nowhere': led({
        a: {
          config: configOf('a', {
            problems: ['/etc/consul.d/x.json: the link leads to a file that does not exist'],
          }),
        },
      }),
    },
    silent: {
      'there are no settings': led({a: {config: missing('a', 'absent')}}),
      'the host was not reached': led({
        a: {config: missing('a', 'timed-out'), hostAddresses: missing('a', 'timed-out')},
      }),
    },
  },
  SEVERAL_BOOTSTRAP: {
    fires: {
      'two flags': led({
        a: {config: configOf('a', {bootstrap: true})},
        b: {config: configOf('b', {bootstrap: true})},
      }),
      'gossip shows two': led({
        c: {api: {members: [member('a', {bootstrap: true}), member('b', {bootstrap: true}), member('c')]}},
      }),
      'the server log reports it': [server('a', {serverLog: serverLog('two-bootstrap')})],
    },
    silent: {
      'one flag, seen by two': led({
        a: {config: configOf('a', {bootstrap: true})},
        b: {api: {members: [member('a', {bootstrap: true}), member('b')]}},
      }),
    },
  },
  BOOTSTRAP_LEFTOVER: {
    fires: {
      'expect 1 among three voters': led({
        a: {config: configOf('a', {bootstrapExpect: 1, bootstrapSource: 'flag'})},
      }),
    },
    silent: {
      'expect 3': led({a: {config: configOf('a', {bootstrapExpect: 3})}}),
      'the only server of a cluster needs it': [
        liveConsul('a', {
          configuration: peerSet(['a'], 1),
          leader: 'a',
          facts: {config: configOf('a', {bootstrapExpect: 1})},
        }),
      ],
    },
  },
  REJOIN_AGE: {
    fires: {
      'eight days': stopped({a: {version: '1.16.6', lastSeenUnix: NOW_MS / 1000 - 8 * 86_400}}),
      'in the future': stopped({a: {version: '1.16.6', lastSeenUnix: NOW_MS / 1000 + 30 * 86_400}}),
      'the server log reports it': [server('a', {serverLog: serverLog('rejoin-refused')})],
    },
    silent: {
      'six days': stopped({a: {version: '1.16.6', lastSeenUnix: NOW_MS / 1000 - 6 * 86_400}}),
      'eight days where ten are allowed': stopped({
        a: {
          version: '1.16.6',
          lastSeenUnix: NOW_MS / 1000 - 8 * 86_400,
          config: configOf('a', {rejoinAgeMaxMs: 10 * 86_400_000}),
        },
      }),
      'it runs': led({a: {version: '1.16.6', lastSeenUnix: NOW_MS / 1000 - 8 * 86_400}}),
    },
  },
  STOP_CAUSES_LEAVE: {
    fires: {
      leave_on_terminate: led({a: {config: configOf('a', {leaveOnTerminate: true})}}),
      'a stop command that leaves': led({a: {service: serviceOf({execStop: ['/usr/bin/consul', 'leave']})}}),
      'SIGINT up to Consul 0.6': [old({facts: {service: serviceOf({killSignal: 'SIGINT'})}})],
      'SIGINT with skip_leave_on_interrupt off': led({
        a: {service: serviceOf({killSignal: 'SIGINT'}), config: configOf('a', {skipLeaveOnInterrupt: false})},
      }),
    },
    silent: {
      'SIGINT from Consul 0.7 on': led({a: {service: serviceOf({killSignal: 'SIGINT'})}}),
      'SIGINT up to Consul 0.6 with skip_leave_on_interrupt': [
        old({
          facts: {
            service: serviceOf({killSignal: 'SIGINT'}),
            config: configOf('a', {skipLeaveOnInterrupt: true}),
          },
        }),
      ],
      'leave_on_terminate, but its service manager sends SIGINT': led({
        a: {
          service: serviceOf({killSignal: 'SIGINT'}),
          config: configOf('a', {leaveOnTerminate: true, skipLeaveOnInterrupt: true}),
        },
      }),
    },
  },
  RESTART_LOOP: {
    fires: {
      'its manager gave up': stopped({
        a: {service: serviceOf({state: 'failed', restarts: 5, result: 'start-limit-hit'})},
      }),
      'seven restarts': led({a: {service: serviceOf({restarts: 7})}}),
      'systemd waits in vain for a ready server': stopped({
        a: {service: serviceOf({state: 'restarting', restarts: 4, result: 'timeout', waitsForReady: true})},
      }),
    },
    silent: {
      'one restart': led({a: {service: serviceOf({restarts: 1})}}),
      'stopped after some': stopped({a: {service: serviceOf({state: 'stopped', restarts: 4})}}),
    },
  },
  SERVICE_FAILED: {
    fires: {
      failed: stopped({a: {service: serviceOf({state: 'failed', exitCode: 1})}}),
      'its log gives the reason, and its service manager is unknown': stopped({
        a: {service: missing('a', 'failed'), serverLog: refusal},
      }),
      stopped: stopped(),
    },
    silent: {
      running: led(),
      'its manager could not be asked': stopped({
        a: {service: missing('a', 'failed')},
        b: {service: missing('b', 'failed')},
        c: {service: missing('c', 'failed')},
      }),
    },
  },
  API_UNREAD: {
    fires: {
      'the certificate of the API cannot be verified': led({
        a: {api: unreadApi('failed', 'https://127.0.0.1:8501: unable to verify the first certificate')},
      }),
      'nothing listens at the usual address': led({
        a: {api: unreadApi('refused', 'http://127.0.0.1:8500 refused the connection.')},
      }),
      'the API needs a token': led({a: {api: {self: missing('a', 'denied', 'Permission denied')}}}),
      'access control left out all members': led({a: {api: {members: missing('a', 'denied')}}}),
    },
    silent: {
      'everything was read': led(),
      'the server is stopped': stopped(),
      'the host was not reached': [silent('a')],
      'an old version has no such path': led({a: {api: {autopilot: missing('a', 'unsupported')}}}),
    },
  },
  UNREACHABLE: {
    fires: {'it timed out': [silent('a')], 'it refuses us': [server('a', {reached: missing('a', 'denied')})]},
    silent: {'it was not asked': [server('a')], 'it was reached': led()},
  },
  CLOCK_SKEW: {
    fires: {
      'one is a minute ahead': led({a: {clockOffsetMs: 60_000}}),
      'all clocks differ from the clock of this machine': led({
        a: {clockOffsetMs: 60_000},
        b: {clockOffsetMs: 60_100},
        c: {clockOffsetMs: 60_050},
      }),
    },
    silent: {
      'within a second': led({a: {clockOffsetMs: 900}}),
      'not read': led({a: {clockOffsetMs: missing('a', 'failed')}}),
    },
  },
  TLS_FAILS: {
    fires: {
      'the server log refuses certificates': [
        server('a', {serverLog: serverLog('tls-refused', 'x509: certificate has expired')}),
      ],
    },
    silent: {'the server log tells of something else': [server('a', {serverLog: serverLog('vote-rpc')})]},
  },
  FENCED_SERVER: {
    fires: {'the host has a fenced raft directory': stopped({a: {traces: [trace('fenced')]}})},
    silent: {'the host has only a backup': stopped({a: {traces: [trace('backup')]}})},
  },
  UNFINISHED_PLAN: {
    fires: {
      'a lock is left': led({
        a: {traces: [{...trace('lock'), path: '/run/quorate/0a1b.lock', text: 'p1 ops@desk'}]},
      }),
      'a hold is left': stopped({a: {traces: [trace('block')]}}),
      'a lock is left beside a fence': stopped({
        a: {traces: [trace('fenced'), {...trace('lock'), path: '/run/quorate/0a1b.lock'}]},
      }),
    },
    silent: {
      'a fenced server stays blocked': stopped({a: {traces: [trace('fenced'), trace('block')]}}),
      'the host has only a backup': led({a: {traces: [trace('backup')]}}),
    },
  },
  UNFENCED_EXCLUDED: {
    fires: {
      'a dead server was excluded and does not answer': [...led({a: {traces: [leftOut('d')]}}), silent('d')],
      'it is no longer among the hosts': led({a: {traces: [leftOut('d')]}, b: {traces: [leftOut('d')]}}),
      'it is back with its old data': [
        ...led({a: {traces: [leftOut('d')]}}),
        stoppedConsul('d', {configuration: peerSet(['a', 'b', 'c', 'd'], 1)}),
      ],
      'it is back, and what it holds was not read': [
        ...led({a: {traces: [leftOut('d')]}}),
        stoppedConsul('d', {facts: {store: missing('d', 'denied'), snapshots: missing('d', 'denied')}}),
      ],
      'one of two is empty, the other does not answer': [
        ...led({a: {traces: [leftOut('d', 'e')]}}),
        stoppedConsul('d', {facts: {store: storeOf(), snapshots: []}}),
      ],
      'the record cannot be read, so no server is known to be harmless': led({
        a: {traces: [trace('excluded')]},
      }),
      'it was fenced but has data again': [
        ...led({a: {traces: [leftOut('d')]}}),
        stoppedConsul('d', {
          configuration: peerSet(['a', 'b', 'c', 'd'], 1),
          facts: {traces: [trace('fenced')]},
        }),
      ],
      'it is in the present peer set, but its log conflicts with the others': [
        ...led({a: {traces: [leftOut('b')]}}).filter(server => server.host !== 'b'),
        stoppedConsul('b', {configuration: abc, end: end(78, 12)}),
      ],
    },
    silent: {
      'the excluded one was fenced': led({a: {traces: [trace('fenced')]}}),
      'it was reached and is empty': [
        ...led({a: {traces: [leftOut('d')]}}),
        stoppedConsul('d', {facts: {store: storeOf(), snapshots: []}}),
      ],
      'it was reached and its raft directory is fenced': [
        ...led({a: {traces: [leftOut('d')]}}),
        stoppedConsul('d', {
          facts: {store: missing('d', 'denied'), snapshots: [], traces: [trace('fenced')]},
        }),
      ],
      'it is a peer again, with a log of the same lineage': led({a: {traces: [leftOut('b')]}}),
    },
  },
  LAST_BACKUP: {
    fires: {
      'a server of the backup does not answer': [...led().slice(0, 2), silent('c')],
      'no peer set was read': [silent('a')],
    },
    silent: {'every server was read': led()},
    backup: {
      format: 1,
      madeAtMs: NOW_MS - 100 * 3_600_000,
      cluster: 'test',
      product: 'consul',
      snapshot: {index: 9, term: 2, bytes: 1000},
      servers: [{id: '3', address: '10.0.0.3:8300', suffrage: 'voter', host: 'c'}],
      path: '/backups/test',
    },
  },
} satisfies Partial<Record<FindingCode, RuleCases>>
