/** TCP behaviour that takes faults or several hosts. What loopback can show is compared with real Node in differential/. */
import { once } from 'node:events'
import net from 'node:net'
import { text } from 'node:stream/consumers'
import tls from 'node:tls'
import { describe, expect, it } from 'vitest'
import { presentNode } from '../../../../sim/node/answers.ts'
import { answersNode, hosts } from '../hosts.ts'

answersNode()

/** A server on host a, and a way to connect to it from host b. */
async function serving(serverOptions = {}, listenOptions = {}) {
  const peers: net.Socket[] = []
  const errors: unknown[] = []
  const watch = (socket: net.Socket) => socket.on('error', ({ message }) => errors.push(message))
  const a = () =>
    net.createServer(serverOptions, (peer) => peers.push(watch(peer))).listen({ port: 7, ...listenOptions })
  const sim = hosts({ a, b: () => {} })
  await sim.run(100)
  const connect = async (options = {}) => {
    const client = await sim.call('b', () => watch(net.connect({ host: 'a', port: 7, ...options })))
    await sim.run(10)
    return client
  }
  return { sim, peers, errors, connect }
}

describe('keep-alive', () => {
  const keepAlive = { keepAlive: true, keepAliveInitialDelay: 5000 }

  it.each([
    ['client', 'a', {}, keepAlive],
    ['server', 'b', keepAlive, {}],
  ])('of a %s gives up after the delay and ten probes', async (_, lost, server, client) => {
    const { sim, errors, connect } = await serving(server)
    await connect(client)
    sim.vanish(lost)
    await sim.run(14_900)
    expect(errors).toEqual([])
    await sim.run(200)
    expect(errors).toEqual(['read ETIMEDOUT'])
  })

  it('survives a short partition and a paused peer, and can be turned off', async () => {
    const { sim, errors, connect } = await serving()
    const client = await connect(keepAlive)
    sim.partition(['a'])
    await sim.run(13_000)
    sim.heal()
    sim.pause('a', 30_000)
    await sim.run(30_000)
    await sim.call('b', () => client.setKeepAlive(false))
    sim.vanish('a')
    await sim.run(30_000)
    expect([errors, client.readyState]).toEqual([[], 'open'])
  })

  it('is reset by a machine that has rebooted', async () => {
    const { sim, errors, connect } = await serving()
    await connect(keepAlive)
    sim.vanish('a')
    sim.restart('a')
    await sim.run(6000)
    expect(errors).toEqual(['read ECONNRESET'])
  })
})

describe('a connection between hosts', () => {
  it.each([
    [false, ['a', 'bc']],
    [true, ['abc']],
  ])('with noDelay %s delivers three small writes as %j', async (noDelay, wanted) => {
    const { sim, peers, connect } = await serving()
    const client = await connect({ noDelay })
    const chunks: string[] = []
    await sim.call('a', () => peers[0]!.on('data', (chunk) => chunks.push(String(chunk))))
    await sim.call('b', () => ['a', 'b', 'c'].map((part) => client.write(part)))
    await sim.run(10)
    expect(chunks).toEqual(wanted)
  })

  it('outlasts a peer that reads nothing for twenty minutes', async () => {
    const { sim, peers, errors, connect } = await serving()
    const client = await connect()
    await sim.call('b', () => client.end('x'.repeat(500_000)))
    await sim.run(1_200_000)
    expect(errors).toEqual([])
    expect(await sim.call('a', () => text(peers[0]!))).toHaveLength(500_000)
  })

  it('is not idle while a large write makes progress', async () => {
    const { sim, peers, connect } = await serving()
    const client = await connect()
    await sim.call('a', () => peers[0]!.resume())
    const first = await sim.call(
      'b',
      () =>
        new Promise((resolve) => {
          client.setTimeout(5, () => resolve('timeout')).write(Buffer.alloc(600_000), () => resolve('written'))
        }),
    )
    expect(first).toBe('written')
  })

  it('waits while the backlog of a paused server is full', async () => {
    const { sim, peers, connect } = await serving({}, { backlog: 1 })
    sim.pause('a', 500)
    const clients = [await connect(), await connect(), await connect()]
    expect(clients.map(({ connecting }) => connecting)).toEqual([false, false, true])
    await sim.run(1500)
    expect(peers).toHaveLength(3)
  })

  it('moves on to the next address when an attempt times out', async () => {
    const { sim, connect } = await serving()
    const lookup = (_name, _options, done) =>
      done(null, [
        { address: '10.0.0.99', family: 4 },
        { address: '10.0.0.1', family: 4 },
      ])
    const client = await connect({ lookup, autoSelectFamilyAttemptTimeout: 100 })
    expect(await sim.settle(once(client, 'connectionAttemptTimeout'))).toEqual(['10.0.0.99', 7, 4])
    await sim.run(10)
    expect(client.remoteAddress).toBe('10.0.0.1')
  })

  it('has a mapped address on a dual-stack server, from the network that leads there', async () => {
    const { sim, peers, connect } = await serving()
    sim.addresses('b', [{ address: '192.168.7.2', network: 'storage' }, '10.0.0.2'])
    const client = await connect()
    expect([client.localAddress, peers[0]?.remoteAddress]).toEqual(['10.0.0.2', '::ffff:10.0.0.2'])
  })

  it('fails with an ipv6Only server, and from the address of another host', async () => {
    const { sim, errors, connect } = await serving({}, { host: '::', ipv6Only: true })
    await connect()
    await connect({ localAddress: '10.0.0.1' })
    expect(errors).toEqual(['connect ECONNREFUSED 10.0.0.1:7', 'bind EADDRNOTAVAIL 10.0.0.1'])
    await expect(
      sim.call('b', () => once(net.createServer().listen(7, '10.0.0.1'), 'listening')),
    ).rejects.toMatchObject({
      code: 'EADDRNOTAVAIL',
      syscall: 'listen',
      address: '10.0.0.1',
      port: 7,
    })
  })
})

it.each([
  ['TLS', () => new tls.TLSSocket(new net.Socket())],
  ['an existing handle', () => net.createServer().listen(net.createServer().listen(7))],
])('refuses %s', async (what, use) => {
  const sim = hosts({ a: () => void setTimeout(use, 10) })
  await expect(sim.run(100)).rejects.toThrow(what)
})

it('referenced servers, reading sockets and pending connects keep a process alive', async () => {
  const { sim, connect } = await serving()
  // Read between calls, because sim.call() itself keeps the process alive.
  const { process } = await sim.call('b', () => presentNode()!.host)
  const heldAfter = async (step) => {
    await sim.call('b', step)
    await sim.run(10)
    return !process.idle
  }
  const client = await connect({ timeout: 60_000 })
  const server = net.createServer()
  expect(await heldAfter(() => client.unref())).toBe(false)
  expect(await heldAfter(() => client.ref())).toBe(true)
  expect(await heldAfter(() => client.end())).toBe(false)
  expect(await heldAfter(() => server.unref().listen(7))).toBe(false)
  expect(await heldAfter(() => server.ref())).toBe(true)
  expect(await heldAfter(() => server.close())).toBe(false)
  expect(await heldAfter(() => client.connect(7, '10.0.0.99').unref())).toBe(true)
  expect(await heldAfter(() => client.destroy())).toBe(false)
})
