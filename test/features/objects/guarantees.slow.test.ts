/** No acknowledged write is lost or doubled, and no read is stale. */
import { randomUUID } from 'node:crypto'
import { setTimeout as sleep } from 'node:timers/promises'
import { describe, expect, it } from 'vitest'
import { answersNode } from '../../sim/node/hosts.ts'
import { GUARANTEES } from './guarantees.ts'
import { outcome, startLists } from './lists.ts'

answersNode()

const UNCERTAIN = { error: { remote: { code: 'OBJECT_MAYBE_SAVED' }, mayHaveRun: true } }

it.each(Object.entries(GUARANTEES))('%s', (_, guarantee) => guarantee(startLists))

describe('In a split', () => {
  it('two owners can begin from a new key, and from an imported row', async () => {
    const { names, table, call, split } = await startLists()
    table.rows.set('imported', { state: [], version: '1' })
    await split()
    for (const key of ['new', 'imported']) {
      for (const host of names) await call(host, 'all', key)
      for (const host of names) expect(await call(host, 'add', key, host)).toHaveProperty('value')
      expect(table.stored(key)).toEqual(names)
    }
  })

  it('an owner can write after many writes of the other', async () => {
    const { names, call, split } = await startLists()
    await split()
    await call(names[0], 'add', 'k', 'first')
    for (let index = 0; index < 100; index++) await call(names[1], 'add', 'k', index)
    expect(await call(names[0], 'add', 'k', 'last')).toEqual({ value: 102 })
  })

  it('an error counts only if the write has seen the latest state', async () => {
    const take = (list) => {
      if (list.length === 0) throw Object.assign(new Error('it is empty'), { expose: true })
      return list.pop()
    }
    const { names, call, split } = await startLists({ methods: (objects) => ({ take: objects.write('take', take) }) })
    await split()
    await call(names[0], 'all')
    await call(names[1], 'add', 'k', 'item')
    expect(await call(names[0], 'take')).toEqual({ value: 'item' })
  })

  it('a write that always comes second is refused, and has saved nothing', async () => {
    const settings = (table) => ({ timeoutMs: 500, load: (key) => table.load(key).then((row) => sleep(50, row)) })
    const { sim, names, table, call, split } = await startLists({ settings })
    await split()
    let isDone = false
    const rival = sim.call(names[1], async ({ add }) => {
      while (!isDone) await add('k', 'rival')
    })
    await sim.run(200)
    const result = await call(names[0], 'add', 'k', 'starved')
    isDone = true
    await rival
    expect(result).toMatchObject({ error: { remote: { code: 'OBJECT_BUSY' }, mayHaveRun: false } })
    expect(table.stored()).not.toContain('starved')
  })

  it.each([2, 8, 12])('%i owners whose saves are often sent twice double no write', async (members) => {
    const settings = (table) => ({
      async save(...args) {
        if (Math.random() < 0.3) await table.save(...args).then(() => sleep(100 * Math.random()))
        return table.save(...args)
      },
    })
    const { sim, names, table, split } = await startLists({ members, settings })
    await split()
    const results = new Map()
    async function write({ add }, host) {
      for (let index = 0; index < 20; index++) {
        results.set(`${host}/${index}`, await outcome(add('k', `${host}/${index}`)))
        await sleep(100 * Math.random())
      }
    }
    await Promise.all(names.map((host) => sim.call(host, (own) => write(own, host))))
    for (const [item, { error }] of results) {
      const allowed = error === undefined ? [1] : error.mayHaveRun ? [0, 1] : [0]
      expect(allowed, item).toContain(table.stored().filter((each) => each === item).length)
    }
    expect([...results.values()].some(({ error }) => error?.mayHaveRun)).toBe(members > 8)
  })
})

