/** Real Socket.IO servers whose dynamic namespaces are dropped and created again. They run in this process. */
import { once } from 'node:events'
import { createServer } from 'node:http'
import { createRequire } from 'node:module'
import { join } from 'node:path'
import * as fc from 'fast-check'
import { afterAll, beforeAll, describe, expect, it, onTestFailed, onTestFinished, vi } from 'vitest'
import { createAdapter } from '../../../src/features/socket-io/index.ts'
import { Cluster } from '../../../src/index.ts'
import { ordinaryOptions, podName } from '../../ordinary.ts'
import { LIMIT_MS, Project } from '../../package/packed.ts'
import { installSocketIo } from './install.ts'

const project = new Project()
const installed = createRequire(join(project.folder, 'package.json'))
const eventually = (get) => expect.poll(get, { timeout: 20_000 })
const until = (test) => vi.waitUntil(test, { timeout: 20_000, interval: 2 })

beforeAll(() => installSocketIo(project.folder, 'socket.io-oldest@npm:socket.io@4.7.0'), LIMIT_MS)
afterAll(() => project[Symbol.dispose]())

const PARENTS = {
  'a function': async (name, _auth, next) => next(null, await Promise.resolve(name.startsWith('/doc-'))),
  'a regular expression': /^\/doc-/,
}

