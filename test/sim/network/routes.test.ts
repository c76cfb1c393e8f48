import { describe, expect, it } from 'vitest'
import type { VirtualProcess } from '../../../sim/process/process.ts'
import type { Address } from '../../../src/protocol/types.ts'
import type { Transport } from '../../../src/runtime/surroundings.ts'
import { VirtualWorld } from '../virtual-world.ts'

/** A process with one socket, and what it hears: `text from host:port`. */
interface Talker {
  readonly process: VirtualProcess
  readonly transport: Transport
  readonly heard: string[]
  /** Codes of the sends that failed at once. */
  readonly failed: string[]
  say(host: string, text: string, port?: number): void
}

async function talker(world: VirtualWorld, name: string, host = '0.0.0.0', port = 7390): Promise<Talker> {
  const process = world.process(name)
  const [heard, failed]: [string[], string[]] = [[], []]
  const transport = await process.bind({ host, port, unref: false }, {
    datagram: (from, bytes) => heard.push(`${new TextDecoder().decode(bytes)} from ${from.host}:${from.port}`),
    trouble: (trouble) => failed.push((trouble.cause as NodeJS.ErrnoException).code ?? ''),
  })
  const say = (to: string, text: string, toPort = 7390): void => transport.send({ host: to, port: toPort }, new TextEncoder().encode(text))
  return { process, transport, heard, failed, say }
}

async function talkers(world: VirtualWorld, ...names: readonly string[]): Promise<[Talker, Talker, Talker, Talker]> {
  const all: Talker[] = []
  for (const name of names) all.push(await talker(world, name))
  return all as [Talker, Talker, Talker, Talker]
}

function pass(world: VirtualWorld): void {
  world.runTo(world.scheduler.nowMs + 10)
}

describe('A host with several addresses', () => {
  it('is reached at each by those on its network, and answers from the one that leads to the asker', async () => {
    const world = new VirtualWorld()
    const [a, b, c] = await talkers(world, 'a', 'b', 'c')
    world.network.readdress(a.process.machine, [{ address: '192.168.7.1', network: 'storage' }, '10.0.0.1'])
    world.network.readdress(b.process.machine, ['10.0.0.2', { address: '192.168.7.2', network: 'storage' }])
    b.say('192.168.7.1', 'over storage')
    c.say('192.168.7.1', 'not on that network')
    c.say('10.0.0.1', 'over the shared one')
    a.say('192.168.7.2', 'back')
    a.say('10.0.0.3', 'back')
    pass(world)
    expect(a.heard).toEqual(['over storage from 192.168.7.2:7390', 'over the shared one from 10.0.0.3:7390'])
    expect([b.heard, c.heard]).toEqual([['back from 192.168.7.1:7390'], ['back from 10.0.0.1:7390']])
    expect(a.process.advertisable('0.0.0.0')[0]).toBe('192.168.7.1')
    expect(await c.process.resolve('a')).toEqual(['192.168.7.1', '10.0.0.1'])
  })

  it('speaks IPv6 with a socket for both, and cannot send to it from one for IPv4', async () => {
    const world = new VirtualWorld()
    const a = await talker(world, 'a', '::')
    const [b, c] = await talkers(world, 'b', 'c')
    world.network.readdress(a.process.machine, ['10.0.0.1', 'fd00::1'])
    world.network.readdress(b.process.machine, ['10.0.0.2', 'fd00::2'])
    const both = await talker(world, 'b', '::', 8000)
    a.say('fd00::2', 'to the socket for both', 8000)
    a.say('fd00::2', 'to the socket for IPv4')
    a.say('10.0.0.2', 'over IPv4')
    b.say('fd00::1', 'from a socket for IPv4')
    c.say('10.0.0.1', 'over IPv4')
    pass(world)
    expect(both.heard).toEqual(['to the socket for both from fd00::1:7390'])
    expect([a.heard, b.heard, b.failed]).toEqual([['over IPv4 from 10.0.0.3:7390'], ['over IPv4 from 10.0.0.1:7390'], ['EINVAL']])
    expect(['::', '0.0.0.0'].map((host) => a.process.advertisable(host)[0])).toEqual(['fd00::1', '10.0.0.1'])
  })

  it('loses one that another host takes, and gets a new one if it was the last', async () => {
    const world = new VirtualWorld()
    const [a, b, c] = await talkers(world, 'a', 'b', 'c')
    expect(world.network.readdress(a.process.machine, ['10.0.0.1', '10.0.0.100'])).toBe(false)
    expect(world.network.readdress(b.process.machine, ['10.0.0.2', '10.0.0.100'])).toBe(true)
    c.say('10.0.0.100', 'to the holder')
    pass(world)
    expect([a.process.machine.configured.length, b.heard]).toEqual([1, ['to the holder from 10.0.0.3:7390']])
    world.network.readdress(b.process.machine, ['10.0.0.1'])
    expect(a.process.machine.address).toBe('10.1.0.1')
  })

  it('keeps an address of each family on each of its networks', async () => {
    const world = new VirtualWorld()
    const [a, b] = await talkers(world, 'a', 'b')
    const storage = { address: '192.168.7.1', network: 'storage' }
    world.network.readdress(a.process.machine, [storage, '10.0.0.1', 'fd00::1'])
    world.network.readdress(b.process.machine, ['10.0.0.1'])
    expect(a.process.machine.configured.map(({ host }) => host)).toEqual(['192.168.7.1', '10.1.0.1', 'fd00::1'])
    world.network.readdress(b.process.machine, ['fd00::1'])
    expect(a.process.machine.configured.map(({ host }) => host)).toEqual(['192.168.7.1', '10.1.0.1', 'fd00::2:1'])
  })

  it('finds itself at its loopback addresses, as everybody does', async () => {
    const world = new VirtualWorld()
    const [a, b] = await talkers(world, 'a', 'b')
    a.say('127.0.0.1', 'hello')
    b.say('127.0.0.1', 'hello')
    pass(world)
    expect([a.heard, b.heard]).toEqual([['hello from 127.0.0.1:7390'], ['hello from 127.0.0.1:7390']])
  })
})

