/**
 * The service that was simulated, as it runs in production: three processes, of which one at a time owns the ledger.
 * `NAME=m0 PORT=7001 SEEDS=127.0.0.1:7001,127.0.0.1:7002,127.0.0.1:7003 node dist/examples/lease/own.js`, and the same for m1 and m2.
 */
import { Cluster } from 'rollcall'
import { ownershipByLease } from './service.ts'

const { NAME, PORT = '0', SEEDS, ROLLCALL_CLUSTER, ROLLCALL_KEY } = process.env
const options = { name: NAME, host: '127.0.0.1', port: PORT, seeds: SEEDS, keys: ROLLCALL_KEY }
const cluster = new Cluster({ ...options, cluster: ROLLCALL_CLUSTER, leaveOn: ['SIGTERM', 'SIGINT'] })
cluster.on('warning', (warning) => console.warn(warning.message))
const ledger = ownershipByLease(cluster, ['m0', 'm1', 'm2'])
await cluster.start()

let owned = false
setInterval(() => {
  if (ledger.owns() === owned) return
  owned = !owned
  console.log(owned ? 'owns the ledger' : 'no longer owns it')
}, 5).unref()
