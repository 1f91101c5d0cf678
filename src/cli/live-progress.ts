import type {ApplyEvent, CopiedEntries} from '../rescue/apply/progress.js'
import type {Phase, Plan, Step} from '../rescue/plan/plan.js'
import {StatusLine} from './status-line.js'
import type {StatusStream} from './status-line.js'
import {renderStepsDone, renderFailed, renderLeaderBack, renderRunning} from './views/progress.js'
import type {Theme} from './views/theme.js'

/** How progress is shown: text lines, events as JSON lines, or not at all. `live` adds a line that is redrawn. */
export type ProgressStyle = 'live' | 'lines' | 'json' | 'silent'

const REDRAW_MS = 100

/** A phase that has begun, with the steps that this run still has to do. */
interface OpenPhase {
  readonly phase: Phase
  readonly sinceMs: number
  readonly left: Set<string>
  /** Done steps that no line tells yet. */
  done: Step[]
  hasFailed: boolean
}

interface RunningStep {
  readonly step: Step
  readonly sinceMs: number
  readonly withinMs: number | undefined
  missing: readonly string[]
  /** The copied entries when they were first and last reported. */
  copied?: {readonly first: CopiedAt; readonly last: CopiedAt}
}

type CopiedAt = CopiedEntries & {readonly atMs: number}

/**
 * Shows the progress of a plan: one line for each phase when all its hosts are done. If a host fails, that host gets a line
 * of its own. With `live`, the last line shows what runs now and is redrawn ten times a second.
 */
export class LiveProgress {
  #plan: Plan
  readonly #stream: StatusStream
  readonly #layout: {readonly theme: Theme; readonly width: number}
  readonly #style: ProgressStyle
  readonly #status: StatusLine
  readonly #phases = new Map<number, OpenPhase>()
  readonly #running = new Map<string, RunningStep>()
  #timer: NodeJS.Timeout | undefined

  constructor(
    plan: Plan,
    options: {
      readonly stream: StatusStream
      readonly style: ProgressStyle
      readonly theme: Theme
      readonly width: number
    },
  ) {
    this.#plan = plan
    this.#stream = options.stream
    this.#style = options.style
    this.#layout = {theme: options.theme, width: options.width}
    this.#status = new StatusLine(options.stream, options.theme.marks.cut)
  }

  /** Shows the steps of another plan from now on. A rollback is planned only after its run has begun. */
  follow(plan: Plan): void {
    this.#plan = plan
  }

  /** Takes an event of the plan that is applied. */
  readonly show = (event: ApplyEvent): void => {
    if (this.#style === 'silent') return
    if (this.#style === 'json') this.#stream.write(`${JSON.stringify(eventJson(event))}\n`)
    else this.#showLines(event)
  }

  /** Removes the running line. Call it before anything else is written to the terminal. */
  end(): void {
    if (this.#timer !== undefined) clearInterval(this.#timer)
    this.#timer = undefined
    this.#status.clear()
  }

  #showLines(event: ApplyEvent): void {
    if (event.type === 'phase') {
      const phase = this.#plan.phases.find(({number}) => number === event.number)
      if (phase === undefined) return
      const left = new Set(event.steps)
      this.#phases.set(phase.number, {phase, sinceMs: event.atMs, left, done: [], hasFailed: false})
      return
    }
    const {step} = event
    if (event.type === 'begin')
      this.#running.set(step.id, {step, sinceMs: event.atMs, withinMs: event.withinMs, missing: []})
    else if (event.type === 'waiting') {
      const running = this.#running.get(step.id)
      if (running !== undefined) {
        running.missing = event.missing
        if (event.copied !== undefined) {
          const last = {...event.copied, atMs: event.atMs}
          running.copied = {first: running.copied?.first ?? last, last}
        }
      }
    } else {
      this.#running.delete(step.id)
      this.#stepEnded(event)
    }
    this.#redraw()
  }

  #stepEnded(event: Extract<ApplyEvent, {type: 'done' | 'failed'}>): void {
    const open = this.#phaseOf(event.step)
    if (open === undefined) return
    open.left.delete(event.step.id)
    if (event.type === 'failed') {
      open.hasFailed = true
      this.#printDone(open, event.atMs, '')
      this.#print(renderFailed(this.#plan, open.phase, event, this.#layout))
      return
    }
    open.done.push(event.step)
    const leaderBack = renderLeaderBack(this.#plan, event.step, this.#layout)
    if (leaderBack !== undefined) this.#print(leaderBack)
    if (open.left.size === 0 || open.hasFailed) this.#printDone(open, event.atMs, event.note)
  }

  #printDone(open: OpenPhase, atMs: number, note: string): void {
    if (open.done.length === 0) return
    const done = {steps: open.done, elapsedMs: atMs - open.sinceMs, note}
    this.#print(renderStepsDone(this.#plan, open.phase, done, this.#layout))
    open.done = []
  }

  #phaseOf(step: Step): OpenPhase | undefined {
    return [...this.#phases.values()].find(({phase}) => phase.steps.some(({id}) => id === step.id))
  }

  #redraw(): void {
    if (this.#style !== 'live') return
    this.#timer ??= setInterval(() => this.#draw(), REDRAW_MS)
    this.#timer.unref()
  }

  /** Shows the oldest running step, together with the same step on other hosts. */
  #draw(): void {
    const [oldest] = this.#running.values()
    const open = oldest === undefined ? undefined : this.#phaseOf(oldest.step)
    if (oldest === undefined || open === undefined) return this.#status.clear()
    const kindOf = ({action}: Step): string => (action.do === 'await' ? action.condition.is : action.do)
    const running = [...this.#running.values()].filter(
      ({step}) => open.phase.steps.includes(step) && kindOf(step) === kindOf(oldest.step),
    )
    const shown = {
      steps: running.map(({step}) => step),
      elapsedMs: Date.now() - oldest.sinceMs,
      withinMs: oldest.withinMs,
      missing: running.flatMap(({missing}) => missing),
      copied: oldest.copied,
    }
    this.#status.show(renderRunning(this.#plan, open.phase, shown, this.#layout))
  }

  #print(lines: string): void {
    this.#status.clear()
    this.#stream.write(`${lines}\n`)
  }
}

/** An event as a line of JSON, with the ID, host and action of its step instead of the whole step. */
function eventJson(event: ApplyEvent): unknown {
  if (event.type === 'phase') return event
  const {step, ...rest} = event
  return {...rest, step: step.id, host: step.host, do: step.action.do}
}
