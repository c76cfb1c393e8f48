import { describe, expect, it } from 'vitest'
import { Simulation } from '../../sim/index.ts'
import { packetRate, recordPackets } from './traffic.ts'

const hostsOf = (length) => Array.from({ length }, (_, index) => `m${index}`)

describe('Timeouts follow the path', () => {
  it.each([
    [2, 145],
    [8, 145],
    [8, 371],
  ])('P5 %d members are idle again after the round trip has risen to %d ms', async (members, roundTripMs) => {
    await using sim = new Simulation({ seed: 1, members })
    await sim.run(30_013)
    sim.network({ latencyMs: [roundTripMs / 2 - 2, roundTripMs / 2 + 2] })
    await sim.run(180_000)
    expect(await packetRate(sim, 20_000)).toBeLessThan(3)
    const share = sim.cluster('m0').rtt('m1').smoothedMs / roundTripMs
    expect(share).toBeGreaterThan(0.7)
    expect(share).toBeLessThan(1.1)
  })

  it('P5 loss is not taken for delay', async () => {
    await using sim = new Simulation({ seed: 1, members: 6, warm: true, network: { latencyMs: [2, 3], loss: 0.2 } })
    await sim.run(90_000)
    for (const host of sim.running.slice(1)) expect(sim.cluster(host).rtt('m0').smoothedMs).toBeLessThan(7)
  })

  it('V1 a distant newcomer gets about one ping from each member', async () => {
    await using sim = new Simulation({ seed: 1, members: 30, warm: true, network: { latencyMs: [70, 75] } })
    await sim.run(10_013)
    const packets = recordPackets(sim)
    sim.add('new')
    await sim.runUntil(() => sim.converged(), { withinMs: 5000 })
    expect(packets.filter(({ to, kind }) => to === 'new' && kind === 'ping').length).toBeLessThan(1.5 * 30)
  })

  it('V7 a healing pair needs little more than three packets, and each has an ack before its join', async () => {
    await using sim = new Simulation({ seed: 1, members: 40, warm: true })
    const side = hostsOf(20)
    sim.partition(side, hostsOf(40).slice(20))
    await sim.run(30_013)
    const packets = recordPackets(sim)
    const acked = []
    sim.on('join', (observer, { name }) =>
      acked.push(packets.some(({ from, to, kind }) => kind === 'ack' && from === name && to === observer)),
    )
    sim.heal()
    await sim.runUntil(() => sim.converged(), { withinMs: 10_000 })
    expect(acked).toEqual(Array(2 * 20 * 20).fill(true))
    const across = packets.filter(
      ({ from, to, kind }) => side.includes(from) !== side.includes(to) && ['ping', 'ack'].includes(kind),
    )
    expect(across.length / (20 * 20)).toBeLessThan(3.7)
  })
})

describe('H3 With a headless service as seed', () => {
  it.each([10, 80])('an idle member among %d sends about two packets a second', async (members) => {
    const seeds = hostsOf(members)
    await using sim = new Simulation({ seed: 1, members, warm: true, checks: false, options: () => ({ seeds }) })
    await sim.run(40_000)
    expect(await packetRate(sim, 60_000)).toBeLessThan(2.6)
  })

  it.each([2, 12])('groups that never met merge in one round, if one has %d of 24 members', async (size) => {
    const seeds = hostsOf(24)
    await using sim = new Simulation({ seed: 1, members: 24, options: () => ({ seeds, seedIntervalMs: 30_000 }) })
    sim.partition(seeds.slice(0, size), seeds.slice(size))
    await sim.run(47_013)
    expect([sim.cluster('m0').size, sim.cluster('m23').size]).toEqual([size, 24 - size])
    sim.heal()
    await sim.run(30_000)
    expect(sim.converged()).toBe(true)
  })
})
