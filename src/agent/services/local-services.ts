import type {AgentLog} from '../logger.js'
import type {CatalogCheck, CatalogService} from '../state/records.js'
import {NO_CHECK} from '../state/read-records.js'
import {worstOf} from './alias.js'
import {CheckMonitor} from './check-monitor.js'
import {DefinitionError} from './definitions.js'
import type {CheckDefinition, CheckStatus, ServiceDefinition} from './definitions.js'
import type {ProbeResult} from './probes.js'

/** Who registered a service or check. Those of the config files end when they are no longer in the files. */
export type Source = 'config' | 'client'

export interface LocalService {
  readonly service: CatalogService
  readonly source: Source
}

export interface LocalCheck {
  readonly check: CatalogCheck
  readonly source: Source
  /** Undefined for a check without a probe, such as maintenance mode. */
  readonly definition: CheckDefinition | undefined
}

/**
 * What has changed, as `KIND:ID`: a `service` or `check` was added, replaced or removed, a check has another `status` or
 * output, or a client has sent a `report` for a TTL check.
 */
export type LocalChange = `${'service' | 'check' | 'status' | 'report'}:${string}`

export const idOf = (change: LocalChange): string => change.slice(change.indexOf(':') + 1)

/** The ID of the check that stands for maintenance mode of a service. Without a service, that of the node. */
export const maintenanceId = (serviceId: string): string =>
  serviceId === '' ? '_node_maintenance' : `_service_maintenance:${serviceId}`

export interface LocalServicesDeps {
  readonly nodeName: string
  /** Who may register checks that run scripts (`enable_script_checks` and `enable_local_script_checks`). */
  readonly scriptsFrom: readonly Source[]
  readonly log: AgentLog
  /** Reads from this agent's own HTTP API, which reaches the catalog. */
  readonly ask: (target: string) => Promise<unknown>
}

const REAP_MS = 30_000
const MAINTENANCE_REASON = 'but no reason was provided. This is a default message.'

/** The services and checks of this agent, with their current status. */
export class LocalServices {
  readonly #deps: LocalServicesDeps
  readonly #services = new Map<string, LocalService>()
  readonly #checks = new Map<string, LocalCheck>()
  readonly #monitors = new Map<string, CheckMonitor>()
  /** The IDs of the checks of each service; those of the node are under an empty ID. */
  readonly #checksByService = new Map<string, Set<string>>()
  readonly #aliases = new Set<string>()
  readonly #criticalSinceMs = new Map<string, number>()
  readonly #listeners = new Set<(change: LocalChange) => void>()
  readonly #reaper = setInterval(() => this.#reap(), REAP_MS).unref()

  constructor(deps: LocalServicesDeps) {
    this.#deps = deps
  }

  get nodeName(): string {
    return this.#deps.nodeName
  }

  get services(): ReadonlyMap<string, LocalService> {
    return this.#services
  }

  get checks(): ReadonlyMap<string, LocalCheck> {
    return this.#checks
  }

