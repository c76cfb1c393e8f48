/** Deploys sharded-store.mjs. Run it with `node --test examples/guide/sharded-store-test.mjs`, and with `BUG=1` to see it fail. */
// #region hand-over
import 'rollcall/sim/node' // before the service
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { ownersOf } from 'rollcall'
import { checkProperty } from 'rollcall/sim'
import { shardedStore } from './sharded-store.mjs'

const hasBug = process.env.BUG === '1'
const stores = new Map()

function service({ name, cluster }) {
  stores.set(name, shardedStore(cluster))
  return stores.get(name)
}

async function handOver(name) {
  if (!hasBug) await stores.get(name).handOver()
}

test('a deployment loses no key', { timeout: 120_000 }, async ({ signal }) => {
  await checkProperty({
    signal,
    faults: ['deploy'],
    rollout: { graceMs: 30_000 },
    options: (name) => ({ metadata: { role: 'store' }, leaveOn: ['SIGTERM'], onShutdown: () => handOver(name) }),
    service,
    calls: Array.from({ length: 1000 }, (_, index) => `key-${index}`),
    call: (store, key) => store.put(key, 'saved'),
    finally: {
      'every acknowledged key is stored': async (sim, calls) => {
        for (const { with: key } of calls.filter(({ error }) => !error)) {
          const value = await sim.call(sim.running[0], (store) => store.get(key))
          assert.equal(value, 'saved', `${JSON.stringify(key)} is lost`)
        }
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
    invariants: {
      'one owner on each side': (sim) => {
        if (!sim.converged({ perSide: true })) return
        const ownerAt = (name) => ownersOf(sim.cluster(name).members(), 'key-1')[0].name
        for (const host of sim.running) {
          for (const { name } of sim.cluster(host).peers()) assert.equal(ownerAt(name), ownerAt(host))
        }
      },
    },
    sometimes: { 'the sides have converged apart': (sim) => sim.converged({ perSide: true }) && !sim.converged() },
  })
})
// #endregion
