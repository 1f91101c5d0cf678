import t from 'tap'
import {serveAlone} from '../agent/http/single-server.js'
import {replayRegistrator} from './registrator.js'

t.test('the requests of Registrator add the service of a container, and remove it again', async t => {
  const served = await serveAlone()
  t.teardown(() => served.api.stop())
  t.teardown(() => served.close())
  const instances = async () => (await served.ask('GET', '/v1/catalog/service/python-micro-service')).json()
  await replayRegistrator(t, served.url, 'start', 'run')
  t.match(await instances(), [{ServiceID: 'registrator:service1:5000', ServicePort: 5000}])
  await replayRegistrator(t, served.url, 'stop')
  t.same(await instances(), [])
})
