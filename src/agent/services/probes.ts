import {spawn} from 'node:child_process'
import {connect} from 'node:net'
import {parseHostPort} from '../../formats/address.js'
import type {CheckStatus, Probe} from './definitions.js'

export interface ProbeResult {
  readonly status: CheckStatus
  readonly output: string
}

/** How much of a check's output is kept (`check_output_max_size` in Consul). */
const OUTPUT_BYTES_MAX = 4096

/** Cuts output to the size that the catalog keeps. */
export function limited(output: string): string {
  const bytes = Buffer.from(output)
  if (bytes.length <= OUTPUT_BYTES_MAX) return output
  const text = bytes
    .subarray(0, OUTPUT_BYTES_MAX)
    .toString()
    .replace(/\ufffd$/, '')
  return `${text}\n(${OUTPUT_BYTES_MAX} of ${bytes.length} bytes)`
}

/** Runs a check once. Never rejects. When `signal` aborts, it ends at once, with all processes that it started. */
export async function runProbe(
  probe: Exclude<Probe, {readonly kind: 'ttl' | 'alias'}>,
  timeoutMs: number,
  signal: AbortSignal,
): Promise<ProbeResult> {
  // Not AbortSignal.timeout: inside AbortSignal.any, the garbage collector of Node 20 can remove it before it fires
  const ending = new AbortController()
  const end = (): void => ending.abort()
  const timer = setTimeout(end, timeoutMs)
  signal.addEventListener('abort', end)
  const both = ending.signal
  try {
    if (probe.kind === 'script') return await runScript(probe.args, both)
    if (probe.kind === 'tcp') return await openTcp(probe.address, both)
    if (probe.kind === 'grpc') return await (await import('./grpc-health.js')).askGrpc(probe, both)
    return await askHttp(probe, both)
  } catch (error) {
    const cause = error instanceof Error && error.cause instanceof Error ? error.cause : error
    const why = both.aborted ? `no result within ${timeoutMs / 1000}s` : String((cause as Error).message)
    return {status: 'critical', output: limited(why)}
  } finally {
    clearTimeout(timer)
    signal.removeEventListener('abort', end)
  }
}

/** Exit code 0 is passing, 1 is warning, and any other is critical, as for Nagios plugins. */
function runScript(args: readonly string[], signal: AbortSignal): Promise<ProbeResult> {
  const [file = '', ...rest] = args
  return new Promise((resolve, reject) => {
    // In a process group of its own, so that its children can be ended too
    const child = spawn(file, rest, {detached: true, stdio: ['ignore', 'pipe', 'pipe']})
    const chunks: Buffer[] = []
    let length = 0
    const take = (chunk: Buffer): void => {
      length += chunk.length
      if (length - chunk.length < OUTPUT_BYTES_MAX) chunks.push(chunk)
    }
    child.stdout.on('data', take)
    child.stderr.on('data', take)
    const end = (): void => {
      if (child.pid !== undefined) killGroup(child.pid)
      child.stdout.destroy()
      child.stderr.destroy()
      reject(new Error('ended'))
    }
    signal.addEventListener('abort', end, {once: true})
    child.once('error', reject)
    // Not `close`: a process in the background may keep the output open
    child.once('exit', code => {
      signal.removeEventListener('abort', end)
      setImmediate(() => {
        child.stdout.destroy()
        child.stderr.destroy()
        const status = code === 0 ? 'passing' : code === 1 ? 'warning' : 'critical'
        resolve({status, output: limited(Buffer.concat(chunks).toString())})
      })
    })
  })
}

function killGroup(pid: number): void {
  try {
    process.kill(-pid, 'SIGKILL')
  } catch {
    // All its processes have ended
  }
}

function openTcp(address: string, signal: AbortSignal): Promise<ProbeResult> {
  const at = parseHostPort(address.replace(/^:/, 'localhost:'))
  if (at === undefined) throw new Error(`${address} is not an address with a port`)
  return new Promise((resolve, reject) => {
    const socket = connect({host: at.host, port: at.port, signal})
    socket.once('error', reject)
    socket.once('connect', () => {
      socket.destroy()
      resolve({status: 'passing', output: `TCP connect ${address}: Success`})
    })
  })
}

/** A 2xx answer is passing, 429 is warning, and any other is critical. */
async function askHttp(probe: Probe & {readonly kind: 'http'}, signal: AbortSignal): Promise<ProbeResult> {
  // Only agents with such checks load this
  const response = await (await import('./http-probe.js')).finalResponse(probe, signal)
  const {statusCode: status = 0, statusMessage = ''} = response
  const chunks: Uint8Array[] = []
  let length = 0
  for await (const chunk of response) {
    chunks.push(chunk as Uint8Array)
    length += (chunk as Uint8Array).length
    if (length > OUTPUT_BYTES_MAX) break
  }
  signal.throwIfAborted()
  const text = Buffer.concat(chunks).toString()
  return {
    status: status >= 200 && status < 300 ? 'passing' : status === 429 ? 'warning' : 'critical',
    output: limited(`HTTP ${probe.method} ${probe.url}: ${status} ${statusMessage} Output: ${text}`),
  }
}
