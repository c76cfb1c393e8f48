/** A breach of the manual's rules fails at its first use, and a correct program is left alone. */
import { setTimeout as sleep } from 'node:timers/promises'
import { expect } from 'vitest'
import { addAll, errorsOf, type Guarantee, range } from './lists.ts'

/** One member. `add` runs `write` on states that are stored as JSON. */
function startJson(start, write, { initial = () => ({ players: [] }), revive, more = (_table) => ({}) } = {}) {
  const settings = (table) => ({
    async load(key) {
      const { state, version } = await table.load(key)
      return { state: version === undefined ? initial() : JSON.parse(state, revive), version }
    },
    save: (key, state, change) => table.save(key, JSON.stringify(state), change),
    ...more(table),
  })
  return start({ members: ['a'], settings, methods: (objects) => ({ add: objects.write('put', write) }) })
}

function expectFailure({ error }, code, text) {
  expect([error?.remote.code, error?.remote.message]).toEqual([code, expect.stringContaining(text)])
}

export const RULES = {
  async 'a write that returns a new state fails'(start) {
    for (const [initial, write] of [
      [() => ({ players: [] }), (room, player) => (player ? { ...room, players: [...room.players, player] } : room)],
      [() => [], (list, player) => (player ? [...list, player] : list)],
    ]) {
      const { call, warnings } = await startJson(start, write, { initial })
      expect(await call('a', 'add')).toHaveProperty('value')
      for (const player of ['ada', 'bob']) expectFailure(await call('a', 'add', 'k', player), undefined, 'in place')
      expect(warnings).toHaveLength(1)
    }
  },

  async 'a write may return something like its state'(start) {
    class Counter {
      #count = 0
      next = () => ++this.#count
    }
    for (const [initial, write] of [
      [undefined, (room) => structuredClone(room)],
      [undefined, (room) => ({ players: room.players.length })],
      [undefined, () => ({ players: ['refused'], isAccepted: false })],
      [undefined, (room) => (room.players.push('ada'), { players: ['hidden'] })],
      [() => [], () => ['too long']],
      [() => ({ counter: new Counter() }), ({ counter }) => ({ counter: { at: counter.next() } })],
    ]) {
      const { call } = await startJson(start, write, { initial })
      expect(await call('a', 'add'), String(write)).toHaveProperty('value')
    }
  },

  async 'a part that two keys share fails the second'(start) {
    const DEFAULTS = Object.freeze({ tags: [] })
    const write = (room, tag) => room.settings.tags.push(tag)
    const { table, call } = await startJson(start, write, { initial: () => ({ settings: DEFAULTS }) })
    await call('a', 'add', 'private', 'secret')
    expectFailure(await call('a', 'add', 'public', 'hello'), 'OBJECT_NOT_LOADED', 'state.settings.tags is also')
    expect([...table.rows.keys()]).toEqual(['private'])
  },

  async 'keys may share what is frozen, bytes and instances'(start) {
    const shared = { rules: Object.freeze({ seats: 2 }), snapshot: Buffer.alloc(0), home: new URL('https://a.example') }
    const revive = (key, value) => (key === 'snapshot' ? Buffer.from(value) : value)
    const { call } = await startJson(start, () => 1, { initial: () => ({ ...shared }), revive })
    for (const key of ['one', 'two']) expect(await call('a', 'add', key)).toEqual({ value: 1 })
  },

  async 'a value that is not restored fails'(start) {
    for (const [name, create] of [
      ['a Date', () => new Date(0)],
      ['a Set', () => new Set()],
      ['a Map', () => new Map()],
      ['a Temporal.Instant', () => Temporal.Instant.fromEpochMilliseconds(0)],
      ['a Temporal.PlainDate', () => Temporal.PlainDate.from('2000-01-01')],
      ['a Temporal.Duration', () => Temporal.Duration.from('PT1H')],
      ['bytes', () => Buffer.from('text')],
      ['bytes', () => Object.assign(Buffer.from('text'), { toJSON: () => 'dGV4dA==' })],
      ['bytes', () => Float32Array.of(1)],
      ['bytes', () => new ArrayBuffer(1)],
    ] as const) {
      const { call } = await startJson(start, (room, has) => void (room.players = has ? [{ at: create() }] : []))
      for (const has of [true, false, true]) {
        const result = await call('a', 'add', 'k', has)
        if (has) expectFailure(result, 'OBJECT_MAYBE_SAVED', `state.players.0.at was saved as ${name}`)
        else expect(result).toEqual({ value: undefined })
      }
    }
  },

  async 'a state that is restored is reloaded once, and plain JSON never'(start) {
    const revivers = {
      at: (text) => new Date(text),
      day: (text) => Temporal.PlainDate.from(text),
      bytes: ({ data }) => Uint8Array.from(data),
    }
    const revive = (key, value) => revivers[key]?.(value) ?? value
    const cached = (room) => Object.assign(room, { cache: Object.assign(new Map(), { toJSON: () => undefined }) })
    for (const [write, loads] of [
      [(room) => void (room.at = new Date(0)), 2],
      [(room) => void (room.day = Temporal.PlainDate.from('2000-01-01')), 2],
      [(room) => void (room.bytes = Buffer.from('text')), 2],
      [(room) => void cached(room), 2],
      [(room) => room.players.push(0), 1],
    ]) {
      const { table, call, stats } = await startJson(start, write, { revive })
      for (const _ of range(3)) expect(await call('a', 'add')).toHaveProperty('value')
      expect([table.counts.save, stats('a')]).toMatchObject([4, { loads, refusedSaves: 0 }])
    }
  },

  async 'that reload fails no write beside a slow load'(start) {
    const settings = (table) => ({ load: (key) => sleep(3000).then(() => table.load(key)) })
    const { sim } = await start({ members: ['a'], settings })
    expect(errorsOf(await sim.call('a', addAll(range(20).map(() => new Date(0)))))).toEqual([])
  },

  async 'a save that ignores the expected version fails, and no later write begins'(start) {
    for (const save of [
      (table) =>
        async (key, state, { version }) =>
          Boolean(table.rows.set(key, { state: [...state], version })),
      (table) => (key, state, change) => table.save(key, state, change).then(() => true),
    ]) {
      const { table, call } = await start({ members: ['a'], settings: (own) => ({ save: save(own) }) })
      expectFailure(await call('a', 'add', 'k', 1), 'OBJECT_MAYBE_SAVED', 'a wrong expected version')
      expectFailure(await call('a', 'add', 'k', 2), 'OBJECT_NOT_LOADED', 'a wrong expected version')
      expect([table.stored(), await call('a', 'all')]).toEqual([[1], { value: [1] }])
    }
  },

  async 'a correct save passes that test'(start) {
    const isUnchanged = (table, state) => String(state) === String(table.stored())
    for (const save of [
      (table) => async (key, state, change) => isUnchanged(table, state) || table.save(key, state, change),
      (table) => async (key, state, change) =>
        isUnchanged(table, state) ? null.empty : table.save(key, state, change),
      (table) => (key, state, change) => sleep(6000).then(() => table.save(key, state, change)),
    ]) {
      const { sim, table, call, warnings, stats } = await start({
        members: ['a'],
        settings: (own) => ({ save: save(own) }),
      })
      for (const item of [1, 2]) {
        expect(await call('a', 'add', 'k', item)).toEqual({ value: item })
        await sim.run(6000)
      }
      expect([table.stored(), warnings, stats('a').failedSaves]).toEqual([[1, 2], [], 0])
    }
  },

  async 'that test leaves no trace in the state'(start) {
    const more = (table) => ({
      save: (key, room, change) => (
        (room.saves = (room.saves ?? 0) + 1),
        table.save(key, JSON.stringify(room), change)
      ),
    })
    const { table, call } = await startJson(start, () => {}, { more })
    for (const _ of range(2)) await call('a', 'add')
    expect(JSON.parse(table.stored()).saves).toBe(2)
  },

  async 'that test leaves no trace in an instance of a class'(start) {
    class Room {
      saves = 0
    }
    const more = (table) => ({
      load: (key) =>
        table.load(key).then(({ state, version }) => ({ state: Object.assign(new Room(), state), version })),
      save: (key, room, change) => table.save(key, { saves: ++room.saves }, change),
    })
    const { table, call } = await startJson(start, () => {}, { more })
    for (const _ of range(2)) await call('a', 'add')
    expect([table.stored(), table.counts.save]).toEqual([{ saves: 2 }, 3])
  },

  async 'that test fails no write of an instance beside a slow load'(start) {
    class List extends Array {}
    const settings = (table) => ({
      load: (key) => sleep(3000).then(async () => ({ ...(await table.load(key)), state: List.from(table.stored()) })),
    })
    const { sim } = await start({ members: ['a'], settings })
    expect(errorsOf(await sim.call('a', addAll(range(20))))).toEqual([])
  },

  async 'a write that returns an emptied state fails'(start) {
    const { table, call } = await startJson(start, (room) => ({ ...room, players: [] }))
    table.rows.set('k', { state: '{"players":["ada","bob"]}', version: '1' })
    expectFailure(await call('a', 'add', 'k'), undefined, 'in place')
  },

  async 'a write that returns a new state fails on a stored key too'(start) {
    const leave = (room, name) => ({ players: room.players.filter((player) => player !== name) })
    const { table, call } = await startJson(start, leave)
    table.rows.set('k', { state: '{"players":["ada","bob"]}', version: '1' })
    expectFailure(await call('a', 'add', 'k', 'ada'), undefined, 'in place')
  },
} satisfies Record<string, Guarantee>
