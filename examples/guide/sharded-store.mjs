/** A map in memory, sharded over the members whose metadata has `role: 'store'`. src/docs/sharding.md states its guarantee. */
// #region store
import { setTimeout as sleep } from 'node:timers/promises'
import { ownersOf } from 'rollcall'

const isStore = ({ metadata }) => metadata?.role === 'store' && !metadata.draining
const isOlder = (one, other) => (one.writer === other.writer ? one.count < other.count : one.atMs < other.atMs)

export function shardedStore(cluster) {
  const entries = new Map()
  let putCount = 0
  let hasStrays = false // whether some keys here may belong to another member
  let stopAtMs = Infinity // the deadline of handOver()

  const ownerOf = (key) => (ownersOf(cluster.members().filter(isStore), key)[0] ?? cluster.self).name
  const askOwner = (type, key, entry) => cluster.ask(ownerOf(key), { type, key, entry }, { local: true })

  cluster.on('join', (member) => (hasStrays ||= isStore(member)))
  cluster.on('update', (member, previous) => (hasStrays ||= isStore(member) && !isStore(previous)))
  cluster.on('message', ({ data, reply }) => {
    const { type, key, entry } = Object(data)
    if (type === 'store-get') return reply({ value: entries.get(key)?.value })
    if (type !== 'store-put') return
    if (stopAtMs < Infinity) return reply('stopping')
    const isLate = entries.has(key) && isOlder(entry, entries.get(key))
    entries.set(key, { ...(isLate ? entries.get(key) : entry) }) // a new object, which move() notices
    hasStrays ||= ownerOf(key) !== cluster.self.name // the sender's list may differ
    reply(isLate ? 'late' : 'stored')
  })

  async function move(pending) {
    for (const [key, entry] of pending) {
      if (ownerOf(key) === cluster.self.name || performance.now() > stopAtMs) continue
      const result = await askOwner('store-put', key, entry).catch(() => 'failed')
      if (result === 'failed' || result === 'stopping') hasStrays = true
      else if (entries.get(key) === entry) entries.delete(key) // unless a put came meanwhile
    }
  }

  function moveStrays() {
    hasStrays = false
    const pending = entries.entries() // 100 loops share it, so at most 100 requests are open
    return Promise.all(Array.from({ length: 100 }, () => move(pending)))
  }

  void (async () => {
    while (cluster.state !== 'closed' && stopAtMs === Infinity) {
      if (hasStrays) await moveStrays()
      await sleep(1000, undefined, { ref: false })
    }
  })()

  return {
    get: async (key) => (await askOwner('store-get', key)).value,
    async put(key, value) {
      const entry = { value, atMs: Date.now(), writer: cluster.self.instance, count: ++putCount }
      for (let tries = 0; tries < 10; tries++) {
        const result = await askOwner('store-put', key, entry)
        if (result !== 'stopping') return result === 'stored'
        await sleep(100) // until this member's list shows that the owner is draining
      }
      throw new Error(`the owner of ${key} is stopping; try again`)
    },
    async handOver() {
      stopAtMs = performance.now() + 20_000
      await cluster.setMetadata({ ...cluster.self.metadata, draining: true })
      while (entries.size > 0 && performance.now() < stopAtMs) await moveStrays().then(() => sleep(100))
      return entries.size
    },
  }
}
// #endregion
