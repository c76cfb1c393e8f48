/** The event `change`. */
import { AsyncLocalStorage } from 'node:async_hooks'
import { afterEach, beforeEach, describe, expect, it } from 'vitest'
import { type ContractDriver, type ContractWorld, stage } from './world.ts'

const PATIENT = { probeIntervalMs: 1000, probeTimeoutMs: 500, suspicionFactor: 4 }

const describeList = (members) =>
  members.map(({ name, metadata, leaving }) => `${name}${metadata ?? ''}${leaving ? ' leaving' : ''}`).join()

function changesOf(cluster) {
  const lists: string[] = []
  cluster.on('change', (members) => lists.push(describeList(members)))
  return lists
}

export function changesContract(driver: ContractDriver): void {
  describe(`the event change over ${driver.title}`, () => {
    let world: ContractWorld
    const { first, joined, trio } = stage(() => world)
    const make = (options = {}) => world.make({ name: 'a', ...PATIENT, ...options })
    const until = (cluster, list) =>
      new Promise((resolve) => cluster.on('change', (members) => describeList(members) === list && resolve(list)))

    beforeEach(() => {
      world = driver.open()
    })

    afterEach(async () => {
      await world.end()
    })

    it('comes once at the start, with the whole list', async () => {
      const [a] = await trio(PATIENT)
      const d = make({ name: 'd', seeds: [a.self.address] })
      const lists = changesOf(d)
      await world.settle(Promise.all([d.setMetadata(1), d.start()]))
      expect(lists).toEqual(['a,b,c,d1'])
    })

    it("follows each of a peer's events, and includes what their handlers have changed", async () => {
      const a = make()
      const lists = changesOf(a)
      a.on('join', () => void a.setMetadata(1)).on('join', () => lists.push('join'))
      await world.settle(a.start())
      const b = await joined(a, { name: 'b', ...PATIENT })
      await world.settle(a.waitFor(2))
      await world.settle(Promise.all([until(a, 'a1,b2'), b.setMetadata(2)]))
      await world.settle(Promise.all([until(a, 'a1'), b.leave()]))
      expect(lists).toEqual(['a', 'join', 'a1,b', 'a1,b2', 'a1'])
    })

    it('reports own metadata and leaving, in the context of start(), and is no item of events()', async () => {
      const tenant = new AsyncLocalStorage()
      const a = make()
      const lists = changesOf(a)
      const contexts = new Set()
      a.on('change', () => contexts.add(tenant.getStore()))
      const events = Array.fromAsync(a.events())
      await world.settle(tenant.run('start', () => a.start()))
      await world.settle(tenant.run('request', () => a.setMetadata(1)))
      await world.settle(tenant.run('request', () => a.leave()))
      tenant.disable()
      expect(lists).toEqual(['a', 'a1', 'a1 leaving'])
      expect([...contexts]).toEqual(['start'])
      expect(await events).toEqual([])
    })

    it('lets an async handler finish its work when the member leaves', async () => {
      const a = await first(PATIENT)
      const taken: unknown[] = []
      a.method('take').handle((key) => void taken.push(key))
      const b = await joined(a, { name: 'b', ...PATIENT })
      b.on('change', async () => {
        if (b.self.leaving) for (const key of [1, 2, 3]) await b.method('take').call('a', key)
      })
      await world.settle(b.leave())
      expect(taken).toEqual([1, 2, 3])
    })

    it('does not nest, and comes to rest, if a handler sets metadata each time', async () => {
      const a = make().on('change', (members) => void a.setMetadata(members.length))
      const lists = changesOf(a)
      await world.settle(Promise.all([until(a, 'a1'), a.start()]))
      await world.settle(a.setMetadata(1))
      await world.settle(a.close())
      expect(lists).toEqual(['a', 'a1'])
    })

    it('follows what is published, although the results of readMetadata cannot be compared', async () => {
      class Weight {
        #value
        constructor(value) {
          this.#value = value
        }
        toString() {
          return String(this.#value)
        }
      }
      for (const readMetadata of [(raw) => new Weight(raw), (raw) => ({ toString: () => String(raw) })]) {
        const a = make({ metadata: 1, readMetadata })
        const lists = changesOf(a)
        await world.settle(a.start())
        for (const weight of [1, 2, 2]) await world.settle(a.setMetadata(weight))
        await world.settle(a.close())
        expect(lists).toEqual(['a1', 'a2'])
      }
    })

    it('reports leaving to all handlers if one of them calls leave()', async () => {
      const a = make().once('change', () => void a.leave())
      const lists = changesOf(a)
      await world.settle(Promise.all([a.start(), a.closed]))
      expect(lists).toEqual(['a', 'a leaving'])
    })

    it('does not report an observer itself', async () => {
      const a = await first(PATIENT)
      const observer = make({ name: 'o', observe: true, seeds: [a.self.address] })
      const lists = changesOf(observer)
      await world.settle(observer.start())
      await world.settle(observer.setMetadata(1))
      await world.settle(observer.leave())
      expect(lists).toEqual(['a'])
    })
  })
}
