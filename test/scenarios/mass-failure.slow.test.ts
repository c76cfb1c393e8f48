import { describe, expect, it } from 'vitest'
import { Simulation } from '../../sim/index.ts'
import { bounds } from '../../src/index.ts'
import { sample } from '../full.ts'

const KEYS = [Buffer.alloc(32, 7)]

/** An idle cluster whose ring order and phases depend on the seed. Every second one encrypts. */
async function idleCluster(seed, size, options = {}) {
  const members = Array.from({ length: size }, (_, index) => `n${seed}-${index}`)
  const sim = new Simulation({
    seed,
    members,
    warm: true,
    options: () => ({ keys: seed % 2 ? KEYS : undefined, ...options }),
  })
  await sim.run(bounds({ members: 2, ...options }).suspicionLeastMs * (2 + seed * 0.137))
  return sim
}

describe('P9 S5 Many failures at once', () => {
  it.each(
    sample(
      [
        { size: 8, lost: 4, fault: 'split', seeds: 9 },
        { size: 8, lost: 3, fault: 'vanish', seeds: 9 },
        { size: 50, lost: 25, fault: 'split', seeds: 1 },
        { size: 50, lost: 17, fault: 'vanish', seeds: 1 },
      ],
      2,
    ),
  )('are known soon after one would be: $lost of $size $fault', async ({ size, lost, fault, seeds }) => {
    for (let seed = 1; seed <= seeds; seed++) {
      await using sim = await idleCluster(seed, size)
      const group = sim.hosts.slice(0, lost)
      if (fault === 'split') sim.partition(group)
      else for (const host of group) sim.vanish(host)
      await sim.run(bounds({ members: size }).detectionMostMs + 1000)
      const sizes = sim.running.map((host) => sim.cluster(host).size)
      expect(sizes).toEqual(sim.running.map((host) => (group.includes(host) ? lost : size - lost)))
    }
  })

  it.each([1, 4])('are all found by %i survivors of 50', async (survivors) => {
    await using sim = await idleCluster(survivors, 50)
    for (const host of sim.hosts.slice(survivors)) sim.vanish(host)
    await sim.run(16_000)
    expect(sim.running.map((host) => sim.cluster(host).size)).toEqual(Array(survivors).fill(survivors))
  })
})

describe.each(sample(['lan', 'wan', 'local', 'fast'], 2))('S6 toleratedStallMs under %s', (profile) => {
  /** The fault begins at the worst moment, as a ping leaves for its victim. */
  async function removes(seed, size, fault, share) {
    await using sim = await idleCluster(seed, size, { profile })
    const forMs = share * bounds({ members: size, profile }).toleratedStallMs
    const victim = sim.hosts.at(-1)
    let [isPinged, isRemoved] = [false, false]
    sim.on('leave', () => void (isRemoved = true))
    sim.on('packet', ({ kind, to }) => void (isPinged ||= kind === 'ping' && to === victim))
    await sim.runUntil(() => isPinged, { withinMs: 60_000 })
    if (fault === 'stall') sim.pause(victim, forMs)
    else sim.partition([victim])
    sim.at(sim.now + forMs, () => sim.heal())
    await sim.run(2 * forMs)
    return isRemoved
  }

  it.each(['stall', 'outage'])('is survived as a %s', async (fault) => {
    for (const [seed, size] of [2, 2, 3, 3, 8, 8, 8, 50].entries())
      expect(await removes(seed, size, fault, 1), `seed ${seed}`).toBe(false)
  })

  it('is within 15 % of the longest stall that is survived', async () => {
    for (const size of [2, 20]) expect(await removes(1, size, 'stall', 1.15)).toBe(true)
  })
})

describe('H3 The only seed, restarted last in a rolling deploy', () => {
  it.each(sample([550, 700, 930, 2100, 4300], 2))(
    'is back on every list within seconds, after %i ms of downtime',
    async (downMs) => {
      await using sim = new Simulation({
        seed: downMs,
        members: 4,
        options: () => ({ name: undefined, seeds: ['m0'] }),
      })
      await sim.run(40_000)
      for (const [host, afterMs] of Object.entries({ m3: 1, m2: 3000, m1: 3000, m0: 12_000 })) {
        await sim.run(afterMs)
        sim.leave(host)
        await sim.run(downMs)
        sim.restart(host)
      }
      await sim.run(3000)
      expect(sim.converged()).toBe(true)
    },
  )
})
