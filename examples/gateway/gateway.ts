/** An HTTP gateway in front of all services that are there at the moment: `node gateway.mjs`. */
import { once } from 'node:events'
import { createServer, request } from 'node:http'
import { buffer } from 'node:stream/consumers'
import { pipeline } from 'node:stream/promises'
import { Cluster, ownersOf, suspectsLast } from 'rollcall'

const { HOST = '127.0.0.1', UDP_PORT = 7400, HTTP_PORT = 8080, ROLLCALL_SEEDS = '127.0.0.1:7401,127.0.0.1:7402', CHOICE = 'turn' } = process.env
const cluster = new Cluster({
  name: 'gateway', host: HOST, port: Number(UDP_PORT), seeds: ROLLCALL_SEEDS.split(','),
  metadata: { role: 'gateway', http: Number(HTTP_PORT), weight: 0, draining: false },
  readMetadata: (raw) => Object.assign({ role: '', http: 0, weight: 1, draining: false }, raw),
})
cluster.on('warning', (warning) => console.warn(warning.message))
const running = new Map() // how many requests each service has at the moment
let turn = 0

const server = createServer(async (incoming, outgoing) => {
  const { method = '', url, headers, socket } = incoming
  const body = await buffer(incoming).catch(() => undefined)
  if (body === undefined) return // the client aborted its upload
  const services = suspectsLast(cluster.peers().filter(({ metadata }) => metadata.role === 'api' && !metadata.draining))
  const alive = services.filter(({ state, busy, indirect }) => state === 'alive' && !busy && !indirect)
  const first =
    CHOICE === 'weight' ? ownersOf(alive, `${turn++}`, { weight: ({ metadata }) => metadata.weight })
    : CHOICE === 'load' ? alive.toSorted((one, other) => (running.get(one.name) ?? 0) - (running.get(other.name) ?? 0))
    : CHOICE === 'client' ? ownersOf(alive, `${socket.remoteAddress}`) // the same client has the same service
    : alive.slice(turn++ % alive.length)

  for (const { name, host, metadata } of new Set([...first, ...services])) {
    running.set(name, (running.get(name) ?? 0) + 1)
    try {
      const sent = request({ host, port: metadata.http, method, path: url, headers, timeout: 2000 })
      sent.on('timeout', () => sent.destroy(new Error(`${name} does not answer`)))
      sent.on('error', () => {}) // after the headers, pipeline() reports the failure
      sent.end(body)
      const [answer] = await once(sent, 'response')
      outgoing.writeHead(answer.statusCode, answer.headers)
      return await pipeline(answer, outgoing)
    } catch (error) {
      cluster.probe(name) // if it has crashed, it is removed in about a second
      const isUndone = Object(error).code === 'ECONNREFUSED' || ['GET', 'HEAD', 'PUT', 'DELETE'].includes(method)
      if (outgoing.headersSent || !isUndone) break // a second try could do it twice
    } finally {
      running.set(name, running.get(name) - 1)
    }
  }
  if (outgoing.headersSent) outgoing.destroy()
  else outgoing.writeHead(503).end('no service has answered\n')
})
server.listen(Number(HTTP_PORT), HOST, () => cluster.start().catch((error) => {
  if (error.code !== 'ROLLCALL_STATE') throw error // SIGTERM during the join is no failure
}))
process.on('SIGTERM', () => {}) // a repeated SIGTERM must not cut the shutdown short
process.once('SIGTERM', () => server.close(() => cluster.leave()))

const error = await cluster.closed
if (error !== undefined) throw error // exit, so that the supervisor restarts the process
