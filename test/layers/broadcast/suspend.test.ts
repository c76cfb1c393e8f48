import { expect, it } from 'vitest'
import { Simulation } from '../../../sim/index.ts'

function heardBy(cluster) {
  const heard = []
  cluster.on('message', ({ data }) => heard.push(data))
  return heard
}

it.each([0, -86_400_000])(
  'A member gets a broadcast from during its suspend, after a clock step of %i ms',
  async (stepMs) => {
    await using sim = new Simulation({ seed: 1, members: 3, warm: true })
    await sim.run(1000)
    const heard = heardBy(sim.cluster('m0'))
    sim.suspend('m0', 20_000)
    await sim.run(8000)
    if (stepMs !== 0) sim.leapWallClock('m0', stepMs)
    void sim.cluster('m2').broadcast('during')
    await sim.run(30_000)
    expect(heard).toEqual(['during'])
  },
)

it('A broadcast arrives although the clock of its sender is set forward', async () => {
  await using sim = new Simulation({ seed: 1, members: 2, warm: true })
  await sim.run(1000)
  const heard = heardBy(sim.cluster('m1'))
  sim.partition(['m0'])
  void sim.cluster('m0').broadcast('late')
  sim.leapWallClock('m0', 3_600_000)
  await sim.run(1500)
  sim.heal()
  await sim.run(10_000)
  expect(heard).toEqual(['late'])
})
