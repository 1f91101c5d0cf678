import {createServer} from 'node:http'
import type {AddressInfo} from 'node:net'
import {setFlagsFromString} from 'node:v8'
import {runInNewContext} from 'node:vm'
import t from 'tap'
import {readFields} from '../../../src/agent/http/body.js'
import {readCheckDefinition} from '../../../src/agent/services/definitions.js'
import {limited, runProbe} from '../../../src/agent/services/probes.js'

const never = new AbortController().signal
const script = (text: string, timeoutMs = 5000) =>
  runProbe({kind: 'script', args: ['/bin/sh', '-c', text]}, timeoutMs, never)

t.test('the exit status of a script is the status of the check', async t => {
  t.match(await script('echo fine'), {status: 'passing', output: 'fine\n'})
  t.match(await script('echo hm >&2; exit 1'), {status: 'warning', output: 'hm\n'})
  t.match(await script('exit 2'), {status: 'critical'})
  t.match(await runProbe({kind: 'script', args: ['/no/such']}, 1000, never), {
    status: 'critical',
    output: /ENOENT/,
  })
})

t.test('a script that hangs is killed with its children', async t => {
  const marker = `sleep 61${process.pid % 1000}`
  const began = performance.now()
  t.match(await script(`${marker} & ${marker}`, 300), {status: 'critical', output: 'no result within 0.3s'})
  t.ok(performance.now() - began < 3000)
  await new Promise(resolve => setTimeout(resolve, 50))
  t.match(await script(`pgrep -fx '${marker}'; true`), {output: ''}, 'no process is left')
})

t.test('a script that leaves a process in the background does not hold the check', async t => {
  t.match(await script('echo done; sleep 5 & exit 0', 3000), {status: 'passing'})
})

t.test('long output is cut', async t => {
  t.match(limited('x'.repeat(5000)), /^x{4096}\n\(4096 of 5000 bytes\)$/)
  const {output} = await script('head -c 100000 /dev/zero | tr "\\0" y')
  t.ok(output.length < 4200)
})

t.test('HTTP and TCP checks', async t => {
  const seen: unknown[] = []
  const server = createServer((request, response) => {
    seen.push([request.method, request.headers['x-a']])
    response.statusCode = Number(request.url?.slice(1))
    response.end('body')
  })
  await new Promise<void>(resolve => void server.listen(0, '127.0.0.1', resolve))
  t.teardown(() => server.close())
  const {port} = server.address() as AddressInfo
  const http = (path: string) =>
    runProbe(
      {
        ...{
          kind: 'http',
          url: `http://127.0.0.1:${port}/${path}`,
          method: 'POST',
          body: 'x',
          skipVerify: false,
        },
        headers: {'X-A': ['b']},
      },
      20_000,
      never,
    )
  t.match(await http('204'), {status: 'passing'})
  t.match(await http('429'), {status: 'warning', output: /429 .*body/})
  t.match(await http('500'), {status: 'critical', output: /500/})
  t.same(seen[0], ['POST', 'b'])
  t.match(await runProbe({kind: 'tcp', address: `127.0.0.1:${port}`}, 20_000, never), {status: 'passing'})
  t.match(await runProbe({kind: 'tcp', address: '127.0.0.1:1'}, 20_000, never), {status: 'critical'})
})

t.test('the timeout of a check survives a garbage collection', async t => {
  setFlagsFromString('--expose-gc')
  const result = script('sleep 20', 200)
  setTimeout(runInNewContext('gc') as () => void, 10)
  t.match(await result, {status: 'critical'})
})

t.test('a check asks exactly what its definition says', async t => {
  const server = createServer(({url, headers}, response) => {
    if (url === '/hang') return void response.write('x')
    const isRefused = headers.host === 'sick' || (url === '/private' && headers.authorization === undefined)
    response.writeHead(url === '/moved' ? 302 : isRefused ? 503 : 200, {Location: '/'}).end()
  })
  await new Promise<void>(resolve => void server.listen(0, '127.0.0.1', resolve))
  t.teardown(() => server.close())
  const {port} = server.address() as AddressInfo
  const status = async (json: object) => {
    const {probe, timeoutMs} = readCheckDefinition(readFields({name: 'c', interval: '1s', ...json}))
    return probe.kind === 'http' || probe.kind === 'tcp'
      ? (await runProbe(probe, timeoutMs, never)).status
      : ''
  }
  const http = `http://127.0.0.1:${port}`
  t.equal(await status({http, header: {Host: ['sick']}}), 'critical')
  t.equal(await status({http: `${http}/moved`}), 'passing')
  t.equal(await status({http: `${http}/moved`, disable_redirects: true}), 'critical')
  t.equal(await status({http: `${http}/hang`, timeout: '50ms'}), 'critical')
  t.equal(await status({http: `http://a:b@127.0.0.1:${port}/private`, body: 'x'}), 'passing')
  t.equal(await status({http: `http://:${port}`}), 'passing')
  t.equal(await status({tcp: `:${port}`}), 'passing')
  await t.rejects(status({tcp: `:${port}`, tcp_use_tls: true}), /does not support TLS/)
})
