import {formatBytes} from '../../common/text.js'
import type {Condition, Plan, Step} from '../../rescue/plan/plan.js'
import {listNames, printable} from '../../common/text.js'
import {relocate} from '../../hosts/services/cluster/relocate.js'
import {formatDuration, formatLogEnd} from './text.js'

/** How a step reads: `stop consul.service` in a plan, `stopping …` while it runs, `stopped …` when it is done. */
type Tense = 'planned' | 'running' | 'done'

/** Verbs as they are in a plan, while a step runs, and when it is done. */
const verbs = {
  'back up': {running: 'backing up', done: 'backed up'},
  ask: {running: 'asking', done: 'asked'},
  block: {running: 'blocking', done: 'blocked'},
  copy: {running: 'copying', done: 'copied'},
  check: {running: 'checking', done: 'checked'},
  disable: {running: 'disabling', done: 'disabled'},
  enable: {running: 'enabling', done: 'enabled'},
  force: {running: 'forcing', done: 'forced'},
  join: {running: 'joining', done: 'joined'},
  kill: {running: 'killing', done: 'killed'},
  lock: {running: 'locking', done: 'locked'},
  move: {running: 'moving', done: 'moved'},
  'read back': {running: 'reading back', done: 'read back'},
  remove: {running: 'removing', done: 'removed'},
  rename: {running: 'renaming', done: 'renamed'},
  replace: {running: 'replacing', done: 'replaced'},
  restore: {running: 'restoring', done: 'restored'},
  run: {running: 'running', done: 'ran'},
  start: {running: 'starting', done: 'started'},
  stop: {running: 'stopping', done: 'stopped'},
  unblock: {running: 'unblocking', done: 'unblocked'},
  unlock: {running: 'unlocking', done: 'unlocked'},
  wait: {running: 'waiting', done: 'waited'},
  write: {running: 'writing', done: 'wrote'},
} as const

/** What a step does: the verb, its object, and a detail that only the plan needs. */
type Phrase = readonly [verb: keyof typeof verbs, object: string, detail?: string]

/** One line of a plan, for a step that is the same on several hosts. */
export interface StepLine {
  readonly text: string
  /** The hosts that the step runs on. Empty if the text names them, or if the step is about the whole cluster. */
  readonly hosts: readonly string[]
  readonly undo: string | undefined
}

/** The items that have the same key together, in the order of the first of each. */
function groupBy<T>(items: readonly T[], keyOf: (item: T) => unknown): readonly (readonly [T, ...T[]])[] {
  const groups = new Map<string, [T, ...T[]]>()
  for (const item of items) {
    const key = JSON.stringify(keyOf(item))
    const group = groups.get(key)
    if (group === undefined) groups.set(key, [item])
    else group.push(item)
  }
  return [...groups.values()]
}

const hostsOf = (steps: readonly Step[]): readonly string[] =>
  steps.map(step => step.host).filter(host => host !== '')

/** Whether the text of a step names its hosts, because they report something together. */
const namesHosts = ({action}: Step): boolean =>
  action.do === 'await' && ['configuration', 'peer', 'caught-up'].includes(action.condition.is)

/** The steps of a phase as a plan shows them. */
export function planLines(steps: readonly Step[], plan: Plan): readonly StepLine[] {
  return groupBy(steps, step => [plannedText([step], plan, []), step.undo]).map(group => ({
    text: plannedText(group, plan, hostsOf(group)),
    hosts: namesHosts(group[0]) ? [] : hostsOf(group),
    undo: group[0].undo,
  }))
}

/** What equal steps do. The amount of space is left out without `hosts`, because it differs between hosts. */
function plannedText(group: readonly [Step, ...Step[]], plan: Plan, hosts: readonly string[]): string {
  const [step] = group
  const {action} = step
  if (action.do === 'await') {
    const condition = conditionText(action.condition, step, {plan, hosts, tense: 'planned'})
    return `wait up to ${formatDuration(action.withinMs)} until ${condition}`
  }
  const [verb, object, detail = ''] = phraseOf(step, plan, 'planned')
  const needBytes = group.flatMap(({action: each}) => (each.do === 'back-up' ? [each.needBytes] : []))
  const space =
    hosts.length === 0 || needBytes.length === 0 ? '' : ` (needs ${formatBytes(Math.max(...needBytes))})`
  return `${verb} ${object}${detail}${space}`
}

/**
 * Steps as one text for a progress line, each verb, object and host once:
 * `unblocked and started consul.service on server1 and server2`.
 */
