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
  const peersOf = (name: string) => [...sim.service(name).keys()].sort()

  await sim.runUntil(() => sim.converged())
  expect(peersOf('m0')).toEqual(['m1', 'm2'])

  sim.partition(['m2']) // cuts it off from the other two
  await sim.runUntil(() => sim.converged({ perSide: true }))
  expect(peersOf('m0')).toEqual(['m1'])
  expect(peersOf('m2')).toEqual([])

  sim.heal()
  await sim.runUntil(() => sim.converged())
  expect(peersOf('m0')).toEqual(['m1', 'm2'])
})
// #endregion
