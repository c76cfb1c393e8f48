/** The examples and the traps of src/docs/pool.md, with real clients and servers. */
import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { createServer, get } from 'node:http'
import { createServer as createHttpsServer } from 'node:https'
import { createRequire } from 'node:module'
import { createServer as createTcpServer, type Socket } from 'node:net'
import { join } from 'node:path'
import { text } from 'node:stream/consumers'
import { setTimeout as sleep } from 'node:timers/promises'
import { afterAll, beforeAll, describe, expect, it, onTestFinished } from 'vitest'
import { Cluster } from '../../../src/index.ts'
import { STRAY_METADATA } from '../../examples/strays.ts'
import { LIMIT_MS, output, pack, Project } from '../../package/packed.ts'
import { read } from '../../repository.ts'

const PACKAGES = ['undici@8.14.1', '@grpc/grpc-js@1.14.7', '@grpc/proto-loader@0.8.1', 'axios@1.23.0', 'ioredis@6.2.0']
const FLAGS = ['--prefer-offline', '--ignore-scripts', '--no-audit', '--no-fund']
const FILES = [
  'pool-fetch.mjs',
  'pool-undici.mjs',
  'pool-grpc.mjs',
  'pool-ioredis.mjs',
  'pool-https.mjs',
  'prices.proto',
]
const HOST = '127.0.0.1'
const OVERLOADED = new Error('overloaded')
const PATIENCE = { timeout: 40_000 }

const project = new Project()
const installed = createRequire(join(project.folder, 'package.json'))

beforeAll(async () => {
  const { file } = await pack(project.folder)
  await output(project.folder, 'npm', 'install', ...FLAGS, file, ...PACKAGES)
  for (const name of FILES) project.write(name, read(`examples/integrations/${name}`))
}, LIMIT_MS)

afterAll(() => project[Symbol.dispose](), LIMIT_MS)

async function startMember(options = {}) {
  const cluster = new Cluster({ host: HOST, port: 0, ...options })
  cluster.on('warning', () => {})
  onTestFinished(() => cluster.close())
  await cluster.start()
  return cluster
}

async function listen(handler, port = 0, host = HOST) {
  const server = createServer(handler).listen(port, host)
  const stop = () => server.close().closeAllConnections()
  onTestFinished(stop)
  await once(server, 'listening')
  return { port: server.address().port, stop }
}

/** `answer(item, cancelled)` resolves with a price, or with undefined for an unknown item. The item `invalid` is refused. */
function serveHttp(answer, port, host) {
  return listen(
    (request, response) => {
      const item = new URL(request.url, 'http://backend').searchParams.get('item') ?? 'ready'
      if (item === 'invalid') return void response.writeHead(400).end()
      answer(item, once(response, 'close')).then(
        (price) => response.writeHead(price === undefined ? 404 : 200).end(price),
        (error) => response.writeHead(error === OVERLOADED ? 429 : 500).end(),
      )
    },
    port,
    host,
  )
}

async function serveGrpc(answer, port = 0, host = HOST) {
  const { loadPackageDefinition, Server, ServerCredentials, status } = installed('@grpc/grpc-js')
  const definition = installed('@grpc/proto-loader').loadSync(join(project.folder, 'prices.proto'))
  const server = new Server()
  server.addService(loadPackageDefinition(definition).Prices.service, {
    get: (call, reply) =>
      call.request.item === 'invalid'
        ? reply({ code: status.INVALID_ARGUMENT })
        : answer(call.request.item, once(call, 'cancelled')).then(
            (price) => (price === undefined ? reply({ code: status.NOT_FOUND }) : reply(null, { price })),
            (error) => reply({ code: error === OVERLOADED ? status.RESOURCE_EXHAUSTED : status.INTERNAL }),
          ),
  })
  const stop = () => server.forceShutdown()
  onTestFinished(stop)
  const bound = await new Promise((resolve, reject) => {
    server.bindAsync(
      `${host === HOST ? host : `[${host}]`}:${port}`,
      ServerCredentials.createInsecure(),
      (error, given) => (error ? reject(error) : resolve(given)),
    )
  })
  return { port: bound, stop }
}

