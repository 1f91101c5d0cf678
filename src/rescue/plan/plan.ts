import {z} from 'zod'
import {
  configuration,
  count,
  logEnd,
  maybe,
  owner,
  path,
  server,
  sha256,
  text,
} from '../../common/document-schema.js'
import type {DocumentOf} from '../../common/document-schema.js'
import type {Hint, ShownCommand} from '../../common/hint.js'
import {PRODUCT_NAMES} from '../../common/product-name.js'
import {planHostSchema} from '../../hosts/actions/plan-host.js'

/** The format of the plans that this version of quorate makes, and the only one that it reads. */
export const PLAN_FORMAT = 1

/** The ID of a plan. Names of files on the operator's machine and on the hosts contain it. */
export const planId = z.string().regex(/^[0-9a-z][0-9a-z-]{0,63}$/, 'must be lower-case letters, digits, -')

/** What must be true before a step runs, or what a step waits for. quorate reads it from the hosts each time. */
const condition = z.discriminatedUnion('is', [
  z.object({is: z.literal('stopped'), hosts: z.array(text)}),
  /** The service managers cannot start the servers. */
  z.object({is: z.literal('blocked'), hosts: z.array(text)}),
  z.object({is: z.literal('locked'), hosts: z.array(text)}),
  z.object({is: z.literal('file-absent'), host: text, path}),
  z.object({is: z.literal('running'), host: text}),
  /** The peer set that the server itself reports has exactly these servers. */
  z.object({is: z.literal('configuration'), host: text, servers: z.array(server)}),
  /** The peer set that `host` reports has this server: as a voter, or with `voter: false` in any role. */
  z.object({is: z.literal('peer'), host: text, server, voter: z.boolean()}),
  /**
   * The server has applied the log of `leader` except for at most `behind` entries. If it comes no closer, the plan stops.
   * `snapshotMs` is how much longer that may take while a new server receives its snapshot.
   */
  z.object({
    is: z.literal('caught-up'),
    host: text,
    leader: text,
    behind: count,
    snapshotMs: maybe(count),
  }),
  /** All these servers report the same leader. */
  z.object({is: z.literal('leader'), hosts: z.array(text)}),
  z.object({is: z.literal('verified')}),
])

/** What one step does. Every action is safe to run twice. */
const action = z.discriminatedUnion('do', [
  z.object({do: z.literal('lock')}),
  z.object({do: z.literal('unlock')}),
  /** Keeps the service manager from starting the server, without changing whether the service starts at boot. */
  z.object({do: z.literal('block-service')}),
  /** Lets the service manager start the server again. Does not start it. */
  z.object({do: z.literal('unblock-service')}),
  /** Stops the server without a leave: by SIGTERM only if that does not make it leave, by SIGKILL after `graceMs`. */
  z.object({
    do: z.literal('stop-service'),
    graceMs: count,
    firstSignal: z.enum(['SIGTERM', 'SIGKILL']),
  }),
  z.object({do: z.literal('check-stopped')}),
  /**
   * Reads the end of the log and the peer set from disk again. The plan stops if the log does not end at `end` (S9).
   */
  z.object({do: z.literal('check-log'), end: logEnd, configuration: maybe(configuration)}),
  /** Renames the raft directory, so that no start can use it (S10). */
  z.object({do: z.literal('fence'), from: path, to: path}),
  /** Copies files with checksums into a new directory. Never overwrites a backup. */
  z.object({do: z.literal('back-up'), paths: z.array(path), to: path, needBytes: count}),
  /** Writes a file whole or not at all: temporary file, fsync, rename, fsync. */
  z.object({
    do: z.literal('write-file'),
    path,
    text,
    sha256,
    mode: count.max(0o7777),
    owner,
    /** SHA-256 of the file that is replaced; undefined if there must be none. */
    replaces: maybe(sha256),
  }),
  z.object({do: z.literal('read-back'), path, sha256}),
  /** Moves a file into the plan's backups. */
  z.object({do: z.literal('move-away'), path, to: path}),
  /** Restores files from the backup. Only plans of method `rollback` do that. */
  z.object({do: z.literal('restore-backup'), from: path, paths: z.array(path)}),
  z.object({do: z.literal('start-service')}),
  /** Sets whether the service manager starts the server at boot. */
  z.object({do: z.literal('enable-service')}),
  z.object({do: z.literal('disable-service')}),
  /**
   * Waits until the server's log is committed to its end. If the commit index of a leader does not rise for `standsMs`,
   * quorate kills the leader and starts it again, so that another server is elected. Only Consul up to 0.6 needs this.
   */
  z.object({do: z.literal('await-commit'), standsMs: count, withinMs: count}),
  z.object({do: z.literal('join'), addresses: z.array(text)}),
  /** Asks the leader to transfer leadership. If it cannot, the step succeeds, because its stop has the same effect. */
  z.object({do: z.literal('transfer-leader')}),
  z.object({do: z.literal('leave')}),
  z.object({do: z.literal('remove-peer'), id: text, address: text, byId: z.boolean()}),
  z.object({do: z.literal('force-leave'), node: text}),
  /** Copies a program from this machine to the host, and checks that it runs there. Owner and mode are those of `program`. */
  z.object({do: z.literal('copy-program'), from: path, sha256, program: path, to: path}),
  /** Replaces the program of a stopped server in one step. The old one is kept. */
  z.object({do: z.literal('replace-program'), program: path, by: path, keep: path}),
  /** Runs a command of the operator as root. */
  z.object({do: z.literal('run-command'), command: text}),
  z.object({do: z.literal('await'), condition, withinMs: count}),
])

