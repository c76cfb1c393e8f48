/** The rules of the manual's sharded store, one by one. Its row in patterns/ searches for others. */
import { expect, it } from 'vitest'
import { Simulation } from '../../sim/index.ts'
import { ownersOf } from '../../src/index.ts'
import { answersNode } from '../sim/node/hosts.ts'
import { evaluate, shown } from './patterns/code.ts'

answersNode()

const CODE = shown('src/docs/sharding.md', 'function shardedStore')
const KEYS = Array.from({ length: 50 }, (_, index) => `cart:${index}`)

async function start(members, options = {}) {
  const sim = new Simulation({
    seed: 1,
    members,
    options: (name) => ({ metadata: { role: name === 'client' ? 'front' : 'store' } }),
    service: ({ cluster }) => evaluate(CODE, { cluster }, 'shardedStore(cluster)'),
    ...options,
  })
  await sim.run(2000)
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

it('passes on a key from a peer with another list, although its own list has not changed', async () => {
  const hidesM2 = (name) => (name === 'm0' ? { admit: (member) => member.name !== 'm2' } : {})
  await using sim = await start(3, { options: (name) => ({ metadata: { role: 'store' }, ...hidesM2(name) }) })
  const strays = KEYS.filter((key) => ownersOf(sim.cluster('m0').members(), key)[0].name === 'm1')
  await putAll(sim, 'm0', 'found', strays)
  await sim.run(2000)
  expect(await valuesAt(sim, 'm2', strays)).toEqual(new Set(['found']))
})

it('acknowledges no put after its hand-over, from a peer that does not know of it', async () => {
  const missesDraining = (name) => (name === 'm0' ? { readMetadata: ({ role }) => ({ role }) } : {})
  await using sim = await start(2, { options: (name) => ({ metadata: { role: 'store' }, ...missesDraining(name) }) })
  await sim.call('m1', (store) => store.handOver())
  await expect(putAll(sim, 'm0', 'late', [keyOf('m1', ['m0', 'm1'])])).rejects.toThrow('is stopping')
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

it('keeps the keys that are refused, and counts them when its time is up', async () => {
  await using sim = await start(2)
  await putAll(sim, 'm0', 'kept')
  sim.on('packet', ({ from }) => (from === 'm1' && sim.now < 4000 ? { delayMs: 300 } : 'pass'))
  const first = sim.call('m0', (store) => store.handOver())
  await sim.run(1)
  const left = await Promise.all([first, sim.call('m1', (store) => store.handOver())])
  expect(left[0] + left[1]).toBe(KEYS.length)
  expect(sim.now).toBeLessThan(2000 + 21_000)
})

it('hands over more keys than one request after another could', async () => {
  await using sim = await start(2, { network: { latencyMs: 50 } })
  const keys = Array.from({ length: 600 }, (_, index) => `user:${index}`)
  await putAll(sim, 'm0', 'moved', keys)
  expect(await sim.call('m1', (store) => store.handOver())).toBe(0)
  expect(await valuesAt(sim, 'm0', keys)).toEqual(new Set(['moved']))
})

it('keeps the order of one process when its clock is set back, and reports a put that loses', async () => {
  await using sim = await start(2)
  await putAll(sim, 'm0', 'first')
  sim.leapWallClock('m0', -60_000)
  expect(new Set(await putAll(sim, 'm0', 'second'))).toEqual(new Set([true]))
  expect(new Set(await putAll(sim, 'm1', 'third'))).toEqual(new Set([true]))
  expect(new Set(await putAll(sim, 'm0', 'fourth'))).toEqual(new Set([false]))
  expect(await valuesAt(sim, 'm0')).toEqual(new Set(['third']))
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
