/** Real servers that close while a shutdown watches them. */
import { once } from 'node:events'
import http from 'node:http'
import { createSecureServer } from 'node:http2'
import https from 'node:https'
import net from 'node:net'
import { PassThrough, Readable, Writable } from 'node:stream'
import { text } from 'node:stream/consumers'
import { pipeline } from 'node:stream/promises'
import { setTimeout as sleep } from 'node:timers/promises'
import tls from 'node:tls'
import { describe, expect, it, onTestFinished } from 'vitest'
import { SERVERS } from '../../src/net/servers.ts'

const HOST = '127.0.0.1'
const GET = 'GET / HTTP/1.1\r\nhost: a\r\n\r\n'
/** More than the system's buffers take. */
const BYTES = 30_000_000
/** A shared secret needs no certificate. */
const SECRET = Buffer.alloc(32)
const CIPHERS = { ciphers: 'PSK+HIGH', maxVersion: 'TLSv1.2' } as const
const SECURE = { ...CIPHERS, pskCallback: () => SECRET }

const KINDS = {
  http: () => http.createServer(),
  https: () => https.createServer(SECURE),
  'http2 with allowHTTP1': () => createSecureServer({ ...SECURE, allowHTTP1: true }).on('request', () => {}),
}

async function start(kind) {
  const server = KINDS[kind]()
  server.keepAliveTimeout = 65_000
  await once(server.listen(0, HOST), 'listening')
  const options = { host: HOST, port: server.address().port }
  const responses = []
  server.on('request', (_, response) => responses.push(response))

  /** Resolves once the server has the requests. */
  async function send(count = 1, requests = GET.repeat(count)) {
    const client =
      kind === 'http'
        ? net.connect(options)
        : tls.connect({
            ...options,
            ...CIPHERS,
            pskCallback: () => ({ psk: SECRET, identity: 'a' }),
            checkServerIdentity: () => undefined,
          })
    onTestFinished(() => void client.destroy())
    client.write(requests)
    await expect.poll(() => responses.length, { timeout: 20_000 }).toBe(count)
    return client
  }

  function close() {
    const { promise, resolve } = Promise.withResolvers()
    onTestFinished(SERVERS.onServerClose((address) => () => resolve(address)))
    server.close()
    return promise
  }
  return { server, responses, send, close, address: `${HOST}:${options.port}` }
}

const connectionHeaders = (replies) => replies.toLowerCase().match(/(?<=connection: )\S+/g)

describe.each(Object.keys(KINDS))('A closed server of %s', (kind) => {
  it('finishes a reply that has ended, but is still being sent', async () => {
    const { responses, send, close, address } = await start(kind)
    const client = await send()
    responses[0].end('x'.repeat(BYTES))
    const ended = close()
    expect((await text(client)).split('\r\n\r\n')[1].length).toBe(BYTES)
    expect(await ended).toBe(address)
  })

  it('ends an idle connection', async () => {
    const { responses, send, close, address } = await start(kind)
    await send()
    await once(responses[0].end(), 'close')
    expect(await close()).toBe(address)
  })

  it.each([
    ['a plain reply', () => {}, (response) => response.end()],
    [
      'one that has asked for keep-alive',
      (response) => response.setHeader('connection', 'keep-alive'),
      (response) => response.end(),
    ],
    ['one with a list of headers', () => {}, (response) => response.writeHead(200, [['etag', 'a']]).end()],
  ])('closes the connection of an open request with %s', async (_, before, after) => {
    const { responses, send, close } = await start(kind)
    const client = await send()
    before(responses[0])
    void close()
    after(responses[0])
    expect(connectionHeaders(await text(client))).toEqual(['close'])
  })

  it('answers all pipelined requests', async () => {
    const { responses, send, close } = await start(kind)
    const client = await send(3)
    responses[0].end()
    void close()
    for (const response of responses.slice(1)) response.end()
    expect(connectionHeaders(await text(client))).toHaveLength(3)
  })
})

const PUT = 'PUT / HTTP/1.1\r\nhost: a\r\ncontent-length: 3\r\n\r\n'
const ENDLESS = 'PUT / HTTP/1.1\r\nhost: a\r\ncontent-length: 1000000000\r\n\r\nfirst'
/** Longer than a closed server keeps an idle connection. */
const PAUSE_MS = 250

/** Each resolves with the body. */
const READERS = {
  'a loop': text,
  'a pipe': (request) => text(request.pipe(new PassThrough())),
  async 'calls of read()'(request) {
    let body = ''
    for (; body.length < 3; await sleep(PAUSE_MS)) {
      await once(request, 'readable')
      body += request.read() ?? ''
    }
    request.resume()
    return body
  },
}

/** Each closes the server, and sends the whole reply. */
const MOMENTS = {
  'before the close': async (response, close) => (await once(response.end(), 'close'), close()),
  'around the close': (response, close) => (response.flushHeaders(), close(), response.end()),
  'after the close': (response, close) => (close(), response.end()),
}

async function trickle(client, body = 'abc') {
  for (const byte of body) {
    client.write(byte)
    await sleep(PAUSE_MS)
  }
}

