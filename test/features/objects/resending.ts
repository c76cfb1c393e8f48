/** When a write is sent again or is dropped, and the order that it keeps. */
import { setTimeout as sleep } from 'node:timers/promises'
import { expect } from 'vitest'
import { ownersOf } from '../../../src/index.ts'
import { addAll, errorsOf, type Guarantee, NO_DATABASE, outcome, range } from './lists.ts'

const down = () => Promise.reject(new Error('connect ECONNREFUSED'))
const NAMES = ['caller', 'a', 'b']
const hosts = ({ name }) => name !== 'caller'
const [FIRST, SECOND] = ownersOf([{ name: 'a' }, { name: 'b' }], 'k', { count: 2 }).map(({ name }) => name)

/** A caller and two hosts. `own` has options for the key's first owner. */
const startTrio = (start, own = (_table) => ({}), rest = {}) =>
  start({ members: NAMES, settings: (table, name) => ({ hosts, ...(name === FIRST && own(table)) }), ...rest })

/** A second write, which only those members have. */
const putOn = (names) => (objects, name) =>
  names.includes(name) && { put: objects.write('put', (list, item) => list.push(item)) }

/** Calls `add` at that interval, and awaits none. */
const addEvery = (ms, count) => (own) =>
  Promise.all(range(count).map((item) => sleep(ms * item).then(() => outcome(own.add('k', item)))))

/** The call fails while its owner is stalled, and the write must not run afterwards. */
async function givesUpDuring(start, stall, stallMs, thread) {
  const { sim, table, call } = await startTrio(start, undefined, { options: () => ({ thread }) })
  await call('caller', 'add', 'k', 'first')
  const endsAt = sim.now + stallMs
  sim[stall](FIRST, stallMs)
  expect(await call('caller', 'add', 'k', 'given up')).toHaveProperty('error')
  expect(sim.now).toBeLessThan(endsAt)
  await sim.run(endsAt - sim.now + 3000)
  expect(table.stored()).toEqual(['first'])
}

