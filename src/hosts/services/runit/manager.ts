import type {ServiceManager} from '../service-manager.js'
import {makeScriptControl} from '../script-control.js'
import block from './block.sh.js'
import bootStart from './boot-start.sh.js'
import isBlocked from './is-blocked.sh.js'
import {newUnit} from './new-unit.js'
import probe from './probe.sh.js'
import start from './start.sh.js'
import {parseSvStatus} from './status.js'
import stop from './stop.sh.js'
import unblock from './unblock.sh.js'

/** runit, by `sv` and the service directory. */
export const runit: ServiceManager = {
  blocksRestarts: true,
  probe,
  readStatus: ({unit, status, nowMs, section}) => {
    const service = parseSvStatus(status, unit, nowMs)
    if (service === undefined) return undefined
    const enabled = section('unit.down') === undefined
    return {...service, enabled, enablement: enabled ? 'no down file' : 'down file'}
  },
  readUser: ({definition}) =>
    /(?:chpst|setuidgid)\s+(?:-\S+\s+)*(?:-u\s+)?([A-Za-z_][\w-]*)/.exec(definition)?.[1],
  startCommands: ({unit}, onHost) => [onHost('sv', 'up', unit)],
  stopCommands: ({unit}, onHost) => [onHost('sv', 'down', unit)],
  newUnit,
  control: makeScriptControl({
    ...{block, isBlocked, unblock, stop, start, bootStart},
    // A name below the usual directories of services, or the path of a service directory
    unitName: /^(\/[^\0\n]*|[A-Za-z0-9][A-Za-z0-9._@+-]*)$/,
  }),
}
