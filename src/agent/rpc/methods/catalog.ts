import {
  hasPairs,
  writeCheckServiceNode,
  writeList,
  writeNodeServices,
  writeServiceNode,
  writeTagsByService,
} from '../../state/rpc-response.js'
import type {RpcQuery} from '../../state/rpc-query.js'
import {completeRegistration} from '../../state/rpc-registration.js'
import {serviceIndex} from '../../state/catalog.js'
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
} from '../../state/catalog-queries.js'
import {encodeDeregistration} from '../../state/commands.js'
import type {CatalogCheck, WatchTarget} from '../../state/records.js'
import {MsgpackReader} from '../../../formats/msgpack/reader.js'
import {readDeregistration} from '../../state/read-records.js'
import type {Tables} from '../../state/tables.js'
import {writeCheck, writeNode} from '../../state/write-records.js'
import {HttpError} from '../../http/responses.js'
import type {Context} from '../../http/context.js'
import {applyCommand} from '../../http/context.js'
import type {QueryMethod} from './query.js'

/** `Catalog.Register` (`RegisterRequest`, consul agent/consul/catalog_endpoint.go). */
export async function registerCall(context: Context, argument: Uint8Array): Promise<void> {
  const registration = completeRegistration(argument)
  if (typeof registration === 'string') throw new HttpError(500, registration)
  await applyCommand(context, registration.command)
}

/** `Catalog.Deregister` (`DeregisterRequest`). */
export async function deregisterCall(context: Context, argument: Uint8Array): Promise<void> {
  const wanted = readDeregistration(new MsgpackReader(argument))
  if (wanted.node === '') throw new HttpError(500, 'Must provide node')
  await applyCommand(context, encodeDeregistration(context.backend.identity.datacenter, wanted))
}

type Table = 'nodes' | 'services' | 'checks'
const watching =
  (...tables: readonly Table[]) =>
  (): readonly WatchTarget[] =>
    tables.map(table => ({table}))

const checksBy = (pick: (tables: Tables, query: RpcQuery) => readonly CatalogCheck[]): QueryMethod => ({
  field: 'HealthChecks',
  watch: watching('checks'),
  run: (tables, query) => ({
    index: tables.maxIndex('checks'),
    write: to => writeList(to, checksOnNodesWith(tables, pick(tables, query), query.nodeMeta), writeCheck),
  }),
})

const servicesOfNode = (asList: boolean): QueryMethod => ({
  field: 'NodeServices',
  watch: watching('services', 'nodes'),
  run: (tables, {node}) => {
    const found = nodeServices(tables, node)
    return {
      index: found === undefined ? 0 : tables.maxIndex('nodes', 'services'),
      write: to => writeNodeServices(to, found, asList),
    }
  },
})

/** RPCs that read the catalog and health checks. */
export const CATALOG_QUERIES: Readonly<Record<string, QueryMethod>> = {
  'Catalog.ListNodes': {
    field: 'Nodes',
    watch: watching('nodes'),
    run: (tables, {nodeMeta}) => ({
      index: tables.maxIndex('nodes'),
      write: to => writeList(to, nodesWith(tables, nodeMeta), writeNode),
    }),
  },
  'Catalog.ListServices': {
    field: 'Services',
    watch: watching('services', 'nodes'),
    run: (tables, {nodeMeta}) => ({
      index: tables.maxIndex('services'),
      write: to => writeTagsByService(to, tagsByService(tables, nodeMeta)),
    }),
  },
  'Catalog.ServiceNodes': {
    field: 'ServiceNodes',
    watch: watching('services', 'nodes'),
    run: (tables, {service, serviceAddress, tags, nodeMeta}) => ({
      index: serviceIndex(tables, service, false),
      write: to => {
        const isByAddress = serviceAddress !== ''
        const found = isByAddress ? instancesAt(tables, serviceAddress) : instancesWith(tables, service, tags)
        writeList(
          to,
          found.filter(({node}) => hasPairs(node.meta, nodeMeta)),
          writeServiceNode,
        )
      },
    }),
  },
  'Catalog.NodeServices': servicesOfNode(false),
  'Catalog.NodeServiceList': servicesOfNode(true),
  'Health.NodeChecks': checksBy((tables, {node}) => nodeChecks(tables, node)),
  'Health.ServiceChecks': checksBy((tables, {service}) => serviceChecks(tables, service)),
  'Health.ChecksInState': checksBy((tables, {state}) => checksInState(tables, state)),
  'Health.ServiceNodes': {
    field: 'Nodes',
    watch: watching('services', 'nodes', 'checks'),
    run: (tables, {service, tags, nodeMeta}) => ({
      index: serviceIndex(tables, service, true),
      write: to =>
        writeList(
          to,
          checkedInstances(tables, service, tags).filter(({node}) => hasPairs(node.meta, nodeMeta)),
          writeCheckServiceNode,
        ),
    }),
  },
}
