import {containerManager} from '../containers/manager.js'
import type {ServiceManager} from '../service-manager.js'
import block from './block.sh.js'
import isBlocked from './is-blocked.sh.js'
import unblock from './unblock.sh.js'

/** Containers of docker, by its command and their restart policy. */
export const docker: ServiceManager = {
  blocksRestarts: true,
  ...containerManager('docker', {block, isBlocked, unblock}),
  unblockCommands: ({unit}, {file, text}, onHost) => [
    onHost('docker', 'update', `--restart=${/restart: ([a-z-]+(?::\d+)?)/.exec(text)?.[1] ?? 'no'}`, unit),
    onHost('rm', file),
  ],
}
