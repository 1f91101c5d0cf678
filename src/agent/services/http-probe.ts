import {once} from 'node:events'
import {request as httpRequest} from 'node:http'
import type {IncomingMessage} from 'node:http'
import {request as httpsRequest} from 'node:https'
import {isIP} from 'node:net'
import type {Probe} from './definitions.js'

type HttpProbe = Probe & {readonly kind: 'http'}

const USER_AGENT = 'quorate health check'
const REDIRECTS = [301, 302, 303, 307, 308]
const REDIRECTS_MAX = 10
/** Headers that are not passed on to another host. */
const PRIVATE_HEADER = /^(?:host|authorization|cookie)$/i

/** Sends the request of a check. Not with `fetch`, which drops the Host header and refuses some ports and URLs. */
export async function finalResponse(first: HttpProbe, signal: AbortSignal): Promise<IncomingMessage> {
  let probe = first
  for (let count = 0; count <= REDIRECTS_MAX; count++) {
    const response = await send(probe, signal)
    const {statusCode = 0, headers} = response
    if (probe.disableRedirects === true || !REDIRECTS.includes(statusCode) || headers.location === undefined)
      return response
    response.destroy()
    probe = redirected(probe, statusCode, new URL(headers.location, probe.url))
  }
  throw new Error(`more than ${REDIRECTS_MAX} redirects`)
}

function redirected(probe: HttpProbe, status: number, to: URL): HttpProbe {
  const isSameHost = to.host === new URL(probe.url).host
  const headers = Object.entries(probe.headers).filter(([name]) => isSameHost || !PRIVATE_HEADER.test(name))
  const next = {...probe, url: to.href, headers: Object.fromEntries(headers)}
  return status >= 307 || probe.method === 'HEAD' ? next : {...next, method: 'GET', body: ''}
}

async function send(probe: HttpProbe, signal: AbortSignal): Promise<IncomingMessage> {
  const url = new URL(probe.url)
  const isAddress = url.hostname.startsWith('[') || isIP(url.hostname) !== 0
  const headers = Object.entries(probe.headers).map(([name, values]) => [name, values.join(', ')] as const)
  const request = (url.protocol === 'https:' ? httpsRequest : httpRequest)(url, {
    method: probe.method,
    headers: {'User-Agent': USER_AGENT, Accept: '*/*', ...Object.fromEntries(headers)},
    servername: probe.serverName || (isAddress ? '' : url.hostname),
    rejectUnauthorized: !probe.skipVerify,
    agent: false,
    signal,
  })
  // After the response has begun, its reader gets the error
  request.on('error', () => undefined)
  if (probe.body !== '') request.setHeader('Content-Length', Buffer.byteLength(probe.body))
  const [response] = (await once(request.end(probe.body), 'response', {signal})) as [IncomingMessage]
  return response
}
