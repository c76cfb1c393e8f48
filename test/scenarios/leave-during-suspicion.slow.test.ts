/** A member that could have confirmed a suspicion departs while that lasts (S3). */
import { describe, expect, it } from 'vitest'
import { Simulation } from '../../sim/index.ts'
import { bounds } from '../../src/index.ts'
import { ordinaryOptions, podNames } from '../ordinary.ts'

const RUNS = Array.from({ length: 16 }, (_, index) => ({ seed: index + 1, afterMs: 251 * index }))

async function cluster(size, seed, options = ordinaryOptions) {
  const sim = new Simulation({ seed, members: podNames(size), warm: true, options })
  await sim.run(3001)
  return sim
}

describe.each([3, 4, 5])('S3 Among %i members', (size) => {
  const [silent, leaving, ...staying] = podNames(size)
  // Four members have no ring (P8), so their bound is higher than that of five.
  const withinMs = Math.max(...[size, size - 1].map((members) => bounds({ members }).detectionMostMs))

  const listing = (sim) => staying.filter((name) => sim.cluster(name).member(silent) !== undefined)

  it.each(['leave', 'exit'])('a silent host is removed in time despite a %s', async (departure) => {
    for (const { seed, afterMs } of RUNS) {
      await using sim = await cluster(size, seed)
      sim.vanish(silent)
      sim.at(sim.now + afterMs, () => sim[departure](leaving))
      await sim.run(withinMs)
      expect(listing(sim)).toEqual([])
    }

    // The worst moment: all others have confirmed, so no later accusation shortens the suspicion. Long probes make it likely.
    const slowToConfirm = (name) => ({ ...ordinaryOptions(name), ...(name === leaving && { profile: 'wan' }) })
    for (const { seed } of RUNS.slice(0, 4)) {
      await using sim = await cluster(size, seed, slowToConfirm)
      sim.vanish(silent)
      await sim.runUntil(() => staying.some((name) => sim.cluster(name).member(silent).state === 'suspect'))
      sim.at(sim.now + 1709, () => sim[departure](leaving))
      await sim.run(bounds({ members: size }).toleratedStallMs)
      expect(listing(sim)).toEqual([])
    }
  })

  it.each(['pause', 'disconnect'])('a %s of 2.9 s removes nobody while another leaves', async (fault) => {
    const suspected = []
    const removed = new Set()
    for (const { seed, afterMs } of RUNS) {
      await using sim = await cluster(size, seed)
      sim.on('suspect', (_, { name }) => suspected.push(name))
      sim.on('leave', (_, { name }) => removed.add(name))
      sim[fault](silent, 2900)
      sim.at(sim.now + afterMs, () => sim.leave(leaving))
      await sim.run(10_007)
    }
    expect(suspected).toContain(silent)
    expect([...removed]).toEqual([leaving])
  })
})