describe.each(Object.keys(KINDS))('An upload to a closed server of %s', (kind) => {
  const readers = kind === 'http' ? Object.keys(READERS) : ['a loop']

  describe.each(Object.entries(MOMENTS))('with a reply %s', (_, replyAndClose) => {
    it.each(readers)('arrives whole if %s reads it', async (reader) => {
      const { server, responses, send, close } = await start(kind)
      const client = await send(1, PUT)
      const [body, replies, closed] = [READERS[reader](responses[0].req), text(client), once(server, 'close')]
      await replyAndClose(responses[0], () => void close())
      await trickle(client)
      expect([await body, connectionHeaders(await replies)]).toEqual(['abc', ['keep-alive']])
      await closed
    })

    it.each(['never', 'no longer'])('is cut if it is %s read', async (when) => {
      const { server, responses, send, close } = await start(kind)
      const client = (await send(1, ENDLESS)).on('error', () => {})
      const sending = setInterval(() => client.write('more'), 10)
      onTestFinished(() => clearInterval(sending))
      const [{ req: request }] = responses
      if (when === 'no longer') request.pipe(new PassThrough().resume())
      const [reply, closed] = [once(client, 'data'), once(server, 'close')]
      await replyAndClose(responses[0], () => void close())
      expect(String(await reply)).toContain('200 OK')
      request.unpipe()
      await closed
    })
  })

  it('is cut if its loop has ended early', async () => {
    const { responses, send, close } = await start(kind)
    const client = await send(1, ENDLESS)
    const closed = close()
    for await (const part of responses[0].req) if (part.length > 0) break
    responses[0].writeHead(413).end()
    expect(await text(client)).toContain('413')
    await closed
  })

  it.each(['read', 'unread'])('gets a reply that closes the connection once it is complete and %s', async (how) => {
    const { responses, send, close } = await start(kind)
    const client = await send(1, PUT)
    const [{ req: request }] = responses
    void close()
    client.write('abc')
    await (how === 'read' ? text(request) : expect.poll(() => request.complete, { timeout: 20_000 }).toBe(true))
    responses[0].end()
    expect(connectionHeaders(await text(client))).toEqual(['close'])
  })

  it('arrives whole if it begins after the close, and its reply closes the connection', async () => {
    const { server, responses, send, close } = await start(kind)
    const client = await send()
    const replies = text(client)
    responses[0].flushHeaders()
    void close()
    responses[0].end()
    client.write(PUT)
    const [request, response] = await once(server, 'request')
    const body = text(request)
    response.end()
    await trickle(client)
    expect([await body, connectionHeaders(await replies)]).toEqual(['abc', ['keep-alive', 'close']])
  })

  it('arrives whole behind a pipelined request', async () => {
    const { responses, send, close } = await start(kind)
    const client = await send(2, GET + PUT)
    const body = text(responses[1].req)
    void close()
    for (const response of responses) response.end()
    await trickle(client)
    expect(await body).toBe('abc')
  })

  it('may be followed by a slow request, as its reply has promised', async () => {
    const { server, responses, send, close } = await start(kind)
    const client = await send(1, PUT)
    const body = text(responses[0].req)
    void close()
    await once(responses[0].end(), 'close')
    client.write(`abc${GET}`)
    const [, response] = await once(server, 'request')
    await sleep(PAUSE_MS)
    response.end()
    expect([await body, connectionHeaders(await text(client))]).toEqual(['abc', ['keep-alive', 'close']])
  })
})

describe('An upload that its handler pauses', () => {
  const PART = 'a'.repeat(100_000)
  const LARGE = `PUT / HTTP/1.1\r\nhost: a\r\ncontent-length: ${3 * PART.length}\r\n\r\n`

  async function loop(parts, onPart) {
    for await (const part of parts) await onPart(part)
  }

  function byHand(request, onPart) {
    request.on('data', (part) => (request.pause(), onPart(part).then(() => request.resume())))
    return once(request, 'end')
  }

  const pipe = (request, onPart) =>
    pipeline(request, new Writable({ highWaterMark: 1, write: (part, _, done) => void onPart(part).then(done) }))

  it.each([
    ['a paused listener', (request) => request.on('data', () => request.pause())],
    ['an unread web stream', (request) => Readable.toWeb(request)],
  ])('is cut if it was refused, and has only %s', async (_, open) => {
    const { responses, send, close } = await start('http')
    const client = (await send(1, ENDLESS)).on('error', () => {})
    const sending = setInterval(() => client.write(PART), 10)
    onTestFinished(() => clearInterval(sending))
    open(responses[0].req.on('error', () => {}))
    const [reply, closed] = [once(client, 'data'), close()]
    responses[0].writeHead(413).end()
    expect(String(await reply)).toContain('413')
    await closed
  })

  it.each([
    ['a pipe', 413, pipe],
    ['a loop', 413, loop],
    ['a listener', 202, byHand],
    ['a web stream', 202, (request, onPart) => loop(Readable.toWeb(request), onPart)],
  ])('arrives whole if %s reads it slowly after status %i', async (_, status, read) => {
    const { responses, send, close } = await start('http')
    const client = (await send(1, LARGE)).resume()
    let bytes = 0
    const done = read(responses[0].req, (part) => ((bytes += part.length), sleep(PAUSE_MS)))
    const closed = close()
    responses[0].writeHead(status).end()
    client.write(PART.repeat(3))
    await Promise.all([done, closed])
    expect(bytes).toBe(3 * PART.length)
  })
})

it('Node’s methods and the server’s settings are restored', async () => {
  const methods = () =>
    [net, http, https].flatMap(({ Server: { prototype } }) => [prototype.close, prototype.closeIdleConnections])
  const before = methods()
  const { server } = await start('http')
  const stop = SERVERS.onServerClose(() => () => {})
  await once(server.close(), 'close')
  stop()
  expect(methods()).toEqual(before)
  expect([server.keepAliveTimeout, server.listenerCount('request')]).toEqual([65_000, 1])
})
