/** Where introductions (G7) could do worse than in 0.7, and how they work beside the gossip of 0.6. */
import { describe, expect, it } from 'vitest'
import { KEYS } from '../layers/topics/support.ts'
import { play, SCENARIOS } from './arrivals.ts'
import { Fleet } from './fleet.ts'
import { LIMIT, load, type Version } from './releases.ts'

const SEEDS = 4
/** The times with distant peers, loss or many broken links vary by a third or more from seed to seed. */
const SEEDS_IF_NOISY = 32

/** A mean time is a regression if it exceeds both of these, and packets if they exceed the factor. */
const MARGIN = { factor: 1.25, ms: 500 }
/** An accepted trade: each leaver pings every peer, which is faster than gossip. */
const MASS_LEAVE_FACTOR = 3
/** An accepted trade: each end of a broken link sends 24 pings, once, before it marks the other `indirect` (P11). */
const PINGS_PER_BROKEN_LINK = 2 * 24
const BROKEN_LINKS = { 'one side meets two that stay apart': 8 * 8, 'a newcomer cannot reach 20 of 32 peers': 20 }

async function means(version: Version, scenario, seeds: number) {
  const mean = { ms: 0, packets: 0, wrongLeaves: 0 }
  for (let seed = 1; seed <= seeds; seed++) {
    const figures = await play(load(version, 'rollcall/sim').Simulation, scenario, seed)
    for (const key of Object.keys(mean)) mean[key] += figures[key] / seeds
  }
  return mean
}

describe('G7 This build is no worse than 0.7', LIMIT, () => {
  it.each(Object.entries(SCENARIOS))('when %s', async (title, scenario) => {
    const seeds = /distant|round trips|start together|four links|reach 20/.test(title) ? SEEDS_IF_NOISY : SEEDS
    const [old, current] = [await means('0.7', scenario, seeds), await means('current', scenario, seeds)]
    const limitMs = Math.max(MARGIN.factor * old.ms, old.ms + MARGIN.ms)
    const packetFactor = title.includes('leave at once') ? MASS_LEAVE_FACTOR : MARGIN.factor
    const packetLimit = packetFactor * old.packets + PINGS_PER_BROKEN_LINK * (BROKEN_LINKS[title] ?? 0)
    expect.soft(current.ms, `time, against ${old.ms}`).toBeLessThanOrEqual(limitMs)
    expect.soft(current.packets, `packets, against ${old.packets}`).toBeLessThanOrEqual(packetLimit)
    expect.soft(current.wrongLeaves, 'wrong leave events').toBeLessThanOrEqual(old.wrongLeaves)
  })
})

describe('G7 Processes of 0.6 and this build', LIMIT, () => {
  it.each(KEYS)('see each restart of an upgrade and a rollback as one `left`, %s', async (_title, options) => {
    const fleet = new Fleet(options)
    const expected: Record<string, object[]> = {}
    async function start(name: string, version: Version, port = 0) {
      expected[name] = []
      await fleet.start(name, version, { port, metadata: version })
    }
    for (const name of ['a', 'b', 'c']) await start(name, '0.6')
    // In each pass, the second leave is seen by one member of each version.
    for (const version of ['current', '0.6'] as const) {
      for (const member of fleet.members) {
        await fleet.stop(member)
        for (const { name } of fleet.members) expected[name].push({ name: member.name, reason: 'left' })
        await start(member.name, version, member.port)
        expect(await fleet.runAll(({ leaves }) => leaves)).toEqual(fleet.members.map(({ name }) => expected[name]))
      }
    }
  })
})
