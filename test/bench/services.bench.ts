import {createSocket} from 'node:dgram'
import {encode} from 'dns-packet'
import {sleep} from '../helpers/victims.js'
import {compareWithConsul, idleCpuPercent, inParallel, residentMiB, SECONDS} from './clusters.js'

const SERVICES = 10_000
const NAMES = 2000
const CLIENTS = 16

/** Each client sends its next query when it has an answer. Returns the sorted times of the answers with records. */
async function askDns(ip: string, seconds: number): Promise<readonly number[]> {
  const queries = Array.from({length: NAMES}, (_, id) =>
    encode({
      type: 'query',
      id,
      questions: [{name: `web${id}.service.consul`, type: id % 2 === 0 ? 'A' : 'SRV'}],
    }),
  )
  const tookMs: number[] = []
  let next = 0
  await inParallel(CLIENTS, CLIENTS, async () => {
    const socket = createSocket('udp4')
    let sentAt = 0
    const send = (): void => {
      sentAt = performance.now()
      socket.send(queries[next++ % NAMES] ?? '')
    }
    socket.on('message', response => {
      if (response.readUInt16BE(6) > 0) tookMs.push(performance.now() - sentAt)
      send()
    })
    socket.connect(8600, ip, send)
    await sleep(seconds * 1000)
    socket.close()
  })
  return tookMs.sort((a, b) => a - b)
}

compareWithConsul('10,000 services with TTL checks', async (servers, leader) => {
  const began = performance.now()
  await inParallel(SERVICES, CLIENTS, async n => {
    const service = {
      ID: `web-${n}`,
      Name: `web${n % NAMES}`,
      Port: 1000 + n,
      Check: {TTL: '1h', Status: 'passing'},
    }
    const answer = await servers.ask(
      (n % 3) + 1,
      'PUT',
      '/v1/agent/service/register',
      JSON.stringify(service),
      60_000,
    )
    if (answer?.status !== 200) throw new Error(`cannot register a service: ${answer?.text}`)
  })
  const inCatalog = async (): Promise<number> =>
    (await servers.ask(leader, 'GET', '/v1/health/state/passing'))?.text.match(/"service:/g)?.length ?? 0
  while ((await inCatalog()) < SERVICES) await sleep(200)
  const seconds = (performance.now() - began) / 1000
  await askDns(servers.ip(leader), SECONDS / 4)
  const tookMs = await askDns(servers.ip(leader), SECONDS)
  return {
    'registrations per second': SERVICES / seconds,
    'DNS answers per second': tookMs.length / SECONDS,
    'DNS p99, ms': tookMs[Math.floor(tookMs.length * 0.99)] ?? NaN,
    // Agents compare their services with the catalog once in this time
    'idle, % of a processor': await idleCpuPercent(servers, 60),
    'memory, MiB': residentMiB(servers),
  }
})
