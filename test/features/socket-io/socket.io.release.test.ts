/** The packed adapter with real Socket.IO servers and clients. ROLLCALL_LOAD_SECONDS lengthens the load test. */
import { fork } from 'node:child_process'
import { randomBytes } from 'node:crypto'
import { on, once } from 'node:events'
import { readFileSync } from 'node:fs'
import { Agent, request } from 'node:http'
import { createRequire } from 'node:module'
import { join } from 'node:path'
import { afterAll, beforeAll, describe, expect, it, vi } from 'vitest'
import { LIMIT_MS, output, pack, Project } from '../../package/packed.ts'
import { Terminal } from '../../readme/programs.ts'
import { ROOT } from '../../repository.ts'
import { installSocketIo } from './install.ts'
import { openSilentWebSocket } from './silent-websocket.ts'

const LOAD_SECONDS = Number(process.env['ROLLCALL_LOAD_SECONDS'] ?? 3)
const NETWORK = { host: '127.0.0.1', port: 0, keys: [randomBytes(32).toString('base64')] }

const project = new Project()
const installed = createRequire(join(project.folder, 'package.json'))
const cleanups = [() => project[Symbol.dispose]()]
const read = (path) => readFileSync(join(ROOT, path), 'utf8')
const eventually = (get) => expect.poll(get, { timeout: 20_000 })
const serverCount = ({ io }, namespace = '/') => io.of(namespace).adapter.serverCount()
const socketOwners = async ({ io }) => new Set((await io.fetchSockets()).map(({ data }) => data.name))

/** A member that runs no Socket.IO. */
let seed
/** Server b runs the oldest supported Socket.IO. */
let a, b, c

async function connect(url, options = {}) {
  const socket = installed('socket.io-client').io(url, {
    transports: ['websocket'],
    forceNew: true,
    reconnection: false,
    ...options,
  })
  cleanups.push(() => socket.close())
  socket.events = []
  socket.on('event', (value) => socket.events.push(value))
  await once(socket, 'connect')
  return socket
}

async function startServer(name) {
  const options = JSON.stringify({ ...NETWORK, name, seeds: [seed.self.address] })
  const child = fork(join(project.folder, 'server.mjs'), [options], { serialization: 'advanced', execArgv: [] })
  cleanups.push(() => child.kill('SIGKILL'))
  const [{ url }] = await once(child, 'message')
  const client = await connect(url, { auth: { token: name } })
  client.on('name', (reply) => reply(Buffer.from(name)))
  let calls = 0
  async function run(action, argument?) {
    const id = calls++
    child.send({ id, source: String(action), argument })
    for await (const [reply] of on(child, 'message', { close: ['exit'] })) {
      if (reply.id === id) return reply.error ? Promise.reject(reply.error) : reply.value
    }
    throw new Error(`server ${name} has exited`)
  }
  return { child, url, client, run }
}

/** What each client has received from server a since the last call. Events are ordered, so a marker ends the list. */
async function received() {
  const clients = [a.client, b.client, c.client]
  await Promise.all([...clients.map((client) => once(client, 'marker')), a.run(({ io }) => io.emit('marker'))])
  return clients.map(({ events }) => events.splice(0))
}

beforeAll(async () => {
  const { file } = await pack(project.folder)
  await installSocketIo(project.folder, file, 'socket.io-oldest@npm:socket.io@4.7.0', '@types/node@26.6.13')
  project.write('server.mjs', read('test/features/socket-io/server.mjs'))
  seed = new (installed('rollcall').Cluster)({ ...NETWORK, name: 'seed' })
  cleanups.push(() => seed.close())
  await seed.start()
  ;[a, b, c] = await Promise.all(['a', 'b', 'c'].map(startServer))
  for (const server of [a, b, c]) await vi.waitUntil(async () => (await server.run(serverCount)) === 3, 20_000)
}, LIMIT_MS)

afterAll(() => cleanups.reverse().forEach((cleanup) => cleanup()))

