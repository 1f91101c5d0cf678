import t from 'tap'
import {serveAlone} from './single-server.js'

const json = (value: object): string => JSON.stringify(value)

t.test('a service with a TTL check is registered, reported and deregistered', async t => {
  const one = await serveAlone()
  t.teardown(() => one.api.stop())
  t.teardown(() => one.close())
  const web = {Name: 'web', ID: 'w1', Port: 80, Tags: ['a'], Check: {TTL: '1h'}}
  t.equal((await one.ask('PUT', '/v1/agent/service/register', json(web))).status, 200)
  const passing = async () => (await one.ask('GET', '/v1/health/service/web?passing')).json()
  t.same(await passing(), [], 'its check has no result yet')
  t.match((await one.ask('GET', '/v1/catalog/service/web')).json(), [{ServiceID: 'w1', ServicePort: 80}])
  t.match((await one.ask('GET', '/v1/agent/health/service/id/w1')).status, 503)
  t.equal((await one.ask('PUT', '/v1/agent/check/pass/service:w1?note=ok')).status, 200)
  t.equal((await one.ask('GET', '/v1/agent/health/service/name/web?format=text')).text, 'passing')
  await one.api.context.synced()
  const [healthy] = (await passing()) as readonly {Checks: readonly object[]}[]
  t.match(
    healthy?.Checks.find(check => 'CheckID' in check && check.CheckID === 'service:w1'),
    {Status: 'passing', Output: 'ok'},
  )
  t.match((await one.ask('GET', '/v1/agent/services')).json(), {w1: {Service: 'web', Datacenter: 'dc1'}})
  t.match((await one.ask('GET', '/v1/agent/service/w1')).json(), {ID: 'w1', Tags: ['a']})
  t.equal((await one.ask('PUT', '/v1/agent/service/maintenance/w1?enable=true')).status, 200)
  t.same(await passing(), [])
  t.equal((await one.ask('PUT', '/v1/agent/service/deregister/w1')).status, 200)
  t.same((await one.ask('GET', '/v1/catalog/service/web')).json(), [])
  t.same((await one.ask('GET', '/v1/agent/checks')).json(), {})
})

t.test('bad definitions and unknown IDs get one clear sentence, and change nothing', async t => {
  const one = await serveAlone()
  t.teardown(() => one.api.stop())
  t.teardown(() => one.close())
  const register = (body: object) => one.ask('PUT', '/v1/agent/service/register', json(body))
  t.match(await register({Port: 1}), {status: 400, text: 'Missing service name'})
  const scripted = {Name: 'x', Check: {Args: ['/bin/true'], Interval: '1s'}}
  t.match(await register(scripted), {status: 400, text: /set enable_script_checks to true/})
  t.same((await one.ask('GET', '/v1/agent/services')).json(), {})
  t.match(await one.ask('PUT', '/v1/agent/service/deregister/x'), {
    status: 404,
    text: /Unknown service ID "x"/,
  })
  t.match(await one.ask('PUT', '/v1/agent/check/pass/x'), {status: 404, text: /Unknown check ID "x"/})
  t.match(await one.ask('PUT', '/v1/agent/check/register', json({Name: 'n', ServiceID: 'x', TTL: '1s'})), {
    status: 404,
    text: /ServiceID "x" does not exist/,
  })
  t.match(await one.ask('GET', '/v1/agent/health/service/name/x'), {status: 404, text: '[]'})
  t.match((await one.ask('GET', '/v1/agent/health/service/id/x')).json(), {AggregatedStatus: 'critical'})
})

