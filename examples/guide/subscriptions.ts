/** A cache that follows a topic, and a slow handler that paces its publisher. The cluster is simulated here. */
import { Simulation } from 'rollcall/sim'

const sim = new Simulation({ seed: 1, members: 3 })
await sim.runUntil(() => sim.converged())
const cluster = sim.cluster('m0')
const database = { get: async (_key: string) => 'Ada', set: async (_key: string, _value: string) => {} }
const save = async (order: unknown) => console.log('saved', order)
const { signal } = new AbortController()

// #region gaps
const cache = new Map()
const changes = cluster.topic('changes', { read: String }) // keys are text here, so that 7 and '7' are one entry
changes.subscribe((key) => cache.delete(key))
changes.on('gap', () => cache.clear()) // an invalidation may be missing, so any entry may be stale
setInterval(() => cache.clear(), 60_000).unref() // the TTL

function read(key = '') {
  const id = String(key)
  if (!cache.has(id)) {
    const loading = database.get(key)
    cache.set(id, loading) // the promise, so that an invalidation also covers a load in progress
    loading.catch(() => cache.delete(id))
  }
  return cache.get(id)
}

async function write(key = '', value = '') {
  try {
    await database.set(key, value)
  } finally {
    // A write that rejects may have been committed.
    cache.delete(String(key)) // a publisher does not get its own messages
    await changes.publish(String(key))
  }
}
// #endregion

// #region concurrency
cluster.topic('orders').subscribe((order) => save(order), {
  concurrency: 8, // at most 8 pending calls; further messages wait in order
  local: true, // this member's own messages too
  signal, // ends the subscription
})
// #endregion

await sim.settle(write('user:7', 'Ada'))
await read('user:7')
await sim.settle(sim.cluster('m1').topic('orders').publish('order-1'))
await sim.run(1000)
sim.crash('m1')
await sim.run(10_000)
console.log(cache.size, 'entries after a crash of a peer')
