/**
 * Finds a scenario in which there are two owners at a time, and prints it shrunk. The fixed version then passes.
 * Run it with `node dist/examples/lease/simulate.js`.
 */
import 'rollcall/sim/node' // before the service
import { checkProperty, describeScenario, PropertyError } from 'rollcall/sim'
import { checked, SEEDS, WORLDS } from './check.ts'
import { ownershipByLease, ownershipByList } from './service.ts'

for (const ownership of [ownershipByList, ownershipByLease]) {
  try {
    const { runs } = await checkProperty({ ...WORLDS, ...checked(ownership), runs: SEEDS })
    console.log(`${ownership.name} passes ${runs} runs`)
  } catch (error) {
    if (!(error instanceof PropertyError) || error.counterexample === undefined) throw error
    console.log(`${ownership.name} fails:\n${describeScenario(error.counterexample.scenario)}`)
  }
}
