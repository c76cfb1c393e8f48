import 'rollcall/sim/node'
import assert from 'node:assert/strict'
import { checkProperty } from 'rollcall/sim'

const hashes = []
let wrongPrices = 0

const coverage = await checkProperty({
  faults: 'harsh',
  program: (NAME) => ({ entry: 'prices.mjs', env: { NAME } }),
  calls: ['apple', 'pear', 'unknown'],
  async call({ priceOf }, item) {
    if ((await priceOf(item)) !== (item === 'unknown' ? undefined : `price of ${item}`)) wrongPrices++
  },
  invariants: { 'each call gets the price of its item': () => wrongPrices === 0 },
  finally: {
    async 'every host gets prices again'(sim) {
      for (const host of sim.services.size > 1 ? sim.services.keys() : []) {
        assert.equal(await sim.call(host, ({ priceOf }) => priceOf('plum')), 'price of plum')
      }
      hashes.push(sim.traceHash)
    },
  },
})
assert.ok(hashes.length >= coverage.runs && coverage.runsWithBrokenConnection > 0)
assert.ok(coverage.calls.succeeded > coverage.calls.made / 2)
console.log(JSON.stringify({ hashes, coverage: String(coverage) }))
