import { expect, it } from 'vitest'
import { Simulation } from '../../sim/index.ts'
import { Early, EARLY_BYTES_LIMIT } from '../../src/client/early.ts'
import { FakeSurroundings } from '../cluster/fakes.ts'

it('keeps the latest messages up to its limit in bytes, and reports the others', () => {
  const dropped = []
  const early = new Early(new FakeSurroundings(), (item) => dropped.push(item))
  for (const item of ['a', 'b', 'c']) early.add(item, EARLY_BYTES_LIMIT / 2)
  expect([dropped, early.next()]).toEqual([['a'], 'b'])
  early.add('d', EARLY_BYTES_LIMIT / 2)
  expect([dropped, early.all(() => true)]).toEqual([['a'], ['c', 'd']])
})

it('A message that a reader of events() has got is not kept for a handler', async () => {
  await using sim = new Simulation({ seed: 1, members: 2, warm: true })
  await sim.run(1000)
  const events = sim.cluster('m1').events()
  sim.cluster('m0').send('m1', [1])
  await sim.run(100)
  const read = await Promise.all([events.next(), events.next()])
  expect(read.map(({ value }) => value.type)).toEqual(['join', 'message'])
  const handled = []
  sim.cluster('m1').on('message', (message) => handled.push(message))
  await sim.run(10)
  expect(handled).toEqual([])
})
