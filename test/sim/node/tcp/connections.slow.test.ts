import dns from 'node:dns'
import http from 'node:http'
import net, { type AddressInfo } from 'node:net'
import { once } from 'node:events'
import { hostname } from 'node:os'
import { describe, expect, it } from 'vitest'
import { answersNode, hosts } from '../hosts.ts'

answersNode()

const hello = (): http.Server => http.createServer((request, response) => response.end(`${request.method} ${request.url}`)).listen(80)

/** What a server answers, or the code of the error. */
async function get(url: string, options: http.RequestOptions = {}): Promise<string> {
  try {
    const [response] = await once(http.get(url, options).on('timeout', function (this: http.ClientRequest) {
      this.destroy(Object.assign(new Error('too slow'), { code: 'too slow' }))
    }), 'response') as [http.IncomingMessage]
    let text = ''
    for await (const part of response.setEncoding('utf8')) text += part
    return text
  } catch (error) {
    return (error as NodeJS.ErrnoException).code ?? String(error)
  }
}

describe('HTTP between simulated hosts', () => {
  it('finds servers by the names of their hosts, and fails as on a real network', async () => {
    const sim = hosts({ a: hello, b: () => {} })
    await sim.run(100)
    expect(await sim.call('b', async () => [
      await get('http://a/x'), await get('http://10.0.0.1/y'), await get('http://a:81/'), await get('http://nobody/'), await get('http://b/'),
    ])).toEqual(['GET /x', 'GET /y', 'ECONNREFUSED', 'ENOTFOUND', 'ECONNREFUSED'])
    await expect(sim.call('b', () => once(net.connect(81, 'a'), 'connect'))).rejects.toMatchObject({
      message: 'connect ECONNREFUSED 10.0.0.1:81', code: 'ECONNREFUSED', errno: expect.any(Number), syscall: 'connect', address: '10.0.0.1', port: 81,
    })
  })

  it('reaches a server on localhost only from its own host', async () => {
    const local = (): http.Server => http.createServer((_, response) => response.end('local')).listen(80, 'localhost')
    const sim = hosts({ a: local, b: () => {} })
    await sim.run(100)
    expect([await sim.call('a', () => get('http://localhost/')), await sim.call('b', () => get('http://a/'))]).toEqual(['local', 'ECONNREFUSED'])
  })

  it('is reset by a crash, stalls in a partition until a timeout, and works again after both', async () => {
    const slow = (): http.Server => http.createServer((_, response) => setTimeout(() => response.end('done'), 500)).listen(80)
    const sim = hosts({ a: slow, b: () => {} })
    await sim.run(100)
    sim.at(400, () => sim.crash('a'))
    expect(await sim.call('b', () => get('http://a/'))).toBe('ECONNRESET')
    expect(await sim.call('b', () => get('http://a/'))).toBe('ECONNREFUSED')
    sim.restart('a')
    await sim.run(100)
    sim.partition(['a'])
    const before = sim.now
    expect(await sim.call('b', () => get('http://a/', { timeout: 3000 }))).toBe('too slow')
    expect(sim.now - before).toBeCloseTo(3000, 0)
    sim.heal()
    expect(await sim.call('b', () => get('http://a/'))).toBe('done')
  })

  it('keeps connections of an agent for one process alone, and closes idle ones in virtual time', async () => {
    const server = (): void => {
      const seen = new Set<string>()
      http.createServer(({ socket }, response) => response.end(String(seen.add(`${socket.remoteAddress} ${socket.remotePort}`).size))).listen(80)
    }
    const sim = hosts({ a: server, b: () => {}, c: () => {} })
    await sim.run(100)
    expect([await sim.call('b', () => get('http://a/')), await sim.call('b', () => get('http://a/'))]).toEqual(['1', '1'])
    expect(await sim.call('c', () => get('http://a/'))).toBe('2')
    await sim.run(10_000)
    expect(await sim.call('b', () => get('http://a/'))).toBe('3')
    sim.restart('b')
    await sim.run(100)
    expect(await sim.call('b', () => get('http://a/'))).toBe('4')
  })

  it('dates answers by the clock of the host, and ends a server in order', async () => {
    const sim = hosts({ a: hello, b: () => {} })
    await sim.run(5000)
    const headers = await sim.call('b', async () => ((await once(http.get('http://a/'), 'response')) as [http.IncomingMessage])[0].headers)
    expect(headers.date).toBe('Thu, 01 Jan 2026 00:00:05 GMT')
    await sim.call('a', (server) => new Promise((resolve) => (server as http.Server).close(resolve)))
    expect(await sim.call('b', () => get('http://a/'))).toBe('ECONNREFUSED')
  })
})

