/** A scripted partition, and a search for the faults that break the service. */
// #region test
import 'rollcall/sim/node'
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { checkProperty, Simulation } from 'rollcall/sim'
import { ANSWER, getTea, program } from './shop.sim.ts'

test('requests get around a partition', async () => {
  const sim = new Simulation({ seed: 1, members: 5, program })
  await sim.run(5000)
  sim.partition(['m1', 'm3']) // one worker of each role
  for (let count = 0; count < 20; count++) {
    assert.equal(await sim.call('m0', getTea), ANSWER)
    await sim.run(1000)
  }
})

test('it survives harsh faults', { timeout: 1_800_000 }, async ({ signal }) => {
  const result = await checkProperty(new URL('shop.sim.ts', import.meta.url), { signal })
  console.log(String(result))
})
// #endregion
