/** Run `node dist/examples/discover.js` in several terminals. */
// #region discover
import { Cluster } from 'rollcall'

const { ROLLCALL_CLUSTER = 'shop' } = process.env
const cluster = new Cluster({ cluster: ROLLCALL_CLUSTER, discover: 'machine', leaveOn: ['SIGINT'] })
cluster.on('join', (member) => console.log('join', member.name))
cluster.on('warning', (warning) => console.warn(warning.message))
await cluster.start()
// #endregion
