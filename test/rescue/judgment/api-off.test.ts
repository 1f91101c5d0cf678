import t from 'tap'
import type {NotRead} from '../../../src/common/reading.js'
import {configOf, missing, silent} from '../../helpers/fleet.js'
import {plan, survivors} from '../plan/planning.js'
import {adviceText, doctor} from './advice.js'

function withoutHttp(https: number | undefined, answer: NotRead) {
  const config = configOf('a', {ports: {...configOf('a').ports, http: -1, https}})
  const facts = {config, api: {leader: answer, self: answer}}
  return [...survivors(['a'], ['a', 'b', 'c'], {facts}), silent('b'), silent('c')]
}

t.test('if the API is off, no text names an address or asks for one', async t => {
  const servers = withoutHttp(
    undefined,
    missing('a', 'refused', 'https://127.0.0.1:8501 refused the connection'),
  )
  for (const text of [doctor(servers).sentence, adviceText(servers), JSON.stringify(plan(servers))])
    t.notMatch(text, /8501|HOST:PORT/)
})

t.test('if only HTTPS is on, the refusal asks for the certificate and not for a stop', async t => {
  const servers = withoutHttp(8501, missing('a', 'failed', 'unable to verify the first certificate'))
  t.match(plan(servers), {code: 'LEADER_UNKNOWN', hints: [{why: /Set tls/}]})
})
