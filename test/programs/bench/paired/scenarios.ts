/** The pace of a property test with default options: `checkProperty` in this build, and the fast-check recipe that it replaces in 0.2. */
import fc from 'fast-check'
import { load, type Version } from '../../../compatibility/builds.ts'

export async function measureScenarios(version: Version, runs: number) {
  const { checkProperty, play } = load(version, 'rollcall/sim')
  const { scenario } = load(version, 'rollcall/sim/arbitraries')
  const began = performance.now()
  if (checkProperty !== undefined) await checkProperty({ runs })
  else
    await fc.assert(
      fc.asyncProperty(scenario(), async (generated) => (await play(generated)).outcome.ok),
      { seed: 42, numRuns: runs },
    )
  return { 'scenarios a second': (1000 * runs) / (performance.now() - began) }
}
