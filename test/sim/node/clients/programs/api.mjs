// What the HTTPS scenes call. As a simulated backend it has no certificate, and speaks plain HTTP on port 443.
import http from 'node:http'
import https from 'node:https'
import net from 'node:net'
import { text } from 'node:stream/consumers'
import { TLSSocket } from 'node:tls'
import { WebSocketServer } from 'ws'

const { TLS_KEY: key, TLS_CERT: cert } = process.env
const address = cert ? '127.0.0.1' : '0.0.0.0'
const objects = new Map()
const charges = new Set()

async function handle(request, response) {
  const { method, url, headers, socket } = request
  const body = await text(request)
  const json = (value) => response.setHeader('content-type', 'application/json').end(JSON.stringify(value))
  switch (url.split('?')[0]) {
    case '/hang':
      return
    case '/drop':
      return socket.destroy()
    case '/moved':
      return response.writeHead(307, { location: '/echo' }).end()
    case '/v1/charges':
      if (charges.has(headers['idempotency-key'])) return json({ id: 'retried', description: body })
      charges.add(headers['idempotency-key'])
      return socket.destroy()
    case '/v1/chat/completions':
      response.write('data: {"id":"first"}\n\n')
      return setTimeout(() => response.end('data: {"id":"second"}\n\ndata: [DONE]\n\n'), 20)
    case '/bucket/key':
      if (method === 'PUT') objects.set('key', body)
      return response.end(method === 'GET' ? objects.get('key') : '')
    default:
      return json({ method, url, body })
  }
}

const server = (cert ? https : http).createServer({ key, cert }, handle).listen(443, address)
new WebSocketServer({ server }).on('connection', (socket) => socket.on('message', (data) => socket.send(String(data))))
http.createServer(handle).listen(8080, address)

// Just enough of Postgres to log in: it accepts the SSLRequest, and answers with AuthenticationOk and ReadyForQuery.
const LOGGED_IN = 'R\0\0\0\x08\0\0\0\0Z\0\0\0\x05I'
net
  .createServer((socket) =>
    socket.once('data', () => {
      socket.write('S')
      const secure = new TLSSocket(socket, { isServer: true, key, cert })
      secure.once('data', () => secure.write(LOGGED_IN))
    }),
  )
  .listen(5432, address)
