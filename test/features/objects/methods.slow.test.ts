/** What a method gets, and what it may not do. */
import { describe, expect, it } from 'vitest'
import { answersNode } from '../../sim/node/hosts.ts'
import { outcome, startLists } from './lists.ts'

answersNode()

describe('A write that throws', () => {
  async function refuse(fields) {
    const spoil = (list) => {
      list.push('half')
      throw Object.assign(new Error('the room is full'), { code: 'FULL' }, fields)
    }
    const lists = await startLists({ methods: (objects) => ({ spoil: objects.write('spoil', spoil) }) })
    const { error } = await lists.call(lists.otherThan(lists.ownerOf()), 'spoil')
    expect(error).toMatchObject({ code: 'ROLLCALL_REMOTE', remote: { code: 'FULL', message: 'the room is full' } })
    expect(await lists.call(lists.ownerOf(), 'all')).toEqual({ value: [] })
    expect(lists.table.counts).toMatchObject({ load: 2, save: 0 })
    return { error, warnings: lists.warnings }
  }

  it('with expose: true tells its caller, and gives no warning', async () => {
    const { error, warnings } = await refuse({ expose: true })
    expect([error.message, warnings]).toEqual([expect.stringContaining('the room is full'), []])
  })

  it('without it warns with its stack', async () => {
    const { error, warnings } = await refuse({})
    expect(error.message).not.toContain('the room is full')
    expect(warnings).toMatchObject([{ message: expect.stringMatching(/the room is full[^]*at spoil/) }])
  })

  it('with expose: false is not advised to expose it', async () => {
    const { warnings } = await refuse({ expose: false })
    expect(warnings).toMatchObject([{ message: expect.stringMatching(/the room is full\n/) }])
  })
})

it('A method that awaits its own object fails at once, and the key still works', async () => {
  const methods = (objects) => {
    const count = objects.read('count', (list) => list.length)
    return { loop: objects.write('loop', async (list) => list.push(await count('k'))) }
  }
  const { sim, names, table, call } = await startLists({ methods })
  const began = sim.now
  expect((await call(names[0], 'loop')).error.remote.message).toContain('must be synchronous')
  expect(sim.now - began).toBeLessThan(100)
  await call(names[0], 'add', 'k', 'next')
  expect(table.stored()).toEqual(['next'])
})

describe('The input', () => {
  it('can become a part of the state, and change there', async () => {
    const methods = (objects) => ({ score: objects.write('score', ([player]) => ++player.points) })
    const { names, call } = await startLists({ methods })
    await call(names[0], 'add', 'k', { points: 1, bytes: Uint8Array.of(7), at: new Date(5) })
    expect(await call(names[0], 'score')).toEqual({ value: 2 })
    const [{ bytes, at }] = (await call(names[0], 'all')).value
    expect([[...bytes], at.getTime()]).toEqual([[7], 5])
  })

  it('is fresh for a write that runs again', async () => {
    const methods = (objects) => ({ move: objects.write('move', (list, items) => list.push(...items.splice(0))) })
    const { names, table, call, split } = await startLists({ methods })
    await split()
    await call(names[0], 'all')
    await call(names[1], 'add', 'k', 'first')
    await call(names[0], 'move', 'k', ['second'])
    expect(table.stored()).toEqual(['first', 'second'])
  })

  it('may have a MiB', async () => {
    const { call, ownerOf, otherThan } = await startLists()
    expect(await call(otherThan(ownerOf()), 'add', 'k', new Uint8Array(1 << 20))).toEqual({ value: 1 })
  })

  it.each([
    ['a key that is a number', [7], 'ROLLCALL_OPTIONS', 'must be a string'],
    ['a key that is too long', ['k'.repeat(1025)], 'ROLLCALL_OPTIONS', 'at most 1024 characters'],
    ['a key with a lone surrogate', ['k\uD800'], 'ROLLCALL_OPTIONS', 'toWellFormed()'],
    ['a third argument', ['k', 'ada', 'bob'], 'ROLLCALL_OPTIONS', 'no further argument'],
    ['a Map', ['k', { scores: new Map() }], 'ROLLCALL_MESSAGE', 'input.scores is of class Map'],
    ['too many bytes', ['k', new Uint8Array(2 << 20)], 'ROLLCALL_MESSAGE', 'too large'],
  ])('is refused with %s', async (_, args, code, text) => {
    const { sim, names, table } = await startLists()
    const { error } = await sim.call(names[0], ({ add }) => outcome(add(...args)))
    expect(error).toMatchObject({ code, mayHaveRun: false, message: expect.stringContaining(text) })
    expect(table.counts.load).toBe(0)
  })

  it('is refused if it comes from a plain method of the same name', async () => {
    const { sim, names } = await startLists()
    const { error } = await sim.settle(outcome(sim.cluster(names[0]).method('list.add').call(names[1], 'k')))
    expect(error).toMatchObject({ remote: { reason: 'refused' }, mayHaveRun: false })
  })
})

describe('A read', () => {
  async function reading(stateOf, read) {
    const settings = (table) => ({ load: () => table.query('load', () => ({ state: stateOf() })) })
    const lists = await startLists({ settings, methods: (objects) => ({ read: objects.read('read', read) }) })
    return { ...lists, read: () => lists.call(lists.names[0], 'read') }
  }

  it('that sorts the state changes nothing that is saved', async () => {
    const methods = (objects) => ({ sorted: objects.read('sorted', (list) => list.sort((a, b) => a - b)) })
    const { names, table, call } = await startLists({ methods })
    for (const item of [3, 1]) await call(names[0], 'add', 'k', item)
    expect((await call(names[0], 'sorted')).error.remote.message).toContain('a read has changed the state')
    await call(names[0], 'add', 'k', 2)
    expect(table.stored()).toEqual([3, 1, 2])
  })

  it.each([
    ['a nested field', (state) => state.users[0].visits++],
    ['a new field', (state) => void (state.cache = 1)],
    ['a map', (state) => void state.map.set('a', 2)],
    ['a set', (state) => state.set.delete('a')],
    ['a date', (state) => state.date.setTime(1)],
    ['a move between neighbours', (state) => state.right.unshift(state.left.pop())],
    ['a field, and then throws', (state) => state.users.pop().missing.field],
  ])('fails if it changes %s', async (_, change) => {
    const stateOf = () => ({
      users: [{ visits: 0 }],
      map: new Map([['a', 1]]),
      set: new Set(['a']),
      date: new Date(0),
      left: [1, 2],
      right: [3],
    })
    const { read, stats, ownerOf } = await reading(stateOf, change)
    expect((await read()).error.remote.message).toContain('a read has changed the state')
    expect(stats(ownerOf()).loaded).toBe(0)
  })

  it('may fill the cache of a class, and use a getter and a cycle', async () => {
    class Text {
      get length() {
        return (this.cached ??= 7)
      }
    }
    const stateOf = () => {
      const state = {
        text: new Text(),
        get lengths() {
          return [this.text.length]
        },
      }
      return Object.assign(state, { self: state })
    }
    const { read, table } = await reading(stateOf, ({ lengths }) => lengths)
    expect([await read(), await read(), table.counts.load]).toEqual([{ value: [7] }, { value: [7] }, 1])
  })
})