export function progressText(steps: readonly Step[], plan: Plan, tense: 'running' | 'done'): string {
  const waits = groupBy(
    steps.filter(({action}) => action.do === 'await'),
    step => conditionOf(step, plan, [], tense),
  ).map(group => {
    const on = namesHosts(group[0]) || hostsOf(group).length === 0 ? '' : ` on ${hostList(hostsOf(group))}`
    const condition = conditionOf(group[0], plan, hostsOf(group), tense) + on
    return tense === 'done' ? condition : `waiting until ${condition}`
  })
  const actions = steps.filter(({action}) => action.do !== 'await')
  const phrases = groupBy(actions, step => phraseOf(step, plan, tense).slice(0, 2)).map(group => {
    const [verb, object] = phraseOf(group[0], plan, tense)
    return {verbs: [verbs[verb][tense]], objects: [object], hosts: hostsOf(group)}
  })
  const sameVerb = groupBy(phrases, phrase => [phrase.verbs, phrase.hosts]).map(group => ({
    ...group[0],
    objects: group.flatMap(({objects}) => objects),
  }))
  const sameObject = groupBy(sameVerb, phrase => [phrase.objects, phrase.hosts]).map(group => ({
    ...group[0],
    verbs: group.flatMap(phrase => phrase.verbs),
  }))
  const texts = sameObject.map(phrase => {
    const on = phrase.hosts.length === 0 ? '' : ` on ${hostList(phrase.hosts)}`
    return `${phrase.verbs.join(' and ')} ${listNames(phrase.objects)}${on}`
  })
  return [...texts, ...waits].join('; ')
}

const hostList = (hosts: readonly string[]): string => listNames(hosts.map(host => printable(host, 40)))

function phraseOf(step: Step, plan: Plan, tense: Tense): Phrase {
  const {action} = step
  const isPlanned = tense === 'planned'
  const path = (text: string): string =>
    isPlanned ? hostPath(text, step.host, plan) : printable(splitPath(text).name, 100)
  const paths = (all: readonly string[]): string => (isPlanned ? pathsText(all.map(path)) : 'the data')
  const unit = serviceText(step, plan, tense)
  switch (action.do) {
    case 'lock':
      return ['lock', 'the host']
    case 'unlock':
      return ['unlock', 'the host']
    case 'block-service':
      return ['block', unit, ' from starting']
    case 'unblock-service':
      return ['unblock', unit]
    case 'stop-service':
      return action.firstSignal === 'SIGKILL'
        ? ['kill', unit, ', so that it cannot leave the cluster']
        : ['stop', unit, `, SIGKILL after ${formatDuration(action.graceMs)}`]
    case 'check-stopped':
      return ['check', 'that the server is stopped', ': no process, no open port, log store unlocked']
    case 'check-log':
      return ['check', isPlanned ? `that the log still ends at ${formatLogEnd(action.end)}` : 'the log']
    case 'fence':
      return ['rename', `${path(action.from)} to ${path(action.to)}`]
    case 'back-up':
      return ['back up', paths(action.paths), ` to ${path(action.to)}`]
    case 'write-file':
      return [action.replaces === undefined ? 'write' : 'replace', path(action.path)]
    case 'read-back':
      return ['read back', path(action.path)]
    case 'move-away':
      return ['move', path(action.path), ` to ${path(action.to)}`]
    case 'restore-backup':
      return ['restore', paths(action.paths), ` from ${path(action.from)}`]
    case 'start-service':
      return ['start', unit]
    case 'enable-service':
      return ['enable', unit, ', so that it starts at boot']
    case 'disable-service':
      return ['disable', unit, ', so that it does not start at boot']
    case 'await-commit':
      return [
        'wait',
        'until the log is committed to its end',
        `; restart the server if it leads and commits nothing for ${formatDuration(action.standsMs)}`,
      ]
    case 'join':
      return ['join', listNames(action.addresses.map(address => printable(address, 60)))]
    case 'transfer-leader':
      return ['ask', 'the leader to transfer leadership', ', if its version can do that']
    case 'leave':
      return ['ask', 'the server to leave the cluster']
    case 'remove-peer':
      return ['remove', `${peerText(action, plan)} from the peer set`]
    case 'copy-program':
      return ['copy', path(action.from), ' to the host, and check that it runs there']
    case 'replace-program':
      return ['replace', path(action.program), `, and keep the old one as ${path(action.keep)}`]
    case 'run-command':
      return ['run', isPlanned ? `'${printable(action.command, 200)}'` : 'the command']
    case 'force-leave':
      return ['force', `${printable(action.node, 60)} to leave`]
    case 'await':
      return ['wait', conditionText(action.condition, step, {plan, hosts: [], tense})]
  }
}

