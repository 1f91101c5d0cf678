import type {ServiceManager} from '../service-manager.js'
import {makeScriptControl} from '../script-control.js'
import block from './block.sh.js'
import bootStart from './boot-start.sh.js'
import isBlocked from './is-blocked.sh.js'
import {newUnit} from './new-unit.js'
import probe from './probe.sh.js'
import start from './start.sh.js'
import {parseSystemctlShow} from './status.js'
import stop from './stop.sh.js'
import unblock from './unblock.sh.js'

/** systemd, by `systemctl` and drop-ins that last until the unblock or the next boot. */
export const systemd: ServiceManager = {
  blocksRestarts: true,
  probe,
  readStatus: ({status}) => parseSystemctlShow(status, 0), // the probe asks for UTC
  readUser: ({status}) => /^User=(.+)$/m.exec(status)?.[1] ?? (status.includes('User=') ? 'root' : undefined),
  logCommand: unit => `journalctl -u ${unit}`,
  startCommands: ({unit, masked, state}, onHost) => [
    ...(masked ? [onHost('systemctl', 'unmask', unit)] : []),
    ...(state === 'failed' ? [onHost('systemctl', 'reset-failed', unit)] : []),
    onHost('systemctl', 'start', unit),
  ],
  stopCommands: ({unit}, onHost) => [onHost('systemctl', 'stop', unit)],
  unblockCommands: (_service, {file}, onHost) => [onHost('rm', file), onHost('systemctl', 'daemon-reload')],
  newUnit,
  control: makeScriptControl({
    ...{block, isBlocked, unblock, stop, start, bootStart},
    unitName: /^[A-Za-z0-9:_.@\\-]{1,240}$/,
    fullName: unit => (/\.(service|scope|slice)$/.test(unit) ? unit : `${unit}.service`),
  }),
}
