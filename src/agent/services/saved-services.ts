import {existsSync, mkdirSync, readdirSync, readFileSync, renameSync, rmSync, statSync} from 'node:fs'
import {rm, writeFile} from 'node:fs/promises'
import {join} from 'node:path'
import {replaceFile, syncDirectory} from '../../common/io/durable-file.js'
import {sha256Hex} from '../../common/io/sha256.js'
import type {Problem} from '../backend.js'
import type {BodyFields} from '../http/body.js'
import {readFields} from '../http/body.js'
import {checkJson, serviceJson} from '../http/catalog-json.js'
import type {AgentLog} from '../logger.js'
import {
  DefinitionError,
  checkTypeJson,
  isStatus,
  readCheckDefinition,
  readServiceDefinition,
} from './definitions.js'
import type {LocalChange, LocalServices} from './local-services.js'
import {idOf, maintenanceId} from './local-services.js'

const DIRECTORIES = {service: 'services', check: 'checks', report: 'checks/state'}
type Kind = keyof typeof DIRECTORIES
/** Files that are written at the same time. The Raft log needs the other threads of Node. */
const WRITERS = 2

/**
 * Keeps what clients registered and reported over a restart: one file for each service, check and last report, with Consul's
 * names and format (`persistedService`, `persistedCheck` and `persistedCheckState`, consul agent/agent.go).
 */
export class SavedServices {
  readonly #dataDir: string
  readonly #local: LocalServices
  readonly #log: AgentLog
  /** What the next round of writes saves. */
  readonly #changed = new Set<LocalChange>()
  #lastRound: Promise<Problem | undefined> = Promise.resolve(undefined)

  constructor(dataDir: string, local: LocalServices, log: AgentLog) {
    this.#dataDir = dataDir
    this.#local = local
    this.#log = log
  }

