import t, {type Test} from 'tap'
import {checkedInstances} from '../../../src/agent/state/catalog-queries.js'
import {serveAlone} from '../http/single-server.js'

async function serve(t: Test) {
  const served = await serveAlone()
  t.teardown(() => served.api.stop())
  t.teardown(() => served.close())
  const compare = async (): Promise<void> => {
    served.api.compareCatalog()
    await served.api.context.synced()
  }
  await compare()
  const put = (path: string, body = {}) => served.ask('PUT', `/v1/${path}`, JSON.stringify(body))
  const get = async (path: string) => (await served.ask('GET', `/v1/${path}`)).json()
  return {backend: served.backend, compare, put, get}
}
const REGISTER = 'agent/service/register'

t.test('a service and its checks reach the catalog in one log entry', async t => {
  const {backend, put, get} = await serve(t)
  const {index} = backend
  await put(REGISTER, {Name: 'web', Checks: [{TTL: '1h'}, {TTL: '2h'}]})
  t.match(await get('health/checks/web'), {length: 2})
  t.equal(backend.index, index + 1)
})

t.test('with EnableTagOverride, tags that were changed in the catalog stay', async t => {
  const {backend, compare, put, get} = await serve(t)
  for (const [Service, EnableTagOverride] of [
    ['redis', true],
    ['web', false],
  ] as const) {
    await put(REGISTER, {Name: Service, Tags: ['replica'], EnableTagOverride, Check: {TTL: '1h'}})
    await put('catalog/register', {
      Node: 'ref',
      SkipNodeUpdate: true,
      Service: {Service, Tags: ['primary'], EnableTagOverride},
    })
  }
  await compare()
  t.has(await get('catalog/services'), {redis: ['primary'], web: ['replica']})
  const {index} = backend
  await compare()
  t.equal(backend.index, index, 'nothing is written again')
})

t.test('an alias check fails when its service is deregistered, and passes when it is back', async t => {
  const {put, get} = await serve(t)
  await put(REGISTER, {Name: 'web'})
  await put(REGISTER, {Name: 'proxy', Check: {AliasService: 'web'}})
  await put('agent/service/deregister/web')
  t.match(await get('health/checks/proxy'), [{Status: 'critical'}])
  await put(REGISTER, {Name: 'web', Check: {}})
  t.match(await get('health/checks/proxy'), [{Status: 'passing'}])
})

t.test('a TTL of a year does not expire at once', async t => {
  const {put, get} = await serve(t)
  await put(REGISTER, {Name: 'web', Check: {TTL: '8760h', Status: 'passing'}})
  await new Promise(resolve => setTimeout(resolve, 10))
  t.match(await get('agent/checks'), {'service:web': {Status: 'passing'}})
})

t.test('a value that cannot be used is refused', async t => {
  const {put, get} = await serve(t)
  t.match(await put(REGISTER, {Name: 'web', Port: '80'}), {status: 400, text: 'Port must be a whole number'})
  t.match(await put(REGISTER, {Name: 'web', Tags: 'a'}), {
    status: 400,
    text: 'Tags must be a list of strings',
  })
  t.match(await put(REGISTER, {Name: 'web', Address: '0.0.0.0'}), {
    status: 400,
    text: /^Invalid service address/,
  })
  t.same(await get('agent/services'), {})
})

t.test('a misspelled key is refused', async t => {
  const {put, get} = await serve(t)
  t.match(await put(REGISTER, {Name: 'web', Chek: {TTL: '1h'}}), {status: 400, text: /did you mean Check/})
  for (const Check of ['x', {TTL: '1h', Stauts: 'passing'}])
    t.match(await put(REGISTER, {Name: 'web', Check}), {status: 400})
  t.match(await put('agent/check/register', {Name: 'c', TTL: '1h', Service: 'web'}), {status: 400})
  t.same(await get('agent/services'), {})
})

t.test('a wrong request to the catalog changes nothing', async t => {
  const {put, get} = await serve(t)
  const node = {Node: 'n', Address: '10.0.0.1'}
  await put('catalog/register', {...node, Service: {Service: 'web', Port: 80}})
  for (const wrong of [{ServceID: 'db'}, {ServiceID: 5}, {Datacenter: 'other'}])
    t.not((await put('catalog/deregister', {...node, ...wrong})).status, 200)
  for (const wrong of [{Service: {Service: 'web', Port: '81'}}, {Checks: {Name: 'c'}}, {Datacenter: 'other'}])
    t.not((await put('catalog/register', {...node, ...wrong})).status, 200)
  t.match(await get('catalog/service/web'), [{ServicePort: 80}])
})

t.test('no log entry leaves a service without checks while it is replaced or removed', async t => {
  const {backend, put} = await serve(t)
  const machine = backend.machine!
  const apply = machine.apply.bind(machine)
  let unchecked = 0
  machine.apply = (...entry) => {
    const result = apply(...entry)
    for (const {checks} of checkedInstances(machine.tables, 'web', []))
      if (checks.every(({status}) => status === 'passing')) unchecked++
    return result
  }
  for (const CheckID of ['a', 'b'])
    await put(`${REGISTER}?replace-existing-checks`, {Name: 'web', Check: {CheckID, TTL: '1h'}})
  await put('agent/service/deregister/web')
  t.equal(unchecked, 0)
})

t.test('an alias of an alias fails with the service behind it', async t => {
  const {put, get} = await serve(t)
  await put(REGISTER, {Name: 'a', Check: {AliasService: 'b'}})
  await put(REGISTER, {Name: 'b', Check: {AliasService: 'c'}})
  for (const Name of ['c', 'other']) await put(REGISTER, {Name})
  t.match(await get('health/checks/a'), [{Status: 'passing'}])
  await put('agent/service/maintenance/c?enable=true')
  t.match(await get('health/checks/a'), [{Status: 'critical'}])
})

t.test('an ID can contain slashes', async t => {
  const {put, get} = await serve(t)
  await put(REGISTER, {Name: 'web', ID: 'shop/web', Check: {TTL: '1h'}})
  t.match(await put('agent/check/pass/service:shop/web'), {status: 200})
  await put('agent/service/deregister/shop%2Fweb')
  t.same(await get('agent/services'), {})
})