describe.each([
  ['socket.io', 'a function'],
  ['socket.io', 'a regular expression'],
  ['socket.io-oldest', 'a function'],
  ['socket.io-oldest', 'a regular expression'],
])('With %s and %s as the parent, a namespace that is created again', (version, parent) => {
  async function serve(index, seeds = []) {
    const name = podName(index)
    const cluster = new Cluster({ name, host: '127.0.0.1', port: 0, seeds, ...ordinaryOptions(name) })
    const errors = []
    const Base = installed('socket.io-adapter').ClusterAdapterWithHeartbeat
    const adapter = createAdapter(cluster, Base, { onGap() {}, onError: (error) => errors.push(error) })
    const http = createServer()
    const io = new (installed(version).Server)(http, { adapter, cleanupEmptyChildNamespaces: true })
    onTestFinished(async () => {
      await io.close()
      await cluster.close()
      expect(errors).toEqual([])
    })
    await cluster.start()
    await once(http.listen(0, '127.0.0.1'), 'listening')
    return { cluster, io, adapter, url: `http://127.0.0.1:${http.address().port}` }
  }

  /** One server with a middleware that the test lets each `slow` client pass, and the namespace on another server. */
  async function start() {
    const here = await serve(0)
    const there = await serve(1, [here.cluster.self.address])
    const remote = there.io.of('/doc-1')
    const sockets = new Map()
    const lookups = new Map()
    const dynamic = here.io
      .of(PARENTS[parent])
      .use(({ handshake: { auth } }, next) => (auth.slow ? lookups.set(auth.name, next) : next()))
      .on('connection', (socket) => sockets.set(socket.handshake.auth.name, socket))

    /** A client acknowledges `who` with its name and the argument, unless that is `later`. */
    async function open(name, slow = false, { url } = here) {
      const options = { transports: ['websocket'], forceNew: true, reconnection: false, auth: { name, slow } }
      const client = installed('socket.io-client').io(`${url}/doc-1`, options)
      onTestFinished(() => client.close())
      const user = {
        heard: [],
        unanswered: [],
        socket: () => sockets.get(name),
        async admit() {
          lookups.get(name)()
          await until(() => client.connected)
        },
        async close() {
          client.close()
          await until(() => sockets.get(name).disconnected)
        },
      }
      client.on('edit', (value) => user.heard.push(value))
      client.on('who', (value, reply) => (value === 'later' ? user.unanswered.push(reply) : reply(`${name} ${value}`)))
      await until(() => (slow ? lookups.has(name) : client.connected))
      return user
    }

    // The first client leaves while the second is in the middleware, which then connects to a closed namespace.
    const first = await open('first')
    const second = await open('second', true)
    await first.close()
    await second.admit()
    return { here, there, dynamic, remote, open, second }
  }

  async function expectServed(remote, users) {
    const names = Object.keys(users).toSorted()
    const namespaces = [remote, ...Object.values(users).map((user) => user.socket().nsp)]
    await eventually(() => remote.adapter.serverCount()).toBe(2)
    for (const [index, nsp] of namespaces.entries()) {
      nsp.socketsJoin(`room ${index}`)
      nsp.to(`room ${index}`).emit('edit', index)
      const acks = await nsp.timeout(20_000).emitWithAck('who', index)
      expect(acks.toSorted()).toEqual(names.map((name) => `${name} ${index}`))
      expect((await nsp.fetchSockets()).map(({ handshake }) => handshake.auth.name).toSorted()).toEqual(names)
    }
    for (const { heard } of Object.values(users)) expect(heard.splice(0)).toEqual([...namespaces.keys()])
  }

  it('serves the clients of every earlier one, and closes with the last', async () => {
    const { remote, open, second } = await start()
    await expectServed(remote, { second })
    const third = await open('third')
    await expectServed(remote, { second, third })
    // Socket.IO now drops the third client's namespace without closing it.
    await second.close()
    const fourth = await open('fourth')
    expect(fourth.socket().nsp).not.toBe(third.socket().nsp)
    await expectServed(remote, { third, fourth })
    await fourth.close()
    await expectServed(remote, { third })
    await third.close()
    await eventually(() => remote.adapter.serverCount()).toBe(1)
  })

  /** Each emits one event, and every user must hear exactly these. Each server's last event shows that no copy follows. */
  async function expectHeardOnce(senders, servers, users) {
    for (const [index, sender] of senders.entries()) sender.emit('edit', index)
    for (const nsp of servers) nsp.emit('edit', 'end')
    await until(() => users.every(({ heard }) => heard.filter((value) => value === 'end').length >= servers.length))
    const expected = [...senders.keys(), ...servers.map(() => 'end')].map(String).toSorted()
    for (const { heard } of users) expect(heard.splice(0).map(String).toSorted()).toEqual(expected)
  }

  it('gets each event of its parent once', async () => {
    const { there, dynamic, remote, open, second } = await start()
    const far = await open('far', false, there)
    await eventually(() => remote.adapter.serverCount()).toBe(2)
    const check = (...users) =>
      expectHeardOnce([dynamic, dynamic.except('nobody')], [second.socket().nsp], [far, ...users])
    await check(second)
    const third = await open('third')
    await check(second, third)
    await second.close()
    const fourth = await open('fourth')
    await check(third, fourth)
    await fourth.close()
    await check(third)
  })

  it('gets each event once under random churn', { timeout: 120_000 }, async () => {
    const { here, there, dynamic, remote, open, second } = await start()
    const far = await open('far', false, there)
    const [connected, waiting] = [[second], []]
    const namespaces = new Set([second.socket().nsp])
    here.io.on('new_namespace', (nsp) => namespaces.add(nsp))
    const take = (users, pick) => users.splice(pick % users.length, 1)
    const steps = {
      connect: async (name) => connected.push(await open(name)),
      wait: async (name) => waiting.push(await open(name, true)),
      admit: (_name, pick) =>
        Promise.all(take(waiting, pick).map((user) => user.admit().then(() => connected.push(user)))),
      close: (_name, pick) => Promise.all(take(connected, pick).map((user) => user.close())),
      // With a function as the parent, this would create a static namespace.
      of: () => parent === 'a regular expression' && here.io.of('/doc-1'),
    }
    const seed = Date.now()
    const step = fc.tuple(fc.constantFrom(...Object.keys(steps), 'close', 'close'), fc.nat())
    onTestFailed(() => console.error(`seed ${seed}`))
    for (const [index, [kind, pick]] of (await fc.sample(step, { seed, numRuns: 150 })).entries()) {
      await steps[kind](`user ${index}`, pick)
      if (connected.length === 0) continue
      const earlier = [...namespaces].slice(-4)
      const own = connected.map((user) => user.socket().nsp.except('nobody'))
      const senders = [dynamic, dynamic.except('nobody'), remote, ...earlier, ...own]
      await expectHeardOnce(senders, [earlier[0], remote], [far, ...connected])
    }
  })

  it('serves a client that was in the middleware of a dropped one', async () => {
    const { remote, open, second } = await start()
    const third = await open('third', true)
    await second.close()
    const fourth = await open('fourth')
    await third.admit()
    await expectServed(remote, { third, fourth })
  })

  it('closes although an earlier one was dropped while it was empty', async () => {
    const { here, remote, open, second } = await start()
    here.io.of('/doc-1')
    await second.close()
    await (await open('third')).close()
    await eventually(() => remote.adapter.serverCount()).toBe(1)
  })

  it("keeps a broadcast's acknowledgements apart from those of a socket", async () => {
    const { remote, open, second } = await start()
    const third = await open('third')
    await eventually(() => remote.adapter.serverCount()).toBe(2)
    for (const nsp of [third.socket().nsp, remote]) {
      const own = second.socket().timeout(20_000).emitWithAck('who', 'later')
      expect(await nsp.timeout(20_000).emitWithAck('who', 'all')).toHaveLength(2)
      second.unanswered.pop()('own')
      expect(await own).toBe('own')
    }
  })

  it('gets each serverSideEmit() once, in the newest', async () => {
    const { remote, open, second } = await start()
    const third = await open('third')
    const calls = []
    for (const [name, user] of Object.entries({ second, third }))
      user.socket().nsp.on('ping', (reply) => reply(calls.push(name)))
    await eventually(() => remote.adapter.serverCount()).toBe(2)
    expect([await remote.serverSideEmitWithAck('ping'), calls]).toEqual([[1], ['third']])
  })

  it('closes again after a client that connected while the server was closing', async () => {
    const { here, remote } = await start()
    const servers = () => remote.server.of('/').adapter.serverCount()
    await here.io.of('/').adapter.close()
    const late = installed('socket.io-client').io(here.url, { forceNew: true, reconnection: false })
    await eventually(async () => [late.connected, await servers()]).toEqual([true, 2])
    late.close()
    await eventually(servers).toBe(1)
  })

  it('is still refused for a second server', async () => {
    const { adapter } = await serve(0)
    expect(() => new (installed(version).Server)({ adapter })).toThrow('this adapter is in use')
  })
})
