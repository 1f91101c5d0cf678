import {textOf} from '../../formats/byte-string.js'
import type {Registration} from '../state/catalog.js'
import {
  hasPairs,
  readCheckServiceNode,
  readList,
  readNodeServices,
  readServiceNode,
  readTagsByService,
} from '../state/rpc-response.js'
import type {NodeServices} from '../state/rpc-response.js'
import type {RpcQuery} from '../state/rpc-query.js'
import {serviceIndex} from '../state/catalog.js'
import {
  checkedInstances,
  checksInState,
  checksOnNodesWith,
  instancesAt,
  instancesWith,
  nodeChecks,
  nodeServices,
  nodesWith,
  serviceChecks,
  tagsByService,
} from '../state/catalog-queries.js'
import {encodeDeregistration, encodeRegistration} from '../state/commands.js'
import type {CatalogCheck, CatalogNode, CatalogService, TextMap, WatchTarget} from '../state/records.js'
import {
  NO_CHECK,
  NO_SERVICE,
  readCheck as readCheckRecord,
  readNode as readNodeRecord,
} from '../state/read-records.js'
import type {Tables} from '../state/tables.js'
import type {HttpResponse} from '../backend.js'
import type {Headers} from './responses.js'
import {HttpError, jsonResponse, booleanResponse} from './responses.js'
import type {BodyFields} from './body.js'
import {readFields} from './body.js'
import {
  checkServiceNodesJson,
  checkJson,
  nodeJson,
  nodeServiceListJson,
  nodeServicesJson,
  serviceNodeJson,
} from './catalog-json.js'
import type {LeaderQuery} from './consistency.js'
import {readFilter} from './filter.js'
import type {Wanted} from './filter.js'
import {areWeights, readServiceAddresses, strict} from '../services/definitions.js'
import {withKnownKeys} from '../services/known-keys.js'
import type {Context} from './context.js'
import {applyCommand} from './context.js'
import type {Json} from './json.js'
import {parseJson, sortedMap} from './json.js'
import type {ParsedRequest} from './request.js'
import {inTurn} from './turns.js'

type Table = 'nodes' | 'services' | 'checks'

/** A query of the catalog: how to run it on this server, how to run it as an RPC, and how to show the result. */
interface CatalogQuery<T> {
  /** The tables that the query depends on. */
  readonly watched: readonly Table[]
  run(tables: Tables): {readonly index: number; readonly found: () => T}
  readonly rpc: LeaderQuery<T>
  json(found: T, wanted: Wanted): Json
}

function catalogQuery<T>(
  context: Context,
  parsed: ParsedRequest,
  query: CatalogQuery<T>,
): Promise<HttpResponse> {
  const wanted = readFilter(parsed)
  const show = (found: T, meta: Headers): HttpResponse =>
    jsonResponse(query.json(found, wanted), parsed.query, meta)
  return context.consistency.query(parsed, {
    catalog: true,
    watch: query.watched.map((table): WatchTarget => ({table})),
    run: ({tables}) => ({
      index: query.run(tables).index,
      // One change can wake hundreds of clients. Consensus goes on between their answers.
      answer: meta => {
        const now = tables.fork()
        return inTurn(() => show(query.run(now).found(), meta))
      },
    }),
    rpc: {
      ...query.rpc,
      read: reader => {
        const found = query.rpc.read(reader)
        return meta => show(found, meta)
      },
    },
  })
}

/** `GET /v1/catalog/nodes`. */
export async function catalogNodes(context: Context, parsed: ParsedRequest): Promise<HttpResponse> {
  const nodeMeta = wantedNodeMeta(parsed)
  return catalogQuery(context, parsed, {
    watched: ['nodes'],
    run: tables => ({index: tables.maxIndex('nodes'), found: () => nodesWith(tables, nodeMeta)}),
    rpc: {
      method: 'Catalog.ListNodes',
      argument: {nodeMeta},
      field: 'Nodes',
      read: reader => readList(reader, readNodeRecord),
    },
    json: (nodes, wanted) => nodes.map(nodeJson).filter(wanted),
  })
}

