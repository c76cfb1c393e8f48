import { createHash } from 'node:crypto'
import { once } from 'node:events'
import http from 'node:http'
import net from 'node:net'
import { text } from 'node:stream/consumers'
import { setTimeout as sleep } from 'node:timers/promises'
import { expect, it } from 'vitest'
import { answersNode, hosts } from '../hosts.ts'

answersNode()

async function run<Result>(server: () => http.Server, client: () => Promise<Result>) {
  const sim = hosts({ a: () => void server().listen(80), b: () => {} })
  await sim.run(10)
  return { result: await sim.call('b', client, { withinMs: 400_000 }), hash: sim.traceHash }
}

it.each([
  ['headers', '', 2],
  ['body', 'Content-Length: 1\r\n\r\n', 4],
])('A server times out missing %s from the start of that request', async (_, rest, seconds) => {
  const options = {
    headersTimeout: 2000,
    requestTimeout: 4000,
    connectionsCheckingInterval: 100,
    keepAliveTimeout: 60_000,
  }
  const server = () =>
    http.createServer(options, (request, response) => request.resume().on('end', () => response.end()))
  const { result } = await run(server, async () => {
    const socket = net.connect(80, 'a')
    socket.write('GET / HTTP/1.1\r\nHost: a\r\n\r\n')
    await sleep(5000)
    const started = Date.now()
    socket.write(`POST / HTTP/1.1\r\nHost: a\r\n${rest}`)
    return [(await text(socket)).match(/(?<=HTTP\/1.1 )\d+/g), Math.round((Date.now() - started) / 1000)]
  })
  expect(result).toEqual([['200', '408'], seconds])
})

it('A server closes idle connections in the order of their arrival', async () => {
  const server = () => {
    const created = http.createServer((_, response) => response.end())
    setTimeout(() => created.close(), 500)
    return created
  }
  const { result } = await run(server, async () => {
    const closed: number[] = []
    for (let index = 0; index < 10; index++)
      net
        .connect(80, 'a')
        .resume()
        .on('end', () => closed.push(index))
        .write('GET / HTTP/1.1\r\nHost: a\r\n\r\n')
    await sleep(1000)
    return closed.join('')
  })
  expect(result).toBe('0123456789')
})

it('More fetches than Node keeps timings for start no real timer', async () => {
  const { result } = await run(
    () => http.createServer((_, response) => response.end('x')),
    () => {
      return Promise.all(Array.from({ length: 260 }, async () => (await fetch('http://a')).text()))
    },
  )
  expect(result.join('')).toHaveLength(260)
})

it('A FormData upload repeats', async () => {
  const upload = () =>
    run(
      () => http.createServer((request, response) => request.pipe(response)),
      async () => {
        const body = new FormData()
        body.append('file', new File(['content'], 'a.txt'))
        return (await fetch('http://a', { method: 'POST', body })).text()
      },
    )
  const first = await upload()
  expect(first.result).toContain('filename="a.txt"')
  expect(await upload()).toEqual(first)
})

it.each([
  [0, 2],
  [5, 2],
  [300, 4],
  [70_000, 10],
])('WebSocket messages of %i bytes arrive and repeat', async (size, keyOffset) => {
  const message = 'x'.repeat(size)
  let chunks: Buffer[] = []
  const server = () =>
    http.createServer().on('upgrade', ({ headers }, socket) => {
      const accept = createHash('sha1')
        .update(`${headers['sec-websocket-key']}258EAFA5-E914-47DA-95CA-C5AB0DC85B11`)
        .digest('base64')
      socket.write(
        `HTTP/1.1 101 OK\r\nUpgrade: websocket\r\nConnection: Upgrade\r\nSec-WebSocket-Accept: ${accept}\r\n\r\n`,
      )
      chunks = []
      socket.on('data', (chunk) => chunks.push(chunk))
    })
  const client = async () => {
    const socket = new WebSocket('ws://a')
    await once(socket, 'open')
    socket.send(message)
    // Longer than `fetch` waits for a silent server.
    if (size === 0) await sleep(301_000)
    socket.send(Buffer.from(message))
    await sleep(1000)
    return Math.random()
  }
  expect(await run(server, client)).toEqual(await run(server, client))
  const bytes = Buffer.concat(chunks)
  expect(bytes).toHaveLength(2 * (keyOffset + 4 + size))
  for (const frame of [bytes.subarray(0, bytes.length / 2), bytes.subarray(bytes.length / 2)]) {
    expect(
      String(frame.subarray(keyOffset + 4).map((byte, index) => byte ^ frame.readUInt8(keyOffset + (index % 4)))),
    ).toBe(message)
  }
})
