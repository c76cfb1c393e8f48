/**
 * A map in memory, sharded over the members whose metadata has `role: 'store'`. Copy this file into your project.
 * sharded-store.md shows its use, and states its guarantees and its capacity.
 *
 * Three rules keep a read from missing a key that is on its way to a new owner:
 *
 * 1. Each request names the list of stores by which it was routed. A store with another list refuses it.
 * 2. After a change of the list, an owner asks the other stores for a key before it serves that key.
 * 3. A store keeps a key until the new owner has confirmed it.
 */
import { createHash } from 'node:crypto'
import { setTimeout as sleep } from 'node:timers/promises'
import { ownersOf } from 'rollcall'

const RETRY_FOR_MS = 5000
/** The pause before a retry. It doubles for each further one. */
const FIRST_PAUSE_MS = 20
const LONGEST_PAUSE_MS = 320
/** Shorter than the timeout of the request that waits for it, so that its caller learns that it may retry. */
const PEEK_TIMEOUT_MS = 500
const MOVE_TIMEOUT_MS = 10_000
const MOVES_AT_ONCE = 100
const HAND_OVER_MS = 20_000
/** How long a new store looks for older ones, before it assumes that there is no data yet. */
const WARM_UP_MS = 2000
/** How long a deletion is remembered, so that an older copy of the key cannot bring it back. */
const TOMBSTONE_MS = 600_000

/** A refusal that has changed nothing, so any request may be repeated. */
function notReady(reason, cause) {
  const error = new Error(`the store is not ready: ${reason}`, { cause })
  return Object.assign(error, { code: 'STORE_NOT_READY', expose: true })
}

function pauseMs(tries) {
  return Math.min(FIRST_PAUSE_MS * 2 ** tries, LONGEST_PAUSE_MS)
}

function isStopping({ leaving, metadata }) {
  return Boolean(leaving || metadata.draining)
}

/** Equal on members that list the same stores, and agree on which of them are stopping. */
function hashOf(stores) {
  const list = stores.map((store) => [store.name, store.instance, isStopping(store)])
  return createHash('sha256').update(JSON.stringify(list)).digest('base64').slice(0, 16)
}

