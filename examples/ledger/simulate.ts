/**
 * Finds a scenario in which a confirmed deposit is lost, and prints it shrunk. The fixed version then passes.
 * Run it with `node dist/examples/ledger/simulate.js [runs]`.
 */
import 'rollcall/sim/node' // before the service
import { checkProperty, describeScenario, PropertyError } from 'rollcall/sim'
import { checked, WORLDS } from './check.ts'
import { openFile, openFileAndSyncFolder } from './ledger.ts'

for (const openLog of [openFile, openFileAndSyncFolder]) {
  try {
    const { runs } = await checkProperty({ ...WORLDS, ...checked(openLog), runs: Number(process.argv[2] ?? 100) })
    console.log(`${openLog.name} passes ${runs} runs`)
  } catch (error) {
    if (!(error instanceof PropertyError) || error.counterexample === undefined) throw error
    console.log(`${openLog.name} fails:\n${describeScenario(error.counterexample.scenario)}`)
  }
}