describe('Three Socket.IO servers', () => {
  it('share rooms', async () => {
    await a.run(({ io }) => {
      io.to('b').emit('event', 'to b')
      io.except('b').emit('event', 'not b')
      io.local.emit('event', 'local')
      io.in(['a', 'c']).socketsJoin('room')
      io.to('room').emit('event', 'joined')
      io.socketsLeave('room')
      io.to('room').emit('event', 'left')
    })
    expect(await received()).toEqual([['not b', 'local', 'joined'], ['to b'], ['not b', 'joined']])
  })

  it('emit within the call, as a single server does', async () => {
    await a.run(({ io }) => {
      const value = [1]
      io.emit('event', value)
      value[0] = 2
      io.of('/').sockets.forEach((socket) => socket.emit('event', value))
    })
    expect(await received()).toEqual([[[1], [2]], [[1]], [[1]]])
  })

  it('collect binary acknowledgements', async () => {
    for (const { run } of [a, b]) {
      const names = await run(({ io }) => io.timeout(20_000).emitWithAck('name'))
      expect(names.map(String).sort()).toEqual(['a', 'b', 'c'])
      expect(await run(({ io }) => io.local.timeout(20_000).emitWithAck('name'))).toHaveLength(1)
    }
  })

  it('give remote clients the same values as local ones', async () => {
    const count = await a.run(
      ({ io }) =>
        [
          undefined,
          NaN,
          new Date(5),
          new Date(NaN),
          new Map([[1, 2]]),
          new URL('file:///a'),
          new Error('no'),
          Object(3),
          new (class {
            x = 1
          })(),
          { toJSON: () => ({ bytes: Buffer.from('x') }) },
          { key: { toJSON: (key) => key } },
          { missing: undefined, method() {}, list: [undefined, Symbol('s')] },
          Object.create(null),
          '\ud800',
          '\u007fu',
          JSON.parse('{"__proto__":{"x":1},"toJSON":2}'),
          new Uint8Array([1, 2]).buffer,
          Buffer.alloc(0),
          [new Uint16Array([1, 2, 3]).subarray(1), new DataView(new ArrayBuffer(2))],
          'large'.repeat(500_000),
        ].map((value) => io.emit('event', value)).length,
    )
    const [local, ...remote] = await received()
    expect(local).toHaveLength(count)
    expect(remote).toEqual([local, local])
  })

  it('fetch and disconnect remote sockets', async () => {
    const client = await connect(b.url, { auth: { token: 't' }, query: { q: '1' }, transports: ['polling'] })
    const disconnected = once(client, 'disconnect')
    expect(
      await a.run(async ({ io }, id) => {
        const [socket] = await io.in(id).fetchSockets()
        socket.disconnect()
        return { ...socket.handshake, ...socket.data, rooms: [...socket.rooms] }
      }, client.id),
    ).toMatchObject({
      auth: { token: 't' },
      query: { q: '1' },
      since: new Date(1000),
      rooms: [expect.any(String), 'b'],
    })
    expect(await disconnected).toContain('io server disconnect')
  })

  it('answer serverSideEmit', async () => {
    const value = [new Date(7), undefined, NaN, 5n, Buffer.from('x')]
    const replies = await a.run(({ io }, sent) => io.serverSideEmitWithAck('echo', sent), value)
    expect(new Set(replies)).toEqual(
      new Set([
        { name: 'b', value },
        { name: 'c', value },
      ]),
    )
  })

  it('keep namespaces apart, and wait only for the servers that have one', async () => {
    const [, remote] = await Promise.all([a, b].map(({ url }) => connect(`${url}/team-1`)))
    await eventually(() => a.run(serverCount, '/team-1')).toBe(2)
    expect(await a.run(async ({ io }) => (await io.of('/team-1').fetchSockets()).length)).toBe(2)
    await a.run(({ io }) => io.of('/team-1').emit('event', 'team'))
    await eventually(() => remote.events).toEqual(['team'])
    expect(await received()).toEqual([[], [], []])
    remote.close()
    await eventually(() => a.run(serverCount, '/team-1')).toBe(1)
  })

  it('answer the first request in a namespace', async () => {
    await a.run(({ io }) => void io.of('/first'))
    await connect(`${a.url}/first`)
    for (const { run } of [b, c])
      expect(await run(async ({ io }) => (await io.of('/first').fetchSockets()).length)).toBe(1)
  })

  it('take events from a job that then ends', async () => {
    project.write(
      'job.mjs',
      `
      import { Cluster } from 'rollcall'
      import { createEmitter } from 'rollcall/socket.io'
      const cluster = new Cluster(${JSON.stringify({ ...NETWORK, seeds: [seed.self.address] })})
      await cluster.start()
      await createEmitter(cluster).to(['a', 'b']).to('c').except('a').emit('event', Buffer.from('done'))
      await cluster.leave()`,
    )
    await output(project.folder, process.execPath, 'job.mjs')
    await eventually(() => b.client.events.length + c.client.events.length).toBe(2)
    expect(await received()).toEqual([[], [Buffer.from('done')], [Buffer.from('done')]])
  })

  it('carry 1,000 messages of 5 kB a second without loss', { timeout: LIMIT_MS + 1000 * LOAD_SECONDS }, async () => {
    const count = Math.ceil((1000 * LOAD_SECONDS) / 3)
    const arrivals = [a, b, c].map(({ client }) => {
      const from = { a: [], b: [], c: [] }
      client.on('load', (name, index, text) => from[name].push(text.length === 5000 && index))
      return from
    })
    await Promise.all(
      [a, b, c].map(({ run }) =>
        run(async ({ io, cluster }, total) => {
          const began = performance.now()
          for (let index = 0; index < total; index++) {
            while (performance.now() - began < 3 * index) await new Promise((resolve) => setTimeout(resolve, 3))
            // A server that is behind must not catch up in one long stall.
            if (index % 10 === 0) await new Promise(setImmediate)
            io.emit('load', cluster.self.name, index, 'x'.repeat(5000))
          }
        }, count),
      ),
    )
    const lists = arrivals.flatMap(Object.values)
    await expect.poll(() => lists.map(({ length }) => length), { timeout: 90_000 }).toEqual(Array(9).fill(count))
    for (const list of lists) expect(list).toEqual([...Array(count).keys()])
  })

  it('have by now seen no gap, error, suspicion or `message` event', async () => {
    for (const { run } of [a, b, c])
      expect(await run(({ seen }) => seen)).toEqual({ gaps: [], errors: [], messages: [], suspects: [] })
  })

  it('report data that cannot be forwarded, and carry on', async () => {
    const errors = () => a.run(({ seen }) => seen.errors.join('\n'))
    const nested = (depth) => '['.repeat(depth) + ']'.repeat(depth)
    a.client.io.engine.write(`2["relay",${nested(100_000)}]`)
    await eventually(errors).toContain('nested too deeply')
    await a.run(({ io }) => io.to('b').emit('event', Buffer.alloc(9e6)))
    await eventually(errors).toContain('keep it within 8388608')
    expect(await received()).toEqual([[], [], []])

    const client = await connect(a.url, { auth: { deep: JSON.parse(nested(1500)) } })
    await a.run(({ io }) => io.of('/').sockets.forEach(({ data }) => (data.self = data)))
    expect(await b.run(async ({ io }) => (await io.in('a').fetchSockets()).map(({ data }) => data.self))).toEqual([
      null,
      null,
    ])
    expect(await errors()).toContain('replaced with null')
    client.close()
    await eventually(() => a.run(({ io }) => io.of('/').sockets.size)).toBe(1)
  })

  it('complete pending and later requests when one is killed, and report a gap', async () => {
    c.child.kill('SIGSTOP')
    const pending = a.run(({ io }) =>
      Promise.all([
        io
          .timeout(50_000)
          .fetchSockets()
          .then(({ length }) => length),
        io
          .timeout(500)
          .emitWithAck('name')
          .catch(({ message }) => message),
      ]),
    )
    expect(await a.run(serverCount)).toBe(3)
    c.child.kill('SIGKILL')
    expect(await pending).toEqual([2, 'operation has timed out'])
    expect(await a.run(socketOwners)).toEqual(new Set('ab'))
    expect(await a.run(({ io }) => io.serverSideEmitWithAck('echo', 1))).toEqual([{ name: 'b', value: 1 }])
    expect(await a.run(({ io }) => io.timeout(20_000).emitWithAck('name'))).toHaveLength(2)
    await eventually(() => a.run(({ seen }) => seen.gaps)).toEqual(['c'])
  })

  it('take it back after a restart', async () => {
    c = await startServer('c')
    for (const { run } of [a, b, c]) await eventually(() => run(socketOwners)).toEqual(new Set('abc'))
  })

  it('stop waiting for one that closes Socket.IO or leaves the cluster', async () => {
    await c.run(({ io }) => void io.close())
    await b.run(({ cluster }) => cluster.leave())
    await eventually(() => a.run(serverCount)).toBe(1)
    await connect(`${b.url}/team-2`)
    expect(await b.run(socketOwners)).toEqual(new Set('b'))
  })
})

