/** N4: a successor that waits for its name is a seed, and members that join through it must not spread its claim. */
import { describe, expect, it } from 'vitest'
import { Simulation } from '../../sim/index.ts'
import { sample } from '../full.ts'
import { ordinaryOptions } from '../ordinary.ts'
import { nameOf } from '../properties/successions.ts'

const [PREDECESSOR, NEWCOMER, SUCCESSOR] = ['m0', 'm3', 'm100']

/** `events` are the warnings and removals from now on. */
async function waiting(seed, seedsOfNewcomer, members = 3) {
  const seedsOf = (host) => (host === NEWCOMER ? seedsOfNewcomer : ['m0'])
  const sim = new Simulation({
    seed,
    members,
    options: (host) => ({ name: nameOf(host), ...ordinaryOptions(nameOf(host)), seeds: seedsOf(host) }),
    service: ({ cluster }) => void cluster.start({ waitForPredecessorMs: 120_000 }).catch(() => {}),
  })
  await sim.run(4137)
  sim.add(SUCCESSOR)
  await sim.run(1511)
  const events = []
  sim.on('leave', (host, { name }, reason) => events.push(`${host}: ${name} ${reason}`))
  sim.cluster(PREDECESSOR).on('warning', ({ code }) => events.push(code))
  const listedBy = (host) => sim.cluster(host).member(nameOf(SUCCESSOR))?.instance
  return Object.assign(sim, { events, listedBy })
}

const SEEDS = [
  ['only the successor', [SUCCESSOR]],
  ['a member and the successor', ['m1', SUCCESSOR]],
]

describe.each(sample([1, 2, 3, 4, 5, 6, 7, 8], 3))('With the random seed %i', (seed) => {
  it.each(SEEDS)('A newcomer whose seeds are %s lists the predecessor, and nobody is replaced', async (_, seeds) => {
    await using sim = await waiting(seed, seeds)
    sim.add(NEWCOMER)
    await sim.run(3311)
    expect(sim.cluster(NEWCOMER).size).toBe(4)
    expect(sim.listedBy(NEWCOMER)).toBe(sim.cluster(PREDECESSOR).self.instance)
    expect(sim.events).toEqual([])
  })

  it.each(['leave', 'crash', 'vanish'])(
    'After a %s, all list the successor as soon as it has started',
    async (fault) => {
      await using sim = await waiting(seed, ['m1', SUCCESSOR])
      sim.add(NEWCOMER)
      await sim.run(3311)
      sim[fault](PREDECESSOR)
      await sim.runUntil(() => sim.cluster(SUCCESSOR).state === 'running', { withinMs: 5000 })
      await sim.run(200)
      for (const host of ['m1', 'm2', NEWCOMER]) expect(sim.listedBy(host)).toBe(sim.cluster(SUCCESSOR).self.instance)
    },
  )

  it('A predecessor that has vanished does not keep a newcomer from joining its successor', async () => {
    await using sim = await waiting(seed, [SUCCESSOR], 1)
    sim.vanish(PREDECESSOR)
    await sim.run(431)
    sim.add(NEWCOMER)
    await sim.run(97)
    expect(sim.cluster(NEWCOMER).joined).toBe(true)
  })
})
