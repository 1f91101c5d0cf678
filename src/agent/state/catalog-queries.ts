import {canonicalIp} from '../../formats/address-bytes.js'
import type {CheckServiceNode, NodeServices} from './rpc-response.js'
import {hasPairs} from './rpc-response.js'
import {serviceInstances} from './catalog.js'
import type {CatalogCheck, CatalogNode, CatalogService, TextMap} from './records.js'
import type {Tables} from './tables.js'
import {SEPARATOR, nodeKey, serviceKey, valuesWithPrefix} from './tables.js'

/** The nodes whose meta has all these pairs. */
export const nodesWith = (tables: Tables, meta: TextMap | null): readonly CatalogNode[] =>
  valuesWithPrefix(tables.nodes, '').filter(node => hasPairs(node.meta, meta))

/** Every service with all tags of its instances. Only nodes whose meta has all these pairs count. */
export function tagsByService(
  tables: Tables,
  meta: TextMap | null,
): Readonly<Record<string, readonly string[]>> {
  const tags = new Map<string, Set<string>>()
  for (const {value} of tables.services.from('')) {
    if (meta !== null && !hasPairs(tables.nodes.get(nodeKey(value.node))?.value.meta ?? null, meta)) continue
    const own = tags.get(value.service) ?? new Set()
    for (const tag of value.tags ?? []) own.add(tag)
    tags.set(value.service, own)
  }
  return Object.fromEntries([...tags].map(([name, own]) => [name, [...own].sort()]))
}

/** A node with its services; undefined if the node does not exist. */
export function nodeServices(tables: Tables, name: string): NodeServices | undefined {
  const node = tables.nodes.get(nodeKey(name))?.value
  return node && {node, services: valuesWithPrefix(tables.services, nodeKey(name) + SEPARATOR)}
}

/** The instances of a service that have all these tags. The case of names and tags does not matter. */
export const instancesWith = (
  tables: Tables,
  name: string,
  tags: readonly string[],
): readonly {readonly node: CatalogNode; readonly service: CatalogService}[] =>
  serviceInstances(tables, name).filter(({service}) => {
    const own = service.tags?.map(tag => tag.toLowerCase()) ?? []
    return tags.every(tag => own.includes(tag.toLowerCase()))
  })

/** The instances of all services that have this address themselves, and not only through their node. */
export const instancesAt = (
  tables: Tables,
  address: string,
): readonly {readonly node: CatalogNode; readonly service: CatalogService}[] =>
  valuesWithPrefix(tables.services, '').flatMap(service => {
    const node = tables.nodes.get(nodeKey(service.node))?.value
    const isThere = service.address !== '' && canonicalIp(service.address) === canonicalIp(address)
    return isThere && node !== undefined ? [{node, service}] : []
  })

/** The instances of a service that have all these tags, each with its checks. The checks of the node come first. */
export const checkedInstances = (
  tables: Tables,
  name: string,
  tags: readonly string[],
): readonly CheckServiceNode[] =>
  instancesWith(tables, name, tags).map(({node, service}) => ({
    node,
    service,
    checks: [...tables.checksOf(service.node, ''), ...tables.checksOf(service.node, service.id)],
  }))

/** The checks of a node and its services. */
export const nodeChecks = (tables: Tables, node: string): readonly CatalogCheck[] =>
  valuesWithPrefix(tables.checks, nodeKey(node) + SEPARATOR)

/** The checks of all instances of a service. */
export const serviceChecks = (tables: Tables, name: string): readonly CatalogCheck[] =>
  valuesWithPrefix(tables.checks, '').filter(check => serviceKey(check.serviceName) === serviceKey(name))

/** The checks with this status; `any` returns all. */
export const checksInState = (tables: Tables, state: string): readonly CatalogCheck[] =>
  valuesWithPrefix(tables.checks, '').filter(check => state === 'any' || check.status === state)

/** The checks of the nodes whose meta has all these pairs. */
export const checksOnNodesWith = (
  tables: Tables,
  checks: readonly CatalogCheck[],
  meta: TextMap | null,
): readonly CatalogCheck[] =>
  meta === null
    ? checks
    : checks.filter(({node}) => hasPairs(tables.nodes.get(nodeKey(node))?.value.meta ?? null, meta))
