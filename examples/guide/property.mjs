/** A lease never has two holders, and does fail over. */
// #region property
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { checkProperty } from 'rollcall/sim'

test('the lease has one holder', { timeout: 300_000 }, async ({ signal }) => {
  const voters = ['m0', 'm1', 'm2']
  const everHeld = new Set()
  const coverage = await checkProperty({
    signal,
    members: 3,
    faults: 'thorough',
    service: ({ cluster }) => ({ lease: cluster.lease('ledger', { voters, leaseMs: 2000 }) }),
    onSimulation: () => everHeld.clear(), // before each run
    invariants: {
      'one holder': (sim) => {
        const holders = [...sim.services].filter(([, { lease }]) => lease.token !== undefined)
        for (const [name] of holders) everHeld.add(name)
        assert.ok(holders.length <= 1, `${holders.length} holders`)
      },
    },
    sometimes: { failover: () => everHeld.size > 1 },
  })
  console.log(coverage.runs, 'runs passed')
})
// #endregion
