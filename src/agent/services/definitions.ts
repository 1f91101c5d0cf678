import {isIP} from 'node:net'
import {parseGoDuration} from '../../formats/go-duration.js'
import type {BodyFields} from '../http/body.js'
import {readFields} from '../http/body.js'
import type {CatalogService} from '../state/records.js'
import {NO_SERVICE} from '../state/read-records.js'

/** What a check does. `ttl` checks do nothing: a client must report in time. Durations are in milliseconds. */
export type Probe =
  | {readonly kind: 'ttl'; readonly ttlMs: number}
  | {readonly kind: 'script'; readonly args: readonly string[]}
  | {
      readonly kind: 'http'
      readonly url: string
      readonly method: string
      readonly headers: Readonly<Record<string, readonly string[]>>
      readonly body: string
      readonly disableRedirects?: boolean
      readonly serverName?: string
      readonly skipVerify: boolean
    }
  | {readonly kind: 'tcp'; readonly address: string}
  | {readonly kind: 'grpc'; readonly target: string; readonly useTls: boolean; readonly skipVerify: boolean}
  | AliasProbe

/** Has the status of another service, named by its ID, or of a node. */
export interface AliasProbe {
  readonly kind: 'alias'
  readonly service: string
  /** Empty for a service of this agent. */
  readonly node: string
}

export type CheckStatus = 'passing' | 'warning' | 'critical'

/** A check as a config file or a client defines it (`structs.CheckDefinition`, consul agent/structs). */
export interface CheckDefinition {
  readonly id: string
  readonly name: string
  readonly notes: string
  /** Empty for a check of the node. */
  readonly serviceId: string
  /** The status until the first result. */
  readonly status: CheckStatus
  readonly probe: Probe
  readonly intervalMs: number
  readonly timeoutMs: number
  readonly successBeforePassing: number
  readonly failuresBeforeWarning: number
  readonly failuresBeforeCritical: number
  /** Deregister the service if the check is critical for so long. 0: never. */
  readonly deregisterAfterMs: number
}

export interface ServiceDefinition {
  readonly service: CatalogService
  readonly checks: readonly CheckDefinition[]
}

/** A definition that cannot be used. The message says what is wrong. */
export class DefinitionError extends Error {
  /** The HTTP status with which Consul refuses it. */
  readonly status: number

  constructor(message: string, status = 400) {
    super(message)
    this.status = status
  }
}

/** A TTL check of Consul has no timeout; the others have this one unless they name another. */
const TIMEOUT_MS = {script: 30_000, http: 10_000, tcp: 10_000, grpc: 10_000}
const DEREGISTER_AFTER_MS_MIN = 60_000
/** How often the catalog is asked about another node. */
const ALIAS_NODE_MS = 5000
/** About 25 days. A longer timer of Node would fire at once. */
const DURATION_MS_MAX = 2 ** 31 - 1

/** The same fields, but a value of the wrong type throws instead of counting as missing. */
export function strict(fields: BodyFields): BodyFields {
  const checked =
    <T>(read: (name: string) => T, type: string) =>
    (name: string): T => {
      const value = read(name)
      const given = fields.value(name) ?? value
      if (given !== value && JSON.stringify(value) !== JSON.stringify(given))
        throw new DefinitionError(`${name} must be ${type}`)
      return value
    }
  return {
    ...fields,
    text: checked(name => fields.text(name), 'a string'),
    number: checked(name => fields.number(name), 'a whole number'),
    boolean: checked(name => fields.boolean(name), 'true or false'),
    list: checked(name => fields.list(name), 'a list'),
    texts: checked(name => fields.texts(name), 'a list of strings'),
    map: checked(name => fields.map(name), 'a map of strings'),
    object: name => strict(fields.object(name)),
  }
}

