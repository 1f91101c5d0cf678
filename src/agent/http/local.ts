import {createHash} from 'node:crypto'
import {textOf} from '../../formats/byte-string.js'
import type {HttpResponse} from '../backend.js'
import {isStatus, readCheckDefinition, readServiceDefinition} from '../services/definitions.js'
import type {CheckStatus} from '../services/definitions.js'
import {withKnownKeys} from '../services/known-keys.js'
import type {CatalogCheck, CatalogService} from '../state/records.js'
import type {BodyFields} from './body.js'
import {bodyFields} from './catalog.js'
import {checkJson, serviceJson} from './catalog-json.js'
import type {Context} from './context.js'
import {readFilter} from './filter.js'
import {goJson} from './json.js'
import {waitForNews} from './local-wait.js'
import type {ParsedRequest} from './request.js'
import {HttpError, emptyResponse, jsonResponse, textResponse} from './responses.js'

/** Reads a definition of the body. `add` registers it. A definition that cannot be used changes nothing. */
async function define(
  {synced}: Context,
  parsed: ParsedRequest,
  add: (fields: BodyFields) => void,
): Promise<HttpResponse> {
  add(bodyFields(parsed))
  await synced()
  return emptyResponse()
}

/** `PUT /v1/agent/service/register`. */
export const registerService = async (context: Context, parsed: ParsedRequest): Promise<HttpResponse> =>
  define(context, parsed, fields =>
    context.local.addService(
      readServiceDefinition(withKnownKeys(fields, 'service'), context.local.nodeName),
      'client',
      parsed.query.has('replace-existing-checks'),
    ),
  )

/** `PUT /v1/agent/check/register`. */
export const registerCheck = async (context: Context, parsed: ParsedRequest): Promise<HttpResponse> =>
  define(context, parsed, fields =>
    context.local.addCheck(readCheckDefinition(withKnownKeys(fields, 'check')), 'client'),
  )

const unknownId = (kind: 'service' | 'check', id: string): HttpError =>
  new HttpError(
    404,
    `Unknown ${kind} ID "${id}". Ensure that the ${kind} ID is passed, not the ${kind} name.`,
  )

const deregister =
  (kind: 'service' | 'check') =>
  async ({local, synced}: Context, _parsed: ParsedRequest, rest: string): Promise<HttpResponse> => {
    const id = textOf(rest)
    if (!(kind === 'service' ? local.removeService(id) : local.removeCheck(id))) throw unknownId(kind, id)
    await synced()
    return emptyResponse()
  }

/** `PUT /v1/agent/service/deregister/ID` and `PUT /v1/agent/check/deregister/ID`. */
export const [deregisterService, deregisterCheck] = [deregister('service'), deregister('check')]

/** `PUT /v1/agent/check/pass/ID`, and `warn` and `fail`: the result of a TTL check, with a note. */
const report =
  (status: CheckStatus) =>
  (context: Context, {query}: ParsedRequest, rest: string): Promise<HttpResponse> =>
    reportTtl(context, textOf(rest), status, query.get('note'))

export const [passCheck, warnCheck, failCheck] = [report('passing'), report('warning'), report('critical')]

/** `PUT /v1/agent/check/update/ID`: like the others, with a longer output in the body. */
export async function updateCheck(
  context: Context,
  parsed: ParsedRequest,
  rest: string,
): Promise<HttpResponse> {
  const fields = bodyFields(parsed)
  const status = fields.text('Status')
  if (!isStatus(status)) throw new HttpError(400, `Invalid check status: '${status}'`)
  return reportTtl(context, textOf(rest), status, fields.text('Output'))
}

async function reportTtl(
  {local, synced}: Context,
  id: string,
  status: CheckStatus,
  output: string,
): Promise<HttpResponse> {
  const problem = local.reportTtl(id, status, output)
  if (problem === 'unknown') throw unknownId('check', id)
  if (problem === 'no-ttl') throw new HttpError(500, `CheckID "${id}" does not have associated TTL`)
  await synced()
  return emptyResponse()
}

/** `GET /v1/agent/checks`: the checks of this agent by ID. */
export async function agentChecks({local}: Context, parsed: ParsedRequest): Promise<HttpResponse> {
  const wanted = readFilter(parsed)
  const checks = [...local.checks]
    .sort(byKey)
    .map(([id, {check}]) => [id, checkJson(check)] as const)
    .filter(([, check]) => wanted(check))
  return jsonResponse(Object.fromEntries(checks), parsed.query)
}

/** `GET /v1/agent/services`: the services of this agent by ID. */
export async function agentServices({local, backend}: Context, parsed: ParsedRequest): Promise<HttpResponse> {
  const wanted = readFilter(parsed)
  const {datacenter} = backend.identity
  const services = [...local.services]
    .sort(byKey)
    .map(([id, {service}]) => [id, agentServiceJson(service, datacenter)] as const)
    .filter(([, service]) => wanted(service))
  return jsonResponse(Object.fromEntries(services), parsed.query)
}

