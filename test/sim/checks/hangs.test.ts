import { expect, it } from 'vitest'
import { Simulation } from '../../../sim/index.ts'

it.each([
  ['speeds up makes a hang of a block just below', 2000, 1999, 1],
  ['slows down makes no hang of a block just above', -2000, 2001, 0],
])('A clock that %s hungAfterMs', async (_title, perMillion, blockMs, hangs) => {
  await using sim = new Simulation({ seed: 1, members: 1, options: () => ({ thread: true, hungAfterMs: 2000 }) })
  await sim.run(1000)
  sim.blockService('m0', blockMs)
  await sim.run(500)
  sim.driftClock('m0', perMillion)
  await sim.run(3000)
  expect(sim.checks.lives[0].hangs).toHaveLength(hangs)
})
