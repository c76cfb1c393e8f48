/** Run `node dist/examples/discover.js` in several terminals. */
// #region discover
import { Cluster } from 'rollcall'

const cluster = new Cluster({ cluster: 'shop', discover: 'machine', leaveOn: ['SIGINT'] })
cluster.on('join', (member) => console.log('join', member.name))
cluster.on('warning', (warning) => console.warn(warning.message))
await cluster.start()

const error = await cluster.closed
if (error !== undefined) throw error // exit, so that the supervisor restarts the process
// #endregion
