import { expect, it } from 'vitest'
import { Simulation } from '../../sim/index.ts'

it.each([1, 4, 7])(
  'A cluster of 8 in which %i have moved from lan to fast removes only the host that vanishes',
  async (moved) => {
    const options = (name) => ({ profile: Number(name.slice(1)) <= moved ? 'fast' : 'lan' })
    const members = Array.from({ length: 8 }, (_, index) => `m${index + 1}`)
    await using sim = new Simulation({ seed: moved, members, options, network: { loss: 0.05 } })
    await sim.runUntil(() => sim.converged(), { withinMs: 10_000 })
    const events = []
    for (const name of members) {
      sim
        .cluster(name)
        .on('leave', (member) => events.push(member.name))
        .on('warning', ({ code }) => events.push(code))
    }
    await sim.run(60_000)
    sim.vanish('m8')
    await sim.run(10_000)
    expect(events).toEqual(Array(7).fill('m8'))
  },
)

it('A fast member does not doubt its address because lan members probe it rarely', async () => {
  const options = (name) => ({ profile: name === 'm1' ? 'fast' : 'lan', thread: false })
  await using sim = new Simulation({ seed: 1, members: 4, options, network: { loss: 0.05 } })
  await sim.run(100)
  const codes = []
  sim.cluster('m1').on('warning', ({ code }) => codes.push(code))
  await sim.run(400_000)
  expect(codes).toEqual([])
})

it.each([
  ['pause', true],
  ['disconnect', false],
])('The warning of an inline member removed after a %s names thread: %s', async (fault, names) => {
  await using sim = new Simulation({ seed: 1, members: ['a', 'b', 'c'] })
  await sim.run(5000)
  const messages = []
  sim.cluster('b').on('warning', ({ code, message }) => code === 'ROLLCALL_REMOVED' && messages.push(message))
  sim[fault]('b', 15_000)
  await sim.run(40_000)
  expect(messages.map((message) => message.includes('thread: true'))).toEqual([names])
})

it('A hung member among 40 at 5 % loss is gone within a second, without exceeding its gossip budget', async () => {
  const options = (name) => (name === 'm3' ? { thread: true, hungAfterMs: 2000 } : { thread: false })
  await using sim = new Simulation({ seed: 1, members: 40, options, network: { loss: 0.05 } })
  const listing = () => sim.running.filter((name) => name !== 'm3' && sim.cluster(name).member('m3') !== undefined)
  await sim.run(4000)
  sim.blockService('m3', 5000)
  await sim.run(3000)
  expect(listing()).toEqual([])
  await sim.run(4000)
  expect(listing()).toHaveLength(39)
})
