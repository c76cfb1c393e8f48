import { describe, expect, it } from 'vitest'
import { Simulation } from '../../sim/index.ts'
import { bounds } from '../../src/index.ts'

/** Delays all that `m0` sends by 0 to 1.6 s, in order, as other traffic in its uplink's queue would. */
function congest(sim: Simulation): void {
  let [state, delayMs, lastAt] = [7, 0, 0]
  const random = () => (state = (state * 48_271) % 2_147_483_647) / 2_147_483_647
  const wander = () => {
    delayMs = 1600 * random()
    sim.at(sim.now + 1 + 1500 * random(), wander)
  }
  wander()
  sim.on('packet', ({ from }) => {
    if (from !== 'm0') return 'pass'
    lastAt = Math.max(lastAt, sim.now + delayMs)
    return { delayMs: lastAt - sim.now }
  })
}

async function detectionMs(sim: Simulation, victim: string): Promise<number> {
  const since = sim.now
  sim.vanish(victim)
  await sim.runUntil(() => sim.running.every((name) => !sim.cluster(name).member(victim)), { withinMs: 60_000 })
  return sim.now - since
}

describe('L3 A member behind a congested uplink', () => {
  it.each([
    { members: 2, keys: [Buffer.alloc(32, 7)] },
    { members: 8, keys: undefined },
  ])('seldom accuses a healthy one of $members members, and still detects a failure', async ({ members, keys }) => {
    await using sim = new Simulation({ seed: 1, members, warm: true, checks: false, options: () => ({ keys }) })
    await sim.run(1000)
    congest(sim)
    await sim.run(200_000)
    // Without the rule, about 40 fail.
    expect(sim.cluster('m0').stats().protocol.failedProbes).toBeLessThan(8)
    expect(await detectionMs(sim, 'm1')).toBeLessThan(20_000)
  })
})

describe('L3 Detection is not slowed', () => {
  // The bound assumes short round trips and no loss.
  const withinMs = bounds({ members: 8 }).detectionMostMs + 1600

  it.each([0, 0.1])('at a steady round trip of 600 ms and a loss of %d', async (loss) => {
    await using sim = new Simulation({ seed: 1, members: 8, warm: true, network: { latencyMs: 300, loss } })
    await sim.run(23_456)
    expect(await detectionMs(sim, 'm3')).toBeLessThan(withinMs)
  })

  it('for the one peer whose acks were late', async () => {
    await using sim = new Simulation({ seed: 1, members: 8, warm: true, checks: false })
    await sim.run(1000)
    congest(sim)
    await sim.run(34_567)
    expect(await detectionMs(sim, 'm0')).toBeLessThan(withinMs)
  })
})
