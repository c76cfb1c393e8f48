/**
 * Finds a scenario in which a customer buys something twice, and prints it shrunk. The fixed version then passes.
 * Run it with `node dist/examples/orders/simulate.js [runs]`.
 */
import 'rollcall/sim/node' // before the service
import { checkProperty, describeScenario, PropertyError } from 'rollcall/sim'
import { checked, WORLDS } from './check.ts'
import { keepEach, keepOnce } from './shop.ts'

for (const keep of [keepEach, keepOnce]) {
  try {
    const { runs } = await checkProperty({ ...WORLDS, ...checked(keep), runs: Number(process.argv[2] ?? 50) })
    console.log(`${keep.name} passes ${runs} runs`)
  } catch (error) {
    if (!(error instanceof PropertyError) || error.counterexample === undefined) throw error
    console.log(`${keep.name} fails:\n${describeScenario(error.counterexample.scenario)}`)
  }
}