describe('A save that is sent again', () => {
  /** The first attempt is stored, and its reply is lost. `between` runs before the second. */
  async function resend(between, { isSplit = false } = {}) {
    const settings = (table) => ({
      async save(key, state, change) {
        if (state.at(-1) === 'once') await table.save(key, state, change).then(() => sleep(2000))
        return table.save(key, state, change)
      },
    })
    const lists = await startLists({ settings })
    await lists.call(lists.names[0], 'add', 'k', 'first')
    if (isSplit) await lists.split()
    const result = outcome(lists.sim.service(lists.names[0]).add('k', 'once'))
    await lists.sim.run(500)
    await between(lists)
    return [await lists.sim.settle(result), lists.table.stored()]
  }

  const edit = (table, version) => table.rows.set('k', { state: [...table.stored(), 'admin'], version })

  it('is acknowledged after the write of a second owner', async () => {
    const results = await resend(({ names, call }) => call(names[1], 'add', 'k', 'other'), { isSplit: true })
    expect(results).toEqual([{ value: 2 }, ['first', 'once', 'other']])
  })

  it('is acknowledged after another program has replaced the start of the version', async () => {
    const results = await resend(({ table }) => edit(table, randomUUID() + table.rows.get('k').version.slice(36)))
    expect(results).toEqual([{ value: 2 }, ['first', 'once', 'admin']])
  })

  it('is uncertain after another program has replaced the whole version', async () => {
    const results = await resend(({ table }) => edit(table, randomUUID()))
    expect(results).toMatchObject([UNCERTAIN, ['first', 'once', 'admin']])
  })

  it('does not run again if it has deleted the row', async () => {
    const settings = (table) => ({
      async save(key, state, change) {
        if (state.length > 0) return table.save(key, state, change)
        const remove = () => table.rows.get(key)?.version === change.expected && table.rows.delete(key)
        return table.query('save', remove).then(() => table.query('save', remove))
      },
    })
    const methods = (objects) => ({ checkout: objects.write('checkout', (list) => list.splice(0)) })
    const { names, call } = await startLists({ settings, methods })
    await call(names[0], 'add', 'k', 'book')
    expect(await call(names[0], 'checkout')).toMatchObject(UNCERTAIN)
  })
})

describe('A save', () => {
  it('that hangs does not block its key, and is refused when it arrives', async () => {
    const settings = (table) => ({
      save: (key, state, change) =>
        sleep(state.at(-1) === 'late' ? 60_000 : 0).then(() => table.save(key, state, change)),
    })
    const { sim, names, table, call } = await startLists({ settings })
    await call(names[0], 'add', 'k', 'one')
    const [late, queued] = await Promise.all(['late', 'queued'].map((item) => call(names[0], 'add', 'k', item)))
    expect(late).toMatchObject(UNCERTAIN)
    expect(queued).toMatchObject({ error: { remote: { code: 'OBJECT_BUSY' }, mayHaveRun: false } })
    expect(await call(names[0], 'add', 'k', 'two')).toEqual({ value: 2 })
    await sim.run(60_000)
    expect(table.stored()).toEqual(['one', 'two'])
  })

  it('that always returns false is not repeated', async () => {
    const { names, table, call } = await startLists({
      settings: (own) => ({ save: () => own.query('save', () => false) }),
    })
    expect(await call(names[0], 'add')).toMatchObject(UNCERTAIN)
    expect(table.counts).toEqual({ load: 2, save: 1, version: 0 })
  })

  it.each([undefined, 1, { rowCount: 0 }])('that returns %o is not acknowledged', async (returned) => {
    const { names, call, warnings } = await startLists({ settings: () => ({ save: async () => returned }) })
    expect(await call(names[0], 'add', 'k', 'lost')).toMatchObject(UNCERTAIN)
    expect(warnings[0].message).toContain('true or false')
    expect(await call(names[0], 'all')).toEqual({ value: [] })
  })

  it('gets the two versions, and not the input that a write has refused', async () => {
    const changes = []
    const settings = (table) => ({
      save: (key, state, change) => (changes.push(change), table.save(key, state, change)),
    })
    const methods = (objects) => ({ edit: objects.write('edit', () => 'denied') })
    const { names, call } = await startLists({ settings, methods })
    expect(await call(names[0], 'edit', 'k', 'spam')).toEqual({ value: 'denied' })
    expect(changes[0]).toStrictEqual({ expected: undefined, version: expect.not.stringContaining('spam') })
  })

  it('follows another program that has replaced the start of the version', async () => {
    const { names, table, call } = await startLists()
    await call(names[0], 'add', 'k', 'first')
    table.rows.set('k', { state: ['first', 'admin'], version: randomUUID() + table.rows.get('k').version.slice(36) })
    expect(await call(names[0], 'add', 'k', 'last')).toEqual({ value: 3 })
  })
})

