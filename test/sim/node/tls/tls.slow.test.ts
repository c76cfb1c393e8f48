/** TLS between hosts. The differential suite compares its behaviour on one host with real Node's. */
import { once } from 'node:events'
import http from 'node:http'
import https from 'node:https'
import net from 'node:net'
import { Duplex, PassThrough } from 'node:stream'
import { text } from 'node:stream/consumers'
import tls from 'node:tls'
import { describe, expect, it } from 'vitest'
import { checkProperty } from '../../../../sim/index.ts'
import { answersNode, hosts } from '../hosts.ts'
import { collectWarnings } from '../warnings.ts'

answersNode()
const warnings = collectWarnings()

const API = 'api.example.test'
const ignore = (): void => {}
const ok: http.RequestListener = (_, response) => response.end('ok')

/** What `fetch` and `get` return, or the codes with which they fail. */
function getBoth(url: string): Promise<string[]> {
  const fetched = fetch(url).then((response) => response.text())
  const got = once((url.startsWith('https') ? https : http).get(url), 'response').then(([response]) => text(response))
  return Promise.all([fetched.catch(({ cause }) => cause.code), got.catch(({ code }) => code)])
}

async function serving(server: () => unknown): Promise<ReturnType<typeof hosts>> {
  const sim = hosts({ server, client: ignore })
  await sim.run(10)
  return sim
}

it('a backend named like an API answers HTTPS without a certificate, and the run repeats', async () => {
  const run = async (): Promise<string> => {
    await using sim = hosts({ client: ignore }, { backends: { [API]: { entry: new URL('api.mjs', import.meta.url) } } })
    await sim.run(100)
    expect(await sim.call('client', () => getBoth(`https://${API}/rates`))).toEqual(['ok', 'ok'])
    const listed = expect.stringContaining(`GET https://${API}/rates: 200 after`)
    expect(sim.history.requests.map(({ words }) => words)).toEqual([listed, listed])
    return sim.traceHash
  }
  expect(await run()).toBe(await run())
  expect(warnings).toEqual([])
})

it.each([
  ['https', 'https', ['ok', 'ok']],
  ['https', 'http', ['ERR_SSL_WRONG_VERSION_NUMBER', 'EPROTO']],
  ['http', 'https', ['UND_ERR_SOCKET', 'ECONNRESET']],
])('%s: to a server of node:%s gives %j', async (scheme, kind, outcomes) => {
  await using sim = await serving(() => ({ http, https })[kind].createServer(ok).listen(8080))
  expect(await sim.call('client', () => getBoth(`${scheme}://server:8080`))).toEqual(outcomes)
})

it('a name without a backend is unknown, and the result names it', async () => {
  const codes = new Set()
  const service = (): void => void getBoth(`https://${API}`).then((both) => both.forEach((code) => codes.add(code)))
  const coverage = await checkProperty({ service, members: 2, runs: 1, invariants: { holds: () => true } })
  expect([...codes]).toEqual(['ENOTFOUND'])
  expect(coverage.refused).toEqual([API])
  expect(String(coverage)).toContain(API)
})

it('a plain TCP server stands in for one with TLS, also after an upgrade', async () => {
  await using sim = await serving(() => net.createServer((socket) => socket.pipe(socket)).listen(6379))
  const replies = await sim.call('client', async () => {
    const socket = net.connect(6379, 'server')
    socket.write('STARTTLS')
    await once(socket, 'data')
    return [await text(tls.connect({ socket }).end('a')), await text(tls.connect(6379, 'server').end('b'))]
  })
  expect(replies).toEqual(['a', 'b'])
})

it('a TLS server without ALPN gets no data from a plain client', async () => {
  const received = []
  await using sim = await serving(() =>
    tls.createServer((socket) => socket.on('data', (data) => received.push(data))).listen(7),
  )
  await sim.call('client', async () => {
    const socket = net.connect(7, 'server').resume()
    setTimeout(() => socket.write('plain'), 100)
    await once(socket, 'close')
  })
  expect(received).toEqual([])
})

it('the global agent forgets the connections of a process that ends', async () => {
  await using sim = await serving(() => https.createServer(ok).listen(443))
  await sim.call('client', () => getBoth('https://server'))
  expect(Object.keys(https.globalAgent.freeSockets)).toHaveLength(1)
  sim.crash('client')
  await sim.run(10)
  expect(Object.keys(https.globalAgent.freeSockets)).toEqual([])
})

describe('what needs a certificate or a handshake', () => {
  const connect = (options = {}): tls.TLSSocket => tls.connect(443, 'server', options)

  it.each<[RegExp, () => unknown]>([
    [/client certificate.*turn off requestCert/, () => https.createServer({ requestCert: true }).listen(443)],
    [
      /client certificate.*turn off requestCert/,
      () => new tls.TLSSocket(net.connect(443, 'server'), { isServer: true, requestCert: true }),
    ],
    [/client certificate.*without cert/, () => https.get('https://server', { cert: 'placeholder' })],
    [
      /client certificate.*without cert/,
      () => connect({ secureContext: tls.createSecureContext({ cert: tls.rootCertificates[0] }) }),
    ],
    [/pre-shared key.*leave out pskCallback/, () => connect({ pskCallback: ignore })],
    [/ALPNCallback.*ALPNProtocols/, () => tls.createServer({ ALPNCallback: () => 'a' }).listen(443)],
    [/getFinished.*channel binding/, () => connect().getFinished()],
    [/no TCP connection.*net\.connect/, () => tls.connect({ socket: new Duplex({ read: ignore }) })],
  ])('is refused with %s', async (message, use) => {
    const sim = hosts({ client: () => void setTimeout(use, 10), server: ignore })
    await expect(sim.run(100)).rejects.toThrow(message)
  })

  it('gives a warning if it is only skipped', async () => {
    await using sim = await serving(() => tls.createServer().listen(443))
    const certificate = await sim.call('client', async () => {
      const socket = connect({ checkServerIdentity: () => new Error('not pinned') })
      await once(socket, 'secureConnect')
      return socket.getPeerCertificate()
    })
    expect(certificate).toEqual({})
    expect(warnings).toEqual([
      expect.stringContaining('checkServerIdentity'),
      expect.stringContaining('getPeerCertificate'),
    ])
  })

  it.each<[string, (options: tls.TlsOptions) => net.Server]>([
    ['a TLS server', (options) => tls.createServer(options)],
    ['an HTTPS server', (options) => https.createServer(options)],
    [
      'a server that does not listen',
      (options) => net.createServer((socket) => tls.createServer(options).emit('connection', socket)),
    ],
    ['a socket', (options) => net.createServer((socket) => new tls.TLSSocket(socket, { ...options, isServer: true }))],
  ])('gives a warning for the SNICallback of %s', async (_, create) => {
    for (const options of [{}, { SNICallback: ignore }]) {
      expect(warnings).toEqual([])
      await using sim = await serving(() => create(options).listen(443))
      await sim.call('client', () => once(connect({}), 'secureConnect'))
      await sim.run(13)
    }
    expect(warnings).toEqual([expect.stringContaining('SNICallback, which is never called')])
  })

  it('does not include the socket that got makes when it loads', async () => {
    await using sim = await serving(ignore)
    expect(await sim.call('client', () => new tls.TLSSocket(new PassThrough()).encrypted)).toBe(true)
  })
})
