import { expect, it } from 'vitest'
import { Simulation } from '../../../../sim/index.ts'
import { ordinaryOptions, podNames } from '../../../ordinary.ts'

// A stalled member dates what it reads to the start of its stall, which is here just before the newcomer's start.
it.each([413, 1113])(
  'M2 A peer that stalled %i ms before a join does not make the newcomer skip a broadcast',
  async (gapMs) => {
    const [author, stalled, newcomer] = podNames(3)
    await using sim = new Simulation({ seed: 1, members: [author, stalled], warm: true, options: ordinaryOptions })
    await sim.run(5217)
    sim.pause(stalled, 2400)
    await sim.run(gapMs)
    sim.add(newcomer)
    const received = []
    sim.cluster(newcomer).on('message', ({ data }) => void received.push(data))
    await sim.run(500)
    sim.cut([author], [newcomer])
    void sim.cluster(author).broadcast('reload')
    await sim.run(15_000)
    sim.heal()
    await sim.run(10_000)
    expect(received).toEqual(['reload'])
  },
)
