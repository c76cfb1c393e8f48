/** What the example gateway does with each request, in front of backends that the test controls. */
import { subscribe } from 'node:diagnostics_channel'
import { once } from 'node:events'
import { createServer, get, type Server, type ServerResponse } from 'node:http'
import { connect } from 'node:net'
import { join } from 'node:path'
import { buffer, text } from 'node:stream/consumers'
import { describe, expect, it } from 'vitest'
import { Simulation } from '../../sim/index.ts'
import { podNames } from '../ordinary.ts'
import { ROOT } from '../repository.ts'
import { answersNode } from '../sim/node/hosts.ts'

answersNode()

const BACKENDS = podNames(4)
const [BROKEN] = BACKENDS
/** More than the buffers between a backend and its client hold. */
const FILM_BYTES = 2 ** 20
const REFUSAL = 'try later'

/** A backend replies with its name, unless it is in `hung` or the path says otherwise. */
async function start({ CHOICE = 'turn', weights = [1, 1, 1, 1] } = {}) {
  const received: { name: string; path: string; response: ServerResponse }[] = []
  const servers = new Map<string, Server>()
  const hung = new Set<string>()
  const serve = (name: string) =>
    createServer(({ url: path, socket }, response) => {
      received.push({ name, path, response })
      if (hung.has(name) || path === '/late') return
      if (path === '/reset') socket.destroy()
      else if (path === '/uneven') response.setTimeout(name === BROKEN ? 500 : 10, () => response.end(name))
      else if (/^\/\d+$/.test(path) && name === BROKEN) response.writeHead(Number(path.slice(1))).end(REFUSAL)
      else if (path === '/download') response.write('part ')
      else if (path === '/film') response.end(Buffer.alloc(FILM_BYTES))
      else if (path === '/half-film') response.write(Buffer.alloc(FILM_BYTES))
      else response.end(name)
    })
      .on('upgrade', (_, socket) =>
        socket.write('HTTP/1.1 101 OK\r\nConnection: upgrade\r\nUpgrade: websocket\r\n\r\n'),
      )
      .listen(8080)
  const env = { CHOICE, HOST: '0.0.0.0', UDP_PORT: '7390', ROLLCALL_SEEDS: BACKENDS.join() }
  const sim = new Simulation({
    seed: 1,
    members: [...BACKENDS, 'gateway', 'client'],
    options: (name) =>
      BACKENDS.includes(name) ? { metadata: { role: 'api', http: 8080, weight: weights[BACKENDS.indexOf(name)] } } : {},
    program: (name) =>
      name.startsWith('gateway') ? { entry: join(ROOT, 'dist/examples/gateway/gateway.js'), env } : undefined,
    service: ({ name }) => {
      if (BACKENDS.includes(name)) servers.set(name, serve(name))
    },
  })
  await sim.run(5317)

  const send = (method: string, path = '/') =>
    fetch(`http://gateway:8080${path}`, { method })
      .then((reply) => (reply.ok ? reply.text() : `${reply.status}`))
      .catch(() => 'cut')
  /** Sends requests at intervals, without waiting for their replies. */
  const load = async (count: number, method: string, path?: string) => {
    const replies: Promise<string>[] = []
    while (replies.length < count) {
      await sim.call('client', () => void replies.push(send(method, path)))
      await sim.run(97)
    }
    return { replies: () => sim.call('client', () => Promise.all(replies)) }
  }
  const repliesTo = async (count: number, method: string, path?: string) => (await load(count, method, path)).replies()
  /** Sends these bytes, and collects the reply. */
  const open = (bytes: string) =>
    sim.call('client', () => {
      const connection = { socket: connect(8080, 'gateway'), reply: '' }
      connection.socket.on('data', (part) => (connection.reply += part)).write(bytes)
      return connection
    })
  const failures = () => Object.values(sim.cluster('gateway').stats().poolsByName)[0].failures
  return {
    sim,
    received,
    servers,
    hung,
    load,
    repliesTo,
    open,
    failures,
    [Symbol.asyncDispose]: () => sim[Symbol.asyncDispose](),
  }
}

const countOf = (replies: string[], wanted: string) => replies.filter((reply) => reply === wanted).length
const countsOf = (replies: string[]) => BACKENDS.map((name) => countOf(replies, name))

it('avoids a hung backend, runs no POST twice, and uses the backend again after its repair', async () => {
  await using scene = await start()
  scene.hung.add(BROKEN)
  const lost = countOf(await scene.repliesTo(200, 'POST'), '503')
  expect(lost).toBeGreaterThan(0)
  expect(lost).toBeLessThanOrEqual(8)
  expect(scene.received).toHaveLength(200)

  scene.hung.clear()
  expect(await scene.repliesTo(150, 'POST')).toContain(BROKEN)
})

it.each(['500', '503', '429'])('avoids a backend that answers %s at once, and repeats nothing', async (status) => {
  await using scene = await start()
  const lost = countOf(await scene.repliesTo(80, 'GET', `/${status}`), status)
  expect(lost).toBeGreaterThan(0)
  expect(lost).toBeLessThanOrEqual(7)
  expect([scene.received.length, scene.failures()]).toEqual([80, lost])
})