describe.skipIf(process.platform === 'win32').each([
  { client: 'fetch', serve: serveHttp, field: 'httpPort' },
  { client: 'undici', serve: serveHttp, field: 'httpPort' },
  { client: 'grpc', serve: serveGrpc, field: 'grpcPort' },
])('The example service with $client', ({ client, serve, field }) => {
  /** Its price is its name. A test breaks it by replacing `answer`. */
  async function startBackend(name, seeds) {
    const healthy = async (item) => (item === 'unknown' ? undefined : name)
    const backend = { name, healthy, answer: healthy }
    const start = (port) => serve((...given) => backend.answer(...given), port)
    const { port, stop } = await start()
    const cluster = await startMember({ name, seeds, metadata: { [field]: port } })
    return Object.assign(backend, { cluster, port, stop, restart: () => start(port) })
  }

  async function launch() {
    const first = await startBackend('a', [])
    const second = await startBackend('b', [first.cluster.self.address])
    const { port, stop } = await listen()
    stop()
    const source = read('examples/integrations/pool-service.mjs').replace('pool-fetch', `pool-${client}`)
    project.write('service.mjs', source)
    const env = { NAME: 'front', HOST, UDP_PORT: '0', HTTP_PORT: `${port}`, ROLLCALL_SEEDS: first.cluster.self.address }
    const child = spawn(process.execPath, ['service.mjs'], { cwd: project.folder, env })
    onTestFinished(() => void child.kill('SIGKILL'))
    let warnings = ''
    child.stderr.on('data', (part) => (warnings += part))

    async function request(item) {
      const [response] = await once(get({ host: HOST, port, path: `/${item}`, agent: false }), 'response')
      return `${response.statusCode} ${await text(response)}`
    }
    /** The different replies to ten requests. */
    async function replies(item = 'tea') {
      const all = new Set<string>()
      for (let count = 0; count < 10; count++) all.add(await request(item))
      return [...all].toSorted()
    }
    const usesBoth = () => expect.poll(() => replies(), PATIENCE).toEqual(['200 a', '200 b'])
    await usesBoth()
    return { first, second, child, port, request, replies, usesBoth, warnings: () => warnings }
  }

  it('loses no request while a backend fails, hangs, stops or drains', { timeout: LIMIT_MS }, async () => {
    const { second, replies, usesBoth, warnings } = await launch()
    expect(await replies('unknown')).toEqual(['404 '])
    expect(await replies('invalid')).toEqual([client === 'grpc' ? '502 ' : '404 '])
    expect(warnings()).not.toContain('calls to')

    second.answer = () => Promise.reject(new Error('broken'))
    expect(await replies()).toEqual(['200 a'])
    await expect.poll(warnings, PATIENCE).toMatch(new RegExp(`calls to "b" at .*:${second.port} fail`))
    second.answer = second.healthy
    await usesBoth()

    const cancellations: Promise<unknown>[] = []
    second.answer = (_item, cancelled) => new Promise(() => cancellations.push(cancelled))
    expect(await replies()).toEqual(['200 a'])
    second.answer = second.healthy
    expect(cancellations).not.toEqual([])
    await Promise.all(cancellations)
    await usesBoth()

    second.stop()
    expect(await replies()).toEqual(['200 a'])
    await second.restart()
    await usesBoth()

    await second.cluster.setMetadata({ [field]: second.port, draining: true })
    await expect.poll(() => replies(), PATIENCE).toEqual(['200 a'])
  })

  it('works over IPv6, and avoids a backend that sheds load', async () => {
    const host = '::1'
    const caller = await startMember({ host })
    for (const answer of [async () => '7', () => Promise.reject(OVERLOADED)]) {
      const { port } = await serve(answer, 0, host)
      await startMember({ host, seeds: [caller.self.address], metadata: { [field]: port } })
    }
    await caller.waitFor(3)
    const { createPool, getPrice } = installed(`./pool-${client}.mjs`)
    await using pool = createPool(caller)
    for (let call = 0; call < 10; call++) expect(await getPrice(pool, 'tea')).toBe('7')
    expect(caller.stats().poolsByName[''].setAside).toBe(1)
  })

  it('cancels its call when the client leaves', async () => {
    const { first, second, port } = await launch()
    const cancellations: Promise<unknown>[] = []
    first.answer = second.answer = (_item, cancelled) => new Promise(() => cancellations.push(cancelled))
    const sent = get({ host: HOST, port, path: '/tea', agent: false }).on('error', () => {})
    await expect.poll(() => cancellations.length, PATIENCE).toBe(1)
    sent.destroy()
    await cancellations[0]
    await sleep(300)
    expect(cancellations).toHaveLength(1)
  })

  it('finishes an open call at SIGTERM, leaves, and ends', async () => {
    const { first, second, child, request } = await launch()
    const left = new Promise((resolve) => first.cluster.on('leave', ({ name }, reason) => resolve([name, reason])))
    const exited = once(child, 'exit')
    first.answer = second.answer = async () => {
      if (!child.killed) child.kill('SIGTERM')
      return sleep(300, 'late')
    }
    expect(await request('tea')).toBe('200 late')
    expect(await left).toEqual(['front', 'left'])
    expect(await exited).toEqual([0, null])
  })
})

