import {valueOf} from '../../../common/reading.js'
import type {ClusterState} from '../../cluster/cluster-state.js'
import type {ServerState} from '../../cluster/server-state.js'
import {haveSeparated} from '../../cluster/lineages.js'
import {mayLeadAnother} from '../../cluster/sides.js'
import {isPaused} from '../../cluster/voter-status.js'
import {restartCommands} from '../commands.js'
import {evidenceOf, readingEvidence} from '../evidence.js'
import type {ProblemFix, Rule} from '../rule.js'

/** Whether a server runs but answers nobody: its process is paused, or its API accepts requests and never answers. */
function isHung(server: ServerState): boolean {
  const {leader, self, members} = server.observed.api
  if (server.running !== 'yes') return false
  const answersNothing = [leader, self, members].every(({kind}) => kind === 'unread')
  return isPaused(server) || (answersNothing && leader.kind === 'unread' && leader.why === 'timed-out')
}

const serverHung: Rule<'SERVER_HUNG'> = {
  code: 'SERVER_HUNG',
  means: 'A server runs but does not answer. It does not vote, and it cannot say whether it knows a leader.',
  severity: 'error',
  check: ({servers, leader}) =>
    servers.filter(isHung).map(server => ({
      on: server,
      summary: (names, many) => `${names} ${many ? 'run but do' : 'runs but does'} not answer.`,
      explanation: isPaused(server)
        ? 'Its process is paused (SIGSTOP or a debugger). It keeps its data locked and does not vote.'
        : 'The process hangs, or the host is overloaded or waits for its disk.',
      evidence: [
        readingEvidence(server.observed.processes, list =>
          list.map(({pid, state}) => `${pid} ${state}`).join(', '),
        ),
        readingEvidence(server.observed.api.leader),
      ],
      fixes: [
        {
          // A server that only answers late may serve a cluster that quorate cannot see.
          risk: isPaused(server) || leader.exists === 'yes' ? 'nothing' : 'availability',
          title: (names, many) => `Restart ${names}${many ? ', one after the other' : ''}.`,
          detail: 'No committed write is lost.',
          commands: restartCommands(server),
        },
      ],
    })),
}

/** Two clusters that meet get one leader and keep different data (S16). */
function cutOffFix(
  {servers, leader}: Pick<ClusterState, 'servers' | 'leader'>,
  server: ServerState,
): ProblemFix {
  const isApart = leader.server !== undefined && haveSeparated([server, leader.server])
  if (isApart || mayLeadAnother(servers, leader).includes(server))
    return {
      risk: 'nothing',
      title: names => `Keep ${names} apart from the leader until you have compared their data.`,
      detail: 'Each side can have writes that the other lacks.',
    }
  return {
    risk: 'nothing',
    title: 'Open the Raft and gossip ports between it and the leader, TCP and UDP, in both directions.',
    detail: 'Nothing is lost.',
  }
}

const serverCutOff: Rule<'SERVER_CUT_OFF'> = {
  code: 'SERVER_CUT_OFF',
  means: 'A voter runs but does not follow the leader. It does not count for the quorum.',
  severity: 'warning',
  check: ({voters, leader, sides, servers}) =>
    leader.exists !== 'yes' || sides.length > 1
      ? []
      : voters.flatMap(({server, status}) =>
          server?.running !== 'yes' || status !== 'cut-off'
            ? []
            : [
                {
                  on: server,
                  summary: (names: string, many: boolean) =>
                    `${names} ${many ? 'run but do' : 'runs but does'} not follow the leader.`,
                  explanation:
                    'The leader cannot reach it, or gossip has lost it. It does not vote, so it does not help if another voter fails.',
                  evidence: [
                    readingEvidence(server.observed.api.leader, value => `leader "${value}"`),
                    evidenceOf(
                      server.observed.api.self.source,
                      `role ${server.role ?? '?'}, last contact ${valueOf(server.observed.api.self)?.raft?.lastContactMs ?? '?'} ms ago`,
                    ),
                  ],
                  fixes: [cutOffFix({servers, leader}, server)],
                },
              ],
        ),
}

export const participationRules = [serverHung, serverCutOff] as const