/** `GET /v1/catalog/services`: every service with all tags of its instances. */
export async function catalogServices(context: Context, parsed: ParsedRequest): Promise<HttpResponse> {
  const nodeMeta = wantedNodeMeta(parsed)
  if (parsed.query.get('filter') !== '')
    throw new HttpError(400, 'This list has no filters. Use node-meta, or filter the instances of a service.')
  return catalogQuery(context, parsed, {
    watched: ['services', 'nodes'],
    run: tables => ({index: tables.maxIndex('services'), found: () => tagsByService(tables, nodeMeta)}),
    rpc: {method: 'Catalog.ListServices', argument: {nodeMeta}, field: 'Services', read: readTagsByService},
    json: tags => sortedMap(tags),
  })
}

/** `GET /v1/catalog/service/NAME`. Agents ask for `?address=IP` instead of a name to answer reverse DNS queries. */
export async function catalogService(
  context: Context,
  parsed: ParsedRequest,
  rest: string,
): Promise<HttpResponse> {
  const serviceAddress = rest === '' ? parsed.query.get('address') : ''
  const service = serviceAddress === '' ? named(rest, 'Missing service name') : ''
  const tags = wantedTags(parsed)
  const nodeMeta = wantedNodeMeta(parsed)
  const find = (tables: Tables) =>
    serviceAddress === '' ? instancesWith(tables, service, tags) : instancesAt(tables, serviceAddress)
  return catalogQuery(context, parsed, {
    watched: ['services', 'nodes'],
    run: tables => ({
      index: serviceIndex(tables, service, false),
      found: () => find(tables).filter(({node}) => hasPairs(node.meta, nodeMeta)),
    }),
    rpc: {
      method: 'Catalog.ServiceNodes',
      argument: {service, serviceAddress, tags, nodeMeta},
      field: 'ServiceNodes',
      read: reader => readList(reader, readServiceNode),
    },
    json: (instances, wanted) =>
      instances.map(({node, service}) => serviceNodeJson(node, service)).filter(wanted),
  })
}

const servicesOfNode =
  (json: CatalogQuery<NodeServices | undefined>['json']) =>
  async (context: Context, parsed: ParsedRequest, rest: string): Promise<HttpResponse> => {
    const node = named(rest, 'Missing node name')
    return catalogQuery(context, parsed, {
      watched: ['services', 'nodes'],
      run: tables => {
        const found = nodeServices(tables, node)
        return {
          index: found === undefined ? 0 : tables.maxIndex('nodes', 'services'),
          found: () => found,
        }
      },
      rpc: {method: 'Catalog.NodeServices', argument: {node}, field: 'NodeServices', read: readNodeServices},
      json,
    })
  }

/** `GET /v1/catalog/node/NAME`: the node with its services by ID, or null. */
export const catalogNode = servicesOfNode(nodeServicesJson)

/** `GET /v1/catalog/node-services/NAME`: the same as a list. */
export const catalogNodeServices = servicesOfNode(nodeServiceListJson)

/** `GET /v1/health/node/NAME`. */
export async function healthNode(
  context: Context,
  parsed: ParsedRequest,
  rest: string,
): Promise<HttpResponse> {
  const node = named(rest, 'Missing node name')
  return checksQuery(context, parsed, 'Health.NodeChecks', {node}, tables => nodeChecks(tables, node))
}

/** `GET /v1/health/checks/NAME`: the checks of all instances of a service. */
export async function healthChecks(
  context: Context,
  parsed: ParsedRequest,
  rest: string,
): Promise<HttpResponse> {
  const service = named(rest, 'Missing service name')
  return checksQuery(context, parsed, 'Health.ServiceChecks', {service}, tables =>
    serviceChecks(tables, service),
  )
}

