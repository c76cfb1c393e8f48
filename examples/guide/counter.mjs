/** A service that counts requests per path on the owner of that path, and runs one job. */
// #region counter
import { createServer } from 'node:http'
import { setTimeout as sleep } from 'node:timers/promises'
import { Cluster, ownersOf } from 'rollcall'

const { NAME, HOST, UDP_PORT, HTTP_PORT = 8080 } = process.env
const { ROLLCALL_CLUSTER, ROLLCALL_SEEDS, ROLLCALL_KEY } = process.env
const cluster = new Cluster({
  cluster: ROLLCALL_CLUSTER,
  name: NAME,
  host: HOST,
  port: UDP_PORT,
  seeds: ROLLCALL_SEEDS,
  keys: ROLLCALL_KEY,
  metadata: { role: 'counter' },
  leaveOn: ['SIGINT', 'SIGTERM'],
})
cluster.on('warning', (warning) => console.warn(warning.message))

// Sharding: each key is counted by its owner.
const counts = new Map()
const increment = cluster.method('increment')
increment.handle((key) => {
  counts.set(key, (counts.get(key) ?? 0) + 1)
  return `${NAME} counted ${counts.get(key)}`
})
export async function count(key) {
  const counters = cluster.members().filter(({ metadata }) => metadata?.role === 'counter')
  const [owner = cluster.self] = ownersOf(counters, key)
  return increment.call(owner.name, key)
}

// The singleton job: only the holder of the lease runs it.
export const lease = cluster.lease('report', { voters: ['m0', 'm1', 'm2'] })
lease.on('gain', async ({ token, signal }) => {
  while (!signal.aborted) {
    console.log(NAME, 'writes the report with token', token)
    await sleep(5000, undefined, { signal }).catch(() => {}) // ends early when the term does
  }
})

await cluster.start()
createServer((request, response) => {
  count(request.url).then(
    (answer) => response.end(`${String(answer)}\n`),
    (error) => response.writeHead(503).end(`${error.code}\n`),
  )
}).listen(Number(HTTP_PORT), HOST)
// #endregion
