/** Members with the longest name and the largest metadata. No two of their claims fit one datagram. */
import { describe, expect, it } from 'vitest'
import { Simulation } from '../../sim/index.ts'
import { METADATA_LIMIT, NAME_LIMIT } from '../../src/wire/limits.ts'
import { sample } from '../full.ts'
import { ORDINARY_KEY, podNames } from '../ordinary.ts'

/** MessagePack's header of a long string. */
const HEADER_BYTES = 3

describe.each(sample([24, 48]))('Among %i members with the largest claims, all agree within 3 s', (size) => {
  const [newcomer, ...members] = podNames(size + 1).map((name) => name.padStart(NAME_LIMIT, 'x'))
  const [seed, member] = members
  const lasting = (fault, ms) => async (sim) => {
    sim[fault](member, ms)
    await sim.run(ms)
  }

  it.each([
    ['a join', (sim) => sim.add(newcomer)],
    ['a leave', (sim) => sim.leave(member)],
    ['a stall', lasting('pause', 7919)],
    ['an outage in which a member was removed, and has accused many (S4)', lasting('disconnect', 6803)],
    [
      'a partition',
      async (sim) => {
        sim.partition(members.slice(0, size / 2))
        await sim.run(19_997)
        sim.heal()
      },
    ],
  ])('of %s', async (_, incident) => {
    const options = (name) => ({
      keys: [ORDINARY_KEY],
      seeds: [seed],
      metadata: name.padEnd(METADATA_LIMIT - HEADER_BYTES, 'x'),
    })
    await using sim = new Simulation({ seed: 1, members, warm: true, options })
    await sim.run(2437)
    await incident(sim)
    await sim.run(3000)
    expect(sim.converged()).toBe(true)
  })
})
