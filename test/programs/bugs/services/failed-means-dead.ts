// A payout takes six seconds, and its row names the member that works on it. Peers take over the rows of a member that has failed.
// Bug: the first worker does not check that the row is still its own, although a failed member may still be running.
import assert from 'node:assert/strict'
import { setTimeout as sleep } from 'node:timers/promises'

export function options(buggy) {
  let rows = [] // the database
  return {
    onSimulation: () => void (rows = []),
    service: ({ cluster }) => {
      async function work(row) {
        const claim = (row.claim = { instance: cluster.self.instance })
        await sleep(6000)
        if (buggy || row.claim === claim) row.payments++
      }
      cluster.on('leave', ({ instance }) => {
        for (const row of rows) if (row.payments === 0 && row.claim.instance === instance) void work(row)
      })
      return {
        payOut() {
          const row = { payments: 0 }
          void work(row)
          return rows.push(row)
        },
      }
    },
    calls: ['payout'],
    call: (service) => service.payOut(),
    finally: { 'nobody is paid twice': () => assert.ok(rows.every(({ payments }) => payments <= 1)) },
  }
}

export const proof = {
  seed: 1,
  members: 3,
  steps: [
    { atMs: 3000, do: 'call', host: 'm0', with: 'payout' },
    { atMs: 3100, do: 'pause', host: 'm0', forMs: 9000 },
  ],
}
