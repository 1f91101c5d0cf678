import {nearest} from '../../common/nearest.js'
import type {BodyFields} from '../http/body.js'
import {plainName, readFields} from '../http/body.js'
import {DefinitionError, several} from './definitions.js'

const keys = (names: string): ReadonlyMap<string, string> =>
  new Map(`${names} Token Namespace Partition`.split(/\s+/).map(name => [plainName(name), name]))

/** The keys that Consul accepts, also those without an effect here. */
const KEYS = {
  service:
    keys(`Address Check Checks Connect EnableTagOverride ID Kind Locality Meta Name Port Proxy SocketPath
    TaggedAddresses Tags Weights`),
  check: keys(`AliasNode AliasService Args Body CheckID DeregisterCriticalServiceAfter DisableRedirects
    DockerContainerID FailuresBeforeCritical FailuresBeforeWarning GRPC GRPCUseTLS H2PING H2PingUseTLS Header HTTP ID
    Interval Method Name Notes OSService OutputMaxSize ProxyGRPC ProxyHTTP Script ScriptArgs ServiceID Shell Status
    SuccessBeforePassing TCP TCPUseTLS Timeout TLSServerName TLSSkipVerify TTL UDP`),
  deregistration: keys('Address CheckID Datacenter Node PeerName ServiceID WriteRequest'),
}

/** The same fields. Throws DefinitionError if a key is unknown: a service with a misspelled `check` would be healthy. */
export function withKnownKeys(fields: BodyFields, kind: keyof typeof KEYS): BodyFields {
  const unknown = fields.names().find(name => fields.has(name) && !KEYS[kind].has(plainName(name)))
  if (unknown !== undefined) {
    const similar = nearest(unknown, KEYS[kind].values())
    const hint = similar === undefined ? '' : `; did you mean ${similar}?`
    throw new DefinitionError(`unknown field ${JSON.stringify(unknown.slice(0, 64))} in a ${kind}${hint}`)
  }
  for (const check of [...several(fields.value('Check')), ...several(fields.value('Checks'))]) {
    if (typeof check !== 'object') throw new DefinitionError('a check must be an object')
    withKnownKeys(readFields(check), 'check')
  }
  return fields
}
