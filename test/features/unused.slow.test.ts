/** A feature's tasks are called only from its first use on. Whatever came before must still have its effect, and no other. */
import { expect, it } from 'vitest'
import { Simulation } from '../../sim/index.ts'
import { ordinaryOptions, podNames } from '../ordinary.ts'

const NAMES = podNames(3)

it('A removal that is long over is no gap for the first subscription', async () => {
  await using sim = new Simulation({ seed: 1, members: NAMES, warm: true, options: ordinaryOptions })
  await sim.run(1237)
  sim.pause(NAMES[0], 20_311)
  await sim.run(60_119)
  const gaps = []
  const topic = sim.cluster(NAMES[0]).topic('rows')
  topic.on('gap', (gap) => gaps.push(gap)).subscribe(() => {})
  await sim.run(5003)
  expect(sim.cluster(NAMES[1]).history()).toMatchObject([{ name: NAMES[0] }])
  expect(gaps).toEqual([])
})
