/** A lease that works, but with fewer voters than its options name. */
import { expect, it } from 'vitest'
import { Simulation } from '../../../sim/index.ts'
import { LeaseWorld } from './world.ts'

it.each([
  ['has another name', ['a', 'b', 'C'], 'is not a member'],
  ['has not called lease()', ['a', 'b', 'c'], 'has not called lease'],
])('The holder warns once, after three minutes, of a voter that %s', async (_, members, obstacle) => {
  await using sim = new Simulation({ seed: 1, members, warm: true })
  const warnings = []
  sim.on('warning', (host, { message }) => void warnings.push({ host, message }))
  await sim.run(1)
  const [lease] = members.map((name) => sim.cluster(name).lease(name === 'c' ? 'own' : 'job', optionsOf(name)))
  await sim.run(179_000)
  expect(warnings).toEqual([])
  await sim.run(200_000)
  expect(warnings).toEqual([{ host: lease.holder, message: expect.stringContaining(`its voter "c" ${obstacle}`) }])
})

it('A voter that starts late, or that is down for long, causes no warning', async () => {
  await using world = new LeaseWorld({ voters: ['a', 'b', 'c', 'd', 'e'], members: ['a', 'b', 'c', 'd'] })
  await world.sim.run(60_000)
  world.sim.add('e')
  await world.sim.run(30_000)
  world.sim.leave('d')
  world.sim.crash('e')
  await world.sim.run(200_000)
  expect([world.holders.length, world.warnings]).toEqual([1, []])
})

function optionsOf(name) {
  return { voters: name === 'c' ? ['c'] : ['a', 'b', 'c'] }
}
