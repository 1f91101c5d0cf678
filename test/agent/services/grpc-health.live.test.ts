import t from 'tap'
import {runProbe} from '../../../src/agent/services/probes.js'
import {startEtcd} from '../../helpers/etcd.js'
import {serverDirectory} from '../../helpers/server-directory.js'

t.test('a gRPC check passes only if the server says that it is serving', async t => {
  const {host} = new URL(await startEtcd(serverDirectory(t), '127.71.70.9'))
  const check = (target: string, useTls = false) =>
    runProbe({kind: 'grpc', target, useTls, skipVerify: true}, 20_000, new AbortController().signal)
  t.same(await check(host), {status: 'passing', output: `gRPC check ${host}: SERVING`})
  t.match(await check(`${host}/${'long'.repeat(50)}`), {status: 'critical', output: /unknown service/})
  t.match(await check(host, true), {status: 'critical'}, 'etcd has no TLS here')
  t.match(await check('127.71.70.9:1'), {status: 'critical', output: /ECONNREFUSED/})
})
