// What the commands that run plans share: the plan's screen, questions, progress on stderr, Ctrl-C, and the last screen.
import {ERRORS} from '../common/errors.js'
import {EXIT} from '../common/exit-codes.js'
import type {ExitName} from '../common/exit-codes.js'
import {obtainConsent} from '../rescue/apply/consent.js'
import type {ConsentRecord} from '../rescue/apply/consent.js'
import {withDetails} from '../rescue/apply/prompt.js'
import type {ApplyOptions} from '../rescue/apply/plan-fleet.js'
import type {ApplyOutcome} from '../rescue/apply/progress.js'
import type {Fleet} from '../rescue/fleet/fleet.js'
import {checkConsent} from '../rescue/plan/consent.js'
import type {GivenConsent} from '../rescue/plan/consent.js'
import type {SaferOption, Plan} from '../rescue/plan/plan.js'
import {apply, checkExpiry, checkNotStarted} from '../rescue/use-cases/apply.js'
import {makePlan} from '../rescue/use-cases/make-plan.js'
import type {Planner, PlanningResult} from '../rescue/use-cases/make-plan.js'
import {resume} from '../rescue/use-cases/resume.js'
import type {ResumeResult} from '../rescue/use-cases/resume.js'
import {LiveProgress} from './live-progress.js'
import {hostActionsMaker} from './open.js'
import type {PlanFlagValues} from './plan-flags.js'
import type {Terminal} from './terminal.js'
import {themeOf} from './theme.js'
import type {CommandText} from './views/command-text.js'
import {nothingText, renderPlan, renderPlanSummary} from './views/plan.js'
import {renderOutcome} from './views/progress.js'
import type {Theme} from './views/theme.js'

/** A plan that was run, and how the command ends. */
export interface PlanRun extends ResumeResult {
  readonly exit: ExitName
  readonly screen: (theme: Theme) => string
}

/** What a plan runner needs of its command. */
interface RunnerOptions {
  readonly fleet: Fleet
  readonly flags: PlanFlagValues
  readonly terminal: Terminal
  readonly json: boolean
  /** The version of quorate. */
  readonly version: string
  readonly commandText: CommandText
  readonly print: (text: string) => void
}

/** Shows, confirms and runs plans on the hosts of one fleet. */
export class PlanRunner {
  readonly #options: RunnerOptions

  constructor(options: RunnerOptions) {
    this.#options = options
  }

  get fleet(): Fleet {
    return this.#options.fleet
  }

  get terminal(): Terminal {
    return this.#options.terminal
  }

  /** Observes the cluster and makes a plan. `note` is told while quorate waits. */
  async makePlan(planner: Planner, note: (text: string) => void): Promise<PlanningResult> {
    return makePlan(this.fleet, planner, seconds =>
      note(`Observing for another ${seconds} s, because servers keep reporting a lost leader.`),
    )
  }

  /**
   * Saves a new plan, so that it is not lost if the operator cancels. Then applies it like any saved plan. `accepted` are the
   * risks that the operator has already accepted by other answers.
   */
  async applyNew(
    plan: Plan,
    saferOptions: readonly SaferOption[],
    accepted: readonly string[] = [],
  ): Promise<PlanRun> {
    await this.fleet.deps.journal.savePlan(plan)
    return this.apply(plan, plan.id, {saferOptions, accepted})
  }

  /** Prints the whole plan. */
  async print(plan: Plan, saferOptions: readonly SaferOption[]): Promise<void> {
    const {terminal, commandText, print} = this.#options
    print(
      renderPlan(plan, saferOptions, {theme: await themeOf(terminal), width: terminal.width, commandText}),
    )
  }

