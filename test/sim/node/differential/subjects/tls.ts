import { once } from 'node:events'
import http from 'node:http'
import http2 from 'node:http2'
import https from 'node:https'
import net from 'node:net'
import { buffer, text } from 'node:stream/consumers'
import tls from 'node:tls'
import { fetched, identity, lifeOf, listening } from '../secure.ts'
import { freePort, host, thrownBy } from '../sockets.ts'

const EVENTS = ['connect', 'ready', 'secureConnect', 'finish', 'end']

const ignore = (): void => {}
const echo = (options = {}): tls.Server =>
  tls.createServer({ ...identity, ...options }, (socket) => socket.on('error', ignore).pipe(socket))
const site = (options = {}): https.Server =>
  https.createServer({ ...identity, ...options }, ({ socket }, response) =>
    response.end(JSON.stringify(stateOf(socket))),
  )

function stateOf(socket): unknown[] {
  const { encrypted, authorized, alpnProtocol, servername, remoteAddress } = socket
  return [socket instanceof tls.TLSSocket, encrypted, authorized, alpnProtocol, servername, remoteAddress]
}

function got(request: http.ClientRequest): Promise<string> {
  return once(request, 'response')
    .then(([response]) => text(response))
    .catch(({ code }) => code)
}

function forward(socket, port: number, header?: string): void {
  const upstream = net.connect(port, host)
  if (header !== undefined) upstream.write(header)
  socket.on('error', ignore).pipe(upstream).on('error', ignore).pipe(socket)
}

function proxied(server: net.Server, use: (port: number) => Promise<unknown>): Promise<unknown> {
  return listening(server, (port) =>
    listening(
      net.createServer((socket) => forward(socket, port)),
      use,
    ),
  )
}

function tunnelled(proxy: http.Server, client: typeof http | typeof https): Promise<unknown> {
  proxy.on('connect', ({ url }, socket) => {
    socket.write('HTTP/1.1 200 OK\r\n\r\n')
    forward(socket, Number(url.split(':')[1]))
  })
  return listening(echo(), (target) =>
    listening(proxy, async (port) => {
      const request = client.request({ host, port, method: 'CONNECT', path: `${host}:${target}` })
      const [, socket] = await once(request.end(), 'connect')
      const secure = tls.connect({ socket, host })
      secure.write('through')
      const reply = String(await once(secure, 'data'))
      await once(secure.destroy(), 'close')
      return [reply, socket.destroyed]
    }),
  )
}

