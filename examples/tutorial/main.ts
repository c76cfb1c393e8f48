/** The tutorial's service. It responds with its pool. */
// #region main
import { createServer } from 'node:http'
import { Cluster } from 'rollcall'
import { createPool, readMetadata } from './pool.ts'

const { NAME, HOST, UDP_PORT, ROLLCALL_SEEDS, HTTP_PORT = 8080 } = process.env
const httpPort = Number(HTTP_PORT)
const cluster = new Cluster({
  name: NAME,
  host: HOST,
  port: UDP_PORT,
  seeds: ROLLCALL_SEEDS,
  metadata: { httpPort },
  readMetadata,
  leaveOn: ['SIGINT', 'SIGTERM'],
})
cluster.on('warning', (warning) => console.warn(warning.message))
const pool = createPool(cluster) // before start(), so that it sees every join

createServer((_request, response) => response.end(JSON.stringify([...pool]))).listen(httpPort, HOST)
await cluster.start()
console.log(NAME, 'is running')

const error = await cluster.closed
if (error !== undefined) throw error // exit, so that the supervisor restarts the process
// #endregion
