import type {Hint} from '../../common/hint.js'
import {listNames, printable} from '../../common/text.js'
import type {YesNoUnknown} from '../../rescue/cluster/yes-no-unknown.js'
import type {ApplyOutcome, CopiedEntries, HostState, StopCode} from '../../rescue/apply/progress.js'
import {bringsLeaderBack} from '../../rescue/plan/leader-back.js'
import type {Phase, Plan, Step} from '../../rescue/plan/plan.js'
import {newPlanCommand} from '../../rescue/plan/repeat-choices.js'
import type {CommandText} from './command-text.js'
import {hintLines} from './command-text.js'
import {progressText} from './step.js'
import {
  displayWidth,
  formatDuration,
  labeled,
  padLeft,
  padRight,
  truncate,
  wrap,
  wrapCommand,
} from './text.js'
import {mark} from './theme.js'
import type {MarkName, Theme} from './theme.js'

/** How the progress of a plan is laid out. */
export interface ProgressLayout {
  readonly theme: Theme
  readonly width: number
}

/** How the last screen of a plan is laid out. */
export interface OutcomeLayout extends ProgressLayout {
  readonly commandText: CommandText
}

const NOTE_MAX = 600
const DURATION_WIDTH = 8
const LABEL_WIDTH = 10
const MARK_WIDTH = 3

const names = (hosts: readonly string[]): string => listNames(hosts.map(host => printable(host, 40)))

/** The number of a step on the screen: all its hosts together, as in the plan. */
function counter(plan: Plan, phase: Phase): string {
  const of = String(plan.phases.length)
  return padLeft(`${phase.number}/${of}`, 2 * of.length + 1)
}

/** A text behind its step number and mark, with the duration at the right edge of the first line. */
function progressLine(
  number: string,
  sign: MarkName,
  text: string,
  elapsedMs: number,
  {theme, width}: ProgressLayout,
): string {
  const margin = displayWidth(`${number}  ${theme.marks[sign]} `)
  const room = width - margin - DURATION_WIDTH - 1
  const [first = '', ...rest] = wrap(text, room)
  const duration = padLeft(formatDuration(elapsedMs), DURATION_WIDTH)
  return [
    `${number}  ${mark(theme, sign)} ${padRight(first, room)} ${duration}`,
    ...rest.map(line => ' '.repeat(margin) + line),
  ].join('\n')
}

/** What steps of one phase have done. */
export function doneText(
  plan: Plan,
  {steps, note}: {readonly steps: readonly Step[]; readonly note: string},
): string {
  const isVerified = steps.some(({action}) => action.do === 'await' && action.condition.is === 'verified')
  // What could not be verified is in the note.
  return isVerified ? `verified: ${printable(note, NOTE_MAX)}` : progressText(steps, plan, 'done')
}

/** The line that steps of one phase leave when they are done. */
export function renderStepsDone(
  plan: Plan,
  phase: Phase,
  done: {readonly steps: readonly Step[]; readonly elapsedMs: number; readonly note: string},
  layout: ProgressLayout,
): string {
  return progressLine(counter(plan, phase), 'ok', doneText(plan, done), done.elapsedMs, layout)
}

/** The line of a step that failed on one host. */
export function renderFailed(
  plan: Plan,
  phase: Phase,
  failed: {readonly step: Step; readonly elapsedMs: number; readonly error: string},
  layout: ProgressLayout,
): string {
  const {host} = failed.step
  const error = printable(failed.error, NOTE_MAX)
  const text = host === '' || error.startsWith(`${host}:`) ? error : `${printable(host, 40)}: ${error}`
  return progressLine(counter(plan, phase), 'bad', text, failed.elapsedMs, layout)
}

/** The line that is redrawn: what runs where, for how long, its limit, and what is missing. */
export function renderRunning(
  plan: Plan,
  phase: Phase,
  running: {
    readonly steps: readonly Step[]
    readonly elapsedMs: number
    readonly withinMs: number | undefined
    readonly missing: readonly string[]
    readonly copied?: CopiedProgress | undefined
  },
  {theme, width}: ProgressLayout,
): string {
  const limit = running.withinMs === undefined ? '' : ` of ${formatDuration(running.withinMs)}`
  const missing = running.missing[0] === undefined ? '' : `: ${printable(running.missing[0], NOTE_MAX)}`
  const lead = `${counter(plan, phase)}  ${theme.marks.cut} `
  if (running.copied !== undefined)
    return truncate(lead + copiedText(running.steps, running.copied), width, theme.marks.cut)
  const time = `, ${formatDuration(running.elapsedMs)}${limit}`
  // A long text is cut before the time, which must stay visible.
  const text = truncate(
    progressText(running.steps, plan, 'running'),
    width - displayWidth(lead + time),
    theme.marks.cut,
  )
  return truncate(lead + text + time + missing, width, theme.marks.cut)
}

/** The entries of the leader that a new server had at two times. */
interface CopiedProgress {
  readonly first: CopiedEntries & {readonly atMs: number}
  readonly last: CopiedEntries & {readonly atMs: number}
}

