import {askAboutNode} from './alias.js'
import type {CheckDefinition, CheckStatus} from './definitions.js'
import {limited, runProbe} from './probes.js'
import type {ProbeResult} from './probes.js'

/** Runs one check until it is stopped. Runs of the same check never overlap, and a slow check delays no other one. */
export class CheckMonitor {
  readonly #check: CheckDefinition
  readonly #report: (result: ProbeResult) => void
  readonly #askCatalog: (target: string) => Promise<unknown>
  /** Ends the current run. */
  #abort: AbortController | undefined
  #timer: NodeJS.Timeout | undefined
  // The first result counts at once, because the initial status is only a guess
  #passes = Infinity
  #failures = Infinity
  #lastOutput = ''

  constructor(
    check: CheckDefinition,
    report: (result: ProbeResult) => void,
    askCatalog: (target: string) => Promise<unknown>,
  ) {
    this.#check = check
    this.#report = report
    this.#askCatalog = askCatalog
  }

  start(): void {
    const {probe, intervalMs} = this.#check
    if (probe.kind === 'ttl') this.#waitForReport(probe.ttlMs)
    // Checks that start together shall not run together
    else if (probe.kind !== 'alias' || probe.node !== '')
      this.#timer = setTimeout(() => void this.#run(), Math.random() * intervalMs)
  }

  stop(): void {
    clearTimeout(this.#timer)
    this.#abort?.abort()
  }

  /** A client reports the status of a TTL check. It is valid for at most `leftMs`. False if this is not a TTL check. */
  clientReports(status: CheckStatus, output: string, leftMs: number): boolean {
    const {probe} = this.#check
    if (probe.kind !== 'ttl') return false
    this.#lastOutput = limited(output)
    this.#report({status, output: this.#lastOutput})
    this.#waitForReport(Math.min(probe.ttlMs, leftMs))
    return true
  }

  #waitForReport(ttlMs: number): void {
    clearTimeout(this.#timer)
    if (ttlMs > 0) this.#timer = setTimeout(() => this.#expire(), ttlMs)
    else this.#expire()
  }

  #expire(): void {
    const last = this.#lastOutput === '' ? '' : ` (last output before timeout follows): ${this.#lastOutput}`
    this.#report({status: 'critical', output: `TTL expired${last}`})
  }

  async #run(): Promise<void> {
    const {probe, timeoutMs, intervalMs} = this.#check
    if (probe.kind === 'ttl') return
    const {signal} = (this.#abort = new AbortController())
    const result =
      probe.kind === 'alias'
        ? await askAboutNode(probe, this.#askCatalog)
        : await runProbe(probe, timeoutMs, signal)
    if (signal.aborted) return
    this.#count(result)
    this.#timer = setTimeout(() => void this.#run(), intervalMs)
  }

  /** The status changes only after enough equal results. */
  #count(result: ProbeResult): void {
    const {successBeforePassing, failuresBeforeWarning, failuresBeforeCritical} = this.#check
    const failed = result.status === 'critical'
    this.#passes = failed ? 0 : this.#passes + 1
    this.#failures = failed ? this.#failures + 1 : 0
    if (failed ? this.#failures >= failuresBeforeCritical : this.#passes >= successBeforePassing)
      this.#report(result)
    else if (failed && this.#failures >= failuresBeforeWarning) this.#report({...result, status: 'warning'})
  }
}