export const programs = {
  'the events of a client that writes before it is connected': () =>
    listening(echo(), (port) => {
      const socket = tls.connect(port, host).end('early')
      return Promise.all([lifeOf(socket, ...EVENTS), text(socket)])
    }),

  'what both ends know, for each offer of protocols': () => {
    const server = echo({ ALPNProtocols: ['b', 'a'] })
    return listening(server, async (port) => {
      const seen = []
      for (const options of [{}, { ALPNProtocols: ['a', 'b'] }, { ALPNProtocols: ['a'], servername: 'localhost' }]) {
        const client = tls.connect(port, host, options)
        const [[peer]] = await Promise.all([once(server, 'secureConnection'), once(client, 'secureConnect')])
        seen.push(stateOf(client), stateOf(peer), client.getProtocol(), client.getCipher())
        seen.push(thrownBy(() => client.resetAndDestroy()))
        client.destroy()
      }
      return [seen, await lifeOf(tls.connect(port, host, { ALPNProtocols: ['c'] }), 'secureConnect')]
    })
  },

  'a megabyte in both directions': () =>
    listening(echo({ allowHalfOpen: true }), async (port) => {
      const bytes = Buffer.alloc(1_000_000, 'pattern')
      return bytes.equals(await buffer(tls.connect(port, host).end(bytes)))
    }),

  'a socket that is wrapped while it connects': () =>
    listening(echo(), (port) => {
      const socket = net.connect(port, host)
      const secure = tls.connect({ socket, host }).end('wrapped')
      return Promise.all([lifeOf(socket, 'connect', 'data'), lifeOf(secure, ...EVENTS), text(secure)])
    }),

  'STARTTLS, after which the server speaks first': () => {
    const server = net.createServer((socket) =>
      socket.once('data', () => {
        socket.write('go ahead')
        new tls.TLSSocket(socket, { ...identity, isServer: true }).end('secret')
      }),
    )
    return listening(server, async (port) => {
      const plain = []
      const socket = net.connect(port, host).on('data', (data) => plain.push(String(data)))
      socket.write('STARTTLS')
      await once(socket, 'data')
      return [await Promise.all([text(tls.connect({ socket, host })), lifeOf(socket, 'end')]), plain]
    })
  },

  'destroying the wrapped socket': () =>
    listening(echo(), async (port) => {
      const socket = net.connect(port, host)
      const secure = tls.connect({ socket, host }, () => socket.destroy())
      return lifeOf(secure, ...EVENTS)
    }),

  'a server closes once its connections have': () => {
    const server = echo()
    return listening(server, async (port) => {
      const client = tls.connect(port, host).resume()
      await once(server, 'secureConnection')
      client.end()
      return once(server.close(), 'close')
    })
  },

  'an idle timeout': () =>
    listening(echo(), (port) => {
      const socket = tls.connect(port, host, {}, () => socket.setTimeout(20, () => socket.destroy()))
      return lifeOf(socket, 'timeout')
    }),

  'a refused connection': async () => {
    const port = await freePort()
    const url = `https://${host}:${port}`
    return [await lifeOf(tls.connect(port, host), ...EVENTS), await got(https.get(url)), await fetched(url)]
  },

  'HTTPS with get and fetch, on connections that are kept': () =>
    listening(site(), async (port) => {
      const url = `https://${host}:${port}`
      const first = await got(https.get(url))
      const second = https.get(url)
      return [first, await got(second), second.reusedSocket, await fetched(url)]
    }),

  'an HTTPS response that is cut off': () => {
    const server = https.createServer(identity, ({ socket }, response) => response.write('a', () => socket.end()))
    return listening(server, async (port) => {
      const url = `https://${host}:${port}`
      return [await got(https.get(url)), await fetched(url)]
    })
  },

  'the headersTimeout of an HTTPS server': () =>
    listening(site({ headersTimeout: 30, connectionsCheckingInterval: 10 }), (port) => {
      const socket = tls.connect(port, host)
      socket.write('GET / HTTP/1.1\r\n')
      return text(socket)
    }),

  'TLS to a plain HTTP port': () => {
    let requests = 0
    return listening(
      http.createServer(() => requests++),
      async (port) => {
        const url = `https://${host}:${port}`
        const sockets = [await lifeOf(tls.connect(port, host), 'secureConnect'), await lifeOf(http2.connect(url))]
        return [sockets, await got(https.get(url)), await fetched(url), requests]
      },
    )
  },

  'plain HTTP to a TLS port': () => {
    const codes = []
    const server = site().on('tlsClientError', ({ code }: NodeJS.ErrnoException) => codes.push(code))
    return listening(server, async (port) => {
      const url = `http://${host}:${port}`
      return [await got(http.get(url)), await fetched(url), codes]
    })
  },

  'a client that closes without a handshake': () => {
    const server = site()
    return listening(server, async (port) => {
      net.connect(port, host).resume().end()
      return (await once(server, 'tlsClientError'))[0].code
    })
  },

  'HTTPS through a TCP proxy': () => proxied(site(), (port) => fetched(`https://${host}:${port}`)),

  'HTTP/2 through a TCP proxy': () =>
    proxied(
      http2.createSecureServer({ ...identity, allowHTTP1: true }, (request, response) =>
        response.end(request.httpVersion),
      ),
      (port) => {
        const session = http2.connect(`https://${host}:${port}`)
        return text(session.request()).finally(() => session.destroy())
      },
    ),

  'a greeting through a TCP proxy': () =>
    proxied(
      tls.createServer(identity, (socket) => socket.end('hello')),
      (port) => text(tls.connect(port, host)),
    ),

  'HTTPS behind a proxy that sends a header first': () => {
    const header = 'PROXY UNKNOWN\r\n'
    const inner = site()
    const server = net.createServer((socket) =>
      socket.once('readable', () => {
        socket.read(header.length)
        inner.emit('connection', socket)
      }),
    )
    return listening(server, (target) => {
      const proxy = net.createServer((socket) => forward(socket, target, header))
      return listening(proxy, (port) => fetched(`https://${host}:${port}`))
    })
  },

  'a tunnel through an HTTP proxy': () => tunnelled(http.createServer(), http),

  'a tunnel through an HTTPS proxy': () => tunnelled(https.createServer(identity), https),
}
