/** A cache whose entries are spread over all members: `node dist/examples/shards.js`. Three members are in one process here. */
import { Cluster, ownersOf } from 'rollcall'

const first = new Cluster({ name: 'cache-1', host: '127.0.0.1', port: 0 })
const others = ['cache-2', 'cache-3'].map((name) => new Cluster({ name, host: '127.0.0.1', port: 0, seeds: () => [first.self.address] }))
const members = [first, ...others].map((cluster) => {
  const kept = new Map()
  const get = cluster.method<string, number>('get', { read: String })
  // In each service: every read goes to the key's owner, which may be this member. The owner looks the value up once.
  // Nothing invalidates an entry, so this suits values that never change.
  const read = async (key = '') => {
    const [owner = cluster.self] = ownersOf(cluster.members(), key)
    return get.call(owner.name, key).catch(() => lookUp(key, cluster.self.name))
  }
  get.handle(async (key) => {
    if (!kept.has(key)) {
      const loading = lookUp(key, cluster.self.name)
      kept.set(key, loading) // the promise, so that concurrent reads share one lookup
      loading.catch(() => kept.delete(key))
    }
    return kept.get(key)
  })
  return { cluster, read }
})

const lookUp = async (key = '', who = '') => {
  console.log(`  ${who} looks up ${key}`) // in a database, for example
  return key.length
}

for (const { cluster } of members) await cluster.start()
for (const { cluster } of members) await cluster.waitFor(3)
for (const key of ['user:1', 'user:2', 'user:1', 'user:2']) {
  for (const { cluster, read } of members) console.log(cluster.self.name, 'reads', key, await read(key))
}
for (const { cluster } of members) await cluster.leave()
