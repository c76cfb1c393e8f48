/**
 * Cache invalidation over a topic: `node dist/examples/flush.js`. Two members are in one process here.
 * guide/subscriptions.ts shows how to fill such a cache safely.
 */
import { Cluster } from 'rollcall'

async function startServer(name: string, seeds: string[]) {
  const cluster = new Cluster({ name, host: '127.0.0.1', port: 0, seeds })
  const cache = new Map([['user:7', 'Ada']])
  const changes = cluster.topic('changes', { read: String })
  changes.subscribe((key, from) => {
    cache.delete(key)
    console.log(`${name} got the flush from ${from.name}, and keeps ${cache.size} entries`)
  })
  // An invalidation may be missing, so any entry may be stale.
  changes.on('gap', () => cache.clear())
  await cluster.start()

  async function invalidate(key: string): Promise<void> {
    // A publisher does not receive its own messages.
    cache.delete(key)
    await changes.publish(key)
  }
  return { cluster, invalidate }
}

const second = await startServer('api-2', [])
const first = await startServer('api-1', [second.cluster.self.address])
await first.invalidate('user:7')
// leave() first delivers what is queued.
for (const { cluster } of [first, second]) await cluster.leave()