describe('A host without network', () => {
  it('neither sends nor hears nor finds names, and knows no address but loopback, until it is back', async () => {
    const world = new VirtualWorld()
    const [a, b] = await talkers(world, 'a', 'b')
    const reconnect = world.network.disconnect(a.process.machine)
    a.say('10.0.0.2', 'lost')
    b.say('10.0.0.1', 'lost')
    pass(world)
    expect([a.heard, a.failed, b.heard, b.failed]).toEqual([[], ['ENETUNREACH'], [], []])
    expect(a.process.advertisable('0.0.0.0')).toEqual(['127.0.0.1'])
    await expect(a.process.resolve('b')).rejects.toMatchObject({ code: 'EAI_AGAIN' })
    await expect(a.process.bind({ host: '10.0.0.1', port: 1, unref: false }, { datagram: () => {}, trouble: () => {} })).rejects.toMatchObject({ code: 'EADDRNOTAVAIL' })
    expect(world.faults.lastDatagramMs('a', ['unreachable'])).toBe(0)
    reconnect()
    b.say('10.0.0.1', 'back')
    pass(world)
    expect(a.heard).toEqual(['back from 10.0.0.2:7390'])
  })
})

describe('A host behind a router', () => {
  it('is seen at the address of the router, and hears only answers', async () => {
    const world = new VirtualWorld()
    const [inner, b, c] = await talkers(world, 'inner', 'b', 'c')
    world.network.translate(inner.process.machine, '10.0.0.100', {})
    world.network.readdress(inner.process.machine, ['172.17.0.2'])
    b.say('10.0.0.100', 'too early')
    inner.say('10.0.0.2', 'question')
    pass(world)
    b.say('10.0.0.100', 'answer')
    c.say('10.0.0.100', 'nobody asked')
    c.say('172.17.0.2', 'nobody is there')
    pass(world)
    expect([inner.heard, b.heard]).toEqual([['answer from 10.0.0.2:7390'], ['question from 10.0.0.100:7390']])
    world.runTo(60_000)
    b.say('10.0.0.100', 'too late')
    pass(world)
    expect(inner.heard.length).toBe(1)
  })

  it('is reached at a port that leads inwards, and answers from there', async () => {
    const world = new VirtualWorld()
    const [inner, b] = await talkers(world, 'inner', 'b')
    world.network.translate(inner.process.machine, '10.0.0.100', { 8000: 7390 })
    b.say('10.0.0.100', 'question', 8000)
    pass(world)
    inner.say('10.0.0.2', 'answer')
    pass(world)
    expect([inner.heard, b.heard]).toEqual([['question from 10.0.0.2:7390'], ['answer from 10.0.0.100:8000']])
    expect(await b.process.resolve('inner')).toEqual(['10.0.0.100'])
  })

  it('reaches its neighbour there directly, and both have ports of their own outside', async () => {
    const world = new VirtualWorld()
    const [one, other, b] = await talkers(world, 'one', 'other', 'b')
    for (const { process } of [one, other]) world.network.translate(process.machine, '10.0.0.100', {})
    one.say('10.0.0.2', 'neighbour')
    one.say('10.0.0.3', 'one')
    other.say('10.0.0.3', 'other')
    pass(world)
    expect(other.heard).toEqual(['neighbour from 10.0.0.1:7390'])
    expect(b.heard).toEqual(['one from 10.0.0.100:7390', 'other from 10.0.0.100:1024'])
    b.say('10.0.0.100', 'to the other', 1024)
    pass(world)
    expect(other.heard.at(-1)).toBe('to the other from 10.0.0.3:7390')
  })

  it('may have the same address as a host behind another router', async () => {
    const world = new VirtualWorld()
    const [a, b] = await talkers(world, 'a', 'b')
    for (const [index, { process }] of [a, b].entries()) {
      world.network.translate(process.machine, `10.0.0.10${index}`, { 7390: 7390 })
      world.network.readdress(process.machine, ['172.17.0.2'])
    }
    a.say('172.17.0.2', 'to itself')
    a.say('10.0.0.101', 'to the other')
    pass(world)
    expect([a.heard, b.heard]).toEqual([['to itself from 172.17.0.2:7390'], ['to the other from 10.0.0.100:7390']])
  })
})