/** Reads a service with its checks. Names may be written as in config files or as in the HTTP API. */
export function readServiceDefinition(json: BodyFields, node: string): ServiceDefinition {
  const fields = strict(json)
  // Consul saves the name as `Service`
  const name = fields.text('Name') || fields.text('Service')
  if (name === '') throw new DefinitionError('Missing service name')
  const connect = fields.object('Connect')
  if (fields.text('Kind') !== '' || connect.boolean('Native') || connect.has('SidecarService'))
    throw new DefinitionError(`service ${name}: this agent does not support Connect`)
  const id = fields.text('ID') || name
  const port = fields.number('Port')
  if (port < 0 || port > 65_535) throw new DefinitionError(`service ${name}: port ${port} is not a port`)
  const given = fields.object('Weights')
  const weight = (status: string): number => (given.has(status) ? given.number(status) : 1)
  const weights = {passing: weight('Passing'), warning: weight('Warning')}
  if (!areWeights(weights))
    throw new DefinitionError(
      `service ${name}: Weights.Passing must be from 1 to 65535, and Weights.Warning from 0 to 65535`,
    )
  const address = fields.text('Address')
  if (['0.0.0.0', '::', '[::]'].includes(address))
    throw new DefinitionError(`Invalid service address: nobody can connect to ${name} at ${address}`)
  const service: CatalogService = {
    ...NO_SERVICE,
    node,
    id,
    service: name,
    tags: fields.texts('Tags') ?? [],
    address,
    taggedAddresses: withOwnAddress(readServiceAddresses(fields), address, port),
    meta: fields.map('Meta') ?? {},
    port,
    weights,
    enableTagOverride: fields.boolean('EnableTagOverride'),
  }
  const checks = [...several(fields.value('Check')), ...several(fields.value('Checks'))]
    .map(readFields)
    // Some clients send an empty check if they mean none
    .filter(check => check.names().some(field => Boolean(check.value(field))))
  return {
    service,
    checks: checks.map((check, at) =>
      readCheckDefinition(check, {
        id: `service:${id}${checks.length > 1 ? `:${at + 1}` : ''}`,
        name: `Service '${name}' check`,
        serviceId: id,
      }),
    ),
  }
}

/** Whether DNS can use these weights. An instance without failed checks has at least 1. */
export const areWeights = ({passing, warning}: CatalogService['weights']): boolean =>
  passing >= 1 && passing <= 65_535 && warning >= 0 && warning <= 65_535

type ServiceAddresses = CatalogService['taggedAddresses']

/** The addresses of a service by tag, such as `lan` and `wan`. Null if there are none. */
export function readServiceAddresses(fields: BodyFields): ServiceAddresses {
  const tagged = fields.object('TaggedAddresses')
  const addresses = tagged.names().map(name => {
    const at = tagged.object(name)
    return [name, {address: at.text('Address'), port: at.number('Port')}] as const
  })
  return addresses.length === 0 ? null : Object.fromEntries(addresses)
}

/** An IP address of a service is also its address in the LAN and WAN, unless it has others there. */
function withOwnAddress(tagged: ServiceAddresses, address: string, port: number): ServiceAddresses {
  const family = isIP(address)
  if (family === 0) return tagged
  const own = {address, port}
  return {[`lan_ipv${family}`]: own, [`wan_ipv${family}`]: own, ...tagged}
}

/** One value or a list of values. */
export const several = (value: unknown): readonly unknown[] =>
  value === undefined || value === null ? [] : Array.isArray(value) ? (value as unknown[]) : [value]

/** Reads a check. `known` has what follows from its service. */
export function readCheckDefinition(
  json: BodyFields,
  known?: Pick<CheckDefinition, 'id' | 'name' | 'serviceId'>,
): CheckDefinition {
  const fields = strict(json)
  const name = fields.text('Name') || (known?.name ?? fields.text('ID'))
  const id = fields.text('CheckID') || fields.text('ID') || (known?.id ?? name)
  if (name === '' || id === '') throw new DefinitionError('Missing check name')
  const fail = (why: string): never => {
    throw new DefinitionError(`check ${id}: ${why}`)
  }
  const duration = (field: string): number => {
    const value = fields.value(field)
    if (value === undefined || value === '') return 0
    // In JSON, a number is in nanoseconds
    const ms =
      typeof value === 'string' ? parseGoDuration(value) : typeof value === 'number' ? value / 1e6 : undefined
    return ms !== undefined && ms >= 0
      ? Math.min(ms, DURATION_MS_MAX)
      : fail(`${field} must be a duration such as "10s"`)
  }
  const probe = readProbe(fields, duration, fail)
  if (probe.kind !== 'ttl' && duration('TTL') > 0) fail('it cannot also have a TTL')
  const intervalMs = probe.kind === 'alias' ? ALIAS_NODE_MS : duration('Interval')
  if (probe.kind !== 'ttl' && intervalMs < 1) fail('it needs an interval, such as "10s"')
  const status = fields.text('Status') || 'critical'
  if (!isStatus(status)) return fail('Status must be passing, warning or critical')
  const after = duration('DeregisterCriticalServiceAfter')
  return {
    id,
    name,
    notes: fields.text('Notes'),
    serviceId: known?.serviceId ?? fields.text('ServiceID'),
    status,
    probe,
    intervalMs,
    timeoutMs: duration('Timeout') || (TIMEOUT_MS[probe.kind as keyof typeof TIMEOUT_MS] ?? 0),
    successBeforePassing: fields.number('SuccessBeforePassing'),
    failuresBeforeWarning: fields.number('FailuresBeforeWarning') || fields.number('FailuresBeforeCritical'),
    failuresBeforeCritical: fields.number('FailuresBeforeCritical'),
    deregisterAfterMs: after === 0 ? 0 : Math.max(after, DEREGISTER_AFTER_MS_MIN),
  }
}

