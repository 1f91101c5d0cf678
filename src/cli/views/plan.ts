import {voters} from '../../common/configuration.js'
import {faultTolerance, quorumSize} from '../../common/quorum.js'
import {compareNames, listNames, printable} from '../../common/text.js'
import {isSameAddress} from '../../formats/address-bytes.js'
import type {Method, SaferOption, OpenRisk, Phase, Plan} from '../../rescue/plan/plan.js'
import {addedHosts, restartOf} from '../../rescue/plan/repeat-choices.js'
import {recoveries} from '../../rescue/plan/can-roll-back.js'
import type {Tolerance} from '../../rescue/plan/tolerance.js'
import {toleranceOf} from '../../rescue/plan/tolerance.js'
import type {CommandText} from './command-text.js'
import {entryAfter, hostFor, peerChanges, removedServers, serverName} from './peer-changes.js'
import {hostPath, planLines} from './step.js'
import type {StepLine} from './step.js'
import {renderTable} from './table.js'
import {displayWidth, formatTime, labeled, padRight, wrap, wrapCommand} from './text.js'
import type {MarkName, Theme} from './theme.js'
import {mark} from './theme.js'

/** How the screens of a plan are laid out. */
export interface PlanLayout {
  readonly theme: Theme
  readonly width: number
  readonly commandText: CommandText
}

const LABEL_WIDTH = 10

export const methodNames: Readonly<Record<Method, string>> = {
  start: 'start stopped servers',
  join: 'join the gossip pools',
  online: 'through the leader',
  add: 'join through the leader',
  restart: 'restart one at a time',
  'live-list': 'edit peers.json while the servers are stopped',
  'peers-json': 'peers.json recovery',
  'best-log-alone': 'peers.json recovery of the best log alone',
  'keep-side': 'keep one of two clusters',
  rollback: 'roll back',
}

/**
 * The complete plan, for `--details`, `--dry-run`, `--out` and pipes: safer options, method, data, peer set, steps with
 * their undo, checks and risks.
 */
export function renderPlan(plan: Plan, saferOptions: readonly SaferOption[], layout: PlanLayout): string {
  return joinBlocks([
    [...titleLines(plan, layout), ...saferLines(saferOptions, layout), ...headLines(plan, layout)],
    peerSetLines(plan, layout),
    phaseLines(plan, layout),
    checkLines(plan, layout),
    riskLines(plan, layout),
  ])
}

/**
 * The plan on one screen of 80x24, with room for the questions: what the operator gets, what may be lost, what stops, and
 * which servers must not return. It stands above the question whether to apply the plan. `isAsked`: there is a question.
 */
export function renderPlanSummary(
  plan: Plan,
  saferOptions: readonly SaferOption[],
  {isAsked, ...layout}: PlanLayout & {readonly isAsked: boolean},
): string {
  const row = (label: string, text: string): string[] => labeled(label, text, LABEL_WIDTH, layout.width)
  const backups = plan.phases
    .flatMap(phase => phase.steps)
    .flatMap(({action, host}) => (action.do === 'back-up' ? [backupText(action.to, host, plan)] : []))
  const removed = removedText(plan)
  const checks = `${plan.checks.length} ${plan.checks.length === 1 ? 'check' : 'checks'} passed`
  const shown: readonly OpenRisk['code'][] = ['DATA_LOSS', 'UNFENCED_MAJORITY', 'NO_FAULT_TOLERANCE']
  return joinBlocks([
    [...titleLines(plan, layout), ...saferLines(saferOptions, layout)],
    [
      ...row('result', resultText(plan)),
      ...movedLines(plan, layout),
      ...row('may lose', lossText(plan)),
      ...row('stops', stoppedHosts(plan)),
      ...(backups[0] === undefined ? [] : row('backup', `first, the data is backed up to ${backups[0]}`)),
      ...(worksThroughLeader(plan) ? voterLines(plan, layout) : row('after', toleranceText(plan))),
      ...(removed === undefined ? [] : row('removes', removed)),
      ...row('digest', plan.digest),
    ],
    plan.risks
      .filter(risk => !shown.includes(risk.code))
      .flatMap(risk =>
        marked(layout.theme, risk.mustAccept ? 'bad' : 'warn', printable(risk.text, 600), layout.width),
      ),
    wrap(
      `${plan.phases.length} steps, ${checks}. To read them all, ${isAsked ? 'type ?' : 'add --details'}.${recoveries.has(plan.method) ? ' You can roll back until there is a leader.' : ''}`,
      layout.width,
    ),
  ])
}

/** The servers of a local cluster keep their backups in their own directories, whose paths are too long for a line. */
function backupText(path: string, host: string, plan: Plan): string {
  const isLocal = plan.hosts.find(each => each.host === host)?.service?.manager === 'cluster'
  return isLocal ? `${path.slice(1)} in the directory of each server` : hostPath(path, host, plan)
}

