import type {AgentLog} from '../logger.js'
import type {DnsOptions} from '../settings/options.js'
import type {DnsQuery, Packet} from '../dns/message.js'
import {Rcode, encodeResponse, readQuery} from '../dns/message.js'
import {readReverseName, readWanted} from '../dns/question.js'
import type {DnsAnswer, DnsRecord, Question, Zone} from '../dns/records.js'
import {
  addressRecords,
  healthyInstances,
  nameServerRecords,
  nodeRecords,
  reverseRecord,
  serviceRecords,
  soaRecord,
} from '../dns/records.js'
import {canonicalIp, formatIp} from '../../formats/address-bytes.js'
import {limitedLog} from '../gossip-io/limited-log.js'
import type {CheckServiceNode} from '../state/rpc-response.js'
import type {DnsCatalog} from './catalog.js'
import {Recursors} from './recursors.js'

/** How often an alias can lead to another name of the domain. */
const ALIASES_MAX = 3
const NOTHING: DnsAnswer = {rcode: Rcode.ok, answers: [], authorities: [], additionals: []}
const NOT_FOUND: DnsAnswer = {...NOTHING, rcode: Rcode.nameError}

export interface ResolverDeps {
  readonly datacenter: string
  /** They can change at a reload. */
  readonly options: () => DnsOptions
  readonly catalog: DnsCatalog
  readonly log: AgentLog
}

/** Answers DNS queries from the catalog, and others through the recursors. */
export class DnsResolver {
  readonly #deps: ResolverDeps
  readonly #recursors = new Recursors()

  readonly #log: (text: string) => void

  constructor(deps: ResolverDeps) {
    this.#deps = deps
    this.#log = limitedLog(text => deps.log('debug', 'agent.dns', text))
  }

  /** Returns the response to a packet, or undefined if it gets none. Never rejects. */
  async answer(packet: Packet, isTcp: boolean): Promise<Uint8Array | undefined> {
    const query = readQuery(packet)
    if (query === undefined || 'refusal' in query) return query?.refusal
    const options = this.#deps.options()
    const hasRecursors = options.recursors.length > 0
    const {enableTruncate, udpAnswerLimit} = options
    const write = (answer: DnsAnswer): Uint8Array =>
      encodeResponse(query, answer, {isTcp, hasRecursors, enableTruncate, udpAnswerLimit})
    try {
      const answer = await this.#answerFor(query)
      if (answer !== undefined) return write(answer)
      if (hasRecursors) return await this.#recursors.forward(packet, query, isTcp, options)
      return write({...NOTHING, rcode: Rcode.refused})
    } catch (error) {
      const why = error instanceof Error ? error.message : String(error)
      this.#log(`cannot answer: name=${JSON.stringify(query.name)} error=${why}`)
      return write({...NOTHING, rcode: Rcode.serverFailure})
    }
  }

