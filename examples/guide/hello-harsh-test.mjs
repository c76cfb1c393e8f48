/** Searches the property of hello.sim.mjs on all cores. */
import { test } from 'node:test'
import { checkProperty } from 'rollcall/sim'

// #region test
test('hello survives harsh faults', { timeout: 900_000 }, async ({ signal }) => {
  const result = await checkProperty(new URL('./hello.sim.mjs', import.meta.url), { signal })
  console.log(String(result))
})
// #endregion
