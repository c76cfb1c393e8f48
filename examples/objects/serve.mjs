// The member and the HTTP server of each example. Any member takes any request.
import { createServer } from 'node:http'
import { Cluster } from 'rollcall'

const BACKLOG_BYTES = 32_000_000

const { NAME, HOST, UDP_PORT, HTTP_PORT = 8080, ROLLCALL_SEEDS, ROLLCALL_KEY } = process.env
const options = { name: NAME, host: HOST, port: UDP_PORT, seeds: ROLLCALL_SEEDS, keys: ROLLCALL_KEY }
const server = createServer()
const streams = new Set()

export const warn = (error) => console.warn(error.message)
export const cluster = new Cluster({ ...options, leaveOn: ['SIGTERM', 'SIGINT'], onShutdown }).on('warning', warn)

// The leave finishes the open requests and the calls of objects. Only the streams would never end.
function onShutdown() {
  server.close()
  for (const stream of streams) stream.destroy() // its client connects to another member
}

/** `watch(id, send)` serves `GET /ID/events`. `handle(id, action, request)` serves the rest, with `[status, body]`. */
export async function serve({ watch, handle }) {
  server.on('request', async (request, response) => {
    const [, id = '', action = ''] = request.url.split(/[/?]/)
    if (request.method === 'GET' && action === 'events' && watch) {
      response.writeHead(200, { 'content-type': 'text/event-stream' })
      const isSlow = () => response.writableLength > BACKLOG_BYTES
      const stop = watch(id, (text) => (isSlow() ? response.destroy() : response.write(`data: ${text}\n\n`)))
      streams.add(response.on('close', () => (stop(), streams.delete(response))))
      return
    }
    const [status, body] = await handle(id, `${request.method} ${action}`, request).catch(failureOf)
    response.writeHead(status).end(`${JSON.stringify(body)}\n`)
  })
  await cluster.start()
  server.listen(Number(HTTP_PORT), HOST)
}

function failureOf(error) {
  if (error.remote?.code === 'NOT_FOUND') return [404, 'not found']
  if (['NOT_YOUR_TURN', 'BAD_UPDATE'].includes(error.remote?.code)) return [409, error.remote.code]
  warn(error)
  return error.mayHaveRun === false ? [503, 'not saved'] : [500, 'perhaps saved']
}
