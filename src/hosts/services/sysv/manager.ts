import type {ServiceManager} from '../service-manager.js'
import {makeScriptControl} from '../script-control.js'
import block from './block.sh.js'
import bootStart from './boot-start.sh.js'
import isBlocked from './is-blocked.sh.js'
import {newUnit} from './new-unit.js'
import probe from './probe.sh.js'
import start from './start.sh.js'
import {parseSysvStatus} from './status.js'
import stop from './stop.sh.js'
import unblock from './unblock.sh.js'

/** System V scripts in /etc/init.d. */
export const sysv: ServiceManager = {
  blocksRestarts: true,
  probe,
  readStatus: ({unit, status, exitCode, section}) => {
    const service = parseSysvStatus(status, exitCode, unit)
    const links = section('unit.links')
    if (links === undefined) return service
    // A pattern that matched no link is printed as it is
    const enabled = links.split('\n').some(line => line !== '' && !line.includes('*'))
    return {...service, enabled, enablement: enabled ? 'rc links' : 'no rc links'}
  },
  startCommands: ({unit}, onHost) => [onHost('service', unit, 'start')],
  stopCommands: ({unit}, onHost) => [onHost('service', unit, 'stop')],
  newUnit,
  control: makeScriptControl({
    ...{block, isBlocked, unblock, stop, start, bootStart},
    unitName: /^[A-Za-z0-9_][A-Za-z0-9_.-]*$/,
    blockedText: unit => `marked ${unit} as blocked (System V does not restart services)`,
  }),
}
