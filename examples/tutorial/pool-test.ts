/** Tests the tutorial's pool under a partition. */
// #region test
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { Simulation } from 'rollcall/sim'
import { createPool, readMetadata } from './pool.ts'

test('the pool drops a peer during a partition', async () => {
  const sim = new Simulation({
    seed: 1,
    members: 3,
    options: () => ({ metadata: { httpPort: 8080 }, readMetadata }),
    service: ({ cluster }) => createPool(cluster),
  })
  const peers = () => sim.call('m0', (pool) => pool.peers().map(({ member }) => member.name))

  await sim.runUntil(() => sim.converged())
  sim.partition(['m2']) // cuts it off from the other two
  await sim.runUntil(() => sim.converged({ perSide: true }))
  assert.deepEqual(await peers(), ['m1'])

  sim.heal()
  await sim.runUntil(() => sim.converged())
  assert.deepEqual(await peers(), ['m1', 'm2'])
})
// #endregion
