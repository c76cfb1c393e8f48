import { expect, it } from 'vitest'
import { Simulation } from '../../sim/index.ts'

async function pair() {
  const sim = new Simulation({ seed: 1, members: 2, warm: true, checks: false })
  await sim.run(1000)
  return sim
}

async function handledLater(sim) {
  const handled = []
  sim.cluster('m1').on('message', ({ data }) => handled.push(data[0]))
  await sim.run(10)
  return handled
}

it('Messages wait for the first handler up to 16 MiB, and the older ones are counted', async () => {
  await using sim = await pair()
  for (let number = 0; number < 18; number++) {
    sim.cluster('m0').send('m1', [number, new Uint8Array(1_000_000)])
    await sim.run(100)
  }
  expect(await handledLater(sim)).toEqual(Array.from({ length: 16 }, (_, index) => index + 2))
  expect(sim.cluster('m1').stats().messaging.unhandled).toBe(2)
})

it('A message that a reader of events() has got is not kept for a handler', async () => {
  await using sim = await pair()
  const events = sim.cluster('m1').events()
  sim.cluster('m0').send('m1', [1])
  await sim.run(100)
  const read = await Promise.all([events.next(), events.next()])
  expect(read.map(({ value }) => value.type)).toEqual(['join', 'message'])
  expect(await handledLater(sim)).toEqual([])
})