/** `server3 has 71012 of 90263 entries, 5100 per second, 4 s left`. Without a rate yet, only the first part. */
function copiedText(steps: readonly Step[], {first, last}: CopiedProgress): string {
  const who = names(steps.map(({host}) => host))
  const count = `${who} has ${last.applied} of ${last.of} entries`
  const perMs = (last.applied - first.applied) / Math.max(1, last.atMs - first.atMs)
  if (perMs <= 0) return count
  return `${count}, ${Math.round(perMs * 1000)} per second, ${formatDuration((last.of - last.applied) / perMs)} left`
}

/** What to say at once when a step has brought the leader back; undefined for all other steps. */
export function renderLeaderBack(plan: Plan, step: Step, {theme, width}: ProgressLayout): string | undefined {
  if (!bringsLeaderBack(plan, step)) return undefined
  const limits = plan.phases
    .flatMap(phase => phase.steps)
    .flatMap(({action}) =>
      action.do === 'await' && action.condition.is === 'verified' ? [action.withinMs] : [],
    )
  const checks =
    limits.length === 0
      ? ''
      : ` Checks continue, usually for 1 min, at most ${formatDuration(limits.reduce((a, b) => a + b))}.`
  return wrap(`Writes work again.${checks}`, width)
    .map(line => theme.bold(line))
    .join('\n')
}

/** What a stop means for the operator. */
const stopTexts: Readonly<Record<StopCode, string>> = {
  SERVER_NOT_STOPPED:
    'a server that must stay stopped is running. quorate wrote nothing after it detected this',
  STEP_FAILED: 'a step failed',
  CONNECTION_LOST: 'the connection to a host was lost',
  STOPPED_BY_OPERATOR: 'you stopped the plan',
  ROLLBACK_INCOMPLETE: 'the rollback is not complete on every host',
  LOCKED: 'another quorate run has locked these hosts',
  PLAN_STALE: 'the plan is stale: the cluster has changed',
  UNVERIFIED: 'all steps before it are done, but the cluster did not converge in time',
  VERIFY_FAILED: 'all steps before it are done, but the cluster does not match the plan',
}

/** What to do after a stop, each with its command. */
function hintsAfter(plan: Plan, outcome: Extract<ApplyOutcome, {kind: 'stopped'}>): readonly Hint[] {
  const id = plan.rollbackOf ?? plan.id
  const history = {why: 'See everything that was done', run: ['history', id]}
  const resume = ['resume', id]
  const rollback = ['rollback', id]
  if (outcome.asBefore)
    return outcome.code === 'PLAN_STALE'
      ? [{why: 'Make a new plan', run: newPlanCommand(plan)}, history]
      : [{why: 'When the other run has ended, continue', run: resume}, history]
  if (plan.method === 'rollback')
    return [{why: 'Fix the problem, then continue the rollback', run: rollback}, history]
  if (outcome.code === 'UNVERIFIED' || outcome.code === 'VERIFY_FAILED')
    return [
      {why: 'Check again', run: ['verify', id]},
      {why: 'See what is wrong', run: ['doctor']},
      ...(outcome.notDone.length > 1 ? [{why: 'Continue', run: resume}] : []),
      history,
    ]
  return [
    {why: 'Fix the problem, then continue', run: resume},
    ...(outcome.canRollBack ? [{why: 'Or roll back', run: rollback}] : []),
    history,
  ]
}

/** Ranges of step numbers: `1 to 6, 9`. */
function ranges(numbers: readonly number[]): string {
  const parts: string[] = []
  let from = 0
  while (from < numbers.length) {
    let to = from
    while (numbers[to + 1] === (numbers[to] ?? 0) + 1) to++
    const [first, last] = [numbers[from] ?? 0, numbers[to] ?? 0]
    parts.push(first === last ? `${first}` : `${first} to ${last}`)
    from = to + 1
  }
  return parts.length === 0 ? 'nothing' : parts.join(', ')
}

const row = (label: string, text: string, width: number): string[] => labeled(label, text, LABEL_WIDTH, width)

function hostStateLines(left: HostState, width: number): readonly string[] {
  const rows: readonly (readonly [string, readonly string[], string])[] = [
    ['stopped', left.stopped, ''],
    ['blocked', left.blocked, ', until the plan continues'],
    ['written', left.written, ': files of the plan'],
    ['fenced', left.fenced, ': the raft directory is renamed'],
    ['locked', left.locked, ''],
  ]
  return rows.flatMap(([label, hosts, text]) =>
    hosts.length === 0 ? [] : row(label, `${names(hosts)}${text}`, width),
  )
}

/** The last line after a stop: whether the cluster works now. */
const worksText: Readonly<Record<YesNoUnknown, string>> = {
  yes: 'works now: it has a leader that serves requests.',
  no: 'does not work now: it has no leader, and writes fail.',
  unknown: 'may not work now: a server did not say whether it has a leader.',
}

