/** Tests the tutorial's pool under a partition, in Vitest. */
// #region test
import { Simulation } from 'rollcall/sim'
import { expect, it } from 'vitest'
import { createPool, readMetadata } from './pool.ts'

it('drops a peer during a partition, and takes it back afterwards', async () => {
  const sim = new Simulation({
    seed: 1,
    members: 3,
    options: () => ({ metadata: { httpPort: 8080 }, readMetadata }),
    service: ({ cluster }) => createPool(cluster),
  })
  const call = (from: string) => sim.call(from, (pool) => pool.run((_url, { member }) => member.name))
  const peersOf = async (from: string) => new Set(await Promise.all(Array.from({ length: 10 }, () => call(from))))

  await sim.runUntil(() => sim.converged())
  expect(await peersOf('m0')).toEqual(new Set(['m1', 'm2']))

  sim.partition(['m2']) // cuts it off from the other two
  await sim.runUntil(() => sim.converged({ perSide: true }))
  expect(await peersOf('m0')).toEqual(new Set(['m1']))
  await expect(call('m2')).rejects.toThrow('the pool is empty')

  sim.heal()
  await sim.runUntil(() => sim.converged())
  expect(await peersOf('m0')).toEqual(new Set(['m1', 'm2']))
})
// #endregion
