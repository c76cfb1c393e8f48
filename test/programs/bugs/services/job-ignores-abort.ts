// The holder of a lease exports rows in batches of six, one row every 500 ms.
// Bug: it looks at its term only between batches, so it goes on writing after the next holder has begun.
import assert from 'node:assert/strict'
import { setTimeout as sleep } from 'node:timers/promises'

export function options(buggy) {
  let rows = [] // the export file, which cannot fence
  let terms = 0 // for the test alone: without a store, tokens can fall after voters restart
  return {
    onSimulation: () => {
      rows = []
      terms = 0
    },
    service: ({ name, cluster }) => {
      const lease = cluster.lease('export', { voters: ['m0', 'm1', 'm2'] })
      lease.on('gain', async ({ token, signal }) => {
        const term = ++terms
        while (!signal.aborted) {
          for (let row = 0; row < 6; row++) {
            if (!buggy && (signal.aborted || lease.token !== token)) return
            rows.push({ name, term })
            await sleep(500)
          }
          await sleep(5000) // until the next batch
          if (lease.token !== token) return
        }
      })
      return {}
    },
    invariants: {
      'terms do not interleave': () => {
        const [before, last] = [rows.at(-2), rows.at(-1)]
        if (before) assert.ok(last.term >= before.term, `${last.name} wrote after its successor ${before.name}`)
      },
    },
  }
}

export const proof = {
  seed: 1,
  members: 3,
  steps: [0, 1, 2].flatMap((i) =>
    [0, 1, 2].map((j) => ({ atMs: 6000 + (3 * i + j) * 13700, do: 'pause', host: `m${j}`, forMs: 9000 })),
  ),
}