it.each([
  [503, 2],
  [404, 0],
])('forwards whole replies with status %i on one connection, and counts %i failures', async (status, failures) => {
  await using scene = await start({ CHOICE: 'weight', weights: [1, 0, 0, 0] })
  const connection = await scene.open(`GET /${status} HTTP/1.1\r\nHost: gateway\r\n\r\n`.repeat(2))
  await scene.sim.run(313)
  expect(connection.reply.match(new RegExp(`HTTP/1.1 ${status} [^]*?${REFUSAL}\r\n0\r\n`, 'g'))).toHaveLength(2)
  expect([connection.socket.destroyed, scene.failures()]).toEqual([false, failures])
})

it('gives a very slow backend few requests', async () => {
  await using scene = await start()
  await scene.repliesTo(50, 'GET', '/uneven')
  expect(countOf(await scene.repliesTo(60, 'GET', '/uneven'), BROKEN)).toBeLessThanOrEqual(3)
})

it('runs beside a second gateway', async () => {
  await using scene = await start()
  scene.sim.add('gateway-2')
  await scene.sim.run(9317)
  expect(scene.sim.cluster('gateway-2').size).toBe(BACKENDS.length + 3)
})

it.each([
  ['POST', 1],
  ['PATCH', 1],
  ['GET', 3],
  ['PUT', 3],
])('sends a %s whose connection is reset to %i backends', async (method, tries) => {
  await using scene = await start()
  expect(await scene.repliesTo(1, method, '/reset')).toEqual(['503'])
  expect(scene.received).toHaveLength(tries)
})

it('sends a POST to another backend if the connection is refused', async () => {
  await using scene = await start()
  await scene.sim.call(BROKEN, () => void scene.servers.get(BROKEN).close())
  expect(await scene.repliesTo(12, 'POST')).toEqual(scene.received.map(({ name }) => name))
})

it('does not repeat a GET after its headers', async () => {
  await using scene = await start()
  expect(await scene.repliesTo(1, 'GET', '/download')).toEqual(['cut'])
  expect(scene.received).toHaveLength(1)
})

it.each([
  ['completes', 17, 'nothing happens'],
  ['completes', 17, 'its backend is removed'],
  ['completes', 11, 'the gateway gets SIGTERM'],
  ['cuts, 15 s later,', 12, 'the gateway gets SIGTERM'],
])('%s a download of %i more parts while %s', async (outcome, parts, incident) => {
  await using scene = await start()
  const { sim, received } = scene
  const download = await scene.load(1, 'GET', '/download')
  const [{ name, response }] = received
  if (incident === 'the gateway gets SIGTERM') sim.signal('gateway', 'SIGTERM')
  if (incident === 'its backend is removed')
    sim.cut(
      [name],
      sim.hosts.filter((host) => host !== name),
      { both: true, protocol: 'udp' },
    )
  for (let part = 0; part < parts; part++) {
    await sim.run(1310)
    await sim.call(name, () => response.write('part '))
  }
  expect(sim.cluster('gateway').member(name) === undefined).toBe(incident === 'its backend is removed')
  await sim.call(name, () => void response.end())
  expect(await download.replies()).toEqual([outcome === 'completes' ? 'part '.repeat(parts + 1) : 'cut'])
  expect(received).toHaveLength(1)
})

it.each([
  ['before the headers', ['/late']],
  ['during a download', ['/download']],
  ['with pipelined requests', ['/late', '/']],
  ['with a pipelined download', ['/late', '/half-film']],
])('keeps its backend for a client that hangs up %s', async (_, paths) => {
  await using scene = await start({ CHOICE: 'client' })
  const { sim, received } = scene
  for (let round = 0; round < 5; round++) {
    const socket = await sim.call('client', async () => {
      const opened = connect(8080, 'gateway')
      await once(opened, 'connect')
      for (const path of paths) opened.write(`GET ${path} HTTP/1.1\r\nHost: gateway\r\n\r\n`)
      return opened
    })
    await sim.run(97)
    await sim.call('client', () => void socket.destroy())
    await sim.run(97)
    const { name, path, response } = received.at(-paths.length)
    if (path === '/late') await sim.call(name, () => response.write('part '))
    await sim.run(97)
    expect(response.destroyed).toBe(true)
  }
  expect(received.map(({ name }) => name)).toEqual(Array(5 * paths.length).fill(received[0].name))
  // A call that had stayed open would hold up the exit.
  sim.signal('gateway', 'SIGTERM')
  await sim.runUntil(() => sim.hasEnded('gateway'), { withinMs: 3170 })
})

