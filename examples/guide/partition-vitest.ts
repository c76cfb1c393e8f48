/** Tests of a partition for Vitest: one that is written out, and one that fast-check generates. */
// #region vitest
import { expect, test } from 'vitest'
import { Simulation } from 'rollcall/sim'

test('each side lists only itself', { timeout: 30_000 }, async () => {
  await using sim = new Simulation({ seed: 1, members: 5 })
  await sim.runUntil(() => sim.converged())

  sim.partition(['m0', 'm1'])
  await sim.runUntil(() => sim.converged({ perSide: true }))
  expect(sim.cluster('m0').peers()).toMatchObject([{ name: 'm1' }])

  sim.heal()
  await sim.runUntil(() => sim.converged())
  expect(sim.cluster('m0').size).toBe(5)
})
// #endregion

// #region fast-check
import * as fc from 'fast-check'

test('any partition splits the lists, and heals', { timeout: 120_000 }, async () => {
  const hosts = ['m0', 'm1', 'm2', 'm3', 'm4']
  const sides = fc.subarray(hosts, { minLength: 1, maxLength: hosts.length - 1 })
  const splitsAndHeals = fc.property(fc.nat(), sides, async (seed, side) => {
    await using sim = new Simulation({ seed, members: hosts })
    await sim.runUntil(() => sim.converged())

    sim.partition(side)
    await sim.runUntil(() => sim.converged({ perSide: true }))
    for (const host of side) expect(sim.cluster(host).size).toBe(side.length)

    sim.heal()
    await sim.runUntil(() => sim.converged())
  })
  await fc.assert(splitsAndHeals, { numRuns: 25 })
})
// #endregion