/** `GET /v1/health/state/STATE`; `any` is all of them. */
export async function healthState(
  context: Context,
  parsed: ParsedRequest,
  rest: string,
): Promise<HttpResponse> {
  const state = named(rest, 'Missing check state')
  return checksQuery(context, parsed, 'Health.ChecksInState', {state}, tables => checksInState(tables, state))
}

function checksQuery(
  context: Context,
  parsed: ParsedRequest,
  method: string,
  asks: Partial<RpcQuery>,
  pick: (tables: Tables) => readonly CatalogCheck[],
): Promise<HttpResponse> {
  const nodeMeta = asks.node === undefined ? wantedNodeMeta(parsed) : null
  return catalogQuery(context, parsed, {
    watched: ['checks'],
    run: tables => ({
      index: tables.maxIndex('checks'),
      found: () => checksOnNodesWith(tables, pick(tables), nodeMeta),
    }),
    rpc: {
      method,
      argument: {...asks, nodeMeta},
      field: 'HealthChecks',
      read: reader => readList(reader, readCheckRecord),
    },
    json: (checks, wanted) => checks.map(checkJson).filter(wanted),
  })
}

/** `GET /v1/health/service/NAME`: the instances with their nodes and checks. */
export async function healthService(
  context: Context,
  parsed: ParsedRequest,
  rest: string,
): Promise<HttpResponse> {
  const service = named(rest, 'Missing service name')
  const tags = wantedTags(parsed)
  const nodeMeta = wantedNodeMeta(parsed)
  return catalogQuery(context, parsed, {
    watched: ['services', 'nodes', 'checks'],
    run: tables => ({
      index: serviceIndex(tables, service, true),
      found: () => checkedInstances(tables, service, tags).filter(({node}) => hasPairs(node.meta, nodeMeta)),
    }),
    rpc: {
      method: 'Health.ServiceNodes',
      argument: {service, tags, nodeMeta},
      field: 'Nodes',
      read: reader => readList(reader, readCheckServiceNode),
    },
    json: (instances, wanted) => checkServiceNodesJson(instances, wantsPassing(parsed)).filter(wanted),
  })
}

/** The pairs of `?node-meta=NAME:VALUE`, which can be repeated. Null if there are none. */
function wantedNodeMeta({query}: ParsedRequest): TextMap | null {
  const pairs = query.all('node-meta').map(text => {
    const colon = text.indexOf(':')
    return colon < 0 ? [text, ''] : [text.slice(0, colon), text.slice(colon + 1)]
  })
  return pairs.length === 0 ? null : (Object.fromEntries(pairs) as TextMap)
}

/** An instance must have all tags of `?tag=TAG`, which can be repeated. */
const wantedTags = ({query}: ParsedRequest): readonly string[] => query.all('tag')

const wantsPassing = ({query}: ParsedRequest): boolean =>
  query.has('passing') && !['0', 'f', 'F', 'false', 'FALSE', 'False'].includes(query.get('passing'))

/** `PUT /v1/catalog/register` (`Catalog.Register`, consul agent/consul/catalog_endpoint.go). */
export async function catalogRegister(context: Context, parsed: ParsedRequest): Promise<HttpResponse> {
  const fields = strict(bodyFields(parsed))
  context.consistency.checkDatacenter(fields.text('Datacenter') || parsed.query.get('dc'))
  const forwarded = await context.consistency.forwardCommand(parsed.request)
  if (forwarded !== undefined) return forwarded
  const registration = readRegistration(fields, context.backend.identity.datacenter)
  const {node, service} = registration
  if (node.node === '') throw new HttpError(500, 'Must provide node')
  if (node.address === '' && !registration.skipNodeUpdate)
    throw new HttpError(500, 'Must provide address if SkipNodeUpdate is not set')
  if (node.id !== '' && !UUID.test(node.id)) throw new HttpError(500, `Bad node ID`)
  if (service !== undefined && service.service === '' && service.id !== '')
    throw new HttpError(500, 'Must provide service name with ID')
  await applyCommand(context, encodeRegistration(registration))
  return booleanResponse(true, parsed.query)
}

