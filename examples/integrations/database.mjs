/** An HTTP service with Postgres that loses no accepted order when it stops. It needs `CREATE TABLE orders (id text PRIMARY KEY)`. */
import { createServer } from 'node:http'
import pg from 'pg'
import { Cluster } from 'rollcall'

const { NAME, HOST = '127.0.0.1', UDP_PORT, HTTP_PORT = 8080, DATABASE_URL } = process.env
const { ROLLCALL_CLUSTER, ROLLCALL_SEEDS, ROLLCALL_KEY } = process.env
const identity = { name: NAME, host: HOST, port: UDP_PORT }
const options = { ...identity, cluster: ROLLCALL_CLUSTER, seeds: ROLLCALL_SEEDS, keys: ROLLCALL_KEY }
const warn = (error) => console.warn(error.message)
const database = new pg.Pool({ connectionString: DATABASE_URL }).on('error', warn)

// #region shutdown
const cluster = new Cluster({ ...options, leaveOn: ['SIGTERM', 'SIGINT'], onShutdown: () => server.close() })
cluster.on('close', () => database.end())
// #endregion
cluster.on('warning', warn)

async function order(id) {
  await database.query('INSERT INTO orders (id) VALUES ($1) ON CONFLICT DO NOTHING', [id])
  await cluster.topic('orders').publish(id)
}

const server = createServer(({ url = '' }, response) => {
  order(url.slice(1)).then(
    () => response.writeHead(201).end(),
    (error) => {
      warn(error)
      response.writeHead(500).end()
    },
  )
})

await cluster.start()
server.listen(Number(HTTP_PORT), HOST)
