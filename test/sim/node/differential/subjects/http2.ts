import { once } from 'node:events'
import http2 from 'node:http2'
import https from 'node:https'
import net from 'node:net'
import { Duplex } from 'node:stream'
import { buffer, text } from 'node:stream/consumers'
import { promisify } from 'node:util'
import { fetched, identity, lifeOf, listening } from '../secure.ts'
import { freePort, host } from '../sockets.ts'

const EVENTS = ['response', 'trailers', 'aborted', 'timeout', 'end']

const ignore = (): void => {}
const sayVersion = (request, response): void => response.end(request.httpVersion)

type Client = (session: http2.ClientHttp2Session) => Promise<unknown>

function connected(server: net.Server, scheme: string, use: Client): Promise<unknown> {
  return listening(server, (port) => {
    const session = http2.connect(`${scheme}://${host}:${port}`).on('error', ignore)
    return use(session).finally(() => session.destroy())
  })
}

/** Plays an exchange without TLS and with it. */
async function exchange(serve: (stream: http2.ServerHttp2Stream) => unknown, use: Client): Promise<unknown> {
  const onStream = (stream): unknown => serve(stream.on('error', ignore))
  return [
    await connected(http2.createServer().on('stream', onStream), 'http', use),
    await connected(http2.createSecureServer(identity).on('stream', onStream), 'https', use),
  ]
}

function echo(stream: http2.ServerHttp2Stream): void {
  stream.respond()
  stream.pipe(stream)
}

async function requestLife(session: http2.ClientHttp2Session): Promise<unknown> {
  const stream = session.request().resume()
  return [await lifeOf(stream, ...EVENTS), stream.rstCode]
}

/** Waits for a round trip first, since a socket that closes with unread settings sends a reset. */
function whenQuiet(act: (stream: http2.ServerHttp2Stream) => unknown): Promise<unknown> {
  return exchange(
    (stream) => stream.session.ping(() => act(stream)),
    (session) => Promise.all([requestLife(session), lifeOf(session, 'connect')]),
  )
}