  /** Registers what was saved, and saves every change from now on. The config files win over what was saved. */
  restore(): void {
    const local = this.#local
    this.#read('service', saved => {
      const definition = readServiceDefinition(saved.object('Service'), local.nodeName)
      if (local.services.get(definition.service.id)?.source === 'config') return undefined
      if (!local.services.has(definition.service.id)) local.addService(definition, 'client')
      return definition.service.id
    })
    this.#read('check', (saved, path) => this.#restoreCheck(saved, path))
    this.#read('report', saved => {
      const [id, status] = [saved.text('CheckID'), saved.text('Status')]
      if (isStatus(status)) local.reportTtl(id, status, saved.text('Output'), saved.number('Expires') * 1000)
      return local.checks.has(id) ? id : undefined
    })
    local.onChange(change => {
      if (change.startsWith('status:')) return
      if (this.#changed.size === 0) this.#lastRound = this.#lastRound.then(() => this.#write())
      this.#changed.add(change)
      if (change.startsWith('check:') && !local.checks.has(idOf(change)))
        this.#changed.add(`report:${idOf(change)}`)
    })
  }

  /** Resolves when the changes until now are on disk, or with the reason why the last ones are not. */
  settled(): Promise<Problem | undefined> {
    return this.#lastRound
  }

  #restoreCheck(saved: BodyFields, path: string): string | undefined {
    const local = this.#local
    const record = saved.object('Check')
    const [id, serviceId] = [record.text('CheckID'), record.text('ServiceID')]
    if (local.checks.get(id)?.source === 'config' || this.#isGone(serviceId)) return undefined
    if (local.checks.has(id)) return id
    if (id === maintenanceId(serviceId)) {
      local.setMaintenance(serviceId, true, record.text('Notes'))
      return id
    }
    const known = {id, name: record.text('Name'), serviceId}
    try {
      const check = readCheckDefinition(saved.object('ChkType'), known)
      // The service may have failed while the agent was stopped
      local.addCheck({...check, status: 'critical'}, 'client')
      if (check.probe.kind === 'ttl')
        local.reportTtl(id, check.status, '', statSync(path).mtimeMs + check.probe.ttlMs)
    } catch (error) {
      if (!(error instanceof DefinitionError)) throw error
      local.addUnusableCheck(known, error.message)
    }
    return id
  }

  /** A service whose file this agent cannot use is not gone. */
  #isGone(serviceId: string): boolean {
    if (serviceId === '' || this.#local.services.has(serviceId)) return false
    return !existsSync(join(this.#directory('service'), sha256Hex(serviceId)))
  }

  /** Reads all files of a kind. `add` returns the ID of what a file contains, or undefined to delete the file. */
  #read(kind: Kind, add: (saved: BodyFields, path: string) => string | undefined): void {
    const directory = this.#directory(kind)
    mkdirSync(directory, {recursive: true, mode: 0o755})
    for (const entry of readdirSync(directory, {withFileTypes: true})) {
      const path = join(directory, entry.name)
      if (entry.name.endsWith('.tmp')) rmSync(path, {force: true})
      if (!entry.isFile() || !existsSync(path)) continue
      try {
        const id = add(readFields(JSON.parse(readFileSync(path, 'utf8')) as unknown), path)
        if (id === undefined) rmSync(path)
        // Old versions of Consul use another hash. Under that name the file would never be deleted.
        else if (sha256Hex(id) !== entry.name) renameSync(path, join(directory, sha256Hex(id)))
      } catch (error) {
        if (!(error instanceof DefinitionError) && !(error instanceof SyntaxError)) throw error
        this.#log('error', 'agent', `ignoring ${path}: ${error.message}`)
      }
    }
  }

  #directory(kind: Kind): string {
    return join(this.#dataDir, DIRECTORIES[kind])
  }

  async #write(): Promise<Problem | undefined> {
    const changes = [...this.#changed]
    this.#changed.clear()
    let failure: Problem | undefined
    const failed = (what: string) => (error: unknown) => {
      failure = {problem: `failed to save ${what}: ${String(error)}`}
      this.#log('error', 'agent', failure.problem)
    }
    const left = changes.values()
    const writer = async (): Promise<void> => {
      for (const change of left) await this.#save(change).catch(failed(change))
    }
    await Promise.all(Array.from({length: WRITERS}, writer))
    for (const kind of new Set(changes.map(kindOf)))
      if (kind !== 'report') await syncDirectory(this.#directory(kind)).catch(failed(DIRECTORIES[kind]))
    return failure
  }

  async #save(change: LocalChange): Promise<void> {
    const [kind, id] = [kindOf(change), idOf(change)]
    const path = join(this.#directory(kind), sha256Hex(id))
    const content = CONTENTS[kind](this.#local, id)
    if (content === undefined) return rm(path, {force: true})
    // Reports are many, and the next one replaces one that a power failure has lost
    if (kind === 'report') return writeFile(path, JSON.stringify(content), {mode: 0o600})
    return replaceFile(path, JSON.stringify(content))
  }
}

const kindOf = (change: LocalChange): Kind => change.slice(0, change.indexOf(':')) as Kind

/** What each kind of file contains. Undefined if there must be no file. */
const CONTENTS: Readonly<Record<Kind, (local: LocalServices, id: string) => object | undefined>> = {
  service: ({services}, id) => {
    const known = services.get(id)
    if (known?.source !== 'client') return undefined
    return {Token: '', Service: serviceJson(known.service), Source: 'remote'}
  },
  check: ({checks}, id) => {
    const known = checks.get(id)
    if (known?.source !== 'client') return undefined
    const {check, definition} = known
    const ChkType = definition === undefined ? null : checkTypeJson(definition)
    return {Check: checkJson(check), ChkType, Token: '', Source: 'remote'}
  },
  report: ({checks}, id) => {
    const {check, definition} = checks.get(id) ?? {}
    if (check === undefined || definition?.probe.kind !== 'ttl') return undefined
    const Expires = Math.floor((Date.now() + definition.probe.ttlMs) / 1000)
    return {CheckID: id, Output: check.output, Status: check.status, Expires}
  },
}
