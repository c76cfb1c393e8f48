/** The parts of a correct service. Each entry file differs from it in one point. */
import { createServer } from 'node:http'
import { setTimeout as sleep } from 'node:timers/promises'
import { Cluster } from 'rollcall'

const { NAME, ROLLCALL_SEEDS, ROLLCALL_KEY } = process.env
const DRAIN_MS = 8000

export const cluster = new Cluster({
  name: NAME,
  seeds: ROLLCALL_SEEDS,
  keys: ROLLCALL_KEY,
  metadata: { draining: false },
})
const server = createServer()

export async function serve({ isReady = () => true, answer = async () => 'ok', closesConnections = true } = {}) {
  server.listen(8080).on('request', (request, response) => {
    const { draining } = cluster.self.metadata
    if (draining && closesConnections) response.setHeader('connection', 'close')
    if (request.url === '/ready')
      return response.writeHead(cluster.state === 'running' && !draining && isReady() ? 200 : 503).end()
    request.resume().on('end', () => {
      answer(request.url).then(
        (body) => response.end(body),
        (error) => response.writeHead(502).end(error.message),
      )
    })
  })
  await cluster.start()
}

export async function shutDown() {
  await cluster.setMetadata({ draining: true })
  await sleep(DRAIN_MS)
  await new Promise((resolve) => server.close(resolve))
  await cluster.leave()
}
