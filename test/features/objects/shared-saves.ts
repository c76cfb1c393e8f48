/** The guarantees while writes share a save, and the limits that keep that from doing harm. */
import { setTimeout as sleep } from 'node:timers/promises'
import { expect } from 'vitest'
import { addAll, errorsOf, type Guarantee, outcome, range } from './lists.ts'

const refusal = () => Object.assign(new Error('no'), { code: 'NO', expose: true })

/** The state is what is not yet in the log. `onEntries` gets those of each save, and may fail it. */
function logging(onEntries) {
  const log = []
  const settings = (table) => ({
    async save(key, list, change) {
      const entries = list.splice(0)
      await onEntries(entries)
      return (await table.save(key, list, change)) && Boolean(log.push(...entries) + 1)
    },
  })
  return { log, settings }
}

export const SHARED_SAVES = {
  async 'writes that share a save each get their own reply'(start) {
    const methods = (objects) => ({ put: objects.write('put', (list, item) => (list.push(item), list)) })
    const { sim, table, ownerOf } = await start({ methods })
    const replies = await sim.call(ownerOf(), ({ put }) => Promise.all([1, 2, 3].map((item) => put('k', item))))
    // The first write is saved alone, and the test of the store follows it.
    expect([replies, table.counts.save]).toEqual([[[1], [1, 2], [1, 2, 3]], 3])
  },

  async 'a reply that cannot be sent fails only its call'(start) {
    const put = (list, item) => (list.push(item), item === 2 ? new Map() : item)
    const { sim, table, ownerOf } = await start({ methods: (objects) => ({ add: objects.write('put', put) }) })
    const results = await sim.call(ownerOf(), addAll(range(4)))
    expect(results).toMatchObject([{ value: 0 }, { value: 1 }, { error: { mayHaveRun: true } }, { value: 3 }])
    expect(table.stored()).toEqual(range(4))
  },

  async 'a refusal rests on a saved state'(start) {
    const settings = (table) => ({
      save: (key, state, change) =>
        state.includes('bad') ? Promise.reject(new Error('check failed')) : table.save(key, state, change),
    })
    const sit = (list, item) => (list.length < 2 ? list.push(item) : JSON.parse('full'))
    const { sim, table, ownerOf } = await start({ settings, methods: (own) => ({ add: own.write('sit', sit) }) })
    await sim.call(ownerOf(), addAll(['ada', 'bad', 'eve']))
    expect(table.stored()).toEqual(['ada', 'eve'])
  },

  async 'bad data fails no other write, also if a save needs a log entry'(start) {
    const bad = new Set([1, 2, 7, 19])
    const { log, settings } = logging((entries) => {
      if (entries.length === 0 || entries.some((item) => bad.has(item))) throw new Error('syntax error')
    })
    const { sim, ownerOf } = await start({ settings })
    const results = await sim.call(ownerOf(), addAll(range(20)))
    expect(results.flatMap(({ error }, item) => (error ? [item] : []))).toEqual([...bad])
    expect(log).toEqual(range(20).filter((item) => !bad.has(item)))
  },

  async 'a failed save that arrives late doubles no write'(start) {
    for (const lateMs of [0, 1.5, 3.5, 8]) {
      let hasFailed = false
      const settings = (table) => ({
        save(key, state, change) {
          if (state.length < 3 || hasFailed) return table.save(key, state, change)
          hasFailed = true
          void sleep(lateMs, [...state]).then((sent) => table.save(key, sent, change))
          return Promise.reject(new Error('connection reset'))
        },
      })
      const { sim, table, ownerOf } = await start({ members: 1, settings })
      const results = await sim.call(ownerOf(), addAll([1, 2, 3]))
      expect([table.stored(), results]).toEqual([[1, 2, 3], [1, 2, 3].map((value) => ({ value }))])
    }
  },

  async 'a save that a store skips does not rule out a late one'(start) {
    let hasFailed = false
    const settings = (table) => ({
      async save(key, state, change) {
        if (String(state) === String(table.stored())) return true
        if (state.length < 2 || hasFailed) return table.save(key, state, change)
        hasFailed = true
        void sleep(2, [...state]).then((sent) => table.save(key, sent, change))
        throw new Error('connection reset')
      },
    })
    const put = (list, item) => item && list.push(item)
    const methods = (objects) => ({ add: objects.write('put', put) })
    const { sim, table, ownerOf } = await start({ members: 1, settings, methods })
    expect(errorsOf(await sim.call(ownerOf(), addAll([1, 0, 2])))).toEqual([])
    expect(table.stored()).toEqual([1, 2])
  },

  async 'failed first writes leave no row'(start) {
    const settings = (table) => ({
      save: (key, list, change) =>
        list.length > 0 ? Promise.reject(new Error('taken')) : table.save(key, list, change),
    })
    const { sim, table, ownerOf } = await start({ settings })
    expect([errorsOf(await sim.call(ownerOf(), addAll(range(5)))).length, table.rows.size]).toEqual([5, 0])
  },

  async 'a save with a query for each entry stays in time'(start) {
    const { log, settings } = logging((entries) => sleep(100 * entries.length))
    const { sim, ownerOf } = await start({ members: 1, settings })
    const errors = errorsOf(await sim.call(ownerOf(), addAll(range(150))))
    expect(errors.filter(({ mayHaveRun }) => mayHaveRun)).toEqual([])
    expect(log).toEqual(range(150 - errors.length))
    expect(log.length).toBeGreaterThan(45)
  },

  async 'large writes make no huge save'(start) {
    const sizes = []
    const { settings } = logging((entries) => sizes.push(entries.length))
    const { sim, ownerOf } = await start({ members: 1, settings })
    await sim.call(ownerOf(), addAll(range(6).map(() => new Uint8Array(400_000))))
    expect(sizes.filter(Boolean)).toEqual([1, 2, 2, 1])
  },

  async 'frequent throws cost few more loads'(start) {
    const settings = (table) => ({ load: (key) => sleep(200).then(() => table.load(key)) })
    const put = (list, item) => {
      if (item % 3 === 2) throw refusal()
      list.push(item)
    }
    const methods = (objects) => ({ put: objects.write('put', put) })
    const { sim, table, ownerOf } = await start({ members: 1, settings, methods })
    let next = 0
    const caller = async (own) => {
      while (next < 90) await outcome(own.put('k', next++))
    }
    await sim.call(ownerOf(), (own) => Promise.all(range(8).map(() => caller(own))))
    expect(table.stored()).toHaveLength(60)
    expect(table.counts.load).toBeLessThan(40)
  },

  async 'writes before a throw survive a slow load'(start) {
    const settings = (table) => ({ load: (key) => sleep(3000).then(() => table.load(key)) })
    const put = (list, item) => {
      if (item === 10) throw refusal()
      list.push(item)
    }
    const methods = (objects) => ({ add: objects.write('put', put) })
    const { sim, table, ownerOf } = await start({ members: 1, settings, methods })
    await sim.call(ownerOf(), addAll(range(11)))
    expect(table.stored()).toEqual(range(10))
  },
} satisfies Record<string, Guarantee>