describe('A forwarded address', () => {
  it('leads each port to one host while datagrams come, another port to the next, and answers come from it', async () => {
    const world = new VirtualWorld()
    const [a, b, c] = await talkers(world, 'a', 'b', 'c')
    world.network.forward('10.0.0.200', [a.process.machine, b.process.machine])
    for (let index = 0; index < 3; index++) {
      c.say('10.0.0.200', `${index}`)
      pass(world)
    }
    const second = await talker(world, 'c', '0.0.0.0', 8000)
    second.say('10.0.0.200', 'another port')
    pass(world)
    a.say('10.0.0.3', 'answer')
    pass(world)
    expect([a.heard.length, b.heard, c.heard]).toEqual([3, ['another port from 10.0.0.3:8000'], ['answer from 10.0.0.200:7390']])
  })

  it('may lead a host to itself, and moves at once', async () => {
    const world = new VirtualWorld()
    const [a, b] = await talkers(world, 'a', 'b')
    world.network.forward('10.0.0.200', [a.process.machine])
    a.say('10.0.0.200', 'hello')
    pass(world)
    world.network.forward('10.0.0.200', [b.process.machine])
    a.say('10.0.0.200', 'hello')
    pass(world)
    world.network.forward('10.0.0.200', [])
    a.say('10.0.0.200', 'hello')
    pass(world)
    expect([a.heard, b.heard]).toEqual([['hello from 10.0.0.1:7390'], ['hello from 10.0.0.1:7390']])
  })
})

describe('A connected socket', () => {
  it('hears an answer only from the address that it asked', async () => {
    const world = new VirtualWorld()
    const [a, b] = await talkers(world, 'a', 'b')
    world.network.readdress(b.process.machine, ['10.0.0.2', '10.0.0.100'])
    const asked: Address[] = []
    await b.process.bind({ host: '0.0.0.0', port: 8000, unref: false }, { datagram: (from) => asked.push(from), trouble: () => {} })
    a.transport.sendConnected({ host: '10.0.0.100', port: 8000 }, Uint8Array.of(1), () => {})
    pass(world)
    const [from] = asked as [Address]
    b.say(from.host, 'from the first address', from.port)
    pass(world)
    expect(a.heard).toEqual([])
  })
})
