/** The rules of the manual's sharded store, one by one. Its row in patterns/ searches for others. */
import { expect, it } from 'vitest'
import { Simulation } from '../../sim/index.ts'
import { ownersOf } from '../../src/index.ts'
import { sample } from '../full.ts'
import { ORDINARY_KEY, ordinaryMetadata, podNames } from '../ordinary.ts'
import { read } from '../repository.ts'
import { answersNode } from '../sim/node/hosts.ts'
import { evaluate } from './patterns/code.ts'

answersNode()

const CODE = read('examples/guide/sharded-store.mjs')
const KEYS = Array.from({ length: 50 }, (_, index) => `cart:${index}`)

async function start(members, options = {}, runMs = 3000) {
  const sim = new Simulation({
    seed: 1,
    members,
    options: (name) => ({ metadata: { role: name === 'client' ? 'front' : 'store' } }),
    service: ({ cluster }) => evaluate(CODE, { cluster }, 'shardedStore(cluster)'),
    ...options,
  })
  await sim.run(runMs)
  return sim
}

const putAll = (sim, host, value, keys = KEYS) =>
  sim.call(host, (store) => Promise.all(keys.map((key) => store.put(key, value))))
const valuesAt = async (sim, host, keys = KEYS) =>
  new Set(await sim.call(host, (store) => Promise.all(keys.map((key) => store.get(key)))))
const keyOf = (owner, names) =>
  KEYS.find(
    (key) =>
      ownersOf(
        names.map((name) => ({ name })),
        key,
      )[0].name === owner,
  )

it('keeps updates while a member joins', async () => {
  await using sim = await start(3)
  await putAll(sim, 'm0', 'old')
  sim.add('m3')
  await sim.runUntil(() => sim.cluster('m0').size === 4 && sim.services.has('m3'))
  await putAll(sim, 'm2', 'new')
  await sim.run(2000)
  expect(await valuesAt(sim, 'm1')).toEqual(new Set(['new']))
})

it('keeps the writes of a brief removal', async () => {
  await using sim = await start(4)
  sim.partition(['m1'])
  await sim.runUntil(() => sim.cluster('m0').member('m1') === undefined)
  await putAll(sim, 'm0', 'meanwhile')
  sim.heal()
  await sim.runUntil(() => sim.converged())
  await sim.run(2000)
  expect(await valuesAt(sim, 'm2')).toEqual(new Set(['meanwhile']))
})

it.each(sample([2, 10, 50], 2))(
  'loses no item of a cart while one of %d stores joins, and another hands over',
  async (size) => {
    const [newcomer, ...names] = podNames(size)
    const options = (name) => ({ keys: [ORDINARY_KEY], metadata: { ...ordinaryMetadata(name), role: 'store' } })
    await using sim = await start(names, { options, warm: true })
    const extend = (host, item) =>
      sim.call(host, (store) =>
        Promise.all(KEYS.map(async (key) => store.put(key, `${(await store.get(key)) ?? ''}${item}`))),
      )
    await extend(names[0], 'tea ')
    sim.add(newcomer)
    await sim.runUntil(() => sim.cluster(names[0]).size === size)
    await extend(names[0], 'milk ')
    const left = sim.call(names[0], (store) => store.handOver())
    await extend(newcomer, 'rice')
    expect(await left).toBe(0)
    await sim.settle(sim.cluster(names[0]).leave())
    expect(await valuesAt(sim, newcomer)).toEqual(new Set(['tea milk rice']))
  },
)

it('keeps a key deleted although an older copy returns, and forgets the deletion later', async () => {
  await using sim = await start(3)
  await putAll(sim, 'm0', 'old')
  sim.partition(['m1'])
  await sim.runUntil(() => sim.cluster('m0').size === 2 && sim.cluster('m2').size === 2)
  await sim.call('m0', (store) => Promise.all(KEYS.map((key) => store.delete(key))))
  sim.heal()
  await sim.runUntil(() => sim.converged())
  await sim.run(2000)
  expect(await valuesAt(sim, 'm1')).toEqual(new Set([undefined]))

  await sim.run(601_000)
  const startMs = sim.now
  await Promise.all(sim.running.map((host) => sim.call(host, (store) => store.handOver())))
  expect(sim.now - startMs).toBeLessThan(1000)
})

it('gives no empty answer on a new store that has not found the older ones', async () => {
  await using sim = await start(2)
  await putAll(sim, 'm0', 'kept')
  sim.add('m2')
  sim.partition(['m2'])
  await sim.run(6000)
  await expect(valuesAt(sim, 'm2')).rejects.toThrow('it is starting')
  sim.heal()
  await sim.runUntil(() => sim.converged(), { withinMs: 60_000 })
  expect(await valuesAt(sim, 'm2')).toEqual(new Set(['kept']))
})

it.each([
  ['hides a store', { admit: (member) => member.name !== 'm2' }],
  ['does not see that a store is stopping', { readMetadata: ({ role }) => ({ role }) }],
])('acknowledges no put from a peer that %s', async (_, own) => {
  await using sim = await start(3, { options: (name) => ({ metadata: { role: 'store' }, ...(name === 'm0' && own) }) })
  await sim.call('m1', (store) => void store.handOver())
  await sim.run(500)
  await expect(putAll(sim, 'm0', 'late', [keyOf('m2', ['m0', 'm1', 'm2'])])).rejects.toThrow('is not ready')
})