it('HTTP takes the ways that networks have: several addresses, a router with a published port, a balancer', async () => {
  const named = (): http.Server => http.createServer((_, response) => response.end(hostname())).listen(80)
  const sim = hosts({ a: named, b: named, c: () => {} })
  sim.addresses('a', [{ address: '192.168.7.1', network: 'storage' }, '10.0.0.1'])
  sim.addresses('b', ['172.17.0.2'])
  sim.translate('b', '10.0.0.102', { 80: 80 })
  sim.forward('10.0.0.200', ['a', 'b'])
  await sim.run(100)
  const answers = await sim.call('c', async () => [
    await get('http://a/'), await get('http://b/'), await get('http://10.0.0.102/'), await get('http://10.0.0.200/', { agent: false }), await get('http://10.0.0.200/', { agent: false }),
  ])
  expect(answers).toEqual(['a', 'b', 'b', 'a', 'b'])
})

it('A server that nobody asks changes nothing in a run, and adds no event to it', async () => {
  const runs = await Promise.all([hello, () => {}].map(async (program) => {
    const sim = hosts(Object.fromEntries(['a', 'b', 'c', 'd', 'e'].map((name) => [name, program])))
    await sim.run(20_000)
    return [sim.traceHash, sim.stats().events]
  }))
  expect(runs[0]).toEqual(runs[1])
})

describe('Sockets of simulated hosts', () => {
  it('carry both directions, also half-open, and as much as one likes', async () => {
    const echo = (): net.Server => net.createServer({ allowHalfOpen: true }, (socket) => socket.pipe(socket)).listen(7)
    const sim = hosts({ a: echo, b: () => {} }, { network: { latencyMs: 1, loss: 0.02 } })
    await sim.run(100)
    const much = Buffer.alloc(3_000_000, 'abcdefg')
    const came = await sim.call('b', async () => {
      const parts: Buffer[] = []
      for await (const part of net.connect(7, 'a').end(much)) parts.push(part as Buffer)
      return Buffer.concat(parts)
    }, { withinMs: 600_000 })
    expect(came.equals(much)).toBe(true)
  })

  it('have the addresses of their hosts, and a port of their own for 0', async () => {
    const sim = hosts({ a: () => net.createServer().listen(0), b: () => {} })
    await sim.run(100)
    const { port } = await sim.call('a', (server) => (server as net.Server).address() as AddressInfo)
    expect(port).toBeGreaterThan(1024)
    const ends = await sim.call('b', async () => {
      const socket = net.connect(port, 'a')
      await once(socket, 'connect')
      return [socket.localAddress, socket.remoteAddress, socket.remotePort]
    })
    expect(ends).toEqual(['10.0.0.2', '10.0.0.1', port])
    expect(await sim.call('b', () => dns.promises.lookup('a'))).toEqual({ address: '10.0.0.1', family: 4 })
  })

  it('say in the words of Node that a port is taken', async () => {
    const sim = hosts({ a: hello })
    await sim.run(100)
    await expect(sim.call('a', () => once(http.createServer().listen(80), 'listening'))).rejects.toThrow('listen EADDRINUSE: address already in use :::80')
  })

  it('tell that nothing happens on them for long, until they are told not to', async () => {
    const sim = hosts({ a: () => net.createServer((socket) => void setInterval(() => socket.write('x'), 300)).listen(7), b: () => {} })
    await sim.run(100)
    const heard = await sim.call('b', async () => {
      const socket = net.connect(7, 'a').resume()
      const times: number[] = []
      socket.on('timeout', () => times.push(Math.round(performance.now())))
      socket.setTimeout(400)
      setTimeout(() => socket.setTimeout(200), 1000)
      setTimeout(() => socket.setTimeout(0), 1500)
      await new Promise((resolve) => setTimeout(resolve, 3000))
      return times
    })
    expect(heard).toEqual([1300, 1504])
  })

  it('are dropped by a server that has enough', async () => {
    const sim = hosts({ a: () => Object.assign(net.createServer(), { maxConnections: 1 }).listen(7), b: () => {} })
    await sim.run(100)
    expect(await sim.call('b', async () => {
      const [first, second] = [net.connect(7, 'a'), net.connect(7, 'a')]
      await once(second, 'close')
      return [first.destroyed, second.destroyed]
    })).toEqual([false, true])
  })

  it('connect again after they were closed', async () => {
    const sim = hosts({ a: hello, b: () => {} })
    await sim.run(100)
    await sim.call('b', async () => {
      const socket = net.connect(80, 'a')
      await once(socket, 'connect')
      socket.destroy()
      await once(socket, 'close')
      await once(socket.connect(80, 'a'), 'connect')
    })
  })
})
