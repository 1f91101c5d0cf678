import {decode, encode} from 'dns-packet'
import t from 'tap'
import {encodeResponse, readQuery} from '../../../src/agent/dns/message.js'
import type {DnsAnswer} from '../../../src/agent/dns/records.js'
import {SEED, makePrng} from '../../helpers/fuzz.js'

const SETTINGS = {isTcp: false, hasRecursors: false, enableTruncate: true, udpAnswerLimit: 3}
const EDNS = {
  name: '.',
  type: 'OPT',
  udpPayloadSize: 1232,
  extendedRcode: 0,
  ednsVersion: 0,
  flags: 0,
} as const
const QUERY = encode({
  type: 'query',
  id: 4711,
  questions: [{name: 'web.service.consul', type: 'SRV'}],
  additionals: [{...EDNS, flag_do: false, options: []}],
})
const answerOf = (target: string, port = 80): DnsAnswer => ({
  rcode: 0,
  answers: [{name: 'web.service.consul', type: 'SRV', data: {port, target}}],
  authorities: [],
  additionals: [{name: target, type: 'A', data: '10.0.0.1'}],
})
const respond = (packet: Buffer, answer: DnsAnswer): Buffer => {
  const query = readQuery(packet)
  if (query === undefined || 'refusal' in query) throw new Error('no query')
  return Buffer.from(encodeResponse(query, answer, SETTINGS))
}

t.test('a response repeats the bytes of the question, and its names are compressed', async t => {
  const packet = Buffer.from(QUERY)
  packet.write('Web', 13)
  packet.writeUInt8(0xff, 17)
  const response = respond(packet, answerOf('n1.node.dc1.consul'))
  const end = packet.indexOf('consul') + 'consul'.length + 5
  t.same(response.subarray(12, end), packet.subarray(12, end))
  t.equal(response.toString('latin1').split('node').length, 2)
  t.match(decode(respond(QUERY, answerOf('n1.node.dc1.consul'))), {
    id: 4711,
    answers: [{name: 'web.service.consul', data: {target: 'n1.node.dc1.consul'}}],
    additionals: [{name: 'n1.node.dc1.consul', data: '10.0.0.1'}, {udpPayloadSize: 1232}],
  })
})

t.test('names that DNS cannot express are left out', async t => {
  for (const target of ['a..b', 'x'.repeat(64), 'x.'.repeat(130), ''])
    t.match(decode(respond(QUERY, answerOf(target))), {answers: [], additionals: [{type: 'OPT'}]})
})

t.test('what is no query gets an error or no response', async t => {
  const changed = (at: number, ...bytes: readonly number[]): Buffer => {
    const packet = Buffer.from(QUERY)
    packet.set(bytes, at)
    return packet
  }
  const rcode = (packet: Buffer): number | undefined => {
    const query = readQuery(packet)
    return query !== undefined && 'refusal' in query ? (query.refusal[3] ?? 0) & 15 : undefined
  }
  t.equal(readQuery(changed(2, 0x80)), undefined, 'a response')
  t.equal(readQuery(QUERY.subarray(0, 11)), undefined)
  t.equal(rcode(changed(2, 0x10)), 4, 'another operation')
  t.equal(rcode(changed(4, 0, 2)), 1, 'two questions')
  t.equal(rcode(changed(4, 0, 0)), 1)
  t.equal(rcode(changed(12, 0xc0, 0)), 1, 'a pointer into the header')
  t.equal(rcode(QUERY.subarray(0, 20)), 1)
})

t.test('no packet makes the reader or the writer throw', async t => {
  const random = makePrng(SEED)
  let read = 0
  for (let round = 0; round < 30_000; round++) {
    const packet = Buffer.concat([QUERY, Buffer.alloc(Math.floor(random() * 20))])
    for (let changes = Math.floor(random() * 6); changes >= 0; changes--)
      packet[Math.floor(random() * packet.length)] = Math.floor(random() * 256)
    const query = readQuery(packet.subarray(0, Math.ceil(random() * 1.5 * packet.length)))
    if (query === undefined || 'refusal' in query) continue
    read++
    const response = encodeResponse(query, answerOf(query.name), SETTINGS)
    if (response.length > Math.max(512, query.udpBytes ?? 0)) t.fail('the response is too large')
  }
  t.ok(read > 1000)
})

t.test('a response over UDP has at most 4096 bytes, whatever the query asks for', async t => {
  const additionals = [{...EDNS, udpPayloadSize: 65_535, flag_do: false, options: []}]
  const answers = Array.from({length: 1000}, (_, port) => answerOf('n1.node.consul', port).answers).flat()
  const response = respond(encode({...decode(QUERY), additionals}), {...answerOf('n1.node.consul'), answers})
  t.ok(response.length > 4000 && response.length <= 4096)
  t.ok(decode(response).flag_tc)
})
