import {Client, credentials} from '@grpc/grpc-js'
import type {Probe} from './definitions.js'
import type {ProbeResult} from './probes.js'

/** The values of `ServingStatus` in the health checking protocol of gRPC (grpc/health/v1/health.proto). */
const STATUSES = ['UNKNOWN', 'SERVING', 'NOT_SERVING', 'SERVICE_UNKNOWN']
/** In Protocol Buffers, how field 1 begins if it is a text, and if it is a number. */
const [TEXT_FIELD, NUMBER_FIELD] = [0x0a, 0x08]

const varint = (value: number): readonly number[] =>
  value < 0x80 ? [value] : [(value & 0x7f) | 0x80, ...varint(value >> 7)]
const writeRequest = (service: string): Buffer =>
  Buffer.concat([Buffer.from([TEXT_FIELD, ...varint(Buffer.byteLength(service))]), Buffer.from(service)])
const readStatus = ([field, value = 0]: Buffer): string =>
  STATUSES[field === NUMBER_FIELD ? value : 0] ?? String(value)

/** Asks a gRPC server for its health, or for that of the service after the slash. Only SERVING is passing. */
export function askGrpc(
  {target, useTls, skipVerify}: Probe & {readonly kind: 'grpc'},
  signal: AbortSignal,
): Promise<ProbeResult> {
  signal.throwIfAborted()
  const [address = '', ...service] = target.split('/')
  const security = useTls
    ? credentials.createSsl(null, null, null, {rejectUnauthorized: !skipVerify})
    : credentials.createInsecure()
  // A connection of its own, because a shared one waits longer after each failure
  const client = new Client(address, security, {
    'grpc.use_local_subchannel_pool': 1,
    'grpc.enable_http_proxy': 0,
  })
  return new Promise((resolve, reject) => {
    const method = '/grpc.health.v1.Health/Check'
    const call = client.makeUnaryRequest(
      method,
      writeRequest,
      readStatus,
      service.join('/'),
      (error, status) => {
        client.close()
        if (error !== null) return reject(error)
        resolve({
          status: status === 'SERVING' ? 'passing' : 'critical',
          output: `gRPC check ${target}: ${status}`,
        })
      },
    )
    signal.addEventListener('abort', () => call.cancel(), {once: true})
  })
}