export const isStatus = (text: string): text is CheckStatus =>
  text === 'passing' || text === 'warning' || text === 'critical'

const UNSUPPORTED = ['H2PING', 'UDP', 'DockerContainerID', 'OSService']

function readProbe(
  fields: BodyFields,
  duration: (field: string) => number,
  fail: (why: string) => never,
): Probe {
  const unsupported = UNSUPPORTED.find(field => fields.text(field) !== '')
  if (unsupported !== undefined)
    fail(`this agent does not support ${unsupported} checks; use args, http or tcp`)
  if (fields.boolean('TCPUseTLS')) fail('this agent does not support TLS for TCP checks')
  const script = fields.text('Script')
  const args = fields.texts('Args') ?? fields.texts('ScriptArgs') ?? []
  if (args.length > 0) return {kind: 'script', args}
  if (script !== '') return {kind: 'script', args: ['/bin/sh', '-c', script]}
  const url = fields.text('HTTP').replace(/^(https?:\/\/):(?=\d+(?:\/|$))/, '$1localhost:')
  if (url !== '') {
    if (!/^https?:\/\//.test(url) || !URL.canParse(url)) fail(`${url} is not an HTTP URL`)
    const headers = fields.object('Header')
    return {
      kind: 'http',
      url,
      method: fields.text('Method') || 'GET',
      headers: Object.fromEntries(headers.names().map(name => [name, headers.texts(name) ?? []])),
      body: fields.text('Body'),
      disableRedirects: fields.boolean('DisableRedirects'),
      serverName: fields.text('TLSServerName'),
      skipVerify: fields.boolean('TLSSkipVerify'),
    }
  }
  const address = fields.text('TCP')
  if (address !== '') return {kind: 'tcp', address}
  const target = fields.text('GRPC')
  if (target !== '')
    return {
      kind: 'grpc',
      target,
      useTls: fields.boolean('GRPCUseTLS'),
      skipVerify: fields.boolean('TLSSkipVerify'),
    }
  const [node, service] = [fields.text('AliasNode'), fields.text('AliasService')]
  if (node !== '' || service !== '') return {kind: 'alias', node, service}
  const ttlMs = duration('TTL')
  return ttlMs > 0
    ? {kind: 'ttl', ttlMs}
    : fail('it needs args, http, tcp, grpc, ttl, alias_service or alias_node')
}

/** A check as Consul saves it in its data directory (`structs.CheckType`). Durations are in nanoseconds. */
export function checkTypeJson(check: CheckDefinition): Readonly<Record<string, unknown>> {
  const {probe} = check
  const ns = (ms: number): number => Math.round(ms * 1e6)
  return {
    CheckID: check.id,
    Name: check.name,
    Status: check.status,
    Notes: check.notes,
    ...(probe.kind === 'ttl' ? {TTL: ns(probe.ttlMs)} : undefined),
    ...(probe.kind === 'script' ? {ScriptArgs: probe.args} : undefined),
    ...(probe.kind === 'tcp' ? {TCP: probe.address} : undefined),
    ...(probe.kind === 'grpc'
      ? {GRPC: probe.target, GRPCUseTLS: probe.useTls, TLSSkipVerify: probe.skipVerify}
      : undefined),
    ...(probe.kind === 'alias' ? {AliasNode: probe.node, AliasService: probe.service} : undefined),
    ...(probe.kind === 'http'
      ? {
          HTTP: probe.url,
          Method: probe.method,
          Header: probe.headers,
          Body: probe.body,
          DisableRedirects: probe.disableRedirects,
          TLSServerName: probe.serverName,
          TLSSkipVerify: probe.skipVerify,
        }
      : undefined),
    Interval: ns(check.intervalMs),
    Timeout: ns(check.timeoutMs),
    SuccessBeforePassing: check.successBeforePassing,
    FailuresBeforeWarning: check.failuresBeforeWarning,
    FailuresBeforeCritical: check.failuresBeforeCritical,
    DeregisterCriticalServiceAfter: ns(check.deregisterAfterMs),
  }
}