/** The last screen of a plan: done, or stopped with what is done, the state of the hosts, and what to do next. */
export function renderOutcome(plan: Plan, outcome: ApplyOutcome, layout: OutcomeLayout): string {
  const {theme, width, commandText} = layout
  if (outcome.kind === 'finished') return renderFinished(plan, outcome, layout)
  const isDone = (step: Step): boolean => outcome.done.includes(step.id)
  const finished = plan.phases.filter(phase => phase.steps.every(isDone))
  const open = plan.phases.filter(phase => !finished.includes(phase))
  const at = plan.phases.find(phase => phase.steps.some(step => step.id === outcome.at?.id)) ?? open[0]
  const where = at === undefined ? '' : ` at step ${at.number} of ${plan.phases.length}`
  return [
    ...wrap(`STOPPED${where}: ${stopTexts[outcome.code]}.`, width).map(line => theme.bold(line)),
    ...labeled(mark(theme, 'bad'), printable(outcome.why, NOTE_MAX), MARK_WIDTH, width),
    '',
    ...(outcome.asBefore
      ? row('state', 'restored; no files were written', width)
      : [
          ...row('done', ranges(finished.map(phase => phase.number)), width),
          ...row('not done', ranges(open.map(phase => phase.number)), width),
          ...hostStateLines(outcome.left, width),
        ]),
    '',
    ...hintsAfter(plan, outcome).flatMap(hint => hintLines(hint, commandText, width)),
    '',
    ...wrap(`${printable(plan.cluster, 60)} ${worksText[outcome.works]}`, width).map(line =>
      theme.bold(line),
    ),
  ].join('\n')
}

/** What the operator must still do about the servers that a plan counts as dead. Empty if there are none. */
export function deadTasks(plan: Plan): readonly string[] {
  const dead = plan.hosts.filter(host => host.role === 'dead').map(({host}) => host)
  if (dead.length === 0) return []
  const [directories, start] =
    dead.length === 1 ? ['its raft directory', 'it starts'] : ['their raft directories', 'they start']
  return [`Destroy ${names(dead)}, or delete ${directories} before ${start} again.`]
}

/** The same about the servers that it has stopped for good. */
export function excludedTasks(plan: Plan): readonly string[] {
  const excluded = plan.hosts.filter(host => host.role === 'excluded' && !host.rejoins).map(({host}) => host)
  if (excluded.length === 0) return []
  const isDisabled = plan.phases.some(({steps}) => steps.some(({action}) => action.do === 'disable-service'))
  const boot = isDisabled
    ? 'Its service is disabled, so it does not start at boot.'
    : 'A boot does the same, unless you disable the service.'
  return [
    plan.method === 'online'
      ? `${names(excluded)} is stopped. To bring it back, start its service: it joins as a new server, with empty data. ${boot}`
      : `${names(excluded)} ${excluded.length === 1 ? 'stays' : 'stay'} stopped only until the next boot. Disable the service or delete the data before then.`,
  ]
}

/** The risks of a rollback say what it cannot undo. */
function rolledBackText({risks, phases}: Plan, id: string): string {
  if (risks.length > 0) return risks.map(({text}) => printable(text, 600)).join(' ')
  return phases.some(({steps}) => steps.some(({action}) => action.do === 'stop-service'))
    ? `Every host is as it was before plan ${id}.`
    : `The hosts are unlocked. Servers that plan ${id} started keep running.`
}

function renderFinished(
  plan: Plan,
  outcome: Extract<ApplyOutcome, {kind: 'finished'}>,
  {theme, width, commandText}: OutcomeLayout,
): string {
  const id = plan.rollbackOf ?? plan.id
  const took = formatDuration(outcome.elapsedMs)
  const cluster = printable(plan.cluster, 60)
  const heading = (text: string): string[] => wrap(text, width).map(line => theme.bold(line))
  const next = (label: string, run: readonly string[]): string[] => {
    const [first = '', ...rest] = wrapCommand(commandText({run}), width, LABEL_WIDTH)
    return [padRight(label, LABEL_WIDTH) + first.trimStart(), ...rest]
  }
  const history = [...next('Details:', ['history', id]), ...next('Report:', ['report', id])]
  if (outcome.outcome === 'rolled-back')
    return [...heading(`ROLLED BACK in ${took}. ${rolledBackText(plan, id)}`), ...history].join('\n')
  const count = plan.after.servers.filter(server => server.suffrage === 'voter').length
  const size = `${count} ${count === 1 ? 'voter' : 'voters'}`
  const result =
    outcome.outcome === 'verified'
      ? `${cluster} has a leader and ${size}, and is verified.`
      : 'All steps are done.'
  return [
    ...heading(`DONE in ${took}. ${result}`),
    ...[...deadTasks(plan), ...excludedTasks(plan)].flatMap(text =>
      labeled(mark(theme, 'warn'), text, MARK_WIDTH, width),
    ),
    ...next('Next:', ['doctor']),
    ...history,
  ].join('\n')
}