export const RESENDING = {
  async 'writes pass over an owner without its database, in their order'(start) {
    const { sim, table } = await startTrio(start, () => ({ load: down }))
    expect(errorsOf(await sim.call('caller', addEvery(0.5, 60)))).toEqual([])
    expect(table.stored()).toEqual(range(60))
  },

  async 'a call passes over only one owner'(start) {
    let loads = 0
    const { names, call } = await start({
      members: 5,
      settings: () => ({ load: () => (loads++, sleep(100).then(down)) }),
    })
    const error = { remote: { code: 'OBJECT_NOT_LOADED' }, mayHaveRun: false }
    expect([await call(names[0], 'add'), loads]).toMatchObject([{ error }, 2])
  },

  async 'one failed load fails no waiting write'(start) {
    let loads = 0
    const { sim, table } = await startTrio(start, (own) => ({
      load: (key) => (loads++ === 0 ? sleep(20).then(down) : own.load(key)),
    }))
    expect(errorsOf(await sim.call('caller', addAll(range(4))))).toEqual([])
    expect(table.stored()).toEqual(range(4))
  },

  async 'a write that a later one has overtaken is not sent again'(start) {
    let loads = 0
    const { sim, table } = await startTrio(
      start,
      (own) => ({ load: (key) => (loads++ === 0 ? down() : own.load(key)) }),
      { network: { latencyMs: 20 } },
    )
    const results = await sim.call('caller', addEvery(10, 2))
    expect(results).toMatchObject([
      { error: { remote: { code: 'OBJECT_NOT_LOADED' }, mayHaveRun: false } },
      { value: 1 },
    ])
    expect(table.stored()).toEqual([1])
  },

  async 'writes keep their order while their owner leaves'(start) {
    const { sim, table } = await startTrio(start, (own) => ({
      save: (...args) => sleep(300).then(() => own.save(...args)),
    }))
    sim.at(sim.now + 200, () => sim.leave(FIRST))
    expect(errorsOf(await sim.call('caller', addEvery(20, 60)))).toEqual([])
    expect(table.stored()).toEqual(range(60))
  },

  async 'a write of a method that the owner lacks keeps its place'(start) {
    const methods = (objects, name) => name !== FIRST && { put: objects.write('put', (list, item) => list.push(item)) }
    const { sim, table } = await startTrio(start, undefined, { methods })
    const results = await sim.call('caller', ({ add, put }) =>
      Promise.all([add, put, add, put].map((method, item) => outcome(method('k', item)))),
    )
    expect([errorsOf(results), table.stored()]).toEqual([[], range(4)])
  },

  async 'a method that the owner lacks does not stall a busy key'(start) {
    const { sim, table } = await startTrio(start, undefined, { methods: putOn(['caller', SECOND]) })
    const began = sim.now
    const results = await sim.call('caller', ({ add, put }) =>
      Promise.all(range(200).map((item) => sleep(item).then(() => outcome((item % 2 ? add : put)('k', item))))),
    )
    expect([errorsOf(results), table.stored()]).toEqual([[], range(200)])
    expect(sim.now - began).toBeLessThan(400)
  },

  async 'a write that no host serves does not stall its key'(start) {
    const { sim, table } = await startTrio(start, undefined, { methods: putOn(['caller']) })
    const began = sim.now
    const results = await sim.call('caller', ({ add, put }) =>
      Promise.all([put, put, add, put, add].map((method, item) => outcome(method('k', item)))),
    )
    const error = { code: 'ROLLCALL_NO_MEMBER', mayHaveRun: false }
    expect([errorsOf(results), table.stored()]).toMatchObject([
      [error, error, error],
      [2, 4],
    ])
    expect(sim.now - began).toBeLessThan(500)
  },

  async 'writes of two methods keep their order while they wait for a host'(start) {
    const settings = (_table, name) => (name === 'worker' ? {} : NO_DATABASE)
    const { sim, table } = await start({ members: ['a', 'b'], settings, methods: putOn(['a', 'worker']) })
    const { add, put } = sim.service('a')
    const results: Promise<unknown>[] = []
    for (const item of range(20)) {
      results.push(outcome((item % 2 ? add : put)('k', item)))
      await sim.run(17)
    }
    sim.add('worker')
    expect([errorsOf(await sim.settle(Promise.all(results))), table.stored()]).toEqual([[], range(20)])
  },

  async 'a leave finishes the writes that wait for their turn, and no loop prolongs it'(start) {
    const settings = (table) => ({ hosts, save: (...args) => sleep(5).then(() => table.save(...args)) })
    for (const leaver of ['caller', FIRST]) {
      const { sim, table } = await start({ members: NAMES, settings, methods: putOn(NAMES) })
      const { add, put } = sim.service(leaver)
      const results = [add('k', 0), put('k', 1)].map(outcome)
      const loop = () => outcome(add('other', 0)).then(({ error }) => error ?? loop())
      void loop()
      void sim.cluster(leaver).leave()
      await sim.run(1)
      results.push(outcome(add('k', 2)))
      await sim.run(1500)
      expect([table.stored(), sim.cluster(leaver).state]).toEqual([range(3), 'closed'])
      expect(errorsOf(await Promise.all(results))).toEqual([])
    }
  },

  async 'a write that waits for an earlier one in vain has not run'(start) {
    const { sim, table } = await startTrio(start, () => ({ load: () => new Promise(() => {}) }), {
      methods: (objects) => ({ put: objects.write('put', (list, item) => list.push(item)) }),
    })
    const [, second] = await sim.call('caller', ({ add, put }) => Promise.all([add('k', 0), put('k', 1)].map(outcome)))
    expect([second, table.stored()]).toMatchObject([{ error: { code: 'ROLLCALL_TIMEOUT', mayHaveRun: false } }, []])
  },

  async 'a host serves its own calls when all are leaving'(start) {
    const { sim, stats } = await start({
      members: ['a', 'b'],
      settings: (table) => ({ save: (...args) => sleep(1000).then(() => table.save(...args)) }),
    })
    for (const name of ['a', 'b']) void outcome(sim.service(name).add('slow', name))
    await sim.run(10)
    for (const name of ['a', 'b']) void sim.cluster(name).leave()
    await sim.run(300)
    const before = stats(SECOND).loads
    void outcome(sim.service(SECOND).all('k'))
    await sim.run(100)
    expect(stats(SECOND).loads).toBe(before + 1)
  },

  async 'a gateway waits for a new host when all are leaving'(start) {
    const slow = (table) => ({ save: (...args) => sleep(2000).then(() => table.save(...args)) })
    const settings = (table, name) => (name === 'gateway' ? NO_DATABASE : name === 'old' ? slow(table) : {})
    const { sim, stats } = await start({ members: ['gateway', 'old'], settings })
    void outcome(sim.service('old').add('slow', 0))
    void sim.cluster('old').leave()
    await sim.run(300)
    const result = outcome(sim.service('gateway').add('k', 1))
    await sim.run(300)
    sim.add('new')
    expect([await sim.settle(result), stats('new').loaded]).toEqual([{ value: 1 }, 1])
  },

  'a write does not begin after a long pause of its owner': (start) => givesUpDuring(start, 'pause', 20_000, false),

  'a write does not begin after a pause that has removed its owner': (start) =>
    givesUpDuring(start, 'pause', 4900, false),

  'a write does not begin after a blocked event loop': (start) => givesUpDuring(start, 'blockService', 11_000, true),

  async 'a write does not begin after its caller is cut off'(start) {
    const { sim, table } = await startTrio(start, (own) => ({ load: (key) => sleep(8000).then(() => own.load(key)) }))
    const result = outcome(sim.service('caller').add('k', 'given up'))
    await sim.run(100)
    sim.partition(['caller'], ['a', 'b'])
    await sim.run(10_000)
    expect([await result, table.stored()]).toMatchObject([{ error: { code: 'ROLLCALL_NO_MEMBER' } }, []])
  },

  async 'writes whose callers still wait succeed after a stall, in their order'(start) {
    const { sim, table } = await startTrio(start, undefined, {
      options: () => ({ thread: true }),
      network: { latencyMs: 30 },
    })
    sim.blockService(FIRST, 7000)
    expect(errorsOf(await sim.call('caller', addEvery(25, 300)))).toEqual([])
    expect(table.stored()).toEqual(range(300))
  },

  async 'a local write survives a pause of its member'(start) {
    const settings = (table) => ({ load: (key) => sleep(200).then(() => table.load(key)) })
    const { sim, names } = await start({ members: 1, settings })
    const result = outcome(sim.service(names[0]).add('k', 1))
    await sim.run(100)
    sim.pause(names[0], 6000)
    await sim.run(6000)
    expect(await sim.settle(result)).toEqual({ value: 1 })
  },
} satisfies Record<string, Guarantee>
