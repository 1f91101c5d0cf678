import t from 'tap'
import {serveAlone} from './single-server.js'

const NODES = ['e1', 'e2', 'e3', 'e4']
const BUT_FIRST = ['e2', 'e3', 'e4']

/** What Consul 1.7.3 finds with these filters among the instances below. */
const FOUND: Readonly<Record<string, readonly string[]>> = {
  'ServiceMeta.k == v1': ['e1'],
  'ServiceMeta.k != v1': BUT_FIRST,
  'ServiceMeta.zz != v1': NODES,
  'ServiceMeta.zz == v1': [],
  'ServiceMeta["a-b"] == "1"': NODES,
  'b1 in ServiceTags': ['e1'],
  'ServiceTags contains "b1"': ['e1'],
  '"b1" not in ServiceTags and ServicePort != 2': ['e3', 'e4'],
  'not b1 in ServiceTags': BUT_FIRST,
  'not (b1 in ServiceTags or b2 in ServiceTags)': ['e3', 'e4'],
  'ServicePort == 1 or ServicePort == 2 and b1 in ServiceTags': ['e1'],
  'not ServicePort == 1 and ServicePort == 2': ['e2'],
  'ServiceAddress == ""': NODES,
  'Node matches "e[12]"': ['e1', 'e2'],
  'Node not matches "e[12]"': ['e3', 'e4'],
  'e1 in Node': ['e1'],
  'k in ServiceMeta': NODES,
  'ServiceMeta is not empty': NODES,
  'ServiceTags is empty': [],
  'ServicePort == "1"': ['e1'],
  'ServicePort == -1': [],
  'ServiceName != a.b': NODES,
  'ServiceEnableTagOverride == true': [],
  '  Node==`e1`  ': ['e1'],
  'ServiceWeights.Passing == 5': ['e2'],
  'TaggedAddresses.lan == x': [],
  'ServiceTaggedAddresses is empty': NODES,
  'ServiceKind == ""': NODES,
}

const WRONG: Readonly<Record<string, string>> = {
  Node: 'expected an operator such as "==" at the end',
  'Node == e1 and': 'expected the name of a field at the end',
  'Node == e1 Node': 'expected "and" or "or" before "Node"',
  'Node = e1': 'cannot read it from "= e1"',
  '(Node == e1': 'expected ")" at the end',
  'Foo == 1': 'there is no field Foo',
  'ServiceTags == a': 'ServiceTags is not a single value; use "contains"',
  'ServicePort contains 1': 'ServicePort has no parts; use "=="',
  'Node matches "("': '"(" is not a regular expression',
}

t.test('a filter finds what it finds in Consul, and a wrong one is explained', async t => {
  const one = await serveAlone()
  t.teardown(() => one.api.stop())
  t.teardown(() => one.close())
  for (const [at, Node] of NODES.entries()) {
    const n = at + 1
    const Weights = {Passing: n === 2 ? 5 : 1, Warning: 1}
    const Meta = {k: `v${n}`, 'a-b': '1'}
    const Service = {Service: 'w', Port: n, Tags: ['a', `b${n}`], Meta, Weights}
    const Checks = [{Name: 'c', ServiceID: 'w', Status: n === 3 ? 'critical' : 'passing'}]
    const body = {Node, Address: '10.0.0.1', NodeMeta: {n: String(n)}, Service, Checks}
    await one.ask('PUT', '/v1/catalog/register', JSON.stringify(body))
  }
  const ask = (path: string, filter: string) =>
    one.ask('GET', `/v1/${path}?filter=${encodeURIComponent(filter)}`)
  const names = async (path: string, filter: string) =>
    ((await ask(path, filter)).json() as {Node: string}[]).map(({Node}) => Node)
  for (const [filter, found] of Object.entries(FOUND))
    t.same(await names('catalog/service/w', filter), found, filter)
  for (const [filter, why] of Object.entries(WRONG))
    t.match(await ask('catalog/service/w', filter), {status: 400, text: `Invalid filter: ${why}`}, filter)
  const nested = (depth: number) => `${'('.repeat(depth)}Node == e1${')'.repeat(depth)}`
  t.same(await names('catalog/service/w', nested(998)), ['e1'])
  t.equal((await ask('catalog/service/w', nested(5000))).status, 400)
  t.same(await names('catalog/nodes', 'Meta.n == 3'), ['e3'])
  t.same(await names('health/state/any', 'Status != passing'), ['e3'])
  t.match((await ask('health/service/w', 'Checks.Status == critical')).json(), [{Node: {Node: 'e3'}}])
  t.match((await ask('catalog/node/e1', 'Service == x')).json(), {Node: {Node: 'e1'}, Services: {}})
  t.equal((await ask('catalog/services', 'Service == w')).status, 400)
})

t.test('the services and checks of an agent are filtered', async t => {
  const one = await serveAlone()
  t.teardown(() => one.api.stop())
  t.teardown(() => one.close())
  for (const Name of ['a', 'b'])
    await one.ask('PUT', '/v1/agent/service/register', JSON.stringify({Name, Check: {TTL: '1h'}}))
  const ids = async (target: string) => Object.keys((await one.ask('GET', target)).json() as object)
  t.same(await ids('/v1/agent/services?filter=Service==b'), ['b'])
  t.same(await ids('/v1/agent/checks?filter=ServiceName!=b'), ['service:a'])
})

t.test('a regular expression has the syntax of Go and does not backtrack', async t => {
  const one = await serveAlone()
  t.teardown(() => one.api.stop())
  t.teardown(() => one.close())
  await one.ask('PUT', '/v1/agent/service/register', JSON.stringify({ID: 'x', Name: `${'a'.repeat(60)}!`}))
  const ids = async (pattern: string) => {
    const filter = encodeURIComponent(`Service matches "${pattern}"`)
    return Object.keys((await one.ask('GET', `/v1/agent/services?filter=${filter}`)).json() as object)
  }
  t.same(await ids('(?i)^A'), ['x'])
  t.same(await ids('^(a+)+$'), [])
})
