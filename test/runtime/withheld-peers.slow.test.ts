import { expect, it } from 'vitest'
import { Simulation } from '../../sim/index.ts'

it.each([3800, 4400, 4800])('joined is never true with a list of one, if a partition heals after %i ms', async (ms) => {
  for (let seed = 1; seed <= 12; seed++) {
    await using sim = new Simulation({ seed, members: 3, checks: false })
    await sim.run(5435)
    sim.partition(['m0', 'm2'])
    await sim.run(1241)
    sim.leave('m1')
    await sim.run(527)
    sim.leave('m2')
    await sim.run(2731)
    sim.restart('m1')
    await sim.run(6)
    sim.restart('m2')
    sim.always('m1 is joined only while it lists a peer', () => {
      const { state, joined, size } = sim.cluster('m1')
      return state !== 'running' || !joined || size > 1
    })
    await sim.run(ms)
    sim.heal()
    await sim.run(10_000)
    expect(sim.cluster('m1')).toMatchObject({ joined: true, size: 3 })
  }
})
