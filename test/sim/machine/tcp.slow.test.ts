import { describe, expect, it } from 'vitest'
import type { VirtualProcess } from '../../../sim/process/process.ts'
import type { TcpConnection } from '../../../sim/machine/tcp.ts'
import type { LinkOptions } from '../../../sim/network/link-options.ts'
import { VirtualWorld } from '../virtual-world.ts'

/** What one side of a connection hears and reads. */
class Side {
  readonly told: string[] = []
  connection: TcpConnection | undefined
  text = ''
  /** Whether it reads what comes. */
  reads = true
  readonly #process: VirtualProcess

  constructor(process: VirtualProcess) {
    this.#process = process
  }

  take(connection: TcpConnection): void {
    this.connection = connection
    connection.events = { opened: () => this.#tell('opened'), readable: () => this.read(), failed: (code) => this.#tell(code) }
    this.read()
  }

  read(): void {
    for (let part = this.reads ? this.connection?.read() : undefined; part !== undefined; part = this.connection?.read()) {
      if (part === 'end') this.#tell('end')
      else this.text += Buffer.from(part).toString('latin1')
    }
  }

  write(text: string): void {
    this.connection?.write(Buffer.from(text, 'latin1'), () => this.#tell('written'))
  }

  #tell(what: string): void {
    this.told.push(`${what} at ${Math.round(this.#process.now())}`)
  }
}

interface Pair {
  readonly world: VirtualWorld
  readonly client: Side
  readonly server: Side
  readonly processes: readonly [client: VirtualProcess, server: VirtualProcess]
}

/** A client that has opened a connection to port 80 of a server; each way takes a millisecond, unless the link says otherwise. */
function pair(link: LinkOptions = { latencyMs: 1 }, port = 80, seed = 1): Pair {
  const world = new VirtualWorld(seed, link)
  const processes = [world.process('client'), world.process('server')] as const
  const [client, server] = [new Side(processes[0]), new Side(processes[1])]
  processes[1].tcp.listen(processes[1], '::', 80, (connection) => server.take(connection))
  const events = { opened: () => {}, readable: () => {}, failed: () => {} }
  client.take(processes[0].tcp.connect(processes[0], { host: processes[1].machine.address, port }, events))
  return { world, client, server, processes }
}

/** Long enough to need many segments, and each part of it is different. */
const LONG = Array.from({ length: 20_000 }, (_, index) => `${index},`).join('')

describe('a connection', () => {
  it('opens after one way there and back, carries what both sides write, and ends on each side for itself', () => {
    const { world, client, server } = pair()
    world.runTo(10)
    client.write('ping')
    client.connection?.end()
    world.runTo(20)
    server.write('pong')
    server.connection?.end()
    world.runTo(30)
    expect(client).toMatchObject({ told: ['opened at 2', 'written at 10', 'end at 21'], text: 'pong' })
    expect(server).toMatchObject({ told: ['end at 11', 'written at 20'], text: 'ping' })
  })

  it.each<readonly [what: string, link: LinkOptions]>([
    ['loses one in ten', { latencyMs: 5, loss: 0.1 }],
    ['loses in bursts', { latencyMs: 5, bursts: { begin: 0.05, end: 0.5, loss: 1 } }],
    ['duplicates, reorders and corrupts', { latencyMs: [1, 20], duplication: 0.2, reordering: { chance: 0.2, byMs: 50 }, corruption: 0.1 }],
    ['is narrow', { latencyMs: 5, bytesPerSecond: 50_000, queueBytes: 10_000 }],
  ])('carries all, in its order and once, over a link that %s', (_, link) => {
    for (let seed = 1; seed <= 20; seed++) {
      const { world, client, server } = pair(link, 80, seed)
      world.runTo(120_000)
      client.write(LONG)
      server.write(LONG)
      client.connection?.end()
      world.runTo(600_000)
      expect([server.text === LONG, client.text === LONG, server.told.length]).toEqual([true, true, 2])
    }
  })

  it('stands still in a partition and goes on when it is over, however much waits by then', () => {
    const { world, client, server, processes } = pair()
    world.runTo(10)
    world.network.partition([[processes[0].machine]])
    client.write('late')
    world.runTo(5_000)
    expect(server.text).toBe('')
    world.network.healAll()
    world.runTo(12_000)
    expect(server.text).toBe('late')
  })

  it('is refused where nothing listens, silent where nobody is, and without a way at once', () => {
    const refused = pair({ latencyMs: 1 }, 81)
    refused.world.runTo(10)
    expect(refused.client.told).toEqual(['ECONNREFUSED at 2'])

    const silent = pair()
    silent.processes[1].machine.vanish()
    silent.world.runTo(200_000)
    expect(silent.client.told).toEqual(['ETIMEDOUT at 127000'])

    const { processes: [process, other], world } = pair()
    world.network.disconnect(process.machine)
    const events = { opened: () => {}, readable: () => {}, failed: () => {} }
    expect(() => process.tcp.connect(process, { host: other.machine.address, port: 80 }, events)).toThrow('ENETUNREACH')
  })

  it('takes in no more than a buffer of what nobody reads, and goes on as soon as somebody does', () => {
    const { world, client, server } = pair()
    server.reads = false
    world.runTo(10)
    const much = 'x'.repeat(1_000_000)
    client.write(much)
    world.runTo(5_000)
    expect(client.told).toEqual(['opened at 2'])
    expect(server.connection?.unread).toBeLessThan(200)
    server.reads = true
    server.read()
    world.runTo(6_000)
    expect(server.text).toBe(much)
    expect(client.told).toEqual(['opened at 2', expect.stringMatching(/^written at 5\d\d\d$/)])
  })
})

describe('a retransmission', () => {
  it('of the SYN leaves the client connected, or with a timer', () => {
    const { world, client, processes } = pair()
    world.network.linkAll({ latencyMs: 1, loss: 1 })
    world.runTo(2_999)
    world.network.linkAll({ latencyMs: 0.1 })
    world.runTo(3_000.5)
    processes[1].machine.vanish()
    world.runTo(200_000)
    expect(client.told).toEqual(['opened at 3000'])
  })

  it('does not take a past outage for the round trip', () => {
    const { world, client, server } = pair()
    const write = (text, loss) => {
      world.network.linkAll({ latencyMs: 1, loss })
      client.write(text)
    }
    world.runTo(10)
    client.connection?.setNoDelay(true)
    write('a', 1)
    write('b', 0)
    world.network.linkAll({ latencyMs: 1, loss: 1 })
    world.runTo(20_000)
    world.network.linkAll({ latencyMs: 1 })
    world.runTo(40_000)
    write('c', 1)
    write('d', 0)
    world.runTo(40_202)
    expect(server.text).toBe('abcd')
  })
})

describe('the end of a connection', () => {
  it('is not undone by late duplicates of its segments', () => {
    for (let seed = 1; seed <= 50; seed++) {
      const { world, client, server } = pair({ latencyMs: 1, duplication: 1, reordering: { chance: 0.4, byMs: 9_000 } }, 80, seed)
      while (client.told.length === 0) world.runTo(world.scheduler.nowMs + 7)
      client.write('once')
      while (server.text === '') world.runTo(world.scheduler.nowMs + 7)
      const accepted = server.connection
      accepted?.close()
      world.runTo(100_000)
      expect([server.text, server.connection === accepted, client.connection?.isOver]).toEqual(['once', true, false])
    }
  })

  it.each([17, 90_017])('is no failure for a side that ends %i ms after the other has closed', (ms) => {
    const { world, client, server } = pair()
    world.runTo(10)
    server.connection?.close()
    world.runTo(10 + ms)
    client.connection?.end()
    world.runTo(2_000_000)
    expect(client.told).toEqual(['opened at 2', 'end at 11'])
  })

  it('is a reset if the peer has lost its state', () => {
    const { world, client, processes } = pair()
    world.runTo(10)
    processes[1].tcp.vanish()
    client.connection?.end()
    world.runTo(20)
    expect(client.told).toEqual(['opened at 2', 'ECONNRESET at 12'])
  })

  it.each([
    [{ latencyMs: 9 }, 'sorry', 19],
    [{ loss: 1 }, '', 211],
  ])('by a reset waits for earlier data on the link %j, but not for ever', (link, text, atMs) => {
    const { world, client, server } = pair()
    world.runTo(10)
    world.network.linkAll(link)
    server.write('sorry')
    world.network.linkAll({ latencyMs: 1 })
    server.connection?.close(true)
    world.runTo(1_000)
    expect(client).toMatchObject({ text, told: ['opened at 2', `ECONNRESET at ${atMs}`] })
  })

  it('by a reset does not wait for data that had no room', () => {
    const { world, client, server } = pair()
    client.reads = false
    world.runTo(10)
    server.write('x'.repeat(1_000_000))
    world.runTo(100)
    server.connection?.close(true)
    world.runTo(1_000)
    expect(client.told).toEqual(['opened at 2', 'ECONNRESET at 101'])
  })
})

describe('a process', () => {
  it('that crashes leaves what it has written to its machine, which ends the connection', () => {
    const { world, client, server, processes } = pair()
    world.runTo(10)
    server.write('last words')
    processes[1].end()
    world.runTo(20)
    expect(client).toMatchObject({ text: 'last words', told: ['opened at 2', 'end at 11'] })
    client.write('too late')
    world.runTo(30)
    expect(client.told).toEqual(['opened at 2', 'end at 11', 'written at 20', 'ECONNRESET at 22'])
  })

  it('that crashes with something unread resets the connection', () => {
    const { world, client, server, processes } = pair()
    server.reads = false
    world.runTo(10)
    client.write('never read')
    world.runTo(20)
    processes[1].end()
    world.runTo(30)
    expect(client.told).toEqual(['opened at 2', 'written at 10', 'ECONNRESET at 21'])
  })

  it('that stands still has its machine take in what comes, and reads it when it goes on', () => {
    const { world, client, server, processes } = pair()
    world.runTo(10)
    processes[1].standstill.begin(5_000)
    client.write('wait for me')
    world.runTo(4_999)
    expect(server.text).toBe('')
    expect(world.network.counters.sent).toBeLessThan(10)
    world.runTo(5_001)
    expect(server.text).toBe('wait for me')
  })

  it('that is blocked neither sends nor reads until that is over', () => {
    const { world, client, server, processes } = pair()
    world.runTo(10)
    processes[0].standstill.blockage.begin(1_000)
    client.write('held')
    server.write('held too')
    world.runTo(999)
    expect([client.text, server.text]).toEqual(['', ''])
    world.runTo(1_010)
    expect([client.text, server.text]).toEqual(['held too', 'held'])
  })

  it('that listens on its own address 127.0.0.1 is heard on its machine alone, where links lose nothing', () => {
    const world = new VirtualWorld(1, { latencyMs: 1, loss: 1 })
    const [a, b] = [world.process('a'), world.process('b')]
    const [server, client, stranger] = [new Side(a), new Side(a), new Side(b)]
    const { port } = a.tcp.listen(a, '127.0.0.1', 0, (connection) => server.take(connection)).address
    world.network.linkAll({ latencyMs: 1 })
    const events = { opened: () => {}, readable: () => {}, failed: () => {} }
    client.take(a.tcp.connect(a, { host: '127.0.0.1', port }, events))
    stranger.take(b.tcp.connect(b, { host: a.machine.address, port }, events))
    world.runTo(10)
    client.write('hello')
    world.runTo(20)
    expect(server.text).toBe('hello')
    expect(stranger.told).toEqual(['ECONNREFUSED at 2'])
    expect(() => a.tcp.listen(a, '::', port, () => {})).toThrow('EADDRINUSE')
    expect(() => a.tcp.listen(a, b.machine.address, 0, () => {})).toThrow('EADDRNOTAVAIL')
  })
})
