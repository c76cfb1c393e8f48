/** Searches the property of prices.sim.ts on several cores. It runs from the sources. */
// #region test
import { test } from 'node:test'
import { checkProperty } from 'rollcall/sim'

test('prices survive harsh faults', { timeout: 900_000 }, async ({ signal }) => {
  const result = await checkProperty(new URL('./prices.sim.ts', import.meta.url), { signal })
  console.log(String(result))
})
// #endregion