export const programs = {
  // First, since any other use would prepare the simulator for it.
  'the promisified connect': () =>
    listening(net.createServer(), async (port) => {
      const session = await promisify(http2.connect)(`http://${host}:${port}`)
      const { remoteAddress } = session.on('error', ignore).socket
      session.destroy()
      return remoteAddress
    }),

  'a session before and after it connects': () =>
    exchange(ignore, async (session) => {
      const wasConnecting = session.connecting
      await once(session, 'connect')
      const { encrypted, alpnProtocol, socket } = session
      return [wasConnecting, encrypted, alpnProtocol, socket.remoteAddress, socket instanceof net.Socket]
    }),

  'headers and trailers': () =>
    exchange(
      (stream) => {
        stream.respond({ ':status': 201, a: 'b' }, { waitForTrailers: true })
        stream.on('wantTrailers', () => stream.sendTrailers({ c: 'd' })).end('body')
      },
      async (session) => {
        const stream = session.request()
        const [[headers], [trailers], ...rest] = await Promise.all([
          once(stream, 'response'),
          once(stream, 'trailers'),
          text(stream),
          lifeOf(stream, ...EVENTS),
        ])
        return [Object.keys(headers), Math.abs(Date.parse(headers.date) - Date.now()) < 10_000, trailers.c, rest]
      },
    ),

  'concurrent streams that exceed the window': () =>
    exchange(echo, (session) => {
      const bodies = ['a', 'b', 'c'].map((fill) => Buffer.alloc(200_000, fill))
      return Promise.all(
        bodies.map(async (body) => body.equals(await buffer(session.request({ ':method': 'POST' }).end(body)))),
      )
    }),

  'a pushed stream': () =>
    exchange(
      (stream) => stream.pushStream({ ':path': '/more' }, (_, pushed) => pushed.end('pushed')),
      async (session) => {
        session.request().on('error', ignore)
        return text((await once(session, 'stream'))[0])
      },
    ),

  'a ping and new settings': () =>
    exchange(ignore, async (session) => {
      await once(session, 'connect')
      const echoed = await new Promise((resolve) =>
        session.ping(Buffer.from('12345678'), (_, __, payload) => resolve(payload)),
      )
      return [echoed, await promisify(session.settings).call(session, { enablePush: false })]
    }),

  'a ping that is cancelled': () =>
    exchange(ignore, async (session) => {
      await once(session, 'connect')
      const ping = promisify(session.ping).call(session)
      session.destroy()
      return ping.catch(({ code }) => code)
    }),

  'the timeouts of a stream and of a session': () =>
    exchange(ignore, async (session) => {
      await once(session, 'connect')
      const stream = session.request().resume()
      stream.setTimeout(20, () => stream.close(http2.constants.NGHTTP2_CANCEL))
      return [await lifeOf(stream, ...EVENTS), await once(session.setTimeout(20), 'timeout')]
    }),

  'a handler runs before the reset that arrives with its request': () => {
    const server = http2.createServer()
    const [settings, headers, reset] = [
      '000000040000000000',
      '000006010500000001828684410161',
      '00000403000000000100000008',
    ]
    return listening(server, (port) => {
      const frames = Buffer.from(settings + headers + reset, 'hex').toString('latin1')
      net.connect(port, host).on('error', ignore).resume().write(`PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n${frames}`, 'latin1')
      return new Promise((resolve) => server.on('stream', (stream) => resolve(stream.destroyed)))
    })
  },

  'a stream that the server refuses': () =>
    exchange((stream) => stream.close(http2.constants.NGHTTP2_REFUSED_STREAM), requestLife),

  'a graceful close lets the stream finish': () =>
    whenQuiet((stream) => {
      stream.session.close()
      setTimeout(() => stream.end('late'), 10)
    }),

  'a session that the server destroys': () => whenQuiet(({ session }) => session.destroy()),

  'a session that the server destroys with an error': () =>
    whenQuiet(({ session }) => session.destroy(new Error('no'))),

  'a connection that is reset': () =>
    connected(
      net.createServer((socket) => socket.once('data', () => setTimeout(() => socket.resetAndDestroy(), 50))),
      'http',
      requestLife,
    ),

  'a refused connection': async () => {
    const session = http2.connect(`http://${host}:${await freePort()}`)
    return Promise.all([lifeOf(session, 'connect'), requestLife(session)])
  },

  'one TLS port for both versions': () =>
    connected(http2.createSecureServer({ ...identity, allowHTTP1: true }, sayVersion), 'https', async (session) => {
      const newer = await text(session.request())
      const [response] = await once(https.get({ host, port: session.socket.remotePort }), 'response')
      return [newer, await text(response)]
    }),

  'other clients of a server that has only HTTP/2': () =>
    listening(http2.createSecureServer(identity, sayVersion), async (port) => {
      const [response] = await once(https.get({ host, port }), 'response')
      return [response.statusCode, await text(response), await fetched(`https://${host}:${port}`)]
    }),

  'a server that has only HTTP/1.1': () => connected(https.createServer(identity), 'https', lifeOf),

  'TLS to a plain port': () => connected(http2.createServer(), 'https', lifeOf),

  'performServerHandshake, and a client over a stream of its own': () => {
    const server = net.createServer((socket) => http2.performServerHandshake(socket).on('stream', echo))
    return listening(server, (port) => {
      const socket = net.connect(port, host).on('error', ignore)
      const stream = new Duplex({ read: ignore, write: (chunk, _, done) => socket.write(chunk, done) })
      socket.on('data', (chunk) => stream.push(chunk))
      const session = http2.connect(`http://${host}`, { createConnection: () => stream }).on('error', ignore)
      return text(session.request({ ':method': 'POST' }).end('hello')).finally(() => session.destroy())
    })
  },
}
