import t from 'tap'
import {isProviderText, parseProvider} from '../../../src/agent/discovery/provider-text.js'

t.test('a provider is read with its settings', async t => {
  t.same(parseProvider('provider=aws tag_key=consul tag_value=server'), {
    name: 'aws',
    settings: {tag_key: 'consul', tag_value: 'server'},
  })
  t.same(parseProvider(String.raw` tag_value="a \"b\" c"  provider=gce zone_pattern=us-.* `), {
    name: 'gce',
    settings: {tag_value: 'a "b" c', zone_pattern: 'us-.*'},
  })
  t.ok(isProviderText('tag_key=a provider=aws'))
  t.notOk(isProviderText('provider.example.com'))
})

t.test('a provider that cannot be used is refused with the reason, without its values', async t => {
  const refused = (text: string, why: RegExp): void => {
    const problem = parseProvider(text)
    t.match(problem, why)
    t.notMatch(problem, /SECRET/)
  }
  refused('provider=azure', /no provider 'azure'; use dns, .*gce$/)
  refused('provider=toString', /no provider/)
  refused('provider=aws tag_key=a', /^provider aws needs tag_value$/)
  refused('provider=aws tag_keys=a', /no setting tag_keys; did you mean tag_key\?/)
  refused('provider=consul-kv datacenter=x', /no setting datacenter; it has address, key, token/)
  refused('provider=aws secret_access_key=SECRET SECRET', /write a provider as/)
  refused('provider=aws secret_access_key="SECRET', /write a provider as/)
})

t.test('a password in an address is refused and not repeated', async t => {
  t.equal(
    parseProvider('provider=etcd-kv address=me:secret@host:2379'),
    'provider etcd-kv takes no user or password in its address',
  )
})