/** One action on one host. */
const step = z.object({
  /** Unique in the plan and stable: `<phase number>.<host>.<action>`. */
  id: text,
  /** Empty if the step is about the cluster as a whole. */
  host: text,
  action,
  /** Checked immediately before the step runs. If one of them does not hold, the plan stops. */
  requires: z.array(condition),
  /** How to undo the step, in words; undefined if there is nothing to undo. */
  undo: maybe(text),
})

/** Steps that run on all their hosts in parallel. The steps of one host run in their order. */
const phase = z.object({
  name: z.enum([
    'lock',
    'block',
    'stop',
    'check-stopped',
    'check-log',
    'fence',
    'back-up',
    'write',
    'read-back',
    'start',
    'join',
    'change',
    'verify',
    'rejoin',
    'unlock',
  ]),
  /** Position in the plan, from 1 on. A name can occur twice: `start` the best log, then `start` the others. */
  number: count,
  steps: z.array(step),
})

/** How a plan reaches its goal, safest first. */
const method = z.enum([
  /** Start servers that are only stopped. */
  'start',
  /** Join the gossip pools of servers that do not find each other. */
  'join',
  /** Remove servers through the leader. */
  'online',
  /** Start servers without data, which join the cluster through its leader. */
  'add',
  /** Restart servers one at a time while the others serve. Each can start with a new program. */
  'restart',
  /** Stop the servers of Consul up to 0.6 while there is a leader, and edit their lists of peers. */
  'live-list',
  /** Restart all survivors with the same `peers.json`. */
  'peers-json',
  /** Recover only the server with the best log. The other servers are excluded, and rejoin without data. */
  'best-log-alone',
  /** Keep one of several clusters. The servers of the others join it without their data. */
  'keep-side',
  /** Undo an earlier plan. */
  'rollback',
])

/** What the operator asked `peers fix` to do. Servers are given by address, ID or name. */
const intent = z.object({
  remove: z.array(text),
  readdress: z.array(z.object({from: text, to: text})),
  /** Servers that the operator declares permanently lost. `remove` does the same for a server that was not reached. */
  declaredDead: z.array(text),
  /** Keep only these servers. Empty: keep all that are not removed. */
  keep: z.array(text),
  /** If the servers have unrelated logs: the server whose lineage the operator keeps. */
  lineage: maybe(text),
  /** How the operator knows that the servers are lost. For the record only: no decision depends on it. */
  proof: maybe(text),
})

/** What happens to the data. */
const dataStatement = z.object({
  kept: z.object({all: z.boolean(), upTo: maybe(logEnd), why: text}),
  /** Entries after `from`, up to `to`, that become committed even if no client got an acknowledgment. */
  added: maybe(z.object({from: z.number(), to: z.number()})),
  lost: z.enum(['nothing', 'nothing-committed', 'unknown']),
  /** The statement in words, for the operator. */
  sentences: z.array(text),
})

/** A risk that the plan cannot remove. */
const openRisk = z.object({
  code: z.enum([
    'DATA_LOSS',
    'UNFENCED_MAJORITY',
    'DIVERGED_LOGS',
    'NONVOTER_PROMOTION',
    'NO_FAULT_TOLERANCE',
    'UNREAD_LOG',
    'PEER_SET_UNKNOWN',
    'HOST_NAMES',
    'LINEAGE_UNKNOWN',
    'BEST_LOG_GIVEN_UP',
    'DEAD_UNCHECKED',
    'CANNOT_VERIFY',
    'UNSTABLE_SERVER',
  ]),
  text,
  /** Whether the operator must accept the risk. For readers: `mustAccept` decides it. */
  mustAccept: z.boolean(),
})