/** A peer by the name of its host, if the plan has it. */
function peerText({id, address}: {readonly id: string; readonly address: string}, plan: Plan): string {
  const host = plan.hosts.find(each => each.id === id)?.host
  return host === undefined ? printable(address, 60) : `${printable(host, 60)} (${printable(address, 60)})`
}

/** The agents of a local cluster have no service manager, and each has a unit name of its own. */
function serviceText(step: Step, plan: Plan, tense: Tense): string {
  const service = plan.hosts.find(({host}) => host === step.host)?.service
  if (service === undefined || service.manager === 'cluster') return 'the server'
  const unit = printable(service.unit, 60)
  return tense === 'planned' ? `${unit} (${service.manager})` : unit
}

/** Where a path is on a host. The servers of a local cluster share this machine, so each has a copy of quorate's directories. */
function truePath(path: string, host: string, plan: Plan): string {
  const {service, dataDir = ''} = plan.hosts.find(each => each.host === host) ?? {}
  return service?.manager === 'cluster' ? relocate(path, splitPath(dataDir).directory) : path
}

/**
 * A path, with SERVER for the name of the host if the hosts keep their data in different directories. The path is then
 * the same for all of them, and one line is enough.
 */
export function hostPath(path: string, host: string, plan: Plan): string {
  const directories = new Set(plan.hosts.flatMap(({dataDir}) => (dataDir === '' ? [] : [dataDir])))
  const own = truePath(path, host, plan)
  return printable(directories.size > 1 ? own.replaceAll(`/${host}/`, '/SERVER/') : own, 200)
}

function splitPath(path: string): {readonly directory: string; readonly name: string} {
  const slash = path.lastIndexOf('/')
  return {directory: path.slice(0, Math.max(0, slash)), name: path.slice(slash + 1)}
}

/** Several paths, those in one directory together: `raft and serf in /var/consul`. */
function pathsText(paths: readonly string[]): string {
  const parts = groupBy(paths, path => splitPath(path).directory).map(group =>
    group.length === 1
      ? group[0]
      : `${listNames(group.map(path => splitPath(path).name))} in ${splitPath(group[0]).directory}`,
  )
  return parts.join(', and ')
}

function conditionOf(step: Step, plan: Plan, hosts: readonly string[], tense: Tense): string {
  return step.action.do === 'await' ? conditionText(step.action.condition, step, {plan, hosts, tense}) : ''
}

/** What a step waits for. `hosts` are all that wait for the same. */
function conditionText(
  condition: Condition,
  step: Step,
  {plan, hosts, tense}: {readonly plan: Plan; readonly hosts: readonly string[]; readonly tense: Tense},
): string {
  const are = (all: readonly string[]): string => `${hostList(all)} ${all.length === 1 ? 'is' : 'are'}`
  switch (condition.is) {
    case 'stopped':
      return `${are(condition.hosts)} stopped`
    case 'blocked':
      return `${are(condition.hosts)} blocked`
    case 'locked':
      return `${are(condition.hosts)} locked`
    case 'file-absent':
      return tense === 'planned'
        ? `${hostPath(condition.path, condition.host, plan)} is gone`
        : `${splitPath(condition.path).name} is gone`
    case 'running':
      return 'the server runs'
    case 'configuration': {
      const isLast = condition.servers.length === plan.after.servers.length
      const peerSet = isLast ? 'the new peer set' : `a peer set of ${condition.servers.length}`
      // A server that rejoins also waits for what another server reports.
      const about = condition.host === step.host ? hosts : [condition.host]
      return `${hostList(about)} ${about.length === 1 ? 'reports' : 'report'} ${peerSet}`
    }
    case 'peer':
      return `${hostList([step.host])} ${condition.voter ? 'is a voter' : 'is in the peer set'}`
    case 'caught-up':
      return `${hostList([condition.host])} is at most ${condition.behind} entries behind the leader`
    case 'leader':
      return 'there is one leader'
    case 'verified':
      return tense === 'planned'
        ? 'the cluster is verified: one leader, one peer set, Raft and gossip agree, same data on all servers'
        : 'the cluster is verified'
  }
}
