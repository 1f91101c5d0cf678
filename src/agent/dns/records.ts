import type {SoaAnswer, SrvAnswer, StringAnswer, TxtAnswer} from 'dns-packet'
import {isIpAddress, isIpv4} from '../../formats/address.js'
import {parseIp} from '../../formats/address-bytes.js'
import type {DnsOptions} from '../settings/options.js'
import type {CatalogNode} from '../state/records.js'
import type {CheckServiceNode} from '../state/rpc-response.js'

export type DnsRecord = StringAnswer | SrvAnswer | TxtAnswer | SoaAnswer

/** What a response says, without its header. */
export interface DnsAnswer {
  readonly rcode: number
  readonly answers: readonly DnsRecord[]
  readonly authorities: readonly DnsRecord[]
  readonly additionals: readonly DnsRecord[]
}

export interface Question {
  /** As the client wrote it, because the records repeat it. */
  readonly name: string
  readonly type: string
}

export type Zone = Pick<DnsOptions, 'domain' | 'nodeTtlS' | 'serviceTtlS'> & {readonly datacenter: string}
type Records = Pick<DnsAnswer, 'answers' | 'additionals'>

/** The most name servers in a response. */
const NAME_SERVERS_MAX = 3
const TEXT_BYTES_MAX = 255

/** The instances that DNS shows. Those with warnings are healthy, unless `dns_config.only_passing` is set. */
export const healthyInstances = (
  instances: readonly CheckServiceNode[],
  onlyPassing: boolean,
): readonly CheckServiceNode[] =>
  instances.filter(({checks}) =>
    checks.every(({status}) => (onlyPassing ? status === 'passing' : status !== 'critical')),
  )

/** The address of an instance: its own, or that of its node. */
function addressOf({name}: Question, {node, service}: CheckServiceNode): string {
  // A service can name itself as its address
  const isItself = withoutDot(service.address).toLowerCase() === name.toLowerCase()
  return service.address === '' || (isItself && isIpAddress(node.address)) ? node.address : service.address
}

/** The records for the healthy instances of a service, in their order. */
export function serviceRecords(
  question: Question,
  service: string,
  instances: readonly CheckServiceNode[],
  zone: Zone,
): Records {
  const ttl = serviceTtl(zone, service)
  if (question.type !== 'SRV') {
    const addresses = [...new Set(instances.map(instance => addressOf(question, instance)))]
    const answers = addresses.flatMap(address => addressRecords(question, address, ttl))
    const alias = addresses.find(address => !isIpAddress(address))
    // A name can have only one CNAME record, and no other records beside it
    if (answers.length > 0 || alias === undefined) return {answers, additionals: []}
    return {answers: [aliasRecord(question, alias, ttl)], additionals: []}
  }
  // Instances can share a port, an address or a node
  const answers = new Map<string, SrvAnswer>()
  const addresses = new Map<string, readonly DnsRecord[]>()
  const meta = new Map<string, readonly DnsRecord[]>()
  for (const instance of instances) {
    const address = addressOf(question, instance)
    const node = nodeName(instance.node, zone)
    const target = !isIpAddress(address)
      ? withoutDot(address)
      : address === instance.service.address
        ? `${hex(address)}.addr.${zone.datacenter}.${zone.domain}`
        : node
    // Both have 16 bits in DNS, and more in the catalog
    const [weight, port] = [weightOf(instance) & 0xffff, instance.service.port & 0xffff]
    const data = {priority: 1, weight, port, target}
    answers.set(`${target} ${port} ${weight}`, {name: question.name, type: 'SRV', ttl, data})
    if (!addresses.has(target))
      addresses.set(target, addressRecords({name: target, type: 'ANY'}, address, ttl))
    if (!meta.has(node)) meta.set(node, metaRecords(node, instance.node, ttl))
  }
  return {
    answers: [...answers.values()],
    additionals: ([] as DnsRecord[]).concat(...addresses.values(), ...meta.values()),
  }
}

/** The records for a node. */
export function nodeRecords(question: Question, node: CatalogNode, {nodeTtlS: ttl}: Zone): Records {
  const {type, name} = question
  const isAny = type === 'ANY'
  const meta = metaRecords(name, node, ttl)
  if (type === 'TXT') return {answers: meta, additionals: []}
  if (!isAny && type !== 'A' && type !== 'AAAA') return {answers: [], additionals: []}
  const answers = isIpAddress(node.address)
    ? addressRecords(question, node.address, ttl)
    : [aliasRecord(question, node.address, ttl)]
  return isAny ? {answers: [...answers, ...meta], additionals: []} : {answers, additionals: meta}
}

