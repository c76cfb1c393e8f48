// Each member makes order IDs without coordination.
// Bug: an ID is the member's name, the second and a counter, so a quick restart repeats one.
import assert from 'node:assert/strict'

export function options(buggy) {
  return {
    service: ({ name, cluster }) => {
      let second, count
      return {
        nextId() {
          const now = Math.floor(Date.now() / 1000)
          count = now === second || (!buggy && second !== undefined) ? count + 1 : 0
          second = now
          return `${buggy ? name : cluster.self.instance}-${now}-${count}`
        },
      }
    },
    calls: ['order'],
    call: (service) => service.nextId(),
    finally: {
      'no ID is used twice': (_sim, calls) => {
        const ids = calls.flatMap(({ answer }) => answer ?? [])
        assert.deepEqual(ids, [...new Set(ids)])
      },
    },
  }
}

export const proof = {
  seed: 1,
  members: 3,
  steps: [
    { atMs: 3100, do: 'call', host: 'm0', with: 'order' },
    { atMs: 3200, do: 'restart', host: 'm0' },
    { atMs: 3700, do: 'call', host: 'm0', with: 'order' },
  ],
}
