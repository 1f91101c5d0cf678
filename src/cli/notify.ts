import {spawn} from 'node:child_process'
import {once} from 'node:events'
import {unescape} from 'node:querystring'
import {reasonText} from '../common/system-error.js'

const COMMAND_MS = 30_000
const POST_MS = 10_000
const ERROR_MAX = 2000

/** Runs a shell command with `input` on its standard input. Returns why it failed. Its output is not shown. */
export async function runShellCommand(
  command: string,
  input: string,
  env: Readonly<Record<string, string>>,
  limitMs = COMMAND_MS,
): Promise<string | undefined> {
  // In a process group of its own, so that everything that it started can be ended
  const child = spawn('/bin/sh', ['-c', command], {
    env: {...process.env, ...env},
    detached: true,
    stdio: ['pipe', 'ignore', 'pipe'],
  })
  let errors = ''
  child.stderr.setEncoding('utf8').on('data', (text: string) => {
    errors = (errors + text).slice(-ERROR_MAX)
  })
  // A command need not read its input
  child.stdin.on('error', () => undefined).end(input)
  let isLate = false
  const limit = setTimeout(() => {
    // A daemon that the command started can keep this open
    child.stderr.destroy()
    isLate = child.pid !== undefined && killGroup(child.pid)
  }, limitMs)
  try {
    const [code, signal] = (await once(child, 'close')) as [number | null, string | null]
    if (isLate) return `It was still running after ${limitMs / 1000} s, and quorate ended it.`
    if (code === 0) return undefined
    const lastLine = errors.trimEnd().split('\n').at(-1) ?? ''
    return `exit ${code ?? signal}${lastLine === '' ? '' : `, ${lastLine}`}`
  } catch (error) {
    return reasonText(error)
  } finally {
    clearTimeout(limit)
  }
}

/** Returns false if the group has no process left that quorate may end. */
function killGroup(pid: number): boolean {
  try {
    return process.kill(-pid, 'SIGKILL')
  } catch {
    return false
  }
}

/** `fetch` refuses a URL with a login, and repeats the URL in its error. So the login becomes a header. */
function splitLogin(url: string): {readonly target: URL; readonly login: Readonly<Record<string, string>>} {
  const target = new URL(url)
  const pair = unescape(`${target.username}:${target.password}`)
  target.username = ''
  target.password = ''
  return {target, login: pair === ':' ? {} : {authorization: `Basic ${Buffer.from(pair).toString('base64')}`}}
}

/** Posts JSON to a URL. Returns why it failed, without the URL, because that can have a secret. */
export async function postJson(url: string, json: string): Promise<string | undefined> {
  try {
    const {target, login} = splitLogin(url)
    const response = await fetch(target, {
      method: 'POST',
      headers: {'content-type': 'application/json', ...login},
      body: json,
      signal: AbortSignal.timeout(POST_MS),
    })
    await response.body?.cancel()
    return response.ok ? undefined : `HTTP status ${response.status}`
  } catch (error) {
    const {name, cause} = error as Error
    return name === 'TimeoutError'
      ? `There was no answer within ${POST_MS / 1000} s.`
      : reasonText(cause ?? error)
  }
}
