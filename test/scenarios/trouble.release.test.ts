/** Lifeguard's experiment: members are blocked again and again, all at once, and everybody sends more than at rest. */
import { expect, it } from 'vitest'
import type * as Simulations from '../../sim/index.ts'
import { withMutant } from '../sim/mutants/mutants.ts'
import type * as Settings from '../../src/protocol/settings/settings.ts'

const BLOCKED_MS = 16_384
const FREE_MS = 1024

/** Packets in a minute of 32 members, 8 of which are in trouble. */
async function sent(): Promise<number> {
  const { Simulation } = (await import('../../sim/index.ts')) as typeof Simulations
  await using sim = new Simulation({ seed: 7, members: 32, warm: true, checks: false })
  while (sim.now < 60_000) {
    for (let number = 0; number < 8; number++) sim.block(`m${4 * number}`, BLOCKED_MS)
    await sim.run(BLOCKED_MS + FREE_MS)
  }
  return sim.stats().network.sent
}

it('Members in trouble have the cluster send at most half as much again as plain SWIM does', async () => {
  const swim = await withMutant({
    name: 'SWIM with suspicions of a fixed length, and rounds of gossip each 200 ms',
    file: '../../../src/protocol/settings/settings.ts',
    mutate: ({ profileSettings, ...others }: typeof Settings): object => ({
      ...others,
      profileSettings: (profile: Settings.Profile): Settings.Settings => {
        const none = Object.fromEntries(Object.entries(others.ALL_RULES).map(([rule, value]) => [rule, typeof value === 'number' ? 0 : false]))
        return { ...profileSettings(profile), suspicionFactor: 5, gossipSpacingMs: 200, rules: none as unknown as Settings.Rules }
      },
    }),
  }, sent)
  const own = await sent()
  expect(own / swim).toBeGreaterThan(0.5)
  expect(own / swim).toBeLessThan(1.5)
})