describe('createAdapter', () => {
  it("runs the manual's chat server", async () => {
    project.write('chat.mjs', read('examples/integrations/chat.mjs'))
    await using first = new Terminal(join(project.folder, 'chat.mjs'), ['0', '0'])
    await first.hasPrinted('\n')
    await using second = new Terminal(join(project.folder, 'chat.mjs'), [
      '0',
      '0',
      first.output.trim().split(' ').at(-1),
    ])
    await second.hasPrinted('\n')
    const [receiver, sender] = await Promise.all([first, second].map((server) => connect(server.output.split(' ')[0])))
    sender.emit('chat', 'hello')
    expect(await once(receiver, 'chat')).toEqual(['hello'])
    expect(await Promise.all([first.end('SIGTERM'), second.end('SIGTERM')])).toEqual([0, 0])
  })

  it('has a chat server that exits although a client keeps using its connection', async () => {
    project.write('chat.mjs', read('examples/integrations/chat.mjs'))
    await using server = new Terminal(join(project.folder, 'chat.mjs'), ['0', '0'])
    await server.hasPrinted('\n')
    const url = server.output.split(' ')[0]
    const agent = new Agent({ keepAlive: true, maxSockets: 1 })
    const statusOf = async (sent) => (await once(sent, 'response'))[0].resume().statusCode
    // An unfinished upload keeps the connection from being idle when the server closes.
    const upload = request(url, { agent, method: 'POST' })
    upload.write('part')
    expect(await statusOf(upload)).toBe(404)
    const ended = server.end('SIGTERM')
    const statusOrCode = (options) => statusOf(request(url, options).end()).catch(({ code }) => code)
    await eventually(() => statusOrCode({ agent: false })).toBe('ECONNREFUSED')
    upload.end()
    await eventually(() => statusOrCode({ agent })).toBe('ECONNREFUSED')
    expect(await ended).toBe(0)
  })

  it('has a chat server that exits by its deadline beside a silent WebSocket', { timeout: 60_000 }, async () => {
    project.write('chat.mjs', read('examples/integrations/chat.mjs'))
    await using server = new Terminal(join(project.folder, 'chat.mjs'), ['0', '0'])
    await server.hasPrinted('\n')
    await openSilentWebSocket(Number(new URL(server.output.split(' ')[0]).port))
    const began = performance.now()
    expect(await server.end('SIGTERM')).toBe(0)
    // Without the recipe's deadline of 15 s, the package ws waits for 30.
    expect(performance.now() - began).toBeLessThan(28_000)
  })

  it('refuses what it cannot support', () => {
    const { createAdapter } = installed('rollcall/socket.io')
    const { ClusterAdapter, ClusterAdapterWithHeartbeat: Base } = installed('socket.io-adapter')
    const { Server } = installed('socket.io')
    expect(() => createAdapter(undefined, Base)).toThrow('must be a Cluster')
    for (const wrong of [ClusterAdapter, undefined, () => {}])
      expect(() => createAdapter(seed, wrong)).toThrow('WithHeartbeat')
    expect(() => createAdapter(seed, Base, { key: 'x' })).toThrow('got key')
    expect(() => createAdapter(seed, Base, { topic: '' })).toThrow('topic')
    expect(() => new Server({ adapter: createAdapter(seed, Base), connectionStateRecovery: {} })).toThrow('turn it off')
  })

  it("fits Socket.IO's types", async () => {
    project.write(
      'types.mts',
      `
      import { Cluster } from 'rollcall'
      import { createAdapter } from 'rollcall/socket.io'
      import { Server } from 'socket.io'
      import { ClusterAdapter, ClusterAdapterWithHeartbeat } from 'socket.io-adapter'
      const cluster = new Cluster<{ role: string }, number>({ metadata: { role: 'web' } })
      new Server({ adapter: createAdapter(cluster, ClusterAdapterWithHeartbeat) })
      new Server().adapter(createAdapter(new Cluster(), ClusterAdapterWithHeartbeat, { onGap: ({ from }) => from.name }))
      // @ts-expect-error
      createAdapter(cluster, ClusterAdapter)`,
    )
    const flags = ['--noEmit', '--strict', '--module', 'nodenext', '--types', 'node', 'types.mts']
    expect(
      await output(project.folder, process.execPath, join(ROOT, 'node_modules/typescript/bin/tsc'), ...flags),
    ).toBe('')
  })
})
