import { syncBuiltinESMExports } from 'node:module'
import timers from 'node:timers'
import { expect, it, onTestFinished } from 'vitest'
import { Simulation } from '../../../sim/index.ts'

it('A plain simulation runs although fake timers have replaced setImmediate in node:timers', async () => {
  const { setImmediate } = timers
  onTestFinished(() => {
    timers.setImmediate = setImmediate
    syncBuiltinESMExports()
  })
  timers.setImmediate = () => {
    throw new Error('the simulator has used the fake')
  }
  await using sim = new Simulation({ seed: 1, members: 2 })
  await sim.runUntil(() => sim.converged())
  expect(sim.cluster('m0').members()).toHaveLength(2)
})
