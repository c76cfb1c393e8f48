import { createHash } from 'node:crypto'
import http from 'node:http'
import https from 'node:https'
import { expect, it } from 'vitest'
import { answersNode, hosts } from '../hosts.ts'

answersNode()

const hello = (): http.Server => http.createServer((request, response) => response.end(`hello ${request.socket.remoteAddress} ${request.socket.remotePort}`)).listen(80)

async function failure(url: string, timeoutMs?: number): Promise<string> {
  try {
    await (await fetch(url, timeoutMs === undefined ? {} : { signal: AbortSignal.timeout(timeoutMs) })).text()
    return 'none'
  } catch (error) {
    const { name, cause } = error as Error & { readonly cause?: { readonly code: string } }
    return cause?.code ?? name
  }
}

it('fetch reaches simulated hosts, with a pool of connections for each process', async () => {
  const sim = hosts({ a: hello, b: () => {}, c: () => {} })
  await sim.run(100)
  const answers: string[] = []
  for (const name of ['b', 'b', 'c']) {
    answers.push(await sim.call(name, async () => (await fetch('http://a/')).text()))
    await sim.run(100)
  }
  expect(answers).toEqual(['hello ::ffff:10.0.0.2 32768', 'hello ::ffff:10.0.0.2 32768', 'hello ::ffff:10.0.0.3 32768'])
})

it('fetch fails as in reality, at its time', async () => {
  const silent = (): http.Server => http.createServer((request, response) => void (request.url === '/part' && response.write('a part'))).listen(80)
  const sim = hosts({ a: silent, b: () => {}, c: () => {} })
  await sim.run(100)
  const timed = async (url: string, timeoutMs?: number): Promise<string> => {
    const before = sim.now
    const code = await sim.call('b', () => failure(url, timeoutMs), { withinMs: 1_000_000 })
    return `${code} after ${Math.round((sim.now - before) / 100) / 10} s`
  }
  expect(await timed('http://a:81/')).toBe('ECONNREFUSED after 0 s')
  expect(await timed('http://nobody/')).toBe('ENOTFOUND after 0 s')
  expect(await timed('http://a/', 2000)).toBe('TimeoutError after 2 s')
  expect(await timed('http://a/')).toBe('UND_ERR_HEADERS_TIMEOUT after 300 s')
  expect(await timed('http://a/part')).toBe('UND_ERR_BODY_TIMEOUT after 300 s')
  sim.vanish('a')
  expect(await timed('http://a/')).toBe('UND_ERR_CONNECT_TIMEOUT after 10 s')
})

it('more requests than Node keeps timings of need no real timer', async () => {
  const sim = hosts({ a: hello, b: () => {} })
  await sim.run(100)
  expect(await sim.call('b', async () => {
    for (let count = 0; count < 300; count++) await (await fetch('http://a/')).text()
    return 'done'
  })).toBe('done')
})

it.each(['http', 'https'])('TCP keep-alive ends a fetch over %s whose server has vanished', async (scheme) => {
  const silent = () => [http.createServer().listen(80), https.createServer().listen(443)]
  await using sim = hosts({ a: silent, b: () => {} })
  await sim.run(100)
  const outcome = sim.call('b', () => failure(`${scheme}://a/`), { withinMs: 1_000_000 })
  await sim.call('a', () => new Promise((resolve) => setTimeout(resolve, 1300)))
  sim.vanish('a')
  expect(await outcome).toBe('ETIMEDOUT')
  expect(sim.now / 1000).toBeCloseTo(70, 0)
})

it('TCP keep-alive closes an idle WebSocket only once its server has vanished', async () => {
  const accepting = () => http.createServer().listen(80).on('upgrade', ({ headers }, socket) => {
    const accept = createHash('sha1').update(`${headers['sec-websocket-key']}258EAFA5-E914-47DA-95CA-C5AB0DC85B11`).digest('base64')
    socket.write(`HTTP/1.1 101 Switching Protocols\r\nConnection: Upgrade\r\nUpgrade: websocket\r\nSec-WebSocket-Accept: ${accept}\r\n\r\n`)
  })
  await using sim = hosts({ a: accepting, b: () => {} })
  await sim.run(100)
  const events: string[] = []
  await sim.call('b', () => {
    const socket = new WebSocket('ws://a/')
    for (const name of ['open', 'close']) socket.addEventListener(name, () => events.push(name))
  })
  await sim.run(433_000)
  expect(events).toEqual(['open'])
  sim.vanish('a')
  await sim.run(71_000)
  expect(events).toEqual(['open', 'close'])
})
