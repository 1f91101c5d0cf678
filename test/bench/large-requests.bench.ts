// No request may hold up consensus: one client writes while others ask for much.
import {randomBytes} from 'node:crypto'
import {get} from 'node:http'
import {sleep} from '../helpers/victims.js'
import type {Figures} from './clusters.js'
import {compareWithConsul, inParallel, SECONDS, untilLed} from './clusters.js'
import {load} from './load.js'

/** Reads an answer to its end, and returns its index. */
const read = (url: string): Promise<string> =>
  new Promise(resolve =>
    get(url, answer =>
      answer.resume().on('close', () => resolve(String(answer.headers['x-consul-index'] ?? 0))),
    ).on('error', () => resolve('0')),
  )

compareWithConsul('writes beside large requests', async (servers, first) => {
  let leader = first
  const figures: Figures = {}
  const url = (path: string): string => `http://${servers.ip(leader)}:8500/v1/${path}`
  const term = async (): Promise<number> =>
    Number(/"term":"(\d+)"/.exec(await (await fetch(url('agent/self'))).text())?.[1])
  const fill = (prefix: string, keys: number, bytes: number): Promise<void> =>
    inParallel(keys / 50, 4, async n => {
      const operations = Array.from({length: 50}, (_, i) => ({
        KV: {Verb: 'set', Key: `${prefix}/${n}/${i}`, Value: randomBytes(bytes).toString('base64')},
      }))
      while ((await servers.ask(leader, 'PUT', '/v1/txn', JSON.stringify(operations)))?.status !== 200)
        await sleep(500)
    })
  /** Each client repeats its request for some seconds. Writes go on until all of them have their last answer. */
  const beside = async (
    name: string,
    clients: number,
    request: (client: number) => Promise<unknown>,
  ): Promise<void> => {
    leader = await untilLed(servers)
    const termBefore = await term()
    const endMs = Date.now() + SECONDS * 1000
    let isBusy = true
    const asking = inParallel(clients, clients, async client => {
      while (Date.now() < endMs) await request(client)
    }).finally(() => (isBusy = false))
    const write = (seconds: number) =>
      load(servers.ip(leader), 1, seconds, {verb: 'put', keys: 10, valueBytes: 100})
    const {p50Ms, p99Ms, failed} = await write(SECONDS)
    let failedLater = 0
    while (isBusy) failedLater += (await write(2)).failed
    await asking
    figures[`${name}: median PUT, ms`] = p50Ms
    figures[`${name}: PUT p99, ms`] = p99Ms
    figures[`${name}: failed writes`] = failed + failedLater
    figures[`${name}: elections`] = (await term()) - termBefore
  }

  await fill('tree', 2000, 100)
  await beside('alone', 1, () => sleep(100))
  const indexes: string[] = []
  await beside('500 watchers of 2,000 keys', 501, async client => {
    if (client === 0)
      await Promise.all([servers.ask(leader, 'PUT', '/v1/kv/tree/0/0', String(Date.now())), sleep(100)])
    else indexes[client] = await read(url(`kv/tree?recurse&wait=2s&index=${indexes[client] ?? 0}`))
  })
  await fill('large', 100_000, 700)
  await beside('4 clients list 100 MB', 4, () => read(url('kv/large?recurse')))
  await fill('more', 30_000, 4000)
  const body = await (await fetch(url('snapshot'))).arrayBuffer()
  figures['failed restores'] = 0
  await beside('restores of 200 MB', 1, async () => {
    const {ok} = await fetch(url('snapshot'), {method: 'PUT', body})
    if (!ok) figures['failed restores'] = (figures['failed restores'] ?? 0) + 1
  })
  return figures
})
