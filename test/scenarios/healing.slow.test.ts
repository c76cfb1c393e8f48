import { describe, expect, it } from 'vitest'
import { Simulation } from '../../sim/index.ts'
import { IS_FULL, sample } from '../full.ts'

const KEYS = [new Uint8Array(32).fill(7)]

function cluster(members: number, options: object, seed = 1) {
  const sim = new Simulation({ seed, members, warm: true, options: () => options })
  const warned = new Set<string>()
  for (const host of sim.hosts)
    sim.cluster(host).on('warning', ({ code }) => code === 'ROLLCALL_REMOVED' && warned.add(host))
  const converge = () => sim.runUntil(() => sim.converged(), { withinMs: 30_000 })
  return { sim, warned, converge }
}

const sum = (sim: Simulation, count: (stats: ReturnType<ReturnType<Simulation['cluster']>['stats']>) => number) => {
  return sim.running.reduce((total, host) => total + count(sim.cluster(host).stats()), 0)
}

describe.each(sample([{}, { keys: KEYS }]))('When many members return (%#)', (options) => {
  it.runIf(IS_FULL)('all that were outnumbered warn of their removal, and none of the majority', async () => {
    const { sim, warned, converge } = cluster(60, options)
    const minority = sim.hosts.slice(0, 18)
    sim.partition(minority)
    await sim.run(25_000)
    sim.heal()
    await converge()
    expect([...warned].sort()).toEqual(minority.toSorted())
  })

  it('a minority that was never removed does not warn', async () => {
    const { sim, warned, converge } = cluster(28, options)
    const paused = sim.hosts.slice(8)
    await sim.run(2000)
    for (const host of paused) sim.pause(host, 25_000)
    await sim.run(24_000)
    expect(sim.cluster('m0').size).toBe(8)
    await sim.run(1000)
    await converge()
    expect([...warned].filter((host) => !paused.includes(host))).toEqual([])
  })

  it('one flapping member of a mass failure does not make the others refute', async () => {
    const { sim, warned } = cluster(40, options)
    const raised = () => sim.cluster('m0').stats().incarnation
    await sim.run(2000)
    const before = raised()
    for (const host of sim.hosts.slice(22)) sim.crash(host)
    for (let flap = 0; flap < 4; flap++) {
      sim.pause('m21', 9000)
      await sim.run(8900)
      expect(sim.cluster('m0').member('m21')).toBeUndefined()
      await sim.run(1100)
      expect(sim.cluster('m0').member('m21')).toBeDefined()
    }
    expect(raised()).toBe(before)
    expect([...warned]).toEqual(['m21'])
  })

  it('metadata that changed in the partition reaches the other side', async () => {
    const { sim, converge } = cluster(44, options)
    sim.partition(sim.hosts.slice(0, 22))
    await sim.run(20_000)
    void sim.cluster('m0').setMetadata('new')
    sim.heal()
    await converge()
    expect(new Set(sim.hosts.map((host) => sim.cluster(host).member('m0')?.metadata))).toEqual(new Set(['new']))
  })
})

it.runIf(IS_FULL)(
  'A heal takes about one ping for each returning peer, and gossip stops once lists agree',
  async () => {
    const sim = new Simulation({ seed: 1, members: 100, warm: true, checks: false })
    sim.partition(sim.hosts.slice(0, 50))
    await sim.run(20_000)
    const pings = () => sum(sim, ({ sent }) => sent.byKind.ping.packets)
    const before = pings()
    sim.heal()
    await sim.runUntil(() => sim.hosts.every((host) => sim.cluster(host).size === 100), { withinMs: 5000 })
    // Each of the 5,000 pairs across the partition needs an ack before its `join`.
    expect(pings() - before).toBeLessThan(5000 + 1500)
    await sim.run(1000)
    expect(sum(sim, ({ queues }) => queues.updates)).toBeLessThan(200)
  },
)

it.each(sample([6, 7]))('A large minority warns even if peers return before it is told (seed %i)', async (seed) => {
  const { sim, warned, converge } = cluster(48, {}, seed)
  const minority = sim.hosts.slice(0, 22)
  sim.partition(minority)
  await sim.run(12_000 + 137 * seed)
  sim.heal()
  await converge()
  expect([...warned].sort()).toEqual(minority.toSorted())
})
