import { expect, it } from 'vitest'
import { Simulation } from '../../../sim/index.ts'

it.each([
  ['a member', (sim) => sim.cluster('m0').member('m1')],
  ['a name', (_sim, joins) => joins.find((name) => name === 'm1')],
  ['a count', (_sim, joins) => joins.length],
])('runUntil() waits for %s', async (_, test) => {
  await using sim = new Simulation({ seed: 1, members: 2 })
  const joins = []
  sim.cluster('m0').on('join', ({ name }) => joins.push(name))
  await sim.runUntil(() => test(sim, joins))
  expect([joins, sim.now < 1000]).toEqual([['m1'], true])
})

it.each([
  ['a promise', () => Promise.resolve(false)],
  // oxlint-disable-next-line unicorn/no-thenable -- the mistake under test
  ['a thenable', () => ({ then() {} })],
  ['a method that was not called', (sim) => sim.converged],
  ['the array of filter()', (sim) => sim.running.filter(() => false)],
])('runUntil() refuses %s', async (_, test) => {
  await using sim = new Simulation({ seed: 1, members: 1 })
  await expect(sim.runUntil(() => test(sim))).rejects.toMatchObject({ code: 'SIMULATION_OPTIONS' })
})

it('runUntil() notices an unawaited promise behind a truthy result', async () => {
  await using sim = new Simulation({ seed: 1, members: 1, service: () => ({ isUp: () => Promise.resolve(false) }) })
  await sim.run(1)
  await expect(sim.runUntil(() => sim.hosts.find((host) => sim.service(host).isUp()))).rejects.toThrow(
    'did not await a promise',
  )
})
