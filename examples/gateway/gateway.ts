/** An HTTP gateway in front of all services that are there at the moment: `node gateway.mjs`. */
import { once } from 'node:events'
import { createServer, request } from 'node:http'
import { buffer } from 'node:stream/consumers'
import { finished } from 'node:stream/promises'
import { Cluster } from 'rollcall'

const { HOST = '127.0.0.1', UDP_PORT = 7400, HTTP_PORT = 8080, CHOICE = 'turn' } = process.env
const { ROLLCALL_CLUSTER, ROLLCALL_SEEDS = '127.0.0.1:7401,127.0.0.1:7402' } = process.env
const cluster = new Cluster({
  cluster: ROLLCALL_CLUSTER,
  name: 'gateway', host: HOST, port: Number(UDP_PORT), seeds: ROLLCALL_SEEDS.split(','),
  metadata: { role: 'gateway', http: Number(HTTP_PORT), weight: 0, draining: false },
  readMetadata: (raw) => Object.assign({ role: '', http: 0, weight: 1, draining: false }, raw),
})
cluster.on('warning', (warning) => console.warn(warning.message))
const services = cluster.pool({
  endpoint: ({ host, metadata }) => (metadata.role === 'api' && !metadata.draining ? `${host}:${metadata.http}` : undefined),
  weight: ({ metadata }) => (CHOICE === 'weight' ? metadata.weight : 1),
  timeoutMs: Infinity, // a download may take long, so only a silent connection times out
})

const server = createServer(async (incoming, outgoing) => {
  const { method = '', url, headers, socket } = incoming
  const body = await buffer(incoming).catch(() => undefined)
  if (body === undefined) return // the client aborted its upload
  await services.run(async (endpoint, { member, signal }) => {
    const sent = request({ host: member.host, port: member.metadata.http, method, path: url, headers, signal, timeout: 2000 })
    sent.on('timeout', () => sent.destroy(new Error(`${endpoint} does not answer`)))
    sent.on('error', () => {}) // after the headers, the answer reports the failure
    const [answer] = await once(sent.end(body), 'response')
    answer.pipe(outgoing.writeHead(answer.statusCode, answer.headers))
    await Promise.race([finished(answer), finished(outgoing).catch(() => answer.destroy())]) // a client's abort is not the service's failure
  }, {
    key: CHOICE === 'client' ? socket.remoteAddress : undefined,
    // A try is one request and follows no redirect, so it has sent nothing if it could not connect.
    retry: (error) => !outgoing.headersSent && (['GET', 'HEAD', 'PUT', 'DELETE'].includes(method) || Object(error).syscall === 'connect'),
  }).catch(() => (outgoing.headersSent ? outgoing.destroy() : outgoing.writeHead(503).end('no service has answered\n')))
})
server.listen(Number(HTTP_PORT), HOST, () => cluster.start().catch((error) => {
  if (error.code !== 'ROLLCALL_STATE') throw error // SIGTERM during the join is no failure
}))
process.on('SIGTERM', () => {}) // a repeated SIGTERM must not cut the shutdown short
process.once('SIGTERM', () => server.close(() => cluster.leave()))

void cluster.closed.then((error) => {
  if (error === undefined) return
  console.error(error)
  process.exit(1) // so that the supervisor restarts it
})
