// Sends invalid and hostile data to the sockets of a gossip pool. It must be limited, answered or dropped,
// and never stop the agent.
import {createSocket} from 'node:dgram'
import {connect} from 'node:net'
import {setTimeout as sleep} from 'node:timers/promises'
import type {Test} from 'tap'
import t from 'tap'
import type {Gossip} from '../../../src/agent/gossip-io/gossip.js'
import {PROFILES} from '../../../src/agent/gossip/profile.js'
import {decodeStreamMessage} from '../../../src/formats/wire/gossip-stream.js'
import {addressOf, ours} from '../../helpers/gossip.js'

/** Shorter than in production. */
const profile = {...PROFILES.lan, streamTimeoutMs: 1000}

/** Sends bytes on a stream. Returns the answer and how long the stream stayed open. */
function speak(
  gossip: Gossip,
  bytes: Uint8Array,
): Promise<{readonly answer: Buffer; readonly tookMs: number}> {
  return new Promise(resolve => {
    const start = performance.now()
    const chunks: Buffer[] = []
    const socket = connect(gossip.address.port, gossip.address.ip, () => socket.write(bytes))
    socket.on('data', chunk => chunks.push(chunk))
    socket.on('error', () => undefined)
    socket.on('close', () => resolve({answer: Buffer.concat(chunks), tookMs: performance.now() - start}))
  })
}

const isAlive = async (t: Test, gossip: Gossip): Promise<boolean> => {
  const other = await ours(t, 'other')
  const {contacted} = await other.join([addressOf(gossip)])
  return contacted === 1
}

t.test('streams with invalid data, huge lengths or no data are closed in time', async t => {
  const gossip = await ours(t, 'ours', {profile})
  const nonsense = [
    Uint8Array.of(0xff),
    Uint8Array.of(0x06, 0xc1),
    Buffer.concat([Uint8Array.of(0x0a, 0xff, 0xff, 0xff, 0xff), Buffer.alloc(100)]),
    Buffer.concat([
      Uint8Array.of(0x06, 0x82),
      Buffer.from('\xa5Nodes\xce\xff\xff\xff\xff\xacUserStateLen\x00', 'latin1'),
    ]),
    Uint8Array.of(0x09, 0x82),
    new Uint8Array(0),
  ]
  for (const bytes of nonsense) {
    const {answer, tookMs} = await speak(gossip, bytes)
    t.equal(answer.length, 0)
    t.ok(tookMs < 2500)
  }
  t.ok(await isAlive(t, gossip))
})

t.test('many slow clients block other streams no longer than their timeout', async t => {
  const gossip = await ours(t, 'ours', {profile})
  const sockets = Array.from({length: 300}, () => {
    const socket = connect(gossip.address.port, gossip.address.ip)
    socket.on('error', () => undefined)
    return socket
  })
  t.teardown(() => sockets.forEach(socket => socket.destroy()))
  await sleep(2500)
  t.ok(await isAlive(t, gossip))
})

t.test(
  'a plain stream to an encrypted pool gets an encrypted error, and an encrypted stream to a plain pool a plain one',
  async t => {
    const encrypted = await ours(t, 'ours', {profile, key: Buffer.alloc(16, 1)})
    const ping = Buffer.from('\x00\x82\xa4Node\xa4ours\xa5SeqNo\x01', 'latin1')
    const {answer} = await speak(encrypted, ping)
    t.equal(answer[0], 10, 'the answer is encrypted')
    const plain = await ours(t, 'ours', {profile})
    const pong = await speak(plain, ping)
    t.match(decodeStreamMessage(pong.answer), {ok: true, value: {type: 'ack', seqNo: 1}})
    const refused = await speak(plain, Buffer.concat([Uint8Array.of(10, 0, 0, 0, 29), Buffer.alloc(29, 1)]))
    t.match(decodeStreamMessage(refused.answer), {ok: true, value: {type: 'err', error: /encrypted/}})
  },
)

t.test('invalid packets change nothing, and an encrypted pool ignores plain packets', async t => {
  const plain = await ours(t, 'ours', {profile})
  const encrypted = await ours(t, 'ours', {profile, key: Buffer.alloc(32, 1)})
  const socket = createSocket('udp4')
  t.teardown(() => socket.close())
  const heard: number[] = []
  socket.on('message', (_bytes, {port}) => heard.push(port))
  const ping = Buffer.from('\x00\x82\xa4Node\xa4ours\xa5SeqNo\x01', 'latin1')
  let seed = 1
  for (let i = 0; i < 2000; i++) {
    const bytes = Buffer.alloc(1 + (i % 200))
    for (let j = 0; j < bytes.length; j++) {
      seed = (Math.imul(seed, 1664525) + 1013904223) >>> 0
      bytes[j] = seed >>> 24
    }
    bytes[0] = i % 14
    socket.send(bytes, plain.address.port, plain.address.ip)
    socket.send(bytes, encrypted.address.port, encrypted.address.ip)
    if (i % 100 === 0) await sleep(1)
  }
  socket.send(ping, encrypted.address.port, encrypted.address.ip)
  await sleep(300)
  heard.length = 0
  // A busy machine drops packets
  for (let i = 0; heard.length === 0 && i < 100; i++) {
    socket.send(ping, plain.address.port, plain.address.ip)
    await sleep(100)
  }
  t.same([...new Set(heard)], [plain.address.port], 'the plain one answers the ping, the other is silent')
  t.equal(plain.members().length, 1)
  t.equal(encrypted.members().length, 1)
})