/** Some servers of the cluster as the name servers of the domain, with their addresses. */
export function nameServerRecords(
  servers: readonly CheckServiceNode[],
  zone: Zone,
): {readonly names: readonly DnsRecord[]; readonly addresses: readonly DnsRecord[]} {
  const ttl = zone.nodeTtlS
  const some = servers.slice(0, NAME_SERVERS_MAX).map(({node}) => ({
    name: nodeName(node, zone).toLowerCase(),
    address: node.address,
  }))
  return {
    names: some.map(({name}) => ({name: zone.domain, type: 'NS', ttl, data: name})),
    addresses: some.flatMap(({name, address}) => addressRecords({name, type: 'ANY'}, address, ttl)),
  }
}

/** The record that describes the domain. `serial` is a time, because the catalog has no version of its own. */
export const soaRecord = ({domain}: Zone, serial: number): SoaAnswer => ({
  name: domain,
  type: 'SOA',
  ttl: 0,
  data: {
    mname: `ns.${domain}`,
    rname: `hostmaster.${domain}`,
    serial,
    refresh: 3600,
    retry: 600,
    expire: 86_400,
    minimum: 0,
  },
})

/** The name that belongs to an address: that of a node or of a service. */
export const reverseRecord = (
  {name}: Question,
  owner: {readonly node: string} | {readonly service: string},
  zone: Zone,
): DnsRecord => ({
  name,
  type: 'PTR',
  ttl: 0,
  data:
    'node' in owner ? nodeName(owner, zone) : `${owner.service}.service.${zone.datacenter}.${zone.domain}`,
})

/** The record for an IP address, if the question asks for its kind. */
export function addressRecords({name, type}: Question, address: string, ttl: number): readonly DnsRecord[] {
  const own = isIpv4(address) ? 'A' : 'AAAA'
  const isWanted = isIpAddress(address) && (type === own || type === 'ANY')
  return isWanted ? [{name, type: own, ttl, data: address}] : []
}

const aliasRecord = ({name}: Question, target: string, ttl: number): DnsRecord => ({
  name,
  type: 'CNAME',
  ttl,
  data: withoutDot(target),
})

/** The metadata of a node as text records `key=value` (RFC 1464). */
function metaRecords(name: string, {meta}: CatalogNode, ttl: number): readonly TxtAnswer[] {
  return Object.entries(meta ?? {}).map(([key, value]) => {
    const quoted = key.replace(/[`=]|^ +| +$/g, found => found.replace(/./g, '`$&'))
    const text = /^rfc1035-/i.test(key) ? value : `${quoted}=${value.replaceAll('`', '``')}`
    const isShort =
      text.length * 3 <= TEXT_BYTES_MAX || new TextEncoder().encode(text).length <= TEXT_BYTES_MAX
    // A character has up to four bytes
    return {name, type: 'TXT', ttl, data: isShort ? [text] : (text.match(/[^]{1,63}/gu) ?? [])}
  })
}

const nodeName = ({node}: Pick<CatalogNode, 'node'>, {datacenter, domain}: Zone): string =>
  `${node}.node.${datacenter}.${domain}`

const hex = (address: string): string =>
  Array.from(parseIp(address) ?? [], byte => byte.toString(16).padStart(2, '0')).join('')

const withoutDot = (name: string): string => name.replace(/\.$/, '')

const weightOf = ({checks, service: {weights}}: CheckServiceNode): number =>
  checks.some(({status}) => status === 'warning') ? weights.warning : weights.passing

/** The time of the exact name, or else of the longest prefix, as in `"web-*"`. */
function serviceTtl({serviceTtlS: times}: Zone, service: string): number {
  const exact = times.get(service)
  if (exact !== undefined) return exact
  const prefixes = [...times.keys()].filter(
    name => name.endsWith('*') && service.startsWith(name.slice(0, -1)),
  )
  const longest = prefixes.sort((a, b) => b.length - a.length)[0]
  return longest === undefined ? 0 : (times.get(longest) ?? 0)
}
