// A shared cache in front of a database. A miss takes 30 ms to render, and a write deletes the cached entry.
// Bug: a miss stores its result although a write came in between, so the old price stays.
import assert from 'node:assert/strict'
import { setTimeout as sleep } from 'node:timers/promises'

export function options(buggy) {
  let price, cached, hasStaleHit
  return {
    onSimulation: () => void ([price, cached, hasStaleHit] = [1, undefined, false]),
    service: () => ({
      async read() {
        if (cached !== undefined) {
          hasStaleHit ||= cached !== price
          return cached
        }
        const read = price
        await sleep(30)
        if (buggy || read === price) cached = read
        return read
      },
      async raise() {
        await sleep(45)
        cached = undefined
        return ++price
      },
    }),
    calls: ['read', 'raise'],
    call: (service, method) => service[method](),
    finally: { 'the cache is never stale': () => assert.ok(!hasStaleHit && (cached ?? price) === price) },
  }
}

export const proof = {
  seed: 1,
  members: 3,
  steps: [
    { atMs: 3000, do: 'call', host: 'm0', with: 'raise' },
    { atMs: 3030, do: 'call', host: 'm1', with: 'read' },
  ],
}
