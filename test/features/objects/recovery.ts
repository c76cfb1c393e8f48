/** Objects recover from an overloaded database, and make room in a full heap. */
import { setTimeout as sleep } from 'node:timers/promises'
import { expect } from 'vitest'
import { errorsOf, type Guarantee, outcome, range } from './lists.ts'

/** One connection, for which queries wait in turn. The client gives up one that has waited for `patienceMs`. */
function connection(patienceMs) {
  let turn = Promise.resolve()
  return (ms) =>
    new Promise((resolve, reject) => {
      let isDropped = false
      const drop = () => ((isDropped = true), reject(new Error('timeout exceeded when trying to connect')))
      const timer = patienceMs && setTimeout(drop, patienceMs)
      turn = turn.then(() => (clearTimeout(timer), isDropped || sleep(ms).then(resolve)))
    })
}

/** A cold start of 100 keys, whose loads take 25 s together. Each user awaits a write, and then thinks. */
async function coldStart(start, patienceMs) {
  const query = connection(patienceMs)
  const settings = (table) => ({
    load: (key) => query(250).then(() => table.load(key)),
    save: (...args) => query(2).then(() => table.save(...args)),
  })
  const { sim, names } = await start({ members: 1, settings })
  const [healthyAt, endsAt] = [sim.now + 70_000, sim.now + 80_000]
  const results = []
  async function user({ add }, key) {
    while (sim.now < endsAt) {
      const result = await outcome(add(key, 0))
      if (sim.now > healthyAt) results.push(result)
      await sleep(2000 + 4000 * Math.random())
    }
  }
  await sim.call(names[0], (own) => range(100).forEach((key) => void user(own, `k${key}`)))
  await sim.run(90_000)
  expect(errorsOf(results)).toEqual([])
  expect(results.length).toBeGreaterThan(200)
}

const deadlock = () => sleep(600).then(() => Promise.reject(new Error('deadlock detected')))

/** Each query takes 200 ms, however many are open. Those that `hangs` selects never settle. */
async function startRemote(start, hangs, more = {}) {
  const settings = (table) => ({
    ...more,
    load: (key) => (hangs(key) ? new Promise(() => {}) : sleep(200).then(() => table.load(key))),
  })
  const { sim, names } = await start({ members: 1, settings })
  let next = 0
  /** Reads so many new keys at once. */
  async function burst(count) {
    const began = sim.now
    const results = await sim.call(names[0], ({ all }) =>
      Promise.all(range(count).map(() => outcome(all(`k${next++}`)))),
    )
    return { errors: errorsOf(results), tookMs: sim.now - began }
  }
  return { sim, names, burst }
}

/** A heap of 1 MB, in which each loaded key takes `bytesOf(key)`. As in V8, a collection is due when half of the free part has filled. */
async function startHeap(start, bytesOf, stateOf = (text) => [text], { lags = false, ...options } = {}) {
  const limitBytes = 1_000_000
  const heap = {
    own: 100_000,
    garbage: 0,
    open: new Set(),
    peak: 0,
    left: 0,
    headroom: 0,
    isFollowed: false,
    isLate: false,
  }
  const used = () => heap.own + heap.garbage + [...heap.open].reduce((sum, key) => sum + bytesOf(key), 0)
  function settings(_table, _name, cluster) {
    cluster.objectsSupport.surroundings.collections = () => ({
      refresh: lags ? () => ((heap.garbage = 0), (heap.left = used())) : undefined,
      current: () => ({ usedBytes: lags ? heap.left : used(), limitBytes }),
      take() {
        heap.isFollowed = true
        if (heap.isLate || 2 * used() < heap.left + limitBytes) return undefined
        heap.garbage = 0
        heap.left = used()
        return { usedBytes: heap.left, limitBytes, headroomBytes: heap.headroom }
      },
      pause: () => (heap.isFollowed = false),
    })
    return {
      ...options,
      async load(key) {
        heap.open.add(key)
        heap.peak = Math.max(heap.peak, used())
        return { state: stateOf('x'.repeat(bytesOf(key))) }
      },
      unload: (key) => (heap.open.delete(key), (heap.garbage += bytesOf(key))),
    }
  }
  const methods = (objects) => ({ size: objects.read('size', (list) => list.length) })
  const { sim, names, stats, warnings } = await start({ members: 1, settings, methods })
  const read = (keys) =>
    sim.call(names[0], async ({ size }) => {
      for (const key of keys) await size(key)
    })
  return { sim, heap, read, warnings, loads: () => stats(names[0]).loads }
}

