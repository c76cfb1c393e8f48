/** Options as text, and the error for invalid ones. */
// #region options
import { Cluster, RollcallError } from 'rollcall'

const env = { NAME: 'api-1', UDP_PORT: '7001', ROLLCALL_SEEDS: '10.0.0.1, 10.0.0.2:7002' } // stands for process.env
const cluster = new Cluster({ cluster: 'shop', name: env.NAME, port: env.UDP_PORT, seeds: env.ROLLCALL_SEEDS })
console.log(cluster.self.name, 'will use port', cluster.self.port)

try {
  new Cluster({ port: 'seventy', profile: 'fats' })
} catch (error) {
  if (error instanceof RollcallError) console.log(error.code, error.message)
}
// #endregion
