/** What stays in memory, and what operators see of it. */
import { setTimeout as sleep } from 'node:timers/promises'
import { describe, expect, it } from 'vitest'
import { prometheusText } from '../../../src/index.ts'
import { answersNode } from '../../sim/node/hosts.ts'
import { outcome, startLists } from './lists.ts'

answersNode()

/** One member, `a`. `open` has the keys that it has loaded and not unloaded. */
async function startAlone(more = (_table) => ({})) {
  const open = new Set()
  function settings(table, name) {
    const { load = table.load, ...rest } = more(table)
    if (name !== 'a') return {}
    const loadAndNote = (key) => load(key).then((row) => (open.add(key), row))
    return { load: loadAndNote, unload: (key) => open.delete(key), ...rest }
  }
  return { ...(await startLists({ members: ['a'], settings })), open }
}

describe('An object is unloaded', () => {
  it('at maxLoaded, if it is the least recently used', async () => {
    const { call, open } = await startAlone(() => ({ maxLoaded: 3 }))
    for (const key of ['a', 'b', 'c', 'b', 'a', 'd']) await call('a', 'add', key)
    expect([...open]).toEqual(['a', 'b', 'd'])
    await call('a', 'all', 'e')
    expect([...open]).toEqual(['a', 'd', 'e'])
    expect(await call('a', 'add', 'b')).toEqual({ value: 3 })
  })

  it('after idleMs without a call', async () => {
    const { sim, call, open, stats } = await startAlone(() => ({ idleMs: 20_000 }))
    for (const key of ['used', 'idle']) await call('a', 'add', key)
    await sim.run(19_000)
    await call('a', 'all', 'used')
    expect(open.size).toBe(2)
    await sim.run(2000)
    expect([...open]).toEqual(['used'])
    await sim.run(20_000)
    await call('a', 'add', 'later')
    await sim.run(21_000)
    expect([open.size, stats('a').loaded]).toEqual([0, 0])
  })

  it('about a second after its key has moved', async () => {
    const { sim, call, open, ownerOf } = await startAlone()
    const keys = Array.from({ length: 50 }, (_, index) => `k${index}`)
    for (const key of keys) await call('a', 'add', key)
    sim.add('b')
    await sim.runUntil(() => sim.cluster('a').size === 2)
    await sim.run(1100)
    expect([...open]).toEqual(keys.filter((key) => ownerOf(key) === 'a'))
    expect(open.size).toBeLessThan(40)
  })

  it('only after its open calls, if its key has moved', async () => {
    const slow = (table) => ({ save: (...args) => sleep(4000).then(() => table.save(...args)) })
    const { sim, open, ownerOf } = await startAlone(slow)
    const keys = Array.from({ length: 10 }, (_, index) => `k${index}`)
    const writes = Promise.all(keys.map((key) => sim.service('a').add(key)))
    sim.add('b')
    await sim.run(3000)
    expect(open.size).toBe(10)
    await sim.settle(writes)
    expect([...open]).toEqual(keys.filter((key) => ownerOf(key) === 'a'))
    expect(open.size).toBeLessThan(10)
  })

  it('if its load ends after the timeout', async () => {
    const loaded = []
    const slow = (table) => ({ load: (key) => sleep(15_000).then(() => (loaded.push(key), table.load(key))) })
    const { sim, call, open, stats } = await startAlone(slow)
    expect(await call('a', 'all')).toHaveProperty('error')
    await sim.run(10_000)
    expect([loaded, open.size, stats('a').loaded]).toEqual([['k'], 0, 0])
  })

  it.each([
    ['throws', () => null.close()],
    ['rejects', async () => null.close()],
  ])('although unload() %s', async (_, unload) => {
    const { call, warnings, stats } = await startAlone(() => ({ maxLoaded: 1, unload }))
    for (const key of ['a', 'b']) expect(await call('a', 'add', key)).toEqual({ value: 1 })
    expect(warnings).toMatchObject([{ code: 'ROLLCALL_OPTIONS', cause: expect.any(TypeError) }])
    expect(stats('a').loaded).toBe(1)
  })
})

it('A new key is refused while all objects have open calls', async () => {
  const { sim } = await startAlone(() => ({ maxLoaded: 2 }))
  const results = await sim.call('a', ({ add }) => Promise.all(['a', 'b', 'c', 'a'].map((key) => outcome(add(key)))))
  const error = { remote: { code: 'OBJECT_BUSY' }, mayHaveRun: false, message: expect.stringContaining('maxLoaded') }
  expect(results).toMatchObject([{ value: 1 }, { value: 1 }, { error }, { value: 2 }])
})

it('Loaded objects, loads, refused saves and failed saves are counted by kind', async () => {
  const settings = (table) => ({ save: (key, ...rest) => (key === 'bad' ? null.query() : table.save(key, ...rest)) })
  const { sim, names, call, split, stats } = await startLists({ settings })
  const [one, other] = names
  await split()
  await call(one, 'all')
  await call(other, 'add')
  for (const key of ['k', 'second', 'bad', 'bad', 'bad']) await call(one, 'add', key)
  expect(stats(one)).toEqual({ loaded: 2, loads: 6, failedLoads: 0, refusedSaves: 1, failedSaves: 3 })
  expect(prometheusText(sim.cluster(one).stats()).match(/^rollcall_object.*/gm)).toEqual([
    'rollcall_objects_loaded{kind="list"} 2',
    'rollcall_object_loads_total{kind="list"} 6',
    'rollcall_object_failed_loads_total{kind="list"} 0',
    'rollcall_object_refused_saves_total{kind="list"} 1',
    'rollcall_object_failed_saves_total{kind="list"} 3',
  ])
})