class Document {
  #text
  constructor(text) {
    this.#text = text
  }
  get length() {
    return this.#text.length
  }
}

export const RECOVERY = {
  'calls succeed again after an overload': (start) => coldStart(start, undefined),

  'calls succeed again after an overload in which the client times out': (start) => coldStart(start, 4000),

  async 'queries that never settle block no later ones'(start) {
    let isBroken = true
    const { burst } = await startRemote(start, () => isBroken)
    await burst(50)
    await burst(1)
    isBroken = false
    expect((await burst(1)).errors).toEqual([])
    expect((await burst(200)).errors).toEqual([])
  },

  async 'a call that finds no room for its load fails safely'(start) {
    const { burst } = await startRemote(start, () => true)
    await burst(2)
    const { errors } = await burst(20)
    const error = { remote: { code: 'OBJECT_NOT_LOADED' }, mayHaveRun: false }
    expect(errors).toMatchObject(range(20).map(() => error))
  },

  async 'locked rows slow no other query'(start) {
    const { sim, names, burst } = await startRemote(start, (key) => key.startsWith('locked'))
    const locked = Promise.all(range(2).map((row) => outcome(sim.service(names[0]).all(`locked${row}`))))
    await burst(1)
    await sim.settle(locked)
    expect((await burst(100)).tookMs).toBeLessThan(300)
  },

  async 'slow failures without a queue slow no other query'(start) {
    const { sim, names, burst } = await startRemote(start, (key) => key === 'hung', { save: deadlock })
    for (const key of ['k', 'k', 'hung']) await sim.call(names[0], ({ add }) => outcome(add(key)))
    expect((await burst(100)).tookMs).toBeLessThan(300)
  },

  async 'saves that fail while loads succeed slow no other query'(start) {
    const { sim, names, burst } = await startRemote(start, () => false, { save: deadlock })
    const writes = Promise.all(['one', 'two'].map((key) => outcome(sim.service(names[0]).add(key))))
    await sim.run(250)
    await burst(1)
    await sim.settle(writes)
    expect((await burst(100)).tookMs).toBeLessThan(300)
  },

  async 'the bound is lifted after a quiet time'(start) {
    const { sim, burst } = await startRemote(start, (key) => key === 'k0' || key === 'k1')
    await burst(2)
    await sim.run(31_000)
    expect((await burst(100)).tookMs).toBeLessThan(300)
  },

  async 'the least recently used objects make room in the heap'(start) {
    const { heap, read } = await startHeap(start, () => 20_000)
    await read(range(200).flatMap((index) => ['hot', `k${index}`]))
    expect(heap.peak).toBeLessThan(950_000)
    expect([...heap.open]).toEqual([
      'hot',
      ...range(heap.open.size - 1).map((index) => `k${201 - heap.open.size + index}`),
    ])
    expect(heap.open.size).toBeGreaterThan(5)
  },

  async 'each further object replaces one until a late collection'(start) {
    const { heap, read, warnings } = await startHeap(start, () => 20_000)
    heap.isLate = true
    await read(range(100).flatMap((index) => ['hot', `k${index}`]))
    // Beside the service's own data, 32 fill three quarters.
    expect([...heap.open]).toEqual(['hot', ...range(31).map((index) => `k${69 + index}`)])
    expect(warnings).toEqual([])
  },

  async 'replacements for garbage cause no warning'(start) {
    const { sim, heap, read, warnings } = await startHeap(start, () => 30_000)
    await read(['a', 'b'])
    Object.assign(heap, { garbage: 700_000, isLate: true })
    await read(['c', 'd'])
    heap.isLate = false
    await sim.run(1500)
    heap.own = 680_000
    await sim.run(1500)
    expect([[...heap.open], heap.left, warnings]).toEqual([['c', 'd'], 740_000, []])
  },

  async 'garbage never lowers the number of objects'(start) {
    const { heap, read, loads } = await startHeap(start, () => 20_000, undefined, { maxLoaded: 10 })
    const keys = range(10).map((index) => `k${index}`)
    const counts = []
    for (const loaded of [keys.slice(0, 5), keys]) {
      Object.assign(heap, { garbage: 0, isLate: true })
      await read(loaded)
      heap.garbage = 700_000
      await read(keys.map((key) => `other ${key}`))
      counts.push(heap.open.size)
    }
    expect(counts).toEqual([5, 10])
    heap.garbage = 0
    await read(keys)
    const before = loads()
    await read(keys)
    expect(loads()).toBe(before)
  },

  async 'small objects replace none'(start) {
    const { heap, read } = await startHeap(start, (key) => (key === 'large' ? 100_000 : 100))
    heap.isLate = true
    await read(['large'])
    heap.garbage = 700_000
    await read(range(50).map((index) => `k${index}`))
    expect(heap.open.size).toBe(51)
  },

  async 'a lagging reading is refreshed for objects that may be large'(start) {
    const counts = []
    for (const stateOf of [(text) => [text], (text) => [() => text]]) {
      const { heap, read } = await startHeap(start, () => 20_000, stateOf, { lags: true })
      heap.isLate = true
      await read(range(100).map((index) => `k${index}`))
      counts.push(heap.open.size)
    }
    // Those that look small fill five sixths, in place of three quarters.
    expect(counts).toEqual([32, 36])
  },

  async 'small objects force no collection'(start) {
    const { heap, read } = await startHeap(start, () => 100, undefined, { lags: true })
    Object.assign(heap, { own: 800_000, isLate: true })
    await read(range(50).map((index) => `k${index}`))
    expect([heap.open.size, heap.left]).toEqual([50, 0])
  },

  async 'objects with private fields make room'(start) {
    const { heap, read } = await startHeap(
      start,
      () => 20_000,
      (text) => new Document(text),
    )
    await read(range(200).map((index) => `k${index}`))
    expect(heap.peak).toBeLessThan(1_000_000)
  },

  async 'objects with private fields make room in a full heap that grows'(start) {
    const { sim, heap, read } = await startHeap(
      start,
      () => 1000,
      (text) => new Document(text),
    )
    await read(range(10).map((index) => `k${index}`))
    heap.headroom = 500_000
    const counts = []
    for (const own of [600_000, 640_000, 670_000]) {
      Object.assign(heap, { own, garbage: 300_000 })
      await sim.run(1500)
      counts.push(heap.open.size)
    }
    expect(counts).toEqual([10, 10, 3])
  },

  async 'objects in use stay while the heap has room'(start) {
    const { heap, read, loads, warnings } = await startHeap(start, () => 20_000)
    const keys = range(10).map((index) => `k${index}`)
    await read(keys.slice(0, 1))
    heap.own = 540_000
    for (const _ of range(20)) {
      heap.garbage += 100_000
      await read([...keys, ...keys, ...keys, ...keys])
    }
    expect([heap.left, loads(), warnings]).toEqual([740_000, 10, []])
  },

  async 'only recently used objects cause a warning'(start) {
    const { sim, heap, read, warnings } = await startHeap(start, () => 20_000)
    const keys = range(10).map((index) => `k${index}`)
    await read(keys)
    await sim.run(11_000)
    heap.own = 590_000
    await sim.run(1500)
    expect([heap.open.size, warnings]).toEqual([4, []])
    await read(keys)
    heap.garbage += 200_000
    await sim.run(1500)
    expect(warnings).toMatchObject([
      { code: 'ROLLCALL_LIMIT', message: expect.stringContaining('recently used objects') },
    ])
  },

  async 'collections are not followed without objects'(start) {
    const { sim, heap, read } = await startHeap(start, () => 100)
    await read(['k'])
    expect(heap.isFollowed).toBe(true)
    await sim.run(122_000)
    expect(heap.isFollowed).toBe(false)
  },

  async 'the service’s own data displaces no small object'(start) {
    class Room {
      text = ''
    }
    const stateOf = (text) => [Object.assign(new Room(), { text })]
    const { sim, heap, read, loads } = await startHeap(start, () => 100, stateOf)
    const keys = range(50).map((index) => `k${index}`)
    await read(keys)
    heap.own = 790_000
    await sim.run(1500)
    await read(keys)
    expect(loads()).toBe(50)
  },

  async 'one large object stays loaded'(start) {
    const { sim, read, loads } = await startHeap(start, (key) => (key === 'large' ? 650_000 : 10))
    await read(['small', 'large', 'large'])
    await sim.run(1500)
    await read(['large'])
    expect(loads()).toBe(2)
  },
} satisfies Record<string, Guarantee>
