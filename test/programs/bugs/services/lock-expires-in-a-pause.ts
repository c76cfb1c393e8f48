// Invoices are numbered under a database lock that expires after two seconds. Preparing one takes 40 ms.
// Bug: the write does not check that the lock is still held, so a paused holder uses a number a second time.
import assert from 'node:assert/strict'
import { setTimeout as sleep } from 'node:timers/promises'

export function options(buggy) {
  let database
  return {
    onSimulation: (sim) => void (database = { now: () => sim.now, lock: undefined, invoices: [] }),
    service: () => ({
      async invoice() {
        if (database.lock?.until > database.now()) throw new Error('locked')
        const lock = (database.lock = { until: database.now() + 2000 })
        const number = database.invoices.length + 1
        await sleep(40)
        const isHeld = database.lock === lock
        if (!buggy && !isHeld) throw new Error('the lock has expired')
        database.invoices.push(number)
        if (isHeld) database.lock = undefined
        return number
      },
    }),
    calls: ['invoice'],
    call: (service) => service.invoice(),
    finally: {
      'no number is used twice': () => assert.deepEqual(database.invoices, [...new Set(database.invoices)]),
    },
  }
}

export const proof = {
  seed: 1,
  members: 3,
  steps: [
    { atMs: 3000, do: 'call', host: 'm0', with: 'invoice' },
    { atMs: 3020, do: 'pause', host: 'm0', forMs: 4000 },
    { atMs: 6000, do: 'call', host: 'm1', with: 'invoice' },
  ],
}
