/** Real servers that close while a shutdown watches them. */
import { once } from 'node:events'
import http from 'node:http'
import { createSecureServer } from 'node:http2'
import https from 'node:https'
import net from 'node:net'
import { text } from 'node:stream/consumers'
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
  async function send(count = 1) {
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
    client.write(GET.repeat(count))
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
