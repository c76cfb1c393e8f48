import dgram from 'node:dgram'
import { once } from 'node:events'
import { describe, expect, it } from 'vitest'
import { answersNode, hosts } from '../hosts.ts'

answersNode()

/** Host a records what arrives at port 9000. */
async function pair(options: Partial<dgram.SocketOptions> = {}, network = {}) {
  const received: string[] = []
  const sim = hosts(
    {
      a: () =>
        void dgram.createSocket({ type: 'udp4', ...options }, (message) => received.push(String(message))).bind(9000),
      b: () => {},
    },
    { network: { latencyMs: 1, ...network } },
  )
  await sim.run(100)
  const send = async (message: string | Uint8Array, from = 'b', to = 'a', port = 9000) => {
    await sim.call(from, () => dgram.createSocket('udp4').send(message, port, to))
    await sim.run(10)
  }
  return { sim, received, send }
}

describe("An application's UDP socket", () => {
  it('loses datagrams in a partition and while its process is down, and binds again after a restart', async () => {
    const { sim, received, send } = await pair()
    sim.partition(['a'], ['b'])
    await send('partitioned')
    sim.heal()
    await send('healed')
    sim.crash('a')
    await send('crashed')
    sim.restart('a')
    await send('restarted')
    expect(received).toEqual(['healed', 'restarted'])
  })

  it('is subject to loss on links, but not on loopback', async () => {
    const { received, send } = await pair({}, { loss: 1 })
    await send('remote')
    await send('local', 'a', 'localhost')
    expect(received).toEqual(['local'])
  })

  it('keeps what fits in its receive buffer while the process is paused', async () => {
    const { sim, received, send } = await pair({ recvBufferSize: 1 })
    sim.pause('a', 500)
    for (const message of '12345') await send(message)
    expect(received).toEqual([])
    await sim.run(500)
    await send('6')
    expect(received.join('')).toBe('1236')
  })

  it('queues sends while the process is blocked', async () => {
    const { sim, received, send } = await pair()
    sim.block('b', 500)
    await send('late')
    expect(received).toEqual([])
    await sim.run(500)
    expect(received).toEqual(['late'])
  })

  it.each([
    [false, ['v4']],
    [true, []],
  ])('receives IPv4 on udp6 unless ipv6Only is set (%s)', async (ipv6Only, expected) => {
    const { received, send } = await pair({ type: 'udp6', ipv6Only })
    await send('v4')
    expect(received).toEqual(expected)
  })

  it("cannot bind the member's port, and fails no check by sending to it", async () => {
    const { sim, send } = await pair()
    const { port } = sim.cluster('a').self
    const [error] = await sim.call('a', () => once(dgram.createSocket('udp4').bind(port), 'error'))
    expect(error.code).toBe('EADDRINUSE')
    await send('junk', 'b', 'a', port)
    await send(Buffer.concat([Buffer.of(0xc1, 0x52), Buffer.alloc(5000, 1)]), 'b', 'a', port)
    await sim.run(5000)
    expect(sim.cluster('a').members()).toHaveLength(2)
  })

  it('refuses UDP multicast', async () => {
    const sim = hosts({ a: () => dgram.createSocket('udp4').setMulticastInterface('127.0.0.1') })
    await expect(sim.run(100)).rejects.toThrow('a used UDP multicast, which cannot be simulated')
  })

  it('is refused before it binds if it was created outside the host', async () => {
    await using socket = dgram.createSocket('udp4')
    await expect(hosts({ a: () => socket.bind(0, '127.0.0.1') }).run(100)).rejects.toThrow(
      'create the socket on the host',
    )
    expect(() => socket.address()).toThrow()
  })
})