describe('A load', () => {
  const NOT_LOADED = { error: { remote: { code: 'OBJECT_NOT_LOADED' }, mayHaveRun: false } }

  it.each([
    ['throws', () => Promise.reject(new Error('the password hunter2 is wrong')), 'hunter2'],
    ['hangs', () => new Promise(() => {}), 'no result for 9000 ms'],
    ['returns nothing for a new key', async () => undefined, '{ state, version }'],
    ['returns a number as the state', async () => ({ state: 0 }), 'must be an object'],
    ['returns a number as the version', async () => ({ state: [], version: 7 }), 'must be a string'],
  ])('that %s saves nothing, and warns on each member that has tried', async (name, load, text) => {
    const { table, call, ownerOf, otherThan, warnings, stats } = await startLists({ settings: () => ({ load }) })
    const result = await call(otherThan(ownerOf()), 'add')
    expect(result).toMatchObject(NOT_LOADED)
    expect(result.error.message).not.toContain(text)
    const tries = name === 'hangs' ? 1 : 2
    expect(warnings.map(({ message }) => message)).toEqual(Array(tries).fill(expect.stringContaining(text)))
    expect([table.counts.save, stats(ownerOf())]).toMatchObject([0, { loaded: 0, failedLoads: 1 }])
  })

  it('that gives two keys one initial state leaks nothing', async () => {
    const EMPTY = []
    const settings = () => ({ load: async () => ({ state: EMPTY }) })
    const { names, table, call } = await startLists({ members: 1, settings })
    await call(names[0], 'add', 'ada', 'book')
    expect(await call(names[0], 'add', 'bob', 'lamp')).toMatchObject(NOT_LOADED)
    expect(table.stored('bob')).toEqual([])
  })

  it('that fails after a refused save leaves the write uncertain', async () => {
    const settings = (table) => ({
      save: (...args) => table.save(...args).then(() => false),
      load: (key) => (table.rows.has(key) ? Promise.reject(new Error('connection reset')) : table.load(key)),
    })
    const { names, call } = await startLists({ settings })
    expect(await call(names[0], 'add')).toMatchObject(UNCERTAIN)
  })
})

describe('A read', () => {
  it('shares a query of the version with the reads that arrived before that began', async () => {
    const { sim, table, call, ownerOf } = await startLists()
    await call(ownerOf(), 'add')
    const settled = await sim.call(ownerOf(), async ({ all }) => {
      const first = all('k')
      await sleep(1)
      return Promise.all([first, ...Array.from({ length: 50 }, () => all('k'))])
    })
    expect([settled.length, table.counts.version]).toEqual([51, 2])
  })

  it('fails if the version cannot be read', async () => {
    const settings = () => ({ version: () => Promise.reject(new Error('down')) })
    const { names, call } = await startLists({ members: 1, settings })
    await call(names[0], 'add')
    expect(await call(names[0], 'all')).toMatchObject({ error: { remote: { code: 'OBJECT_NOT_LOADED' } } })
  })

  it('is at most staleMs old', async () => {
    const { sim, names, table, call } = await startLists({ settings: () => ({ staleMs: '1s' }) })
    await call(names[0], 'add', 'k', 'first')
    table.rows.set('k', { state: ['edited'], version: 'by hand' })
    await sim.run(900)
    expect([await call(names[0], 'all'), table.counts.version]).toEqual([{ value: ['first'] }, 0])
    await sim.run(100)
    expect([await call(names[0], 'all'), table.counts.version]).toEqual([{ value: ['edited'] }, 1])
  })
})

it('An overloaded key refuses calls that have saved nothing', async () => {
  // Each write costs 100 ms, also in a save that it shares.
  const settings = (table) => ({
    save: (key, list, change) =>
      sleep(100 * (list.length - table.stored().length)).then(() => table.save(key, list, change)),
  })
  const { sim, names, table, warnings } = await startLists({ settings })
  const results = await sim.call(names[0], async ({ add }) => {
    const calls: Promise<unknown>[] = []
    for (let index = 0; index < 600; index++) await sleep(50, calls.push(outcome(add('k', index))))
    return Promise.all(calls)
  })
  const saved = results.flatMap(({ error }, index) => (error ? [] : [index]))
  expect(saved.length).toBeGreaterThan(280)
  expect(table.stored()).toEqual(saved)
  expect(new Set(results.map(({ error }) => error?.mayHaveRun))).toEqual(new Set([undefined, false]))
  expect(warnings).toEqual([])
})
