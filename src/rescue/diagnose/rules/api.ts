import type {ApiProblem} from '../../cluster/api-access.js'
import {apiAccessHint, apiProblem} from '../../cluster/api-access.js'
import {readingEvidence} from '../evidence.js'
import type {Problem, Rule} from '../rule.js'

const unknownFacts: Readonly<Record<ApiProblem['kind'], string>> = {
  token: 'Without a token, the role, the gossip members and the data of a server can be unknown.',
  certificate: 'It runs, but it is unknown whether it knows a leader.',
  https: 'It runs, but it is unknown whether it knows a leader.',
  address: 'It runs, but it is unknown whether it knows a leader.',
  off: 'It runs, but it is unknown whether it knows a leader.',
  slow: 'It runs, but it is unknown whether it knows a leader. A server that hangs does not answer either.',
}

const apiUnread: Rule<'API_UNREAD'> = {
  code: 'API_UNREAD',
  means:
    'A server runs, but quorate cannot read its HTTP API. Usually tls, a token or the address of the API is missing.',
  severity: 'warning',
  check: ({servers}) =>
    servers.flatMap((server): readonly Problem[] => {
      const problem = apiProblem(server)
      if (problem === undefined) return []
      const {kind, reading} = problem
      const hint = apiAccessHint(kind, ['doctor'])
      const reason = (reading.detail ?? reading.why.replaceAll('-', ' ')).replace(/[.\s]+$/, '')
      return [
        {
          on: server,
          summary: names => `quorate cannot read the API of ${names}: ${reason}.`,
          explanation: unknownFacts[kind],
          evidence: [readingEvidence(reading)],
          fixes: [
            {
              risk: kind === 'off' ? 'availability' : 'nothing',
              title: `${hint.why}.`,
              detail:
                kind === 'off'
                  ? 'The server does not vote while it is stopped.'
                  : 'This changes nothing on the hosts.',
              commands: 'run' in hint ? [{run: hint.run}] : 'shell' in hint ? [{shell: hint.shell}] : [],
            },
          ],
        },
      ]
    }),
}

export const apiRules = [apiUnread] as const