  /** Prints what the operator must know before the question. Without a terminal, or with `--details`, that is all of it. */
  async #printBeforeQuestion(
    plan: Plan,
    saferOptions: readonly SaferOption[],
    accepted: readonly string[] = [],
  ): Promise<void> {
    const {terminal, commandText, flags, print} = this.#options
    if (flags.details || !terminal.canAsk || !terminal.interactiveOut) return this.print(plan, saferOptions)
    const layout = {theme: await themeOf(terminal), width: terminal.width, commandText}
    const isAsked = !checkConsent(plan, this.#given(accepted)).given
    print(renderPlanSummary(plan, saferOptions, {...layout, isAsked}))
  }

  /** Shows a new plan, asks for consent and applies it. `name` finds the plan again: its ID or its file. */
  async apply(
    plan: Plan,
    name: string,
    {
      saferOptions = [],
      accepted = [],
    }: {saferOptions?: readonly SaferOption[]; accepted?: readonly string[]} = {},
  ): Promise<PlanRun> {
    const {fleet} = this.#options
    await checkNotStarted(fleet, plan)
    checkExpiry(plan, fleet.deps.collect.clock.nowMs())
    await this.#printBeforeQuestion(plan, saferOptions, accepted)
    const later = {why: 'To apply the plan before it expires', run: ['apply', name]}
    const consent = await this.#confirm(plan, later, accepted)
    const outcome = await this.#run(plan, async options => apply(fleet, plan, {...options, consent}))
    return this.#end({plan, outcome})
  }

  /** Continues a plan that stopped, or rolls it back. */
  async resume(plan: Plan, {rollback}: {readonly rollback: boolean}): Promise<PlanRun> {
    const later = rollback
      ? {why: 'To roll back later', run: ['rollback', plan.id]}
      : {why: 'To continue later', run: ['resume', plan.id]}
    const resumed = await this.#run(plan, async (options, live) => {
      const consent = async (asked: Plan): Promise<ConsentRecord> => {
        live.follow(asked)
        if (rollback) await this.#printBeforeQuestion(asked, [])
        return this.#confirm(asked, later)
      }
      return resume(this.fleet, plan.id, {...options, rollback, consent})
    })
    return this.#end(resumed)
  }

  /** What the flags agree to, and the risks that the operator has accepted by other answers. */
  #given(accepted: readonly string[]): GivenConsent {
    const {flags} = this.#options
    return {yes: flags.yes, name: flags.confirm, accepted: [...(flags.accept ?? []), ...accepted]}
  }

  async #confirm(
    plan: Plan,
    later: {readonly why: string; readonly run: readonly string[]},
    accepted: readonly string[] = [],
  ): Promise<ConsentRecord> {
    const {fleet} = this.#options
    const given = this.#given(accepted)
    const prompt = withDetails(fleet.deps.prompt, async () => this.print(plan, []))
    return obtainConsent(prompt, plan, {given, later})
  }

  /**
   * Runs `work` and shows its progress on stderr. The first Ctrl-C stops it after the current steps. The second ends the
   * process at once: the journal already names the unfinished steps. If the terminal disappears, the plan goes on without it:
   * its servers are stopped, and nobody is there to resume it (S27).
   */
  async #run<T>(plan: Plan, work: (options: ApplyOptions, live: LiveProgress) => Promise<T>): Promise<T> {
    const {flags, fleet, json, terminal, version} = this.#options
    const live = new LiveProgress(plan, {
      stream: process.stderr,
      style: flags.progress ?? (json ? 'silent' : terminal.canRedraw ? 'live' : 'lines'),
      theme: await themeOf(terminal),
      width: terminal.width,
    })
    let stopRequested = false
    const onInterrupt = (): void => {
      if (stopRequested) process.exit(EXIT.interrupted)
      stopRequested = true
      live.end()
      process.stderr.write(
        'Finishing the current steps, then stopping. Press Ctrl-C again to quit now.\n' +
          'The journal records the unfinished steps.\n',
      )
    }
    const onHangup = (): void => undefined
    // Without a listener, the first write to a terminal that is gone would end the process.
    process.stderr.on('error', onHangup)
    process.on('SIGHUP', onHangup)
    process.on('SIGINT', onInterrupt)
    process.on('SIGTERM', onInterrupt)
    try {
      return await work(
        {
          progress: live.show,
          stopRequested: () => stopRequested,
          makeActions: await hostActionsMaker(fleet.target),
          times: {reconcileMs: flags.reconcile * 1000},
          version,
        },
        live,
      )
    } finally {
      live.end()
      process.off('SIGINT', onInterrupt)
      process.off('SIGTERM', onInterrupt)
    }
  }

  #end({plan, outcome}: ResumeResult): PlanRun {
    const {terminal, commandText} = this.#options
    if (outcome.kind === 'nothing-to-do')
      return {plan, outcome, exit: 'ok', screen: () => nothingText(outcome.why)}
    const screen = (theme: Theme): string =>
      renderOutcome(plan, outcome, {theme, width: terminal.width, commandText})
    return {plan, outcome, exit: exitOf(outcome), screen}
  }
}

/** The exit status that an outcome ends the command with. */
function exitOf(outcome: ApplyOutcome): ExitName {
  return outcome.kind === 'finished' ? 'ok' : ERRORS[outcome.code].exit
}