  /** Undefined if the name is not for this agent. */
  async #answerFor(query: DnsQuery): Promise<DnsAnswer | undefined> {
    const {domain, recursors} = this.#deps.options()
    const name = query.name.toLowerCase()
    if (isWithin(name, domain)) return this.#answerInDomain(query)
    if (!isWithin(name, 'arpa')) return undefined
    const owner = await this.#ownerOf(readReverseName(name))
    if (owner !== undefined) return {...NOTHING, answers: [reverseRecord(query, owner, this.#zone())]}
    return recursors.length > 0 ? undefined : this.#withSoa(NOT_FOUND)
  }

  /** The node or the service that has an address. */
  async #ownerOf(
    bytes: Uint8Array | undefined,
  ): Promise<{readonly node: string} | {readonly service: string} | undefined> {
    if (bytes === undefined) return undefined
    const {catalog} = this.#deps
    const wanted = formatIp(bytes)
    const node = (await catalog.nodes()).find(({address}) => canonicalIp(address) === wanted)
    if (node !== undefined) return node
    const [service] = await catalog.servicesAt(wanted)
    return service === undefined ? undefined : {service}
  }

  async #answerInDomain(question: Question): Promise<DnsAnswer> {
    if (question.type === 'AXFR') return {...NOTHING, rcode: Rcode.notImplemented}
    if (question.type !== 'SOA' && question.type !== 'NS') {
      const found = await this.#lookUp(question, ALIASES_MAX)
      return found.answers.length > 0 ? found : this.#withSoa(found)
    }
    const servers = await this.#instances('consul', '')
    const {names, addresses} = nameServerRecords(servers, this.#zone())
    if (question.type === 'NS') return {...NOTHING, answers: names, additionals: addresses}
    return {...NOTHING, answers: [this.#soa()], authorities: names, additionals: addresses}
  }

  /** Looks up a name in the domain. */
  async #lookUp(question: Question, aliasesLeft: number): Promise<DnsAnswer> {
    const zone = this.#zone()
    const wanted = readWanted(question.name.slice(0, -zone.domain.length - 1), question.type, zone.datacenter)
    if (wanted === undefined) return NOT_FOUND
    if (wanted.kind === 'address')
      return {...NOTHING, answers: addressRecords(question, formatIp(wanted.bytes), zone.nodeTtlS)}
    if (wanted.kind === 'node') {
      const node = await this.#deps.catalog.node(wanted.node)
      if (node === undefined) return NOT_FOUND
      return this.#followAliases(question, {...NOTHING, ...nodeRecords(question, node, zone)}, aliasesLeft)
    }
    const instances = await this.#instances(wanted.service, wanted.tag)
    if (instances.length === 0) return NOT_FOUND
    const records = serviceRecords(question, wanted.service, instances, zone)
    return this.#followAliases(question, {...NOTHING, ...records}, aliasesLeft)
  }

  /** Adds the records of names that the answer leads to, if it does not contain them. */
  async #followAliases(question: Question, answer: DnsAnswer, aliasesLeft: number): Promise<DnsAnswer> {
    const known = new Set(answer.additionals.map(({name}) => name))
    const open = answer.answers.filter(
      record => record.type === 'CNAME' || (record.type === 'SRV' && !known.has(record.data.target)),
    )
    if (open.length === 0) return answer
    const resolve = async (
      name: string,
      type: string,
      ttl: number | undefined,
    ): Promise<readonly DnsRecord[]> =>
      (await this.#resolve({name, type}, aliasesLeft)).map(record => ({...record, ttl}))
    const found = await Promise.all(
      open.map(async record => {
        if (record.type === 'CNAME') return {answers: await resolve(record.data, question.type, record.ttl)}
        if (record.type !== 'SRV') return {}
        return {additionals: await resolve(record.data.target, 'ANY', record.ttl)}
      }),
    )
    return {
      ...answer,
      answers: [...answer.answers, ...found.flatMap(({answers = []}) => answers)],
      additionals: [...answer.additionals, ...found.flatMap(({additionals = []}) => additionals)],
    }
  }

  async #resolve(question: Question, aliasesLeft: number): Promise<readonly DnsRecord[]> {
    const options = this.#deps.options()
    if (!isWithin(question.name.toLowerCase(), options.domain))
      return this.#recursors.lookUp(question, options)
    return aliasesLeft === 0 ? [] : (await this.#lookUp(question, aliasesLeft - 1)).answers
  }

  /** The healthy instances of a service in random order, so that the clients share them. */
  async #instances(service: string, tag: string): Promise<readonly CheckServiceNode[]> {
    const found = await this.#deps.catalog.instances(service, tag)
    return healthyInstances(found, this.#deps.options().onlyPassing)
      .map(instance => ({instance, place: Math.random()}))
      .sort((a, b) => a.place - b.place)
      .map(({instance}) => instance)
  }

  #zone(): Zone {
    const {domain, nodeTtlS, serviceTtlS} = this.#deps.options()
    return {domain, nodeTtlS, serviceTtlS, datacenter: this.#deps.datacenter}
  }

  #withSoa(answer: DnsAnswer): DnsAnswer {
    return {...answer, authorities: [this.#soa()]}
  }

  #soa(): DnsRecord {
    return soaRecord(this.#zone(), Math.floor(Date.now() / 1000))
  }
}

const isWithin = (name: string, domain: string): boolean => name === domain || name.endsWith(`.${domain}`)