function joinBlocks(blocks: readonly (readonly string[])[]): string {
  const texts = blocks.filter(lines => lines.length > 0).map(lines => lines.join('\n'))
  return `${texts.join('\n\n')}\n`
}

/** A mark with a text beside it. */
function marked(theme: Theme, name: MarkName, text: string, width: number): string[] {
  return labeled(mark(theme, name), text, displayWidth(theme.marks[name]) + 2, width)
}

function titleLines(plan: Plan, {theme, width}: PlanLayout): string[] {
  const lead = `PLAN ${plan.id}   `
  return wrap(`${printable(plan.cluster, 60)}: ${planTitle(plan)}`, width - lead.length).map((line, index) =>
    theme.bold((index === 0 ? lead : ' '.repeat(lead.length)) + line),
  )
}

function saferLines(options: readonly SaferOption[], {width, commandText}: PlanLayout): string[] {
  return options.flatMap(option => [
    ...labeled('safer', printable(option.title, 400), LABEL_WIDTH, width),
    ...option.commands.flatMap(command => wrapCommand(commandText(command), width, LABEL_WIDTH)),
  ])
}

/** The old and the new address of each server that moved. */
function movedLines(plan: Plan, {width}: PlanLayout): string[] {
  const moved = plan.before.servers.flatMap(server => {
    const after = entryAfter(plan, server)
    return after === undefined || isSameAddress(after.address, server.address)
      ? []
      : [
          `${serverName(plan, server)} from ${printable(server.address, 60)} to ${printable(after.address, 60)}`,
        ]
  })
  return moved
    .sort(compareNames)
    .flatMap((text, place) => labeled(place === 0 ? 'moves' : '', text, LABEL_WIDTH, width))
}

/** The screen if there is no plan because there is nothing to do. */
export const nothingText = (why: string): string => `NOTHING TO DO   ${why}`

/** What a plan does, in a few words. */
export function planTitle(plan: Plan): string {
  if (plan.method === 'rollback') return `roll back plan ${plan.rollbackOf ?? '?'}`
  if (plan.intent.readdress.length > 0) return 'correct the addresses of servers'
  if (plan.method === 'keep-side') return 'make one cluster of two'
  if (plan.method === 'add') return `add ${listNames(addedHosts(plan).map(host => printable(host, 60)))}`
  if (plan.method === 'restart') {
    const {names, upgrade} = restartOf(plan)
    return `${upgrade === undefined ? 'restart' : 'upgrade'} ${listNames(names.map(host => printable(host, 60)))}`
  }
  const removed = removedServers(plan)
  if (removed.length === 0) return plan.method === 'start' ? 'restore the quorum' : 'restore a leader'
  return `remove ${listNames(removed.map(server => serverName(plan, server)))}`
}

function stoppedHosts(plan: Plan): string {
  const steps = plan.phases.flatMap(phase => phase.steps)
  const isStopped = (host: string): boolean =>
    plan.method === 'add' && plan.hosts.some(each => each.host === host && each.service?.wasRunning === false)
  const stops = steps.filter(({action, host}) => action.do === 'stop-service' && !isStopped(host))
  const hosts = new Set(stops.map(step => step.host))
  return hosts.size === 0 ? 'nothing' : listNames([...hosts].map(host => printable(host, 60)))
}

const worksThroughLeader = ({method}: Plan): boolean => method === 'online' || method === 'add'

/** The arithmetic of a change through the leader, and what to do first if the cluster tolerates less afterwards. */
function voterLines(plan: Plan, {width}: PlanLayout): string[] {
  const {before, after} = toleranceOf(plan)
  const text = ({voters, up, quorum, tolerance}: Tolerance): string =>
    `${voters}${up === voters ? '' : ` (${up} up)`}, quorum ${quorum}, ${tolerance < 0 ? 'no quorum up' : `fault tolerance ${tolerance}`}`
  const rows = [
    ...labeled('voters', `now ${text(before)}`, LABEL_WIDTH, width),
    ...labeled('', `after ${text(after)}`, LABEL_WIDTH, width),
  ]
  return after.tolerance < before.tolerance
    ? [
        ...rows,
        ...labeled(
          '',
          `To keep a fault tolerance of ${before.tolerance}, add a server first.`,
          LABEL_WIDTH,
          width,
        ),
      ]
    : rows
}

