/** The tutorial's service. It responds with the name of a peer that it has called. */
// #region main
import { createServer } from 'node:http'
import { Cluster } from 'rollcall'
import { createPool, readMetadata } from './pool.ts'

const { NAME, HOST, UDP_PORT, HTTP_PORT = 8080 } = process.env
const { ROLLCALL_CLUSTER, ROLLCALL_SEEDS, ROLLCALL_KEY } = process.env
const httpPort = Number(HTTP_PORT)
const cluster = new Cluster({
  cluster: ROLLCALL_CLUSTER,
  name: NAME,
  host: HOST,
  port: UDP_PORT,
  seeds: ROLLCALL_SEEDS,
  keys: ROLLCALL_KEY,
  metadata: { httpPort },
  readMetadata,
  leaveOn: ['SIGINT', 'SIGTERM'],
})
cluster.on('warning', (warning) => console.warn(warning.message))
const pool = createPool(cluster)

async function fetchName(url: string, { signal }: { signal: AbortSignal }) {
  const reply = await fetch(`${url}/name`, { signal })
  const body = await reply.text()
  if (reply.status >= 500 || reply.status === 429) throw new Error(`status ${reply.status}`)
  return body
}

createServer((request, response) => {
  if (request.url === '/name') return void response.end(NAME)
  pool.run(fetchName, { retry: () => !request.socket.destroyed }).then(
    (name) => response.end(`${name}\n`),
    (error) => {
      console.warn(error.message)
      response.writeHead(502).end()
    },
  )
}).listen(httpPort, HOST)
await cluster.start()
console.log(NAME, 'is running')
// #endregion
