import { expect, it } from 'vitest'
import { Simulation } from '../../../sim/index.ts'
import { sample } from '../../full.ts'
import { KEYS } from './world.ts'

const LEASE_MS = 1000

const CASES = [
  { voters: 1, followers: 1, latencyMs: 190, options: { thread: true, keys: KEYS } },
  { voters: 7, followers: 2, latencyMs: 23, loss: 0.1, options: { keys: KEYS } },
  { voters: 15, followers: 50, latencyMs: 150, options: {} },
]

it.each(sample(CASES, 2))(
  '$voters voters and $followers followers, $latencyMs ms apart, name a live holder steadily and forget a dead one',
  async ({ voters, followers, latencyMs, loss = 0, options }) => {
    const network = { latencyMs, loss }
    const members = voters + followers
    await using sim = new Simulation({ seed: 3, members, warm: true, checks: false, network, options: () => options })
    await sim.run(100)
    const settings = { voters: sim.hosts.slice(0, voters), leaseMs: LEASE_MS }
    const [own, ...others] = sim.hosts.map((name) =>
      sim.cluster(name).lease('job', { ...settings, candidate: name === 'm0' }),
    )
    await sim.runUntil(() => own.token !== undefined, { withinMs: 20_000 })
    await sim.run(1013)
    const changes = []
    for (const lease of others) lease.on('holder', (holder) => changes.push(holder))
    await sim.run(2077)
    expect(changes).toEqual([])
    expect(new Set(others.map(({ holder }) => holder))).toEqual(new Set(['m0']))

    sim.vanish('m0')
    await sim.run(LEASE_MS + 2 * latencyMs)
    expect(changes).toEqual(others.map(() => undefined))
    await sim.run(LEASE_MS)
    expect(changes).toHaveLength(others.length)
  },
)
