/** The property test of the tutorial. Run it with `node examples/guide/counter-property.mjs`. */
// #region property
import 'rollcall/sim/node'
import { checkProperty } from 'rollcall/sim'

const entry = new URL('./counter.mjs', import.meta.url)
const holders = (sim) => [...sim.services.values()].filter(({ lease }) => lease.token !== undefined)
const { runs } = await checkProperty({
  members: 3,
  faults: ['partition'],
  runs: 5,
  program: (name) => ({ entry, env: { NAME: name, SEEDS: 'm0,m1' } }),
  invariants: { 'at most one holds the lease': (sim) => holders(sim).length <= 1 },
  finally: { 'one holds it again': (sim) => holders(sim).length === 1 },
})
console.log('passed', runs, 'runs')
// #endregion
