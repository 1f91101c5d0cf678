import {compareWithConsul, idleCpuPercent, residentMiB, SECONDS, untilLed} from './clusters.js'
import {load} from './load.js'

const CLIENTS = 64
const KEYS = 100_000

compareWithConsul('100,000 keys of 100 bytes', async (servers, leader) => {
  const idle = await idleCpuPercent(servers, SECONDS)
  const ip = servers.ip(leader)
  const puts = {verb: 'put', keys: KEYS, valueBytes: 100} as const
  await load(ip, CLIENTS, SECONDS / 4, {...puts, keys: 1000})
  const put = await load(ip, CLIENTS, SECONDS, puts)
  const get = await load(ip, CLIENTS, SECONDS, {verb: 'get', keys: 1000})
  // Memory is judged with all keys there
  await load(ip, CLIENTS, 120, {...puts, times: KEYS})
  const memory = residentMiB(servers)
  await servers.kill(leader)
  const since = Date.now()
  await untilLed(servers)
  return {
    'PUT per second': put.perSecond,
    'PUT p99, ms': put.p99Ms,
    'consistent GET per second': get.perSecond,
    'consistent GET p99, ms': get.p99Ms,
    'failed requests': put.failed + get.failed,
    'new leader after a kill, ms': Date.now() - since,
    'idle, % of a processor': idle,
    'memory, MiB': memory,
  }
})