  checksOf(serviceId: string): readonly CatalogCheck[] {
    return [...(this.#checksByService.get(serviceId) ?? [])].flatMap(id => this.#checks.get(id)?.check ?? [])
  }

  /** Calls `listener` when a service or check is added, changed or removed. Returns how to stop that. */
  onChange(listener: (change: LocalChange) => void): () => void {
    this.#listeners.add(listener)
    return () => void this.#listeners.delete(listener)
  }

  /** Adds or replaces a service and its checks. Throws DefinitionError if a check is not allowed, and changes nothing. */
  addService({service, checks}: ServiceDefinition, source: Source, replacesChecks = false): void {
    for (const check of checks) this.#checkAllowed(check, source)
    this.#services.set(service.id, {service, source})
    const kept = new Set([maintenanceId(service.id), ...checks.map(({id}) => id)])
    if (replacesChecks)
      for (const {checkId} of this.checksOf(service.id)) if (!kept.has(checkId)) this.removeCheck(checkId)
    for (const {checkId} of this.checksOf(service.id)) {
      const known = this.#checks.get(checkId)
      const names = {serviceName: service.service, serviceTags: service.tags}
      if (known !== undefined) this.#checks.set(checkId, {...known, check: {...known.check, ...names}})
    }
    for (const check of checks) this.addCheck(check, source)
    this.#changed(`service:${service.id}`)
  }

  /** Removes a service and its checks. False if there is no such service. */
  removeService(id: string): boolean {
    if (!this.#services.delete(id)) return false
    for (const {checkId} of this.checksOf(id)) this.removeCheck(checkId)
    this.#changed(`service:${id}`)
    return true
  }

  /** Adds or replaces a check. One that is replaced keeps its status until the next result. */
  addCheck(definition: CheckDefinition, source: Source): void {
    this.#checkAllowed(definition, source)
    const {id, name, notes, serviceId, status, probe} = definition
    const service = this.#serviceOf(id, serviceId)
    const before = this.#checks.get(id)?.check
    if (before !== undefined && before.serviceId !== serviceId) this.removeCheck(id)
    this.#monitors.get(id)?.stop()
    const check: CatalogCheck = {
      ...NO_CHECK,
      node: this.#deps.nodeName,
      checkId: id,
      name,
      notes,
      serviceId,
      serviceName: service?.service ?? '',
      serviceTags: service?.tags ?? null,
      type: probe.kind,
      status: before?.status ?? status,
      output: before?.output ?? '',
    }
    this.#set({check, source, definition})
    const monitor = new CheckMonitor(
      definition,
      result => this.#report(id, result),
      target => this.#deps.ask(target),
    )
    this.#monitors.set(id, monitor)
    monitor.start()
    if (probe.kind !== 'alias' || probe.node !== '') return void this.#aliases.delete(id)
    this.#aliases.add(id)
    this.#followAliases()
  }

  /** Adds a saved check that this agent cannot run. It is critical, because nobody knows whether its service works. */
  addUnusableCheck(
    {id, name, serviceId}: Pick<CheckDefinition, 'id' | 'name' | 'serviceId'>,
    why: string,
  ): void {
    const service = this.#serviceOf(id, serviceId)
    const check: CatalogCheck = {
      ...NO_CHECK,
      node: this.#deps.nodeName,
      checkId: id,
      name,
      status: 'critical',
      output: why,
      serviceId,
      serviceName: service?.service ?? '',
      serviceTags: service?.tags ?? null,
    }
    this.#set({check, source: 'client', definition: undefined})
    this.#deps.log('error', 'agent', `a saved check stays critical: ${why}`)
  }

  removeCheck(id: string): boolean {
    this.#monitors.get(id)?.stop()
    this.#monitors.delete(id)
    this.#criticalSinceMs.delete(id)
    this.#aliases.delete(id)
    const serviceId = this.#checks.get(id)?.check.serviceId
    if (serviceId === undefined) return false
    this.#checks.delete(id)
    const siblings = this.#checksByService.get(serviceId)
    siblings?.delete(id)
    if (siblings?.size === 0) this.#checksByService.delete(serviceId)
    this.#changed(`check:${id}`)
    return true
  }

  /** A client reports the status of a TTL check. `expiresAtMs` is for a report from before a restart. */
  reportTtl(
    id: string,
    status: CheckStatus,
    output: string,
    expiresAtMs?: number,
  ): 'unknown' | 'no-ttl' | undefined {
    const monitor = this.#monitors.get(id)
    if (monitor === undefined) return 'unknown'
    if (!monitor.clientReports(status, output, (expiresAtMs ?? Infinity) - Date.now())) return 'no-ttl'
    this.#changed(`report:${id}`)
    return undefined
  }

  /** Turns maintenance mode of the node or of a service on or off: a critical check. */
  setMaintenance(serviceId: string, enable: boolean, reason: string): void {
    const id = maintenanceId(serviceId)
    if (!enable) return void this.removeCheck(id)
    const service = this.#serviceOf(id, serviceId)
    const what = service === undefined ? 'node' : 'service'
    const check: CatalogCheck = {
      ...NO_CHECK,
      node: this.#deps.nodeName,
      checkId: id,
      name: service === undefined ? 'Node Maintenance Mode' : 'Service Maintenance Mode',
      notes: reason || `Maintenance mode is enabled for this ${what}, ${MAINTENANCE_REASON}`,
      status: 'critical',
      serviceId,
      serviceName: service?.service ?? '',
      serviceTags: service?.tags ?? null,
      type: 'maintenance',
    }
    this.#set({check, source: 'client', definition: undefined})
  }

  /** Replaces everything that came from config files. What is refused is logged. */
  applyConfig(services: readonly ServiceDefinition[], checks: readonly CheckDefinition[]): void {
    const ids = new Set(services.map(({service}) => service.id))
    const checkIds = new Set([...checks, ...services.flatMap(service => service.checks)].map(({id}) => id))
    for (const [id, {source}] of this.#services)
      if (source === 'config' && !ids.has(id)) this.removeService(id)
    for (const [id, {source}] of this.#checks)
      if (source === 'config' && !checkIds.has(id)) this.removeCheck(id)
    const attempt = (add: () => void): void => {
      try {
        add()
      } catch (error) {
        if (!(error instanceof DefinitionError)) throw error
        this.#deps.log('error', 'agent', error.message)
      }
    }
    for (const {service, checks: own} of services) {
      this.addService({service, checks: []}, 'config')
      for (const check of own) attempt(() => this.addCheck(check, 'config'))
    }
    for (const check of checks) attempt(() => this.addCheck(check, 'config'))
  }

  stop(): void {
    clearInterval(this.#reaper)
    for (const monitor of this.#monitors.values()) monitor.stop()
  }

  /** The service of a new check. Undefined for a check of the node. */
  #serviceOf(checkId: string, serviceId: string): CatalogService | undefined {
    const service = this.#services.get(serviceId)?.service
    if (serviceId !== '' && service === undefined)
      throw new DefinitionError(`check ${checkId}: ServiceID "${serviceId}" does not exist`, 404)
    return service
  }

  #checkAllowed({id, probe}: CheckDefinition, source: Source): void {
    if (probe.kind !== 'script' || this.#deps.scriptsFrom.includes(source)) return
    const settings = source === 'config' ? 'enable_local_script_checks' : 'enable_script_checks'
    throw new DefinitionError(`check ${id} runs a script. To allow that, set ${settings} to true`)
  }

  #report(id: string, {status, output}: ProbeResult): void {
    const known = this.#checks.get(id)
    if (known === undefined || (known.check.status === status && known.check.output === output)) return
    this.#set({...known, check: {...known.check, status, output}}, 'status')
  }

  #set(entry: LocalCheck, kind: 'check' | 'status' = 'check'): void {
    const {checkId, status} = entry.check
    if (status !== 'critical') this.#criticalSinceMs.delete(checkId)
    else if (!this.#criticalSinceMs.has(checkId)) this.#criticalSinceMs.set(checkId, performance.now())
    this.#checks.set(checkId, entry)
    const siblings = this.#checksByService.get(entry.check.serviceId) ?? new Set()
    this.#checksByService.set(entry.check.serviceId, siblings.add(checkId))
    this.#changed(`${kind}:${checkId}`)
  }

  /** Updates the alias checks of services of this agent. */
  #followAliases(): void {
    for (const id of this.#aliases) this.#report(id, worstOf(this.#followedBy(id)))
  }

  /** The checks behind an alias, also through other aliases. Each counts once, because aliases can form a loop. */
  #followedBy(aliasId: string): readonly Pick<CatalogCheck, 'name' | 'status'>[] {
    const followed = []
    const aliases = new Set([aliasId])
    for (const id of aliases) {
      const probe = this.#checks.get(id)?.definition?.probe
      if (probe?.kind !== 'alias') continue
      if (!this.#services.has(probe.service))
        followed.push({name: `Service '${probe.service}' exists`, status: 'critical'})
      for (const check of this.checksOf(probe.service))
        if (this.#aliases.has(check.checkId)) aliases.add(check.checkId)
        else followed.push(check)
    }
    return followed
  }

  /** Removes services that were critical for too long. */
  #reap(): void {
    for (const [id, sinceMs] of [...this.#criticalSinceMs]) {
      const {definition, check} = this.#checks.get(id) ?? {}
      if (definition === undefined || check === undefined || definition.deregisterAfterMs === 0) continue
      if (performance.now() - sinceMs < definition.deregisterAfterMs) continue
      this.#deps.log(
        'info',
        'agent',
        `deregistering a service that was critical for too long: ${check.serviceId}`,
      )
      this.removeService(check.serviceId)
    }
  }

  #changed(change: LocalChange): void {
    for (const listener of this.#listeners) listener(change)
    // No alias depends on the status of another one
    if (change.startsWith('service:') || !this.#aliases.has(idOf(change))) this.#followAliases()
  }
}