/** Call it before `cluster.start()`. */
export function shardedStore(cluster) {
  const methods = {
    read: cluster.method('store.read'),
    write: cluster.method('store.write'),
    peek: cluster.method('store.peek'),
    move: cluster.method('store.move'),
  }
  /** By key: `{ value, version, writer, writtenAt }`. A deleted key has no value. */
  const entries = new Map()
  let isWarm = false
  let lastWrittenAt = 0
  let listedMembers
  let latestView

  // Views

  /** A view is one list of stores, with what this member has yet to do for that list. */
  function currentView() {
    if (listedMembers === cluster.members()) return latestView
    listedMembers = cluster.members()
    const stores = listedMembers.filter(({ metadata }) => metadata?.role === 'store')
    const hash = hashOf(stores)
    if (hash === latestView?.hash) return latestView

    const self = cluster.self.name
    const owners = stores.filter((store) => !isStopping(store))
    const ownerOf = (key) => ownersOf(owners, key)[0]?.name
    const isOwner = owners.some(({ name }) => name === self)
    latestView = {
      hash,
      ownerOf,
      /** The keys here that belong to another store. */
      strays: new Set([...entries.keys()].filter((key) => ownerOf(key) !== self)),
      /** The stores that may still hold keys of this one. */
      holders: new Set(isOwner ? stores.map(({ name }) => name).filter((name) => name !== self) : []),
    }
    void rebalance(latestView)
    return latestView
  }

  /** Rule 1. */
  function agreedView(hash) {
    const view = currentView()
    if (view.hash !== hash) throw notReady('the lists of stores differ')
    return view
  }

  function checkIsCurrent(view) {
    if (view !== currentView()) throw notReady('the list of stores has changed')
  }

  // Entries

  function keepIfNewer(key, entry) {
    if (entry.version <= (entries.get(key)?.version ?? 0)) return
    entries.set(key, entry)
    if (entry.value === undefined) setTimeout(forget, TOMBSTONE_MS, key, entry).unref()
  }

  function forget(key, entry) {
    if (entries.get(key) !== entry) return
    entries.delete(key)
    latestView.strays.delete(key)
  }

  // Moving keys

  /** Rule 2. A store that replies has the same list, so it no longer serves the key. */
  async function collect(view, key) {
    async function peekAt(name) {
      const reply = await methods.peek.call(name, { hash: view.hash, key }, { timeoutMs: PEEK_TIMEOUT_MS })
      checkIsCurrent(view)
      if (reply.entry !== undefined) keepIfNewer(key, reply.entry)
      if (!reply.hasStrays) view.holders.delete(name)
      isWarm ||= reply.isWarm
    }
    await Promise.all([...view.holders].map(peekAt)).catch((error) => {
      throw notReady('another store may still hold the key', error)
    })
  }

  /** Rule 3. Many of these loops share one iterator, and each ends at its first failure. */
  async function moveAway(view, keys) {
    for (const key of keys) {
      const [owner, entry] = [view.ownerOf(key), entries.get(key)]
      if (owner === undefined) return
      await methods.move.call(owner, { hash: view.hash, key, entry }, { timeoutMs: MOVE_TIMEOUT_MS })
      checkIsCurrent(view) // under a new list, the key may belong here again
      forget(key, entry)
    }
  }

  /** Moves the strays away, and finds out which stores have none left. It repeats whatever fails. */
  async function rebalance(view) {
    for (let tries = 0; view.strays.size + view.holders.size > 0; tries++) {
      const keys = view.strays.values()
      const moves = Array.from({ length: MOVES_AT_ONCE }, () => moveAway(view, keys))
      await Promise.allSettled([...moves, collect(view)])
      await sleep(pauseMs(tries), undefined, { ref: false })
      if (view !== latestView || cluster.state === 'closed') return
    }
  }

  methods.peek.handle(({ hash, key }) => {
    const { strays } = agreedView(hash)
    return { entry: entries.get(key), hasStrays: strays.size > 0, isWarm }
  })

  methods.move.handle(({ hash, key, entry }) => {
    agreedView(hash)
    keepIfNewer(key, entry)
  })

  // Serving requests

  /** Calls `use` with the key's latest entry, at a moment when no other store can serve that key. */
  async function asOwner({ hash, key }, use) {
    const view = agreedView(hash)
    await collect(view, key)
    checkIsCurrent(view)
    if (!isWarm) throw notReady('it is starting')
    return use(entries.get(key))
  }

  methods.read.handle((request) => asOwner(request, (held) => held?.value))

  methods.write.handle((request) =>
    asOwner(request, (held) => {
      const { key, value, writer, writtenAt } = request
      if (held?.writer === writer && held.writtenAt > writtenAt) return false // a later write has overtaken it
      // The clock matters only between the sides of a partition, which cannot see each other's versions.
      const version = Math.max(writtenAt, (held?.version ?? 0) + 1)
      keepIfNewer(key, { value, version, writer, writtenAt })
      return true
    }),
  )

  // Making requests

  async function callOwner(method, request) {
    const deadline = performance.now() + RETRY_FOR_MS
    for (let tries = 0; ; tries++) {
      const { hash, ownerOf } = currentView()
      const owner = ownerOf(request.key)
      try {
        if (owner === undefined) throw notReady('no store is running')
        return await method.call(owner, { ...request, hash })
      } catch (error) {
        if (!mayRetry(method, error) || performance.now() > deadline) throw error
      }
      await sleep(pauseMs(tries))
    }
  }

  /** A write that has taken effect must not be repeated, since it could then undo a later one. */
  function mayRetry(method, error) {
    if (error.code === 'ROLLCALL_MESSAGE' || cluster.state === 'closed') return false
    if (error.code === 'ROLLCALL_STATE' && cluster.state === 'leaving') return false // the leave is about to end
    return method === methods.read || error.mayHaveRun === false || (error.remote ?? error).code === 'STORE_NOT_READY'
  }

  function write(key, value) {
    lastWrittenAt = Math.max(Date.now() * 1000, lastWrittenAt + 1) // microseconds that always rise
    return callOwner(methods.write, { key, value, writer: cluster.self.instance, writtenAt: lastWrittenAt })
  }

  async function handOver() {
    const deadline = performance.now() + HAND_OVER_MS
    await cluster.updateMetadata({ draining: true })
    while (currentView().strays.size > 0 && performance.now() < deadline) await sleep(FIRST_PAUSE_MS)
    return [...entries.values()].filter(({ value }) => value !== undefined).length
  }

  // New stores can find each other before they find the older ones, which have the data.
  async function warmUp() {
    await cluster.waitFor(() => cluster.joined)
    await sleep(WARM_UP_MS, undefined, { ref: false })
    isWarm = true
  }

  for (const event of ['join', 'leave', 'update']) cluster.on(event, currentView)
  warmUp().catch(() => {}) // it rejects if the member closes first

  return {
    get: (key) => callOwner(methods.read, { key }),
    put: write,
    delete: (key) => write(key, undefined),
    handOver,
  }
}
