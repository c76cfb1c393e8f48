/** What objects promise, each as a script. One test runs them on the library, and another on its mutants. */
import { setTimeout as sleep } from 'node:timers/promises'
import { expect } from 'vitest'
import { type Guarantee, outcome } from './lists.ts'
import { RECOVERY } from './recovery.ts'
import { RESENDING } from './resending.ts'
import { RULES } from './rules.ts'
import { SHARED_SAVES } from './shared-saves.ts'

export const GUARANTEES = {
  ...SHARED_SAVES,
  ...RESENDING,
  ...RECOVERY,
  ...RULES,

  async 'two owners both get on, and each write is stored once'(start) {
    const settings = (table) => ({ load: (key) => table.load(key).then((row) => sleep(50, row)) })
    const { sim, names, table, split } = await start({ settings })
    await split()
    async function write({ add }, host) {
      const calls: Promise<unknown>[] = []
      for (let index = 0; index < 100; index++) {
        calls.push(outcome(add('k', `${host}/${index}`)))
        await sleep(200 * Math.random())
      }
      return Promise.all(calls)
    }
    const results = await Promise.all(names.map((host) => sim.call(host, (own) => write(own, host))))
    expect(results.flat().filter(({ error }) => error)).toEqual([])
    expect([table.stored().length, new Set(table.stored()).size]).toEqual([200, 200])
  },

  async 'a failed save leaves no trace in memory'(start) {
    const settings = (table) => ({
      async save(key, state, change) {
        if (state.at(-1) === 'before') throw new Error('connection refused')
        const isSaved = await table.save(key, state, change)
        if (state.at(-1) === 'after') throw new Error('connection reset')
        return isSaved
      },
    })
    const { names, table, call } = await start({ settings })
    const errors = []
    for (const item of ['one', 'before', 'two', 'after', 'three'])
      errors.push((await call(names[0], 'add', 'k', item)).error)
    expect(table.stored()).toEqual(['one', 'two', 'after', 'three'])
    expect(await call(names[1], 'all')).toEqual({ value: table.stored() })
    const uncertain = { code: 'ROLLCALL_REMOTE', remote: { code: 'OBJECT_MAYBE_SAVED' }, mayHaveRun: true }
    expect(errors).toMatchObject([undefined, uncertain, undefined, uncertain, undefined])
  },

  async 'a write that throws changes nothing'(start) {
    const spoil = (list) => {
      list.push('half')
      throw Object.assign(new Error('the room is full'), { code: 'FULL' })
    }
    const { names, table, call } = await start({ methods: (objects) => ({ spoil: objects.write('spoil', spoil) }) })
    expect(await call(names[0], 'spoil')).toMatchObject({ error: { remote: { code: 'FULL' } } })
    await call(names[0], 'add', 'k', 'whole')
    expect(table.stored()).toEqual(['whole'])
  },

  async 'a write to a killed owner is not repeated, and a read moves on'(start) {
    const settings = (table) => ({ save: (...args) => table.save(...args).then((isSaved) => sleep(20, isSaved)) })
    const { sim, table, ownerOf, otherThan } = await start({ members: 3, settings })
    const owner = ownerOf()
    const { add, all } = sim.service(otherThan(owner))
    const results = Promise.all([outcome(add('k', 'once')), outcome(all('k'))])
    await sim.runUntil(() => table.rows.has('k'))
    sim.crash(owner)
    const [write, read] = await sim.settle(results)
    expect(table.stored()).toEqual(['once'])
    expect(write).toMatchObject({ error: { code: 'ROLLCALL_NO_MEMBER', mayHaveRun: true } })
    expect(read).toEqual({ value: ['once'] })
  },

  async 'a read sees what the other side of a split has written'(start) {
    const { sim, call, ownerOf, otherThan, split } = await start()
    const [owner, other] = [ownerOf(), otherThan(ownerOf())]
    await call(owner, 'add', 'k', 'first')
    await split()
    await call(other, 'add', 'k', 'second')
    expect(await call(owner, 'all')).toEqual({ value: ['first', 'second'] })
    await call(other, 'add', 'k', 'third')
    sim.heal()
    await sim.runUntil(() => sim.converged())
    expect(await call(other, 'all')).toEqual({ value: ['first', 'second', 'third'] })
  },

  async 'a reply shows no change that is never saved'(start) {
    const settings = (table) => ({
      save: (key, state, change) =>
        state.at(-1) === 'unsaved' ? Promise.reject(new Error('disk full')) : table.save(key, state, change),
    })
    const { sim, names } = await start({ settings })
    for (const host of names) {
      const [, seen] = await sim.call(host, ({ add, all }) =>
        Promise.all([outcome(add('k', 'one')), outcome(all('k')), outcome(add('k', 'unsaved'))]),
      )
      expect(new Set(seen.value)).toEqual(new Set(['one']))
    }
  },

  async 'simultaneous writes load the object once, and each is stored once'(start) {
    const loads = []
    const settings = (table, name) => ({ load: (key) => (loads.push(name), table.load(key)) })
    const { sim, names, table, ownerOf } = await start({ members: 3, settings })
    const write = ({ add }, host) =>
      Promise.all(Array.from({ length: 20 }, (_, at) => outcome(add('k', `${host}/${at}`))))
    const results = await Promise.all(names.map((host) => sim.call(host, (own) => write(own, host))))
    expect([table.stored().length, new Set(table.stored()).size]).toEqual([60, 60])
    expect(loads).toEqual([ownerOf()])
    for (const places of results.map((own) => own.map(({ value }) => value)))
      expect(places).toEqual(places.toSorted((one, other) => one - other))
  },

  async 'a save that the client sends twice is applied once'(start) {
    const settings = (table) => ({ save: (...args) => table.save(...args).then(() => table.save(...args)) })
    const { names, table, call } = await start({ settings })
    const result = await call(names[0], 'add', 'k', 'once')
    expect([table.stored(), result]).toEqual([['once'], { value: 1 }])
  },

  async 'a deployment fails no call'(start) {
    const names = ['gateway', 'a', 'b', 'c', 'd']
    const { sim, table } = await start({
      members: names,
      network: { loss: 0.02, latencyMs: [7, 14] },
      options: () => ({ leaveOn: ['SIGTERM'] }),
      settings: () => ({ hosts: ({ name }) => name !== 'gateway' }),
    })
    const keys = 'abcdefgh'.split('')
    const results = []
    let isDone = false
    async function write({ add }, key) {
      while (!isDone) await sleep(10, results.push(await outcome(add(key, 0))))
    }
    // On the host, where `sleep` takes virtual time.
    let writing
    await sim.call('gateway', (own) => void (writing = Promise.all(keys.map((key) => write(own, key)))))
    for (const host of names.slice(1)) {
      await sim.run(500)
      const leaver = sim.cluster(host)
      sim.signal(host, 'SIGTERM')
      await sim.runUntil(() => leaver.state === 'closed')
      sim.restart(host)
    }
    await sim.run(500)
    isDone = true
    await sim.settle(writing)
    expect(results.filter(({ error }) => error)).toEqual([])
    expect(results.length).toBeGreaterThan(100)
    expect(keys.flatMap((key) => table.stored(key))).toHaveLength(results.length)
  },

  async 'a leave fails no write whose save ends within it'(start) {
    for (const leaver of ['owner', 'caller']) {
      const { sim, table, ownerOf, otherThan } = await start({
        options: () => ({ leaveOn: ['SIGTERM'] }),
        settings: (own) => ({ timeoutMs: 30_000, save: (...args) => sleep(6500).then(() => own.save(...args)) }),
      })
      const hosts = { owner: ownerOf(), caller: otherThan(ownerOf()) }
      let result
      void outcome(sim.service(hosts.caller).add('k', 'last')).then((settled) => (result = settled))
      await sim.run(100)
      sim.signal(hosts[leaver], 'SIGTERM')
      await sim.run(10_000)
      expect([leaver, result, table.stored()]).toEqual([leaver, { value: 1 }, ['last']])
    }
  },
} satisfies Record<string, Guarantee>