it('does not repeat a put that may have taken effect', async () => {
  await using sim = await start(2)
  const key = keyOf('m1', ['m0', 'm1'])
  sim.link('m1', 'm0', { latencyMs: 1500 })
  await expect(putAll(sim, 'm0', 'once', [key])).rejects.toMatchObject({ code: 'ROLLCALL_TIMEOUT', mayHaveRun: true })
})

it('rejects a wrong key or value at once', async () => {
  await using sim = await start(2)
  const startMs = sim.now
  await expect(putAll(sim, 'm0', 1, [{}])).rejects.toMatchObject({ code: 'ROLLCALL_OPTIONS' })
  await expect(putAll(sim, 'm0', new Set())).rejects.toMatchObject({ code: 'ROLLCALL_MESSAGE' })
  expect(sim.now - startMs).toBeLessThan(100)
})

it('sends a put that is refused to the next owner', async () => {
  await using sim = await start(2)
  const key = keyOf('m1', ['m0', 'm1'])
  await sim.call('m1', (store) => void store.handOver().then(() => sim.cluster('m1').leave()))
  sim.link('m1', 'm0', { latencyMs: 200 })
  await putAll(sim, 'm0', 'late', [key])
  await sim.run(3000)
  expect(await valuesAt(sim, 'm0', [key])).toEqual(new Set(['late']))
})

it('repeats a refused put for a handler that finishes during a leave', async () => {
  await using sim = await start(['m0', 'm1', 'client'])
  const key = keyOf('m1', ['m0', 'm1'])
  const client = sim.cluster('client')
  await sim.call('client', (store) => {
    client
      .method('save')
      .handle(() => new Promise((later) => setTimeout(later, 50)).then(() => store.put(key, 'saved')))
  })
  sim.link('m1', 'client', { latencyMs: 200 })
  const saved = sim.call('m0', () => sim.cluster('m0').method('save').call('client', null, { timeoutMs: 5000 }))
  await sim.run(10)
  await sim.call('m1', (store) => void store.handOver())
  await sim.call('client', () => void client.leave())
  expect(await saved).toBe(true)
})

it('refuses a put from a peer that does not know yet that a store is leaving', async () => {
  await using sim = await start(3)
  const key = keyOf('m1', ['m0', 'm1', 'm2'])
  sim.link('m1', 'm0', { latencyMs: 300 })
  await sim.call('m1', () => void sim.cluster('m1').leave())
  await putAll(sim, 'm0', 'late', [key])
  await sim.run(3000)
  expect(await valuesAt(sim, 'm2', [key])).toEqual(new Set(['late']))
})

it('keeps the keys that are refused, and counts them when its time is up', async () => {
  await using sim = await start(2)
  await putAll(sim, 'm0', 'kept')
  sim.on('packet', ({ from }) => (from === 'm1' && sim.now < 5000 ? { delayMs: 300 } : 'pass'))
  const first = sim.call('m0', (store) => store.handOver())
  await sim.run(1)
  const left = await Promise.all([first, sim.call('m1', (store) => store.handOver())])
  expect(left[0] + left[1]).toBe(KEYS.length)
  expect(sim.now).toBeLessThan(3000 + 21_000)
})

it('hands over more keys than one request after another could', async () => {
  await using sim = await start(2, { network: { latencyMs: 50 } })
  const keys = Array.from({ length: 600 }, (_, index) => `user:${index}`)
  await putAll(sim, 'm0', 'moved', keys)
  expect(await sim.call('m1', (store) => store.handOver())).toBe(0)
  expect(await valuesAt(sim, 'm0', keys)).toEqual(new Set(['moved']))
})

it('orders writes as they arrive, whatever the clocks say', async () => {
  await using sim = await start(2)
  await putAll(sim, 'm0', 'first')
  sim.leapWallClock('m0', -60_000)
  sim.leapWallClock('m1', 60_000)
  for (const [host, value] of Object.entries({ m0: 'second', m1: 'third' }).concat([['m0', 'fourth']])) {
    expect(new Set(await putAll(sim, host, value))).toEqual(new Set([true]))
    expect(await valuesAt(sim, 'm0')).toEqual(new Set([value]))
  }
})

it('reports a put that a later one of the same process has overtaken', async () => {
  await using sim = await start(1, {}, 1500)
  // The store is warm after 2 s. The first put waits for its next try then, and the second comes before that.
  const results = await sim.call('m0', async (store) => {
    const first = store.put('key', 'first')
    await new Promise((resolve) => setTimeout(resolve, 550))
    return [await store.put('key', 'second'), await first, await store.get('key')]
  })
  expect(results).toEqual([true, false, 'second'])
})

it('serves a member with another role, stores nothing there, and ignores other messages', async () => {
  await using sim = await start(['m0', 'client'])
  expect(await valuesAt(sim, 'client')).toEqual(new Set([undefined]))
  await putAll(sim, 'client', 0)
  for (const data of [null, 'text', { key: 'cart:1' }]) sim.cluster('client').send('m0', data)
  await sim.run(100)
  sim.crash('client')
  expect(await valuesAt(sim, 'm0')).toEqual(new Set([0]))
})

it('does not scan its keys while it is idle, even if a peer changes its metadata', async () => {
  await using sim = await start(2)
  await putAll(sim, 'm0', 'idle')
  const cluster = sim.cluster('m0')
  const members = cluster.members.bind(cluster)
  let lookups = 0
  cluster.members = () => (lookups++, members())
  await sim.settle(sim.cluster('m1').setMetadata({ role: 'store', load: 1 }))
  await sim.run(5000)
  expect(lookups).toBeLessThan(KEYS.length / 4)
})
