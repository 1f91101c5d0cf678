// What a client asks for and the server cannot give must be an error, never another answer.
import t from 'tap'
import {serveAlone} from './single-server.js'

t.test('nodes and services are filtered by the meta of the node', async t => {
  const served = await serveAlone()
  t.teardown(() => served.close())
  const {ask} = served
  for (const [name, rack] of [
    ['n1', 'a'],
    ['n2', 'b'],
  ] as const) {
    const body = {
      Node: name,
      Address: '10.0.0.1',
      NodeMeta: {rack, zone: 'z'},
      Service: {Service: `web-${rack}`},
      Check: {Name: 'c', ServiceID: `web-${rack}`},
    }
    t.equal((await ask('PUT', '/v1/catalog/register', JSON.stringify(body))).status, 200)
  }
  const nodes = async (query: string): Promise<readonly string[]> =>
    ((await ask('GET', `/v1/catalog/nodes?${query}`)).json() as {Node: string}[]).map(({Node}) => Node)
  t.same(await nodes('node-meta=rack:b'), ['n2'])
  t.same(await nodes('node-meta=zone:z&node-meta=rack:a'), ['n1'])
  t.same(await nodes('node-meta=rack:c'), [])
  t.match((await ask('GET', '/v1/health/state/any?node-meta=rack:b')).json(), {length: 1, 0: {Node: 'n2'}})
  t.same((await ask('GET', '/v1/health/checks/web-a?node-meta=rack:b')).json(), [])
  t.same((await ask('GET', '/v1/catalog/services?node-meta=rack:a')).json(), {'web-a': []})
  t.same((await ask('GET', '/v1/catalog/service/web-a?node-meta=rack:b')).json(), [])
  t.match((await ask('GET', '/v1/health/service/web-b?node-meta=rack:b')).json(), [{Node: {Node: 'n2'}}])
})

t.test('a value of the wrong type is refused, and nothing is written', async t => {
  const served = await serveAlone()
  t.teardown(() => served.close())
  const {ask} = served
  const txn = JSON.stringify([{KV: {Verb: 'set', Key: 'a', Value: 5}}])
  t.match(await ask('PUT', '/v1/txn', txn), {status: 400, text: /cannot unmarshal number/})
  t.equal((await ask('GET', '/v1/kv/a')).status, 404)
  t.match(await ask('PUT', '/v1/session/create', '{"TTL": 15}'), {
    status: 400,
    text: /cannot unmarshal number/,
  })
  t.same((await ask('GET', '/v1/session/list')).json(), [])
  t.equal((await ask('GET', '/v1/kv/%zz')).status, 400)
})
