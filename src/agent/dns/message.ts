import {
  AUTHORITATIVE_ANSWER,
  CHECKING_DISABLED,
  RECURSION_AVAILABLE,
  RECURSION_DESIRED,
  TRUNCATED_RESPONSE,
  decode,
  encode,
} from 'dns-packet'
import type {OptAnswer} from 'dns-packet'
import {compressNames, endOfName} from './compress-names.js'
import type {DnsAnswer, DnsRecord, Question} from './records.js'

export type Packet = Parameters<typeof decode>[0]

/** Response codes (RFC 1035, 4.1.1). */
export const Rcode = {
  ok: 0,
  formatError: 1,
  serverFailure: 2,
  nameError: 3,
  notImplemented: 4,
  refused: 5,
} as const

/** A question as it arrived. */
export interface DnsQuery extends Question {
  readonly id: number
  /** The flags that a response repeats. */
  readonly flags: number
  /** The bytes of name, type and class. The response repeats them, also those that are not text. */
  readonly question: Uint8Array
  /** The largest response over UDP that the client accepts, if it says so (EDNS0). */
  readonly udpBytes: number | undefined
}

/** The settings that affect every response. */
export interface ResponseSettings {
  readonly isTcp: boolean
  readonly hasRecursors: boolean
  readonly enableTruncate: boolean
  readonly udpAnswerLimit: number
}

const HEADER_BYTES = 12
const RESPONSE = 0x8000
const OPCODE = 0x7800
/** Without EDNS0, a response over UDP has at most this many bytes. */
const UDP_BYTES = 512
/** A query over UDP can have a forged sender, who must not get a thousand times its size (RFC 6891, 6.2.5). */
const UDP_BYTES_MAX = 4096
const TCP_BYTES_MAX = 65_535
const UDP_ANSWERS_MAX = 8
/** An IPv4 address. No other record is smaller. */
const RECORD_BYTES_MIN = 16

/**
 * Reads a packet. Undefined if it gets no response, because it is none of a client: otherwise two servers could send
 * each other errors forever. A `refusal` is the response to a packet that is invalid or asks for something else.
 */
export function readQuery(packet: Packet): DnsQuery | {readonly refusal: Uint8Array} | undefined {
  if (packet.length < HEADER_BYTES) return undefined
  const word = (at: number): number => packet.readUInt16BE(at)
  const flags = word(2)
  if ((flags & RESPONSE) !== 0) return undefined
  const repeated = flags & (OPCODE | RECURSION_DESIRED | CHECKING_DISABLED)
  const refuse = (rcode: number): {readonly refusal: Uint8Array} => {
    const refusal = new Uint8Array(HEADER_BYTES)
    new DataView(refusal.buffer).setUint32(0, word(0) * 0x10000 + (RESPONSE | repeated | rcode))
    return {refusal}
  }
  if ((flags & OPCODE) !== 0) return refuse(Rcode.notImplemented)
  const end = endOfName(packet, HEADER_BYTES)
  if (word(4) !== 1 || word(6) > 1 || word(8) > 1 || word(10) > 2 || end === undefined)
    return refuse(Rcode.formatError)
  try {
    const {questions = [], additionals = []} = decode(packet)
    const [question] = questions
    if (question === undefined) return refuse(Rcode.formatError)
    const edns = additionals.find(record => record.type === 'OPT')
    return {
      id: word(0),
      flags: repeated,
      name: question.name,
      type: question.type,
      question: packet.subarray(HEADER_BYTES, end + 4),
      udpBytes: edns?.udpPayloadSize,
    }
  } catch {
    return refuse(Rcode.formatError)
  }
}

/**
 * Writes a response that is not larger than the client accepts. If records are left out, the response says so only if
 * `enable_truncate` is set (`trimDNSResponse`, consul agent/dns.go). One without any records always says so.
 */
export function encodeResponse(query: DnsQuery, answer: DnsAnswer, settings: ResponseSettings): Uint8Array {
  const {isTcp, hasRecursors, enableTruncate, udpAnswerLimit} = settings
  const udpBytes = Math.min(Math.max(query.udpBytes ?? 0, UDP_BYTES), UDP_BYTES_MAX)
  const bytesMax = isTcp ? TCP_BYTES_MAX : udpBytes
  const hasLimit = !isTcp && udpBytes === UDP_BYTES
  const answersMax = hasLimit
    ? Math.min(udpAnswerLimit, UDP_ANSWERS_MAX)
    : Math.floor(bytesMax / RECORD_BYTES_MIN)
  const isKnown = answer.rcode === Rcode.ok || answer.rcode === Rcode.nameError
  const flags =
    (isKnown ? AUTHORITATIVE_ANSWER : 0) |
    (hasRecursors ? RECURSION_AVAILABLE : 0) |
    query.flags |
    answer.rcode
  const sizes = {udpPayloadSize: udpBytes, extendedRcode: 0, ednsVersion: 0, flags: 0, flag_do: false}
  const edns: readonly OptAnswer[] =
    query.udpBytes === undefined ? [] : [{name: '.', type: 'OPT', ...sizes, options: []}]
  const answers = answer.answers.filter(hasValidNames)
  const write = (count: number, additionals: readonly DnsRecord[]): Uint8Array => {
    const isCut = count < answers.length && (enableTruncate || count === 0)
    const plain = encode({
      type: 'response',
      id: query.id,
      flags: flags | (isCut ? TRUNCATED_RESPONSE : 0),
      answers: answers.slice(0, count),
      authorities: answer.authorities.filter(hasValidNames),
      additionals: [...additionals.filter(hasValidNames), ...edns],
    })
    return compressNames(plain, query.question)
  }
  const whole = answers.length <= answersMax ? write(answers.length, answer.additionals) : undefined
  if (whole !== undefined && whole.length <= bytesMax) return whole
  const writePart = (count: number): Uint8Array => write(count, addressesOf(answers.slice(0, count), answer))
  let [fits, tooMany] = [0, Math.min(answers.length, answersMax)]
  const allowed = writePart(tooMany)
  if (allowed.length <= bytesMax) return allowed
  while (tooMany - fits > 1) {
    const middle = (fits + tooMany) >> 1
    if (writePart(middle).length <= bytesMax) fits = middle
    else tooMany = middle
  }
  return writePart(fits)
}

/** The addresses of the servers in these SRV records. */
function addressesOf(records: readonly DnsRecord[], {additionals}: DnsAnswer): readonly DnsRecord[] {
  const targets = new Set(records.map(record => (record.type === 'SRV' ? record.data.target : undefined)))
  return additionals.filter(({type, name}) => type !== 'TXT' && targets.has(name))
}

/** ASCII without empty labels. A label has up to 63 characters. */
const VALID_NAME = /^(?=[ -~]{1,253}$)[^.]{1,63}(\.[^.]{1,63})*$/
const NAMED = new Set(['CNAME', 'NS', 'PTR'])

/** The catalog can have names that do not fit into a DNS message. They must not spoil the other records. */
function hasValidNames(record: DnsRecord): boolean {
  const target =
    record.type === 'SRV' ? record.data.target : NAMED.has(record.type) ? record.data : record.name
  return [record.name, String(target)].every(name => VALID_NAME.test(name))
}
