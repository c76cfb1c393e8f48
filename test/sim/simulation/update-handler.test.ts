import { expect, it } from 'vitest'
import { Simulation } from '../../../sim/index.ts'

it('an update handler gets the host, the peer and its previous snapshot', async () => {
  await using sim = new Simulation({ seed: 1, members: 2, options: () => ({ metadata: { load: 1 } }) })
  await sim.run(1300)
  const updates = []
  sim.on('update', (host, member, previous) => updates.push([host, member.name, member.metadata, previous.metadata]))
  await sim.settle(sim.cluster('m1').setMetadata({ load: 2 }))
  await sim.run(1300)
  expect(updates).toEqual([['m0', 'm1', { load: 2 }, { load: 1 }]])
})