/** `GET /v1/agent/service/ID`. With `?hash`, waits until the definition is no longer the one with this hash. */
export async function agentService(
  context: Context,
  parsed: ParsedRequest,
  rest: string,
): Promise<HttpResponse> {
  const {local, backend} = context
  const {query} = parsed
  const id = textOf(rest)
  const current = () => {
    const service = local.services.get(id)?.service
    if (service === undefined) return undefined
    const {Datacenter, ...shown} = agentServiceJson(service, backend.identity.datacenter)
    const ContentHash = createHash('sha256').update(goJson(shown, false)).digest('hex').slice(0, 16)
    return {...shown, ContentHash, Datacenter}
  }
  const known = query.get('hash')
  if (known !== '')
    await waitForNews(
      context,
      parsed,
      () => current()?.ContentHash !== known,
      wake => local.onChange(wake),
    )
  const found = current()
  if (found === undefined) return textResponse(404, `unknown service ID: ${id}`)
  return jsonResponse(found, query, {'X-Consul-Contenthash': found.ContentHash})
}

const byKey = ([a]: readonly [string, unknown], [b]: readonly [string, unknown]): number => (a < b ? -1 : 1)

/** `api.AgentService` as JSON. */
function agentServiceJson(service: CatalogService, datacenter: string) {
  const {
    Proxy: _a,
    Connect: _b,
    PeerName: _c,
    CreateIndex: _d,
    ModifyIndex: _e,
    ...shown
  } = serviceJson(service)
  return {...shown, Datacenter: datacenter}
}

/** `PUT /v1/agent/maintenance`: a critical check of the node while maintenance mode is on. */
export const nodeMaintenance = async (context: Context, parsed: ParsedRequest): Promise<HttpResponse> =>
  setMaintenance(context, parsed, '')

/** `PUT /v1/agent/service/maintenance/ID`. */
export async function serviceMaintenance(
  context: Context,
  parsed: ParsedRequest,
  rest: string,
): Promise<HttpResponse> {
  const id = textOf(rest)
  if (id === '') throw new HttpError(400, 'Missing service ID')
  if (!context.local.services.has(id)) throw unknownId('service', id)
  return setMaintenance(context, parsed, id)
}

async function setMaintenance(
  {local, synced}: Context,
  {query}: ParsedRequest,
  serviceId: string,
): Promise<HttpResponse> {
  if (!query.has('enable')) throw new HttpError(400, 'Missing value for enable')
  const enable = truth(query.get('enable'))
  if (enable === undefined) throw new HttpError(400, `Invalid value for enable: "${query.get('enable')}"`)
  local.setMaintenance(serviceId, enable, query.get('reason'))
  await synced()
  return emptyResponse()
}

/** A boolean as Go's strconv.ParseBool reads it. */
function truth(text: string): boolean | undefined {
  if (['1', 't', 'T', 'TRUE', 'true', 'True'].includes(text)) return true
  return ['0', 'f', 'F', 'FALSE', 'false', 'False'].includes(text) ? false : undefined
}

/** The worst status of a service's checks and those of its node, and the HTTP status that stands for it. */
function healthOf(checks: readonly CatalogCheck[]): {readonly status: string; readonly code: number} {
  if (checks.some(({type}) => type === 'maintenance')) return {status: 'maintenance', code: 503}
  if (checks.some(({status}) => status === 'critical')) return {status: 'critical', code: 503}
  if (checks.some(({status}) => status === 'warning')) return {status: 'warning', code: 429}
  return {status: 'passing', code: 200}
}

/** `GET /v1/agent/health/service/id/ID`: the health of one service, also as HTTP status. */
export async function serviceHealthById(
  {local, backend}: Context,
  {query}: ParsedRequest,
  rest: string,
): Promise<HttpResponse> {
  const id = textOf(rest)
  const service = local.services.get(id)?.service
  if (service === undefined && query.get('format') !== 'text')
    return jsonResponse({AggregatedStatus: 'critical', Service: null, Checks: null}, query, {}, 404)
  if (service === undefined) return textResponse(404, `ServiceId ${id} not found`)
  const checks = [...local.checksOf(id), ...local.checksOf('')]
  const {status, code} = healthOf(checks)
  if (query.get('format') === 'text') return textResponse(code, status)
  const Service = agentServiceJson(service, backend.identity.datacenter)
  return jsonResponse({AggregatedStatus: status, Service, Checks: checks.map(checkJson)}, query, {}, code)
}

/** `GET /v1/agent/health/service/name/NAME`: the same for all services with a name. */
export async function serviceHealthByName(
  {local, backend}: Context,
  {query}: ParsedRequest,
  rest: string,
): Promise<HttpResponse> {
  const name = textOf(rest)
  const found = [...local.services.values()].filter(({service}) => service.service === name)
  if (found.length === 0)
    return query.get('format') === 'text' ? textResponse(404, 'critical') : jsonResponse([], query, {}, 404)
  const each = found.map(({service}) => {
    const checks = [...local.checksOf(service.id), ...local.checksOf('')]
    return {service, checks, ...healthOf(checks)}
  })
  const worst = each.reduce((a, b) => (rank(b.code) > rank(a.code) ? b : a))
  if (query.get('format') === 'text') return textResponse(worst.code, worst.status)
  const list = each.map(({service, checks, status}) => ({
    AggregatedStatus: status,
    Service: agentServiceJson(service, backend.identity.datacenter),
    Checks: checks.map(checkJson),
  }))
  return jsonResponse(list, query, {}, worst.code)
}

const rank = (code: number): number => [200, 429, 503].indexOf(code)