function headLines(plan: Plan, layout: PlanLayout): string[] {
  const {width} = layout
  const before = voters(plan.before).length
  const after = voters(plan.after).length
  const minutes = Math.round((plan.expiresAtMs - plan.madeAtMs) / 60_000)
  const row = (label: string, text: string): string[] => labeled(label, text, LABEL_WIDTH, width)
  return [
    ...row('method', `${methodNames[plan.method]}, because ${printable(plan.reason, 600)}`),
    ...row('stops', stoppedHosts(plan)),
    ...row('data', dataText(plan)),
    ...(worksThroughLeader(plan)
      ? voterLines(plan, layout)
      : row(
          'quorum',
          `needs ${quorumSize(before)} of ${before} voters now, ${quorumSize(after)} of ${after} afterwards`,
        )),
    ...(plan.intent.proof === undefined ? [] : row('proof', printable(plan.intent.proof, 600))),
    ...row('expires', `${formatTime(plan.expiresAtMs)}, in ${minutes} min`),
    ...row('digest', plan.digest),
  ]
}

/** The statement on data. What may be lost is left to the risk that says it. */
function dataText({data, risks}: Plan): string {
  const isRisk = data.lost === 'unknown' && risks.some(({code}) => code === 'DATA_LOSS')
  const sentences = isRisk
    ? [...data.sentences.slice(0, -1), 'Later writes may be lost: see DATA_LOSS.']
    : data.sentences
  return sentences.map(sentence => printable(sentence, 600)).join(' ')
}

function resultText(plan: Plan): string {
  const checks = 'Then quorate checks the cluster.'
  switch (plan.method) {
    case 'rollback':
      if (plan.risks.length > 0) return 'The servers run again, and the hosts are unlocked.'
      return removedServers(plan).length === 0
        ? 'The servers have their files from before the plan again.'
        : `${listNames(removedServers(plan).map(server => serverName(plan, server)))} left the peer set again. Writes continue.`
    case 'keep-side':
      return `The cluster that you keep goes on, and the other servers join it. ${checks}`
    case 'online':
      return `The leader changes the peer set, and writes continue. ${checks}`
    case 'add':
      return `The cluster serves all the time. Each new server copies its data, and then gets a vote. ${checks}`
    case 'restart': {
      const pause = plan.risks.find(({code}) => code === 'NO_FAULT_TOLERANCE')
      return `${pause?.text ?? 'One server restarts at a time, and the others serve.'} ${checks}`
    }
    case 'start':
    case 'join':
    case 'live-list':
    case 'peers-json':
    case 'best-log-alone':
      return `Writes work again as soon as there is a leader, usually 10 s after the start. ${checks}`
  }
}

function lossText({data, method}: Plan): string {
  if (method === 'keep-side') return 'all writes that only the other side has'
  if (data.lost === 'nothing') return 'nothing'
  if (data.lost === 'nothing-committed') return 'no acknowledged write'
  const {upTo} = data.kept
  return upTo === undefined
    ? 'acknowledged writes; how many is unknown'
    : `the last writes before the failure: those committed after index ${upTo.index}`
}

/** The size of the new peer set, and how many failures it tolerates if all servers of the plan start. */
function toleranceText(plan: Plan): string {
  const after = voters(plan.after)
  const up = after.filter(server => {
    const name = hostFor(plan, server)?.host
    return plan.expected.some(({host, reachable}) => host === name && reachable)
  }).length
  const size = `${after.length} ${after.length === 1 ? 'voter' : 'voters'}`
  const upText = up === after.length ? '' : `, ${up} of them up`
  const tolerance = faultTolerance(after.length, up)
  return tolerance > 0
    ? `${size}${upText}. Writes continue if ${tolerance} of them ${tolerance === 1 ? 'fails' : 'fail'}.`
    : `${size}${upText}. If ${after.length === 1 ? 'it' : 'one'} fails, writes stop again.`
}

/** The servers that leave the peer set, and what the operator must do so that none of them returns with its old data. */
function removedText(plan: Plan): string | undefined {
  const removed = listNames(removedServers(plan).map(server => serverName(plan, server)))
  const dead = deadHosts(plan)
  if (removedServers(plan).length === 0) return undefined
  if (dead.length === 0) return removed
  const pronoun = dead.length === 1 ? 'It' : 'They'
  return `${removed}. ${fenceText(dead, listNames(dead) === removed ? pronoun : listNames(dead))}`
}

const deadHosts = (plan: Plan): readonly string[] =>
  plan.hosts.filter(host => host.role === 'dead').map(({host}) => printable(host, 60))

function fenceText(dead: readonly string[], subject = listNames(dead)): string {
  const [them, directories] =
    dead.length === 1 ? ['it', 'its raft directory'] : ['them', 'their raft directories']
  return `${subject} must never start again with the old data: destroy ${them}, or delete ${directories} first.`
}