/** A pool of two HTTP backends. The handler also gets a function that closes its server's port. */
async function poolOf(handler) {
  const caller = await startMember()
  for (const name of ['a', 'b']) {
    const { port, stop } = await listen((request, response) => handler(request, response, stop))
    await startMember({ name, seeds: [caller.self.address], metadata: { port } })
  }
  await caller.waitFor(3)
  return { caller, pool: caller.pool({ endpoint: ({ host, metadata }) => `http://${host}:${metadata.port}` }) }
}

describe.each([
  { client: 'fetch', send: (method, url, signal) => fetch(url, { method, signal }).then((reply) => reply.text()) },
  { client: 'axios', send: (method, url, signal) => installed('axios')({ method, url, signal, proxy: false }) },
])('A refused connection of $client', ({ send }) => {
  const isRefused = (error) => error.cause?.code === 'ECONNREFUSED'

  describe.each([
    { scene: 'a redirect', status: 303, call: (url, { signal }) => send('POST', `${url}/orders`, signal) },
    {
      scene: 'an earlier request of the same call',
      status: 201,
      call: (url, { signal }) =>
        send('POST', `${url}/orders`, signal).then(() => send('GET', `${url}/receipt`, signal)),
    },
  ])('after $scene', ({ status, call }) => {
    it.each([
      { title: 'does not repeat the POST', options: {}, expected: ['POST'] },
      { title: 'repeats the POST if retry trusts it', options: { retry: isRefused }, expected: ['POST', 'POST'] },
    ])('$title', async ({ options, expected }) => {
      const executed = []
      const { pool } = await poolOf((request, response, stop) => {
        executed.push(request.method)
        response.writeHead(status, { location: '/receipt', connection: 'close' }).end(stop)
      })
      await expect(pool.run(call, options)).rejects.toSatisfy(isRefused)
      expect(executed).toEqual(expected)
    })
  })
})

describe('The recipe for ioredis', () => {
  /** A stand-in for Redis, which records the commands on the key `n`. It can drop new connections, or those commands. */
  async function redisPool(host = HOST) {
    const redis = { loses: 'nothing', executed: [], sockets: new Set<Socket>() }
    const server = createTcpServer((socket) => {
      if (redis.loses === 'connections') return void socket.destroy()
      redis.sockets.add(socket.on('error', () => {}).on('close', () => redis.sockets.delete(socket)))
      socket.on('data', (bytes) => {
        for (const [, name, key] of bytes.toString().matchAll(/\*\d+\r\n\$\d+\r\n(\w+)\r\n(\$1\r\nn\r\n)?/g)) {
          if (key !== undefined && redis.loses === 'commands') continue
          if (key !== undefined) redis.executed.push(name)
          socket.write(name === 'hello' ? '-NOPROTO unsupported protocol version\r\n' : '+OK\r\n')
        }
      })
    }).listen(0, host)
    onTestFinished(() => void server.close())
    await once(server, 'listening')
    const caller = await startMember({ host })
    await startMember({ host, seeds: [caller.self.address], metadata: { redisPort: server.address().port } })
    await caller.waitFor(2)
    return { redis, pool: installed('./pool-ioredis.mjs').createPool(caller) }
  }

  /** Longer than ioredis waits before its first attempts to reconnect. */
  const RECONNECT_MS = 1000

  it('works over IPv6', async () => {
    const { pool } = await redisPool('::1')
    expect(await pool.run((client) => client.get('n'))).toBe('OK')
  })

  it('sends no command after its call has failed', async () => {
    const { redis, pool } = await redisPool()
    await pool.run((client) => client.get('n'))
    redis.loses = 'commands'
    await expect(pool.run((client) => client.incr('n'), { timeoutMs: 200 })).rejects.toMatchObject({
      code: 'ROLLCALL_TIMEOUT',
    })
    redis.loses = 'connections'
    for (const socket of redis.sockets) socket.destroy()
    await sleep(20)
    await expect(pool.run((client) => client.decr('n'), { timeoutMs: 200 })).rejects.toThrow()
    redis.loses = 'nothing'
    await sleep(RECONNECT_MS)
    await expect.poll(() => pool.run((client) => client.get('n')), PATIENCE).toBe('OK')
    expect(redis.executed).toEqual(['get', 'get'])
  })

  it('leaves no client behind whose open has failed', async () => {
    const { redis, pool } = await redisPool()
    redis.loses = 'connections'
    for (let call = 0; call < 5; call++) await expect(pool.run((client) => client.get('n'))).rejects.toThrow('closed')
    redis.loses = 'nothing'
    await pool.close()
    await sleep(RECONNECT_MS)
    expect(redis.sockets.size).toBe(0)
  })
})

