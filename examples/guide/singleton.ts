/** A job that runs on one of three processes: `node dist/examples/guide/singleton.js NAME PORT [SEED...]`. */
// #region singleton
import { setTimeout as sleep } from 'node:timers/promises'
import { Cluster } from 'rollcall'

const [name, port, ...seeds] = process.argv.slice(2)
const options = { name, host: '127.0.0.1', port: Number(port), seeds }
const cluster = new Cluster({ ...options, cluster: process.env['ROLLCALL_CLUSTER'], leaveOn: ['SIGINT'] })
cluster.on('warning', (warning) => console.warn(warning.message))
const lease = cluster.lease('billing', { voters: ['a', 'b', 'c'], leaseMs: 2000 })
lease.on('gain', async ({ token, signal }) => {
  while (!signal.aborted) {
    console.log(name, 'runs a batch with token', token)
    await sleep(200, undefined, { signal })
  }
})
await cluster.start()
// #endregion