it('passes an upgrade on as a plain request, and keeps that backend', async () => {
  await using scene = await start()
  const connection = await scene.open(
    'GET / HTTP/1.1\r\nHost: gateway\r\nConnection: Upgrade\r\nUpgrade: websocket\r\n\r\n',
  )
  await scene.sim.run(97)
  expect(connection.reply).toMatch(/^HTTP\/1.1 200 /)
  expect(countsOf(await scene.repliesTo(8, 'GET'))).toEqual([2, 2, 2, 2])
})

it("keeps a backend's hop-by-hop headers from an HTTP/1.0 client", async () => {
  await using scene = await start()
  const connection = await scene.open('GET /late HTTP/1.0\r\n\r\n')
  await scene.sim.run(97)
  const [{ name, response }] = scene.received
  const headers = {
    connection: 'keep-alive, X-Hop',
    'keep-alive': 'timeout=72',
    'x-hop': '1',
    'set-cookie': ['a=1', 'b=2'],
  }
  await scene.sim.call(name, () => void response.writeHead(200, headers).end('body'))
  await scene.sim.run(97)
  expect(connection.reply).toMatch(/a=1\r\nset-cookie: b=2\r\n[^]*\r\n\r\nbody$/)
  expect(connection.reply).not.toMatch(/chunked|timeout=72|x-hop/i)
})

it.each(['POST', 'DELETE'])(
  "keeps a client's hop-by-hop headers from the backend, and frames the body of a %s",
  async (method) => {
    await using scene = await start()
    const hops = 'Connection: X-Hop\r\nX-Hop: 1\r\nTE: trailers\r\nTrailer: X-Sum\r\nTransfer-Encoding: chunked'
    await scene.open(`${method} /late HTTP/1.1\r\nHost: gateway\r\n${hops}\r\n\r\n4\r\nbody\r\n0\r\n\r\n`)
    await scene.sim.run(97)
    const [{ name, response }] = scene.received
    expect(response.req.headers).toEqual({ host: 'gateway', connection: 'keep-alive', 'content-length': '4' })
    expect(await scene.sim.call(name, () => text(response.req))).toBe('body')
  },
)

it('waits for an upload that pauses for over a minute', async () => {
  await using scene = await start()
  const connection = await scene.open('POST / HTTP/1.1\r\nHost: gateway\r\nContent-Length: 4\r\n\r\nbo')
  await scene.sim.run(62_317)
  await scene.sim.call('client', () => void connection.socket.write('dy'))
  await scene.sim.run(97)
  expect(connection.reply).toMatch(/^HTTP\/1.1 200 /)
})

it('waits for such an upload behind a pipelined request too', async () => {
  await using scene = await start()
  const upload = 'POST / HTTP/1.1\r\nHost: gateway\r\nContent-Length: 4\r\n\r\nbo'
  const connection = await scene.open(`GET / HTTP/1.1\r\nHost: gateway\r\n\r\n${upload}`)
  await scene.sim.run(62_317)
  await scene.sim.call('client', () => void connection.socket.write('dy'))
  await scene.sim.run(97)
  expect(connection.reply.match(/HTTP\/1.1 200 /g)).toHaveLength(2)
})

describe('A client that pauses a download', () => {
  const pause = ({ sim }, path) =>
    sim.call('client', () => once(get(`http://gateway:8080${path}`), 'response').then(([reply]) => ({ reply })))

  it('gets all of it, and its backend is not blamed', async () => {
    await using scene = await start()
    const { reply } = await pause(scene, '/film')
    await scene.sim.run(7310)
    expect((await scene.sim.call('client', () => buffer(reply))).length).toBe(FILM_BYTES)
    expect(scene.failures()).toBe(0)
  })

  it("is not cut by a 'resume' that fires after the next pause", async () => {
    await using scene = await start()
    const answers = []
    const collect = ({ response }) => answers.push(response)
    await scene.sim.call('gateway', () => subscribe('http.client.response.finish', collect))
    await pause(scene, '/film')
    await scene.sim.run(313)
    await scene.sim.call('gateway', () => void answers[0].resume().pause())
    await scene.sim.run(3170)
    expect(scene.failures()).toBe(0)
  })

  it('does not hide a backend that is silent afterwards', async () => {
    await using scene = await start()
    const { reply } = await pause(scene, '/half-film')
    await scene.sim.run(3170)
    await expect(scene.sim.call('client', () => buffer(reply))).rejects.toThrow('aborted')
    expect(scene.failures()).toBe(1)
  })

  it('cannot hold up the exit for ever', async () => {
    await using scene = await start()
    const { reply } = await pause(scene, '/film')
    reply.on('error', () => {})
    scene.sim.signal('gateway', 'SIGTERM')
    await scene.sim.runUntil(() => scene.sim.hasEnded('gateway'), { withinMs: 125_000 })
  })
})

it.each([
  ['turn', [10, 10, 10, 10]],
  ['load', [10, 10, 10, 10]],
  ['weight', [25, 10, 5, 0]],
])('shares the requests by %s', async (CHOICE, counts) => {
  await using scene = await start({ CHOICE, weights: [5, 2, 1, 0] })
  expect(countsOf(await scene.repliesTo(40, 'GET'))).toEqual(counts)
})