describe('A body that stalls', () => {
  const timeoutMs = 1000

  it('times out, and counts as a failure, if the call reads it', async () => {
    const { caller, pool } = await poolOf((_request, response) => response.write('first'))
    const call = (url, { signal }) => fetch(url, { signal }).then((reply) => reply.text())
    await expect(pool.run(call, { timeoutMs })).rejects.toMatchObject({ code: 'ROLLCALL_TIMEOUT' })
    expect(caller.stats().poolsByName[''].failures).toBe(1)
  })

  it("escapes the timeout and the caller's signal if it is read after the call", async () => {
    let finish
    const { caller, pool } = await poolOf((_request, response) => {
      response.write('first')
      finish = () => response.end(', last')
    })
    const controller = new AbortController()
    const reply = await pool.run((url, { signal }) => fetch(url, { signal }), { timeoutMs, signal: controller.signal })
    const body = reply.text()
    controller.abort()
    expect(await Promise.race([body, sleep(2.5 * timeoutMs, 'pending')])).toBe('pending')
    finish()
    expect(await body).toBe('first, last')
    expect(caller.stats().poolsByName[''].failures).toBe(0)
  })
})

it.each(['fetch', 'undici', 'grpc', 'ioredis', 'https'])(
  'The pool with %s leaves stray members out',
  async (client) => {
    const cluster = await startMember()
    const pool = installed(`./pool-${client}.mjs`).createPool(cluster)
    const seeds = cluster.self.address
    await Promise.all(STRAY_METADATA.map((metadata) => startMember({ seeds, metadata })))
    await startMember({ name: 'ours', seeds, metadata: { httpPort: 1, httpsPort: 1, grpcPort: 1, redisPort: 1 } })
    await cluster.waitFor(STRAY_METADATA.length + 2)
    expect(pool.peers().map(({ member }) => member.name)).toEqual(['ours'])
  },
)

it.each([
  ['prices.internal', '5'],
  ['stock.internal', 'ERR_TLS_CERT_ALTNAME_INVALID'],
])('The pool over HTTPS checks a certificate for %s', async (name, expected) => {
  const flags = `req -x509 -newkey ed25519 -nodes -keyout - -subj /CN=${name} -addext subjectAltName=DNS:${name}`
  const pem = await output(project.folder, 'openssl', ...flags.split(' '))
  const server = createHttpsServer({ key: pem, cert: pem }, (_, response) => response.end('5')).listen(0, HOST)
  onTestFinished(() => server.close().closeAllConnections())
  await once(server, 'listening')
  const cluster = await startMember()
  await startMember({ seeds: cluster.self.address, metadata: { httpsPort: server.address().port } })
  await cluster.waitFor(2)
  const pool = installed('./pool-https.mjs').createPool(cluster, pem)
  const { getPrice } = installed('./pool-undici.mjs')
  expect(await getPrice(pool, 'tea').catch(({ code }) => code)).toBe(expected)
})
