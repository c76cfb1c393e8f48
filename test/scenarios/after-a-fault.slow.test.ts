import { expect, it } from 'vitest'
import { Simulation } from '../../sim/index.ts'
import { bounds } from '../../src/index.ts'
import { sample } from '../full.ts'

const KEYS = [Buffer.alloc(32, 7)]

it.each(
  sample(
    [
      { members: 6, stallsMs: [6000, 6000] },
      { members: 6, stallsMs: [3123, 3123], keys: KEYS },
      { members: 6, stallsMs: [4567, 6789] },
      { members: 6, stallsMs: [5432, 5432], times: 3 },
      { members: 4, stallsMs: [5432, 5432] },
      { members: 20, stallsMs: Array(5).fill(6000) },
    ],
    3,
  ),
)('L3 Stalls of $stallsMs ms among $members members do not slow a later detection', async (row) => {
  const { members, stallsMs, keys, times = 1 } = row
  for (const seed of [1, 2, 3, 4]) {
    await using sim = new Simulation({ seed, members, warm: true, checks: false, options: () => ({ keys }) })
    await sim.run(5000 + seed * 137)
    for (let time = 0; time < times; time++) {
      for (const [index, forMs] of stallsMs.entries()) sim.pause(`m${index + 2}`, forMs)
      await sim.run(Math.max(...stallsMs) + 10_000)
    }
    expect(sim.converged()).toBe(true)
    sim.vanish('m1')
    await sim.run(bounds({ members }).detectionMostMs)
    expect(sim.running.filter((name) => sim.cluster(name).member('m1'))).toEqual([])
  }
})

it.each(
  sample(
    [
      { members: 15, reached: 1, forMs: 61_234, keys: KEYS },
      // The newcomer removes a peer that it has never reached.
      { members: 30, reached: 1, forMs: 280_000, seed: 2 },
      { members: 30, reached: 1, forMs: 75_000 },
      { members: 30, reached: 3, forMs: 41_234 },
      { members: 70, reached: 1, forMs: 37_654 },
    ],
    3,
  ),
)('V7 $members members soon list a newcomer that a firewall hid for $forMs ms', async (row) => {
  const { members, reached, forMs, keys, seed = 1 } = row
  await using sim = new Simulation({ seed, members, warm: true, checks: false, options: () => ({ keys }) })
  await sim.run(1000)
  const others = sim.hosts.slice(reached)
  sim.add('x')
  sim.cut(['x'], others)
  sim.cut(others, ['x'])
  await sim.run(forMs)
  // A peer that has declared it failed meanwhile retries by H2 instead, with a backoff of up to 10 s.
  const withholding = others.filter((name) => sim.cluster(name).stats().members.failed === 0)
  sim.heal()
  await sim.run(3000)
  expect(withholding.filter((name) => !sim.cluster(name).member('x'))).toEqual([])
  await sim.run(8000)
  expect(others.filter((name) => !sim.cluster(name).member('x'))).toEqual([])
  await sim.runUntil(() => sim.converged(), { withinMs: bounds({ members }).convergenceMs })
})

it.each([{ members: 4 }, { members: 8, keys: KEYS }])(
  'S8 A crash among $members is mostly found by its closed port, even if messages used up its ICMP errors',
  async ({ members, keys }) => {
    const runs = 30
    let slowRuns = 0
    for (let seed = 1; seed <= runs; seed++) {
      await using sim = new Simulation({ seed, members, warm: true, options: () => ({ keys, suspicionFactor: 20 }) })
      await sim.run(2137 + seed * 31)
      sim.crash('m0')
      for (const host of sim.running) sim.cluster(host).send('m0', new Uint8Array(16_000))
      await sim.run(9000)
      if (!sim.converged()) slowRuns++
    }
    expect(slowRuns).toBeLessThan(runs / 3)
  },
)

it.each([undefined, KEYS])('R6 A member that reaches one peer lists a newcomer with its help (%#)', async (keys) => {
  for (const seed of [1, 2, 3, 4, 5, 6]) {
    await using sim = new Simulation({ seed, members: 16, warm: true, options: () => ({ keys, suspicionFactor: 20 }) })
    await sim.run(2137)
    sim.add('new')
    const hidden = sim.hosts.filter((host) => host !== 'm0' && host !== 'm15')
    sim.cut(['m15'], hidden)
    sim.cut(hidden, ['m15'])
    await sim.run(7000)
    expect(sim.cluster('m15').member('new'), `seed ${seed}`).toBeDefined()
  }
})
