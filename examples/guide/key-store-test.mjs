/** Deploys key-store.mjs. Run it with `node --test examples/guide/key-store-test.mjs`, and with `BUG=1` to see it fail. */
// #region hand-over
import 'rollcall/sim/node' // before the service
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { checkProperty } from 'rollcall/sim'
import { keyStore } from './key-store.mjs'

const acceptsWhileStopping = process.env.BUG === '1'

test('a deployment loses no key', { timeout: 120_000 }, async ({ signal }) => {
  await checkProperty({
    signal,
    faults: ['deploy'],
    rollout: { graceMs: 30_000 },
    service: ({ cluster }) => keyStore(cluster, { acceptsWhileStopping }),
    calls: Array.from({ length: 1000 }, (_, index) => `key-${index}`),
    call: (store, key) => store.add(key),
    finally: {
      'every acknowledged key is stored': (sim, calls) => {
        const stored = new Set([...sim.services.values()].flatMap(({ keys }) => [...keys]))
        for (const { answer: key, error } of calls) assert.ok(error || stored.has(key), `${String(key)} is lost`)
      },
    },
  })
})
// #endregion

// #region owners
test('members that list each other agree on the owner', { timeout: 120_000 }, async ({ signal }) => {
  await checkProperty({
    signal,
    faults: ['deploy', 'partition'],
    service: ({ cluster }) => keyStore(cluster),
    invariants: {
      'one owner on each side': (sim) => {
        if (!sim.converged({ perSide: true })) return
        const ownerAt = (name) => sim.service(name).ownerOf('key-1')
        for (const host of sim.running) {
          for (const { name } of sim.cluster(host).peers()) assert.equal(ownerAt(name), ownerAt(host))
        }
      },
    },
    sometimes: { 'the sides have converged apart': (sim) => sim.converged({ perSide: true }) && !sim.converged() },
  })
})
// #endregion
