import { expect, it } from 'vitest'
import { Simulation } from '../../../sim/index.ts'

const lastEvents = (sim) => sim.failure('SIMULATION_CHECK', 'failed').message

it('says what each update changed', async () => {
  await using sim = new Simulation({ seed: 1, members: 3, options: () => ({ metadata: { zone: 'a', state: 'new' } }) })
  await sim.runUntil(() => sim.converged())
  for (const state of ['active', 'leaving']) {
    await sim.settle(sim.cluster('m1').setMetadata({ zone: 'a', state }))
    await sim.runUntil(() => sim.converged())
  }
  expect(lastEvents(sim).match(/update m1 .*\(also/g)).toEqual([
    'update m1 (state: "new" → "active") (also',
    'update m1 (state: "active" → "leaving") (also',
  ])
})

it('shows an update of metadata that is no JSON', async () => {
  await using sim = new Simulation({ seed: 1, members: 2, options: () => ({ metadata: 1, readMetadata: BigInt }) })
  await sim.runUntil(() => sim.converged())
  await sim.settle(sim.cluster('m1').setMetadata(2))
  expect(lastEvents(sim)).toContain('update m1 (metadata)')
})

it.each([[[]], [[['m0', 'm1'], ['m2']]]])('keeps the first message across the heal of %j', async (groups) => {
  const service = ({ cluster }) => void cluster.on('message', ({ reply }) => reply('ok'))
  await using sim = new Simulation({ seed: 1, members: 3, warm: true, service })
  async function chatter(count) {
    for (let sent = 0; sent < count; sent++) await sim.settle(sim.cluster('m0').ask('m1', 'routine'))
  }
  await sim.run(1000)
  sim.partition(['m2'])
  await sim.runUntil(() => sim.converged({ perSide: true }))
  sim.heal(...groups)
  await chatter(10)
  await sim.runUntil(() => sim.converged())
  await sim.settle(sim.cluster('m2').ask('m0', 'stale state'))
  // These open no link, so they displace nothing.
  for (let count = 0; count < 3; count++) sim.heal(...groups)
  await chatter(50)
  expect(lastEvents(sim)).toContain('m0: message of m2 (ask)')
})
