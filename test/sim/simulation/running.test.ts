import { expect, it } from 'vitest'
import { Simulation } from '../../../sim/index.ts'

const REFUSAL = expect.objectContaining({ code: 'SIMULATION_STATE', message: expect.stringContaining('use sim.hosts') })

it('sim.running throws before the first run, also after a command', async () => {
  await using sim = new Simulation({ seed: 1, members: 2 })
  expect(() => sim.running).toThrow(REFUSAL)
  sim.add('m2')
  expect(() => sim.running).toThrow(REFUSAL)
  await sim.run(0)
  expect(sim.running).toEqual(['m0', 'm1', 'm2'])
})

it('sim.running is empty once all processes have ended', async () => {
  await using sim = new Simulation({ seed: 1, members: 1 })
  await sim.run(0)
  sim.crash('m0')
  expect(sim.running).toEqual([])
})

it('The first run may read sim.running in its condition and in seeds', async () => {
  await using sim = new Simulation({ seed: 1, members: 3, options: () => ({ seeds: () => sim.running }) })
  await sim.runUntil(() => sim.running.length === 3)
  await sim.runUntil(() => sim.converged())
  expect(sim.cluster('m0').size).toBe(3)
})

it('The callbacks of a command may read sim.running before the first run', async () => {
  const seen = []
  const options = (name) => (name === 'm1' && seen.push(sim.running), {})
  await using sim = new Simulation({ seed: 1, members: 1, options })
  sim.add('m1')
  sim.on('trace', () => void seen.push(sim.running))
  sim.stranger()
  expect(seen).toEqual([[], []])
})
