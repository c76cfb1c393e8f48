import dgram from 'node:dgram'
import { once } from 'node:events'
import os from 'node:os'
import { describe, expect, it } from 'vitest'
import { Simulation } from '../../../../sim/index.ts'
import { CASES, HOSTS, NAMES } from '../../../programs/hosts/broadcast-cases.ts'
import { Sockets } from '../../../programs/hosts/broadcast-sockets.ts'
import { answersNode } from '../hosts.ts'

answersNode()

it.each(Object.entries(CASES))('As on Linux, a broadcast %s', async (_, run) => {
  await using sim = new Simulation({ seed: 1, members: [...NAMES], service: () => new Sockets() })
  for (const host of NAMES) {
    const addresses = Object.entries(HOSTS[host])
    sim.addresses(
      host,
      addresses.map(([network, address]) => (network === 'shared' ? address : { address, network })),
    )
  }
  await sim.run(100)
  await run({
    run: (host, ...command) => sim.call(host, (sockets) => sockets.run(command)),
    settle: () => sim.run(100),
    cut: (from, to) => sim.cut([from], [to]),
    disconnect: (host) => sim.disconnect(host, 60_000),
  })
})

/** Four hosts listen. `broadcast` sends from m0, and returns after how many milliseconds each host received it. */
async function lan() {
  const arrivals: [string, number][] = []
  const service = async ({ name }) => {
    const socket = dgram.createSocket('udp4', () => arrivals.push([name, sim.now]))
    await once(socket.bind(9000), 'listening')
    socket.setBroadcast(true)
    return { send: (address, bytes) => socket.send(Buffer.alloc(bytes), 9000, address) }
  }
  const sim = new Simulation({ seed: 1, members: 4, network: { latencyMs: 1 }, service })
  await sim.run(100)
  const broadcast = async (address = '255.255.255.255', bytes = 1) => {
    const sentMs = sim.now
    await sim.call('m0', ({ send }) => send(address, bytes))
    await sim.run(2000)
    return arrivals
      .splice(0)
      .map(([name, atMs]) => `${name} ${Math.round(atMs - sentMs)}`)
      .toSorted()
  }
  return { sim, broadcast }
}

describe('A simulated broadcast', () => {
  it('stays on its side of a partition', async () => {
    const { sim, broadcast } = await lan()
    sim.partition(['m0', 'm1'])
    expect(await broadcast()).toEqual(['m0 0', 'm1 1'])
    sim.heal()
    expect(await broadcast()).toEqual(['m0 0', 'm1 1', 'm2 1', 'm3 1'])
  })

  it("meets the loss, delay and duplication of each receiver's link", async () => {
    const { sim, broadcast } = await lan()
    sim.link('m0', 'm1', { loss: 1 })
    sim.link('m0', 'm2', { latencyMs: 70 })
    sim.link('m0', 'm3', { latencyMs: 1, duplication: 1 })
    expect(await broadcast()).toEqual(['m0 0', 'm2 70', 'm3 1', 'm3 1'])
  })

  it('shows each copy to packet handlers', async () => {
    const { sim, broadcast } = await lan()
    sim.on('packet', ({ to, kind }) => (kind === undefined && to === 'm2' ? 'drop' : 'pass'))
    expect(await broadcast()).toEqual(['m0 0', 'm1 1', 'm3 1'])
  })

  it("passes the sender's uplink once", async () => {
    const { sim, broadcast } = await lan()
    sim.uplink('m0', { bytesPerSecond: 100_000 })
    const [, ...others] = await broadcast('255.255.255.255', 10_000)
    expect(others).toEqual(['m1 101', 'm2 101', 'm3 101'])
  })

  it('crosses no router', async () => {
    const { sim, broadcast } = await lan()
    for (const name of ['m0', 'm1']) sim.translate(name, '10.0.0.100')
    expect(await broadcast()).toEqual(['m0 0', 'm1 1'])
  })

  it('reaches the subnet that os.networkInterfaces() describes', async () => {
    const { sim, broadcast } = await lan()
    sim.restart('m3', { newAddress: true })
    await sim.run(100)
    const [{ address, netmask }] = await sim.call('m0', () => os.networkInterfaces()['eth0'])
    const mask = netmask.split('.')
    const directed = address.split('.').map((part, index) => part | (255 - mask[index]))
    expect(await broadcast(directed.join('.'))).toEqual(['m0 0', 'm1 1', 'm2 1'])
  })

  it('is a unicast if a host was given that address', async () => {
    const { sim, broadcast } = await lan()
    sim.addresses('m2', ['10.0.255.255'])
    expect(await broadcast('10.0.255.255')).toEqual(['m2 1'])
  })
})
