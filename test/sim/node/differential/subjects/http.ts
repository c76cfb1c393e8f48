import { once } from 'node:events'
import http from 'node:http'
import net from 'node:net'
import { text } from 'node:stream/consumers'
import { setTimeout as sleep } from 'node:timers/promises'
import { attempts, serving } from '../web.ts'

const GET = 'GET / HTTP/1.1\r\nHost: a\r\n'
const COOKIES = [
  ['Set-Cookie', 'a=1'],
  ['Set-Cookie', 'b=2'],
]
const IMPATIENT = { headersTimeout: 40, requestTimeout: 80, connectionsCheckingInterval: 10 }

/** Everything that the server sends until it closes the connection. */
function exchange(server: http.Server, request: string): Promise<string> {
  return serving(server, async (_, port) => {
    const socket = net.connect(port, '127.0.0.1')
    socket.write(request)
    return (await text(socket)).replace(/\w+, .* GMT/g, (date) =>
      Math.abs(Date.parse(date) - Date.now()) < 20_000 ? 'now' : date,
    )
  })
}

function responses(...handlers: ((response: http.ServerResponse) => unknown)[]): Promise<string[]> {
  return Promise.all(
    handlers.map((handle) => {
      const server = http.createServer((_, response) => {
        const [result] = attempts(() => void handle(response))
        response.end(JSON.stringify([result, response.getHeaderNames()]))
      })
      return exchange(server, `${GET}Connection: close\r\n\r\n`)
    }),
  )
}

export const programs = {
  'every form of writeHead': () =>
    responses(
      (response) => response.writeHead(200, COOKIES),
      (response) => response.writeHead(200, 'Fine', COOKIES.flat()),
      (response) => response.writeHead(201, { 'Set-Cookie': ['a=1', 'b=2'], Count: 1 }),
      (response) => response.setHeader('First', ['1', '2']).writeHead(200, COOKIES.flat()),
      (response) => response.writeHead(200, []),
      (response) => response.writeHead(200, ['odd']),
      (response) => response.writeHead(200, { 'bad name': '1' }),
      (response) => response.writeHead(204),
    ),

  'the Date header': () =>
    responses(
      () => {},
      (response) => response.flushHeaders(),
      (response) => response.removeHeader('Date'),
      (response) => (response.sendDate = false),
      (response) => response.setHeader('DATE', 'mine'),
      (response) => response.writeHead(200, ['date', 'mine']),
      (response) => response.writeHead(200, ['Vary', 'date']),
    ),

  'trailers and early hints': () =>
    responses(
      (response) => response.writeHead(200, { Trailer: 'Sum' }).addTrailers({ Sum: '7' }),
      (response) => response.writeEarlyHints({ link: '</a.css>; rel=preload' }),
    ),

  '100 Continue': () =>
    serving(
      http.createServer((request, response) => request.pipe(response)),
      async (url) => {
        const request = http.request(url, { method: 'POST', headers: { Expect: '100-continue' } })
        await once(request, 'continue')
        const [response] = await once(request.end('body'), 'response')
        return text(response)
      },
    ),

  'an upgrade outlives the request timeout'() {
    const server = http
      .createServer({ ...IMPATIENT, headersTimeout: 200, requestTimeout: 200 })
      .on('upgrade', async (_, socket, head) => {
        await sleep(250)
        socket.end(`HTTP/1.1 101 Switching Protocols\r\n\r\n${String(head)}`)
      })
    return exchange(server, `${GET}Connection: upgrade\r\nUpgrade: echo\r\n\r\nearly`)
  },

  'pipelined requests, then the keep-alive timeout'() {
    const options = { ...IMPATIENT, headersTimeout: 500, requestTimeout: 500, keepAliveTimeout: 1 }
    return exchange(
      http.createServer(options, (_, response) => response.end('ok')),
      `${GET}\r\n${GET}\r\n`,
    )
  },

  headersTimeout: () => Promise.all(['', GET].map((request) => exchange(http.createServer(IMPATIENT), request))),

  requestTimeout() {
    const server = http
      .createServer(IMPATIENT)
      .on('clientError', (error: NodeJS.ErrnoException, socket) => socket.end(error.code))
    return exchange(server, `${GET}Content-Length: 9\r\n\r\nhalf`)
  },
}
