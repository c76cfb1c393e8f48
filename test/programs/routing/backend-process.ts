/** A backend that replies with its own address, and misbehaves as its parent says. Arguments: HOST WORK_MS GOSSIP_PORT... */
import { createServer } from 'node:http'
import { Cluster } from '../../../src/index.ts'
import { podName } from '../../ordinary.ts'
import { BACKENDS, HTTP_PORT, seedsAt } from './layout.ts'

export type Mode = 'healthy' | 'hung' | 'closed' | 'unavailable' | 'no-keep-alive'

const [host, workMs, ports] = [process.argv[2], Number(process.argv[3]), process.argv.slice(4).map(Number)]
let mode: Mode = 'healthy'

const server = createServer((request, response) => {
  if (mode === 'hung') return
  if (mode === 'unavailable') return void request.resume().on('end', () => response.writeHead(503).end())
  const reply = () => {
    if (mode === 'no-keep-alive') response.setHeader('Connection', 'close')
    response.end(host)
  }
  request.resume().on('end', workMs === 0 ? reply : () => setTimeout(reply, workMs))
}).listen(HTTP_PORT, host)

process.on('message', (next: Mode) => {
  mode = next
  if (mode === 'closed') server.close().closeAllConnections()
  else if (mode === 'no-keep-alive') server.closeIdleConnections()
  else if (!server.listening) server.listen(HTTP_PORT, host)
})

const [name, metadata] = [podName(BACKENDS.indexOf(host)), { role: 'api', http: HTTP_PORT }]
await Promise.all(
  ports.map((port) =>
    new Cluster({ name, host, port, seeds: seedsAt(port), metadata }).on('warning', () => {}).start(),
  ),
)
process.send?.('ready')