t.test('the catalog is compared with the agent, and equal records are not written again', async t => {
  const one = await serveAlone()
  t.teardown(() => one.api.stop())
  t.teardown(() => one.close())
  await one.ask(
    'PUT',
    '/v1/agent/service/register',
    json({Name: 'web', Check: {TTL: '1h', Status: 'passing'}}),
  )
  const stray = {Node: 'ref', Address: '127.0.0.1', Service: {Service: 'stray'}}
  await one.ask('PUT', '/v1/catalog/register', json(stray))
  one.api.start()
  await one.api.context.synced()
  t.same(Object.keys((await one.ask('GET', '/v1/catalog/services')).json() as object), ['consul', 'web'])
  const {index} = one.backend
  one.api.compareCatalog()
  await one.api.context.synced()
  t.equal(one.backend.index, index)
})

t.test('the catalog gets the metadata of the node, also after a reload', async t => {
  const one = await serveAlone()
  t.teardown(() => one.api.stop())
  t.teardown(() => one.close())
  const [before] = (await one.ask('GET', '/v1/catalog/nodes')).json() as object[]
  Object.assign(one.backend.identity, {nodeMeta: {rack: 'b', zone: 'a'}})
  one.api.compareCatalog()
  await one.api.context.synced()
  const [after] = (await one.ask('GET', '/v1/catalog/nodes')).json() as object[]
  t.match(after, {...before, Meta: {rack: 'b', zone: 'a'}, ModifyIndex: Number})
})

t.test('services are found whatever the case of their name and tags', async t => {
  const one = await serveAlone()
  t.teardown(() => one.api.stop())
  t.teardown(() => one.close())
  const web = {Node: 'n', Address: '10.0.0.1', Service: {Service: 'Apache', Tags: ['HTTP']}}
  await one.ask('PUT', '/v1/catalog/register', json(web))
  const found = await one.ask('GET', '/v1/catalog/service/apache?tag=http')
  t.match(found.json(), [{ServiceName: 'Apache'}])
  const index = found.headers.get('x-consul-index') ?? ''
  const waiting = one.ask('GET', `/v1/catalog/service/apache?index=${index}`)
  await one.ask('PUT', '/v1/catalog/register', json({...web, Node: 'm'}))
  t.equal(((await waiting).json() as object[]).length, 2, 'a blocking query sees the change')
})

t.test('an instance is found only if it has all tags of the query', async t => {
  const one = await serveAlone()
  t.teardown(() => one.api.stop())
  t.teardown(() => one.close())
  for (const tags of [['a'], ['a', 'b']])
    await one.ask('PUT', '/v1/agent/service/register', json({Name: 'web', ID: tags.join('-'), Tags: tags}))
  const found = async (query: string) =>
    ((await one.ask('GET', query)).json() as {Service?: {ID: string}; ServiceID?: string}[]).map(
      ({Service, ServiceID}) => Service?.ID ?? ServiceID,
    )
  t.same(await found('/v1/health/service/web?tag=a&tag=b'), ['a-b'])
  t.same(await found('/v1/catalog/service/web?tag=b&tag=a'), ['a-b'])
  t.same(await found('/v1/catalog/service/web?tag=a'), ['a', 'a-b'])
})

t.test('a query with the hash of a definition waits until the definition changes', async t => {
  const one = await serveAlone()
  t.teardown(() => one.api.stop())
  t.teardown(() => one.close())
  const register = (port: number) =>
    one.ask('PUT', '/v1/agent/service/register', json({Name: 'web', Port: port}))
  await register(80)
  const first = await one.ask('GET', '/v1/agent/service/web')
  const hash = first.headers.get('x-consul-contenthash') ?? ''
  t.match(first.json(), {ContentHash: hash, Port: 80})
  const ask = (wait: string) => one.ask('GET', `/v1/agent/service/web?hash=${hash}&wait=${wait}`)
  t.same((await ask('10ms')).json(), first.json(), 'without a change, the wait ends with the same answer')
  const waiting = ask('1m')
  await register(80)
  await register(81)
  t.match((await waiting).json(), {Port: 81})
  const last = await one.ask('GET', '/v1/agent/service/web')
  const gone = one.ask('GET', `/v1/agent/service/web?hash=${last.headers.get('x-consul-contenthash')}`)
  await one.ask('PUT', '/v1/agent/service/deregister/web')
  t.match(await gone, {status: 404, text: 'unknown service ID: web'})
})

