// Write load as a process, so that it can run in the network of a lab. The arguments are the addresses of the servers.
import {getOneMessage, sendMessage} from 'execa'
import {WatchedLoad} from './watched-load.js'

const load = new WatchedLoad(() => process.argv.slice(2))
await load.start()
await sendMessage('started')
await getOneMessage()
process.stdout.write(JSON.stringify(await load.end()))
