/** A property test over partitions. Run it with `node dist/examples/partition-property.js`. */
// #region property
import { checkProperty } from 'rollcall/sim'

const coverage = await checkProperty({
  members: 5,
  faults: ['partition'],
  sometimes: { 'm0 removes a peer': (sim) => sim.cluster('m0').departed().length > 0 },
  finally: { 'm0 lists everyone again': (sim) => sim.cluster('m0').members().length === 5 },
})
console.log(String(coverage))
// #endregion