t.test('the catalog has the tagged addresses of a service and its node', async t => {
  const one = await serveAlone()
  t.teardown(() => one.api.stop())
  t.teardown(() => one.close())
  const TaggedAddresses = {wan: {Address: '192.0.2.1', Port: 8080}}
  await one.ask(
    'PUT',
    '/v1/agent/service/register',
    json({Name: 'web', Address: '10.0.0.1', Port: 80, TaggedAddresses}),
  )
  const own = {Address: '10.0.0.1', Port: 80}
  const node = {lan: '127.0.0.1', lan_ipv4: '127.0.0.1', wan: '127.0.0.1', wan_ipv4: '127.0.0.1'}
  one.api.compareCatalog()
  await one.api.context.synced()
  const found = (await one.ask('GET', '/v1/catalog/node-services/ref')).json()
  t.match(found, {
    Node: {TaggedAddresses: node},
    Services: [
      {Service: 'consul'},
      {Service: 'web', TaggedAddresses: {...TaggedAddresses, lan_ipv4: own, wan_ipv4: own}},
    ],
  })
  const none = await one.ask('GET', '/v1/catalog/node-services/none')
  t.same(none.json(), {Node: null, Services: null})
})

t.test('the weights of a service are between 0 and 65535, and a healthy service has at least 1', async t => {
  const one = await serveAlone()
  t.teardown(() => one.api.stop())
  t.teardown(() => one.close())
  const register = (Weights: object) =>
    one.ask('PUT', '/v1/agent/service/register', json({Name: 'web', Weights}))
  for (const weights of [{Passing: 0}, {Passing: -1}, {Warning: -1}, {Warning: 65_536}])
    t.match(await register(weights), {
      status: 400,
      text: /^service web: Weights\.Passing must be from 1 to 65535/,
    })
  t.equal((await register({Warning: 0})).status, 200)
  t.match((await one.ask('GET', '/v1/agent/services')).json(), {web: {Weights: {Passing: 1, Warning: 0}}})
  const inCatalog = async (Weights: object) => {
    const body = {Node: 'n', Address: '10.0.0.1', Service: {Service: 'x', Weights}}
    await one.ask('PUT', '/v1/catalog/register', json(body))
    const [found] = (await one.ask('GET', '/v1/catalog/service/x')).json() as {ServiceWeights: object}[]
    return found?.ServiceWeights
  }
  t.same(await inCatalog({Passing: 5, Warning: 0}), {Passing: 5, Warning: 0})
  t.same(
    await inCatalog({Passing: 0, Warning: 0}),
    {Passing: 1, Warning: 1},
    'the Go client sends 0 for none',
  )
})

t.test('a new output alone waits for the next comparison, a new status does not', async t => {
  const one = await serveAlone()
  t.teardown(() => one.api.stop())
  t.teardown(() => one.close())
  await one.ask('PUT', '/v1/agent/check/register', json({Name: 'c', TTL: '1h'}))
  const report = async (status: string, note: string) => {
    await one.ask('PUT', `/v1/agent/check/${status}/c?note=${note}`)
    await one.api.context.synced()
    const checks = (await one.ask('GET', '/v1/health/node/ref')).json() as {CheckID: string}[]
    return checks.find(({CheckID}) => CheckID === 'c')
  }
  t.match(await report('pass', 'a'), {Status: 'passing', Output: 'a'})
  t.match(await report('pass', 'b'), {Status: 'passing', Output: 'a'})
  t.match((await one.ask('GET', '/v1/agent/checks')).json(), {c: {Output: 'b'}})
  t.match(await report('warn', 'c'), {Status: 'warning', Output: 'c'})
  t.match(await report('warn', 'd'), {Output: 'c'})
  one.api.compareCatalog()
  t.match(await report('warn', 'd'), {Output: 'd'})
})
