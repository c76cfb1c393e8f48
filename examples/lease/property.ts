/** The fixed service never has two owners, and does fail over. Run it with `node dist/examples/lease/property.js`. */
import 'rollcall/sim/node' // before the service
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { checkProperty } from 'rollcall/sim'
import { ownershipByLease } from './service.ts'

test('the service has one owner', { timeout: 300_000 }, async ({ signal }) => {
  const everOwned = new Set<string>()
  const coverage = await checkProperty({
    signal,
    faults: 'thorough',
    service: ({ cluster }) => ownershipByLease(cluster, ['m0', 'm1', 'm2']),
    onSimulation: () => everOwned.clear(), // before each run
    invariants: {
      'one owner': (sim) => {
        const owners = [...sim.services].filter(([, service]) => service.owns())
        for (const [name] of owners) everOwned.add(name)
        assert.ok(owners.length <= 1, `${owners.length} owners`)
      },
    },
    sometimes: { failover: () => everOwned.size > 1 },
  })
  console.log(String(coverage))
})