function peerSetLines(plan: Plan, {theme, width}: PlanLayout): string[] {
  const rows = peerChanges(plan).map(({change, name, address, now, after, end}) => [
    change === undefined ? ' ' : theme.marks[change],
    printable(name, 40),
    printable(address, 60),
    now,
    after,
    String(end?.index ?? '?'),
    String(end?.term ?? '?'),
  ])
  const columns = [
    {header: ' '},
    {header: 'server'},
    {header: 'address', hideOrder: 2},
    {header: 'now'},
    {header: 'after'},
    {header: 'index', align: 'right', hideOrder: 1},
    {header: 'term', align: 'right', hideOrder: 1},
  ] as const
  const table = renderTable(columns, rows, {width, cutMark: theme.marks.cut, paintHeader: theme.bold})
  return [...table.map(line => paintSign(line, theme)), ...rankingLines(plan, width)]
}

function paintSign(line: string, theme: Theme): string {
  const sign = (['leaves', 'joins', 'changes'] as const).find(name =>
    line.startsWith(`${theme.marks[name]} `),
  )
  return sign === undefined ? line : `${mark(theme, sign)}${line.slice(theme.marks[sign].length)}`
}

/** Whose log is kept, and how the other logs compare. Servers with the same reason share a part. */
function rankingLines(plan: Plan, width: number): string[] {
  const [best, ...others] = plan.ranking
  if (best === undefined) return []
  const reasons = new Map<string, string[]>()
  for (const {host, reason} of others)
    reasons.set(reason, [...(reasons.get(reason) ?? []), printable(host, 40)])
  const parts = [
    `${printable(best.host, 40)} (${best.reason})`,
    ...[...reasons].map(([reason, hosts]) => `${listNames(hosts)} (${reason})`),
  ]
  return wrap(`Best log first: ${parts.join(', ')}.`, width)
}

/** The hosts of all steps, if they are the same. Then the heading names them, and the lines do not. */
function usualHosts(lines: readonly StepLine[]): string {
  const counts = new Map<string, number>()
  for (const {hosts} of lines) {
    const names = listNames(hosts)
    if (hosts.length > 0) counts.set(names, (counts.get(names) ?? 0) + 1)
  }
  const [[names, count] = ['', 0]] = [...counts].sort((a, b) => b[1] - a[1])
  return count === lines.filter(({hosts}) => hosts.length > 0).length ? names : ''
}

function phaseLines(plan: Plan, {theme, width}: PlanLayout): string[] {
  const phases = plan.phases.map(phase => ({phase, lines: planLines(phase.steps, plan)}))
  const usual = usualHosts(phases.flatMap(({lines}) => lines))
  const numberWidth = String(plan.phases.length).length
  const where = usual === '' ? '' : `, on ${usual}${usual.includes(' and ') ? ' in parallel' : ''}`
  return [
    ...wrap(`STEPS${where} (undo in brackets)`, width).map(line => theme.bold(line)),
    ...phases.flatMap(({phase, lines}) => numbered(phase, lines, usual, {width, numberWidth})),
  ]
}

/** A phase as one paragraph behind its number. */
function numbered(
  phase: Phase,
  lines: readonly StepLine[],
  usual: string,
  {width, numberWidth}: {readonly width: number; readonly numberWidth: number},
): string[] {
  const margin = numberWidth + 2
  let before = usual
  const parts = lines.map(({text, hosts, undo}) => {
    // A text that names its hosts, or is about the whole cluster, says nothing about the hosts of the next one.
    const names = hosts.length === 0 ? before : listNames(hosts)
    const where = names === before ? '' : `${names}: `
    before = names
    return `${where}${text}${undo === undefined ? '' : ` [${printable(undo, 120)}]`}`
  })
  return wrap(parts.join('; '), width - margin).map((line, index) =>
    index === 0 ? `${String(phase.number).padStart(numberWidth)}  ${line}` : ' '.repeat(margin) + line,
  )
}

function checkLines(plan: Plan, {theme, width}: PlanLayout): string[] {
  if (plan.checks.length === 0) return []
  const checks = plan.checks.map(check => printable(check, 400)).join('; ')
  return [theme.bold('CHECKS, repeated when you apply the plan'), ...wrap(`${checks}.`, width)]
}

function riskLines(plan: Plan, {theme, width}: PlanLayout): string[] {
  const dead = deadHosts(plan)
  const fence = dead.length === 0 ? [] : marked(theme, 'warn', fenceText(dead), width)
  if (plan.risks.length === 0) return fence
  const codeWidth = Math.max(...plan.risks.map(risk => risk.code.length)) + 2
  const lines = plan.risks.flatMap(risk => {
    const sign = risk.mustAccept ? 'bad' : 'warn'
    const margin = displayWidth(theme.marks[sign]) + 2
    return wrap(printable(risk.text, 600), width - margin - codeWidth).map((line, index) =>
      index === 0
        ? `${mark(theme, sign)}  ${padRight(risk.code, codeWidth)}${line}`
        : ' '.repeat(margin + codeWidth) + line,
    )
  })
  return [theme.bold('RISKS'), ...lines, ...fence]
}
