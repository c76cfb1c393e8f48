// A stock counter in a database whose statements take 4 ms.
// Bug: it is read, changed and written back, instead of being changed in one statement.
import assert from 'node:assert/strict'
import { setTimeout as sleep } from 'node:timers/promises'

export function options(buggy) {
  let stock, deliveries
  return {
    onSimulation: () => void (stock = deliveries = 0),
    service: () => ({
      async deliver() {
        const before = stock
        await sleep(4)
        stock = (buggy ? before : stock) + 1
        return ++deliveries
      },
    }),
    calls: ['deliver'],
    call: (service) => service.deliver(),
    finally: { 'every delivery is counted': () => assert.equal(stock, deliveries) },
  }
}

export const proof = {
  seed: 1,
  members: 3,
  steps: [
    { atMs: 3000, do: 'call', host: 'm0', with: 'deliver' },
    { atMs: 3002, do: 'call', host: 'm1', with: 'deliver' },
  ],
}