const UUID = /^[0-9a-f]{8}-[0-9a-f]{4}-[0-9a-f]{4}-[0-9a-f]{4}-[0-9a-f]{12}$/i

/** `PUT /v1/catalog/deregister`. */
export async function catalogDeregister(context: Context, parsed: ParsedRequest): Promise<HttpResponse> {
  // Without a service or check, the whole node is removed
  const fields = strict(withKnownKeys(bodyFields(parsed), 'deregistration'))
  context.consistency.checkDatacenter(fields.text('Datacenter') || parsed.query.get('dc'))
  const forwarded = await context.consistency.forwardCommand(parsed.request)
  if (forwarded !== undefined) return forwarded
  const node = fields.text('Node')
  if (node === '') throw new HttpError(500, 'Must provide node')
  const wanted = {node, serviceId: fields.text('ServiceID'), checkId: fields.text('CheckID')}
  await applyCommand(context, encodeDeregistration(context.backend.identity.datacenter, wanted))
  return booleanResponse(true, parsed.query)
}

/** The fields of a JSON body. */
export function bodyFields({request}: ParsedRequest): BodyFields {
  const json = parseJson(request.body)
  if ('problem' in json) throw new HttpError(400, `Request decode failed: ${json.problem}`)
  return readFields(json.value)
}

function readRegistration(fields: BodyFields, datacenter: string): Registration {
  const name = fields.text('Node')
  const checks = [
    ...(fields.has('Check') ? [fields.value('Check')] : []),
    ...(fields.list('Checks') ?? []),
  ].map(item => readCheck(strict(readFields(item)), name))
  return {
    node: readNode(fields, 'NodeMeta', datacenter),
    skipNodeUpdate: fields.boolean('SkipNodeUpdate'),
    service: fields.has('Service') ? readService(fields.object('Service'), name) : undefined,
    checks,
  }
}

/** A node from JSON. Registrations call its meta `NodeMeta`, transactions call it `Meta`. */
export const readNode = (fields: BodyFields, meta: 'NodeMeta' | 'Meta', datacenter: string): CatalogNode => ({
  id: fields.text('ID').toLowerCase(),
  node: fields.text('Node'),
  address: fields.text('Address'),
  datacenter,
  taggedAddresses: fields.map('TaggedAddresses'),
  meta: fields.map(meta),
  createIndex: 0,
  modifyIndex: fields.number('ModifyIndex'),
})

/** A service from JSON. Without an ID, its name is the ID. */
export function readService(fields: BodyFields, node: string): CatalogService {
  const given = fields.object('Weights')
  const weights = {passing: given.number('Passing'), warning: given.number('Warning')}
  return {
    ...NO_SERVICE,
    node,
    id: fields.text('ID') || fields.text('Service'),
    service: fields.text('Service'),
    kind: fields.text('Kind'),
    tags: fields.texts('Tags') ?? null,
    address: fields.text('Address'),
    taggedAddresses: readServiceAddresses(fields),
    meta: fields.map('Meta'),
    port: fields.number('Port'),
    // Go clients send zeros if they mean none
    weights: areWeights(weights) ? weights : NO_SERVICE.weights,
    enableTagOverride: fields.boolean('EnableTagOverride'),
    modifyIndex: fields.number('ModifyIndex'),
  }
}

/** A check from JSON. Without an ID, its name is the ID. */
export const readCheck = (fields: BodyFields, node: string): CatalogCheck => ({
  ...NO_CHECK,
  node: fields.text('Node') || node,
  checkId: fields.text('CheckID') || fields.text('Name'),
  name: fields.text('Name'),
  status: fields.text('Status'),
  notes: fields.text('Notes'),
  output: fields.text('Output'),
  serviceId: fields.text('ServiceID'),
  type: fields.text('Type'),
  modifyIndex: fields.number('ModifyIndex'),
})

function named(rest: string, missing: string): string {
  if (rest === '') throw new HttpError(400, missing)
  return textOf(rest)
}
