import type {Configuration} from '../../common/configuration.js'
import {listNames} from '../../common/text.js'
import {findUnseenServers, mayHideServers} from '../cluster/unseen-servers.js'
import type {OpenRisk} from './plan.js'
import type {PlannerCluster, PlannerServer} from './planner-cluster.js'

/** The risk that a start joins two clusters, because servers that were not reached have a leader of their own. */
export function unseenServersRisk(
  cluster: PlannerCluster,
  started: readonly PlannerServer[],
  before: Configuration,
): readonly OpenRisk[] {
  const states = started.map(({state}) => state)
  const unseen = findUnseenServers(cluster.state.servers, states, before)
  if (unseen.length === 0) {
    const unread = mayHideServers(states, before).map(({host}) => host)
    const text = `The settings or earlier plans on ${listNames(unread)} were not read. If they name a server with another leader, this start joins two clusters.`
    return unread.length === 0 ? [] : [{code: 'UNFENCED_MAJORITY', text, mustAccept: true}]
  }
  const [were, they, have] = unseen.length === 1 ? ['was', 'it', 'has'] : ['were', 'they', 'have']
  return [
    {
      code: 'UNFENCED_MAJORITY',
      text: `${listNames(unseen)} ${were} not reached and ${unseen.length === 1 ? 'is' : 'are'} not in the peer set. If ${they} ${have} a leader, this start joins two clusters, and acknowledged writes of one are lost.`,
      mustAccept: true,
    },
  ]
}
