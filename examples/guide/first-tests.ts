/** Two tests for Vitest: one with real members on loopback, and one in a simulation. */
// #region tests
import { expect, test } from 'vitest'
import { Cluster } from 'rollcall'
import { Simulation } from 'rollcall/sim'

test('a peer joins and leaves', async () => {
  const local = { host: '127.0.0.1', port: 0 } // any free port
  await using api = new Cluster({ ...local, name: 'api' })
  await api.start()
  await using worker = new Cluster({ ...local, name: 'worker', seeds: [api.self.address] })
  await worker.start()
  await api.waitFor('worker') // api lists it a moment after worker.start() has resolved

  await worker.leave()
  await api.waitFor((members) => members.length === 1)
  expect(api.peers()).toEqual([])
})

test('a partition removes the other side', async () => {
  await using sim = new Simulation({ seed: 1, members: 3 })
  await sim.runUntil(() => sim.converged()) // until each member lists all the others
  const left = new Set()
  sim.cluster('m0').on('leave', ({ name }) => left.add(name))

  sim.partition(['m2'])
  await sim.runUntil(() => sim.converged({ perSide: true })) // until each side lists only itself
  expect(left).toEqual(new Set(['m2']))

  sim.heal()
  await sim.settle(sim.cluster('m0').waitFor('m2')) // without settle(), no time would pass
})
// #endregion