/** What a server must look like when the plan is applied. A higher current term alone does not make a plan stale. */
const expectedServer = z.object({
  host: text,
  reachable: z.boolean(),
  running: maybe(z.boolean()),
  end: maybe(logEnd),
  /** Digest of the peer set that this server has. */
  peerSet: maybe(text),
})

/** A plan. quorate prints, saves and applies the same value that the operator reviews. */
export const planSchema = z.object({
  format: z.literal(PLAN_FORMAT),
  /** The first digits of the digest. */
  id: planId,
  /** SHA-256 of everything else in the plan. `apply` refuses a plan that has another one, and reviewers can compare it. */
  digest: sha256,
  cluster: text,
  product: z.enum(PRODUCT_NAMES),
  madeAtMs: z.number(),
  expiresAtMs: z.number(),
  method,
  /** Why this method and not a safer one: one sentence. */
  reason: text,
  intent,
  identity: z.object({datacenter: maybe(text), serverIds: z.array(text)}),
  before: configuration,
  after: configuration,
  data: dataStatement,
  hosts: z.array(planHostSchema),
  /** Survivors, best log first, each with the reason for its rank. */
  ranking: z.array(z.object({host: text, end: maybe(logEnd), reason: text})),
  risks: z.array(openRisk),
  checks: z.array(text),
  /** For readers: `consentFor` decides it. What the operator must give: nothing, `--yes`, `--confirm NAME`, or also `--accept CODE` for each risk. */
  consent: z.enum(['none', 'yes', 'name', 'name-and-accept']),
  expected: z.array(expectedServer),
  /** SHA-256 of `expected` and `identity`. */
  fingerprint: text,
  phases: z.array(phase),
  /** The plan that a plan of method `rollback` undoes. */
  rollbackOf: maybe(text),
})

export type Plan = DocumentOf<typeof planSchema>
export type Method = Plan['method']
export type PeersFixIntent = DocumentOf<typeof intent>
export type Phase = DocumentOf<typeof phase>
export type PhaseName = Phase['name']
export type Step = DocumentOf<typeof step>
export type Action = DocumentOf<typeof action>
export type Condition = DocumentOf<typeof condition>
export type DataStatement = DocumentOf<typeof dataStatement>
export type OpenRisk = DocumentOf<typeof openRisk>
export type Consent = Plan['consent']
export type ExpectedServer = DocumentOf<typeof expectedServer>

/** What a fix can cost. Fixes are offered in this order, the safest first. */
export type Risk = 'nothing' | 'availability' | 'unacknowledged-writes' | 'acknowledged-writes'

/** A less invasive way to the same goal. */
export interface SaferOption {
  readonly title: string
  readonly risk: Risk
  readonly commands: readonly ShownCommand[]
}

export type PlanResult =
  | {readonly kind: 'plan'; readonly plan: Plan; readonly saferOptions: readonly SaferOption[]}
  | {readonly kind: 'nothing-to-do'; readonly why: string}
  | {
      readonly kind: 'refused'
      readonly code: RefusalCode
      readonly why: string
      readonly hints: readonly Hint[]
    }

/** Why the planner refuses to make a plan. `ERRORS` describes each code. */
export type RefusalCode =
  | 'QUORUM_PRESENT'
  | 'DEAD_BUT_ANSWERS'
  | 'NOT_DECLARED_DEAD'
  | 'MAJORITY_ELSEWHERE'
  | 'OTHER_CAUSE'
  | 'UNRELATED_LOGS'
  | 'PEER_SET_UNKNOWN'
  | 'NO_SURVIVOR'
  | 'EMPTY_SURVIVOR'
  | 'UNKNOWN_FACT'
  | 'BREAKS_QUORUM'
  | 'REMOVES_BEST_LOG'
  | 'UNKNOWN_SERVER'
  | 'ILLEGAL_PEER_SET'
  | 'DUPLICATE_SERVER'
  | 'NO_ROOT'
  | 'NO_SPACE'
  | 'NOT_FENCEABLE'
  | 'NO_SERVICE_MANAGER'
  | 'UNSUPPORTED_PRODUCT'
  | 'UNSUPPORTED_STORE'
  | 'MIXED_CHANGE'
  | 'LEADER_DISPUTED'
  | 'LEADER_UNKNOWN'
  | 'TWO_CLUSTERS'
  | 'BOOTSTRAP_SET'
  | 'ROLLBACK_IMPOSSIBLE'
  | 'NO_LEADER'
  | 'CANNOT_JOIN'
  | 'CANNOT_REPLACE'
