import {parsePid, serviceWithDefaults, STATUS_TEXT_MAX} from '../status.js'
import type {Service} from '../service.js'
import type {ServiceManager} from '../service-manager.js'
import probe from './probe.sh.js'

/** The arguments that name a local agent. Its unit is `CLUSTER/AGENT`. */
function agentArguments({unit}: Service): readonly string[] {
  const [cluster = '', agent = ''] = unit.split('/')
  return [agent, '--name', cluster]
}

/** `quorate cluster`, which runs the agents of local clusters. Nothing restarts an agent, and a boot does not start it. */
export const cluster: ServiceManager = {
  blocksRestarts: true,
  probe,
  readStatus: ({unit, status}) => {
    const lines = status.slice(0, STATUS_TEXT_MAX).split('\n')
    const pid = parsePid(
      lines
        .find(line => line.startsWith('pid '))
        ?.slice('pid '.length)
        .trim(),
    )
    const isBlocked = lines.some(line => line.startsWith('hold '))
    return serviceWithDefaults('cluster', unit, pid === undefined ? 'stopped' : 'running', {
      mainPid: pid,
      enablement: isBlocked ? 'blocked' : 'by hand',
      killSignal: 'SIGTERM',
    })
  },
  startCommands: service => [{run: ['cluster', 'start', ...agentArguments(service)]}],
  stopCommands: service => [{run: ['cluster', 'stop', ...agentArguments(service)]}],
}
