import {readFileSync} from 'node:fs'
import {createServer} from 'node:http'
import type {AddressInfo} from 'node:net'
import {join} from 'node:path'
import t from 'tap'
import type {Test} from 'tap'
import {postJson, runShellCommand} from '../../src/cli/notify.js'

t.test('a command gets the event on its input and the facts in its environment', async t => {
  const file = join(t.testdir(), 'told')
  const command = 'read -r line; echo "$QUORATE_VERDICT $line" > "$FILE"; echo not shown'
  t.equal(await runShellCommand(command, '{"a":1}\n', {QUORATE_VERDICT: 'healthy', FILE: file}), undefined)
  t.equal(readFileSync(file, 'utf8'), 'healthy {"a":1}\n')
})

t.test('a command that fails says why, also if it does not read its input', async t => {
  t.equal(await runShellCommand('exit 3', 'x'.repeat(1_000_000), {}), 'exit 3')
  t.match(await runShellCommand('no-such-program', '', {}), /^exit 127, .*no-such-program: not found$/)
})

async function listen(t: Test, got: string[]): Promise<{readonly url: string; readonly close: () => void}> {
  const server = createServer((request, response) => {
    if (request.headers.authorization !== undefined) got.push(request.headers.authorization)
    request.setEncoding('utf8').on('data', (text: string) => got.push(text))
    request.on('end', () => response.writeHead(request.url === '/secret' ? 500 : 204).end())
  })
  const close = (): void => {
    server.closeAllConnections()
    server.close()
  }
  t.teardown(close)
  await new Promise<void>(resolve => server.listen(0, '127.0.0.1', resolve))
  return {url: `http://127.0.0.1:${(server.address() as AddressInfo).port}`, close}
}

t.test('a webhook gets the JSON, and its failure does not show the URL', async t => {
  const got: string[] = []
  const {url} = await listen(t, got)
  t.equal(await postJson(url, '{"a":1}'), undefined)
  t.same(got, ['{"a":1}'])
  t.equal(await postJson(`${url}/secret`, '{}'), 'HTTP status 500')
  const closed = await listen(t, got)
  closed.close()
  t.equal(await postJson(`${closed.url}/secret`, '{}'), 'nothing listens there')
})

t.test('a webhook gets the login of its URL as a header', async t => {
  const got: string[] = []
  const {url} = await listen(t, got)
  t.equal(await postJson(url.replace('//', '//bob:p%40ss@'), '{}'), undefined)
  t.same(got, [`Basic ${btoa('bob:p@ss')}`, '{}'])
})

t.test('a command that leaves a daemon behind does not end the watch', async t => {
  await t.resolves(runShellCommand('setsid sleep 2 &', '', {}, 300))
})
