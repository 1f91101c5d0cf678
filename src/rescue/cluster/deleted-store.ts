import {isAbsent, valueOf} from '../../common/reading.js'
import type {ServerState} from './server-state.js'

/** Whether the log store of a running server was deleted, replaced or moved away. The server works until it stops. */
export function hasDeletedStore({observed}: ServerState): boolean {
  const processes = valueOf(observed.processes) ?? []
  if (processes.some(({storeDeleted}) => storeDeleted === true)) return true
  const wasRead = valueOf(observed.disk)?.dataDir
  const usesDirectory = wasRead !== undefined && processes.some(({dataDir}) => dataDir === wasRead)
  return (
    usesDirectory && isAbsent(observed.store) && (valueOf(observed.api.self)?.raft?.lastLogIndex ?? 0) > 0
  )
}
