/** A set of keys in memory, sharded over the members. A member that stops hands its keys over. */
// #region store
import { setTimeout as sleep } from 'node:timers/promises'
import { ownersOf } from 'rollcall'

export function keyStore(cluster, { acceptsWhileStopping = false } = {}) {
  const keys = new Set()
  let stopping = false

  cluster.on('message', ({ data: key, reply }) => {
    const accepts = !stopping || acceptsWhileStopping // the bug
    if (accepts) keys.add(key)
    reply(accepts)
  })

  /** Offers the key to its owner, and then to the next in line. */
  async function offer(key, members) {
    for (const { name } of ownersOf(members, key, { count: Math.max(1, members.length) })) {
      if (await cluster.ask(name, key, { local: true }).catch(() => false)) return true
    }
    return false
  }

  /** The deadline ends it if all members stop. */
  async function handOver(key) {
    const deadline = performance.now() + 20_000
    while (!(await offer(key, cluster.peers())) && performance.now() < deadline) await sleep(100)
  }

  process.on('SIGTERM', async () => {
    if (stopping) return
    stopping = true
    await Promise.all([...keys].map(handOver))
    await cluster.leave()
  })

  return {
    keys,
    ownerOf: (key) => ownersOf(cluster.members(), key)[0]?.name,
    async add(key) {
      if (!(await offer(key, cluster.members()))) throw new Error(`no member accepted ${key}`)
      return key
    },
  }
}
// #endregion
