/** A member that is configured by its environment. It runs until SIGTERM or Ctrl-C. */
// #region production
import { Cluster } from 'rollcall'

const { NAME, HOST, UDP_PORT } = process.env
const { ROLLCALL_CLUSTER = 'shop-production', ROLLCALL_SEEDS, ROLLCALL_KEY } = process.env
const cluster = new Cluster({
  cluster: ROLLCALL_CLUSTER,
  name: NAME,
  host: HOST,
  port: UDP_PORT,
  seeds: ROLLCALL_SEEDS,
  keys: ROLLCALL_KEY,
  leaveOn: ['SIGTERM', 'SIGINT'],
})
cluster.on('warning', (warning) => console.warn(warning.code, warning.message))
const { size } = await cluster.start()
console.log('started, and the cluster has size', size)
// #endregion
