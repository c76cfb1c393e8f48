/** A property module in strict TypeScript. prices-test.ts runs it. */
// #region property
import assert from 'node:assert/strict'
import type { PropertyOptions, SearchFaults } from 'rollcall/sim'
import { type Metadata, type Order, type Prices, startPrices } from './prices.ts'

const TWO_TEAS: Order = { item: 'tea', count: 2 }

const property: PropertyOptions<Prices, Metadata, SearchFaults, Order> = {
  members: 3,
  faults: 'harsh',
  options: () => ({ metadata: { role: 'prices' } }),
  service: ({ cluster }) => startPrices(cluster),
  calls: [TWO_TEAS, { item: 'coffee', count: 2 }],
  call: (prices, order) => prices.priceOf(order),
  finally: {
    'no price is wrong': (_sim, calls) => calls.every(({ error, answer }) => error !== undefined || answer === 500),
    'every host answers again': async (sim) => {
      for (const host of sim.running) assert.equal(await sim.call(host, (prices) => prices.priceOf(TWO_TEAS)), 500)
    },
  },
}
export default property
// #endregion
