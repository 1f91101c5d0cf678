import type {Hint} from '../../common/hint.js'
import type {NotRead} from '../../common/reading.js'
import {valueOf} from '../../common/reading.js'
import type {ServerState} from './server-state.js'
import {isRunningButNotServing} from './server-state.js'

/** Why quorate cannot read the API of a running server. */
export interface ApiProblem {
  /**
   * `certificate`: TLS fails. `https`: the port speaks HTTPS, and quorate used HTTP. `token`: access control refuses.
   * `address`: no API answers at this address. `slow`: there was no answer in time. `off`: its settings have no API.
   */
  readonly kind: 'certificate' | 'https' | 'token' | 'address' | 'slow' | 'off'
  readonly reading: NotRead
}

function kindOf({why, detail = ''}: NotRead): ApiProblem['kind'] {
  if (why === 'denied') return 'token'
  if (why === 'timed-out') return 'slow'
  if (/to an HTTPS server/i.test(detail)) return 'https'
  return why !== 'refused' && /certificate|\btls|\bssl|altname|handshake|\bCA\b/i.test(detail)
    ? 'certificate'
    : 'address'
}

/** What keeps quorate from reading the API of a server that runs or may run; undefined if nothing does. */
export function apiProblem(server: ServerState): ApiProblem | undefined {
  const {api, reached, config} = server.observed
  if (reached.kind === 'unread' || server.running === 'no') return undefined
  if ((valueOf(api.self) ?? valueOf(config))?.server === false) return undefined
  if (isRunningButNotServing(server)) return undefined
  const unread = [api.leader, api.self, api.members].find(
    (reading): reading is NotRead => reading.kind === 'unread' && reading.why !== 'not-asked',
  )
  if (unread === undefined) return undefined
  const kind = kindOf(unread)
  // An answer with an error status is a problem of the server, and quorate has the access that it needs.
  if (kind === 'address' && /^status \d/.test(unread.detail ?? '')) return undefined
  // Nothing may be there that could answer
  if (server.running === 'unknown' && unread.why === 'refused') return undefined
  // A server that names the leader is reached. Then only access control is of interest.
  if (api.leader.kind === 'read' && unread.why !== 'denied') return undefined
  const {http = 0, https = -1} = valueOf(config)?.ports ?? {}
  if (kind === 'address' && http < 0 && https <= 0)
    return {kind: 'off', reading: {...unread, detail: 'the settings turn off HTTP and HTTPS'}}
  return {kind, reading: unread}
}

/** How to let quorate read the API. `command` is the command to run again. */
export function apiAccessHint(kind: ApiProblem['kind'], command: readonly string[]): Hint {
  switch (kind) {
    case 'certificate':
      return {
        why: 'Set tls in the inventory: the CA, and a client certificate if the API asks for one',
        shell: 'man 7 quorate-inventory',
      }
    case 'https':
      return {why: 'Use HTTPS for the API', run: [...command, '--http', 'https://HOST:PORT']}
    case 'token':
      return {
        why: 'Name a token that may read agents, nodes and the operator API',
        run: [...command, '--token-file', 'FILE'],
      }
    case 'address':
      return {
        why: 'Name the address of the API as the host sees it',
        run: [...command, '--http', 'HOST:PORT'],
      }
    case 'off':
      return {
        why: 'Set ports.http and restart the server. If the cluster does not work, a stop is enough for quorate to read its files',
      }
    case 'slow':
      return {why: 'Run the command again, because the server may only be slow', run: command}
  }
}
