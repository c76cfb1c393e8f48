/** A property test over partitions. Run it with `node dist/examples/partition-property.js`. */
import { test } from 'node:test'
import { checkProperty } from 'rollcall/sim'

test('the cluster survives partitions', { timeout: 120_000 }, async ({ signal }) => {
  const coverage = await checkProperty({
    signal,
    members: 5,
    faults: ['partition'],
    sometimes: { 'm0 removes a peer': (sim) => sim.cluster('m0').departed().length > 0 },
    finally: { 'm0 lists everyone again': (sim) => sim.cluster('m0').members().length === 5 },
  })
  console.log(String(coverage))
})
