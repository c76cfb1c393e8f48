import { expect, it } from 'vitest'
import { checkProperty } from '../../sim/index.ts'
import { PROFILES } from '../../src/protocol/settings/settings.ts'
import { IS_FULL } from '../full.ts'
import { FIRST_SEED, PROPERTY_RUNS } from '../seeds.ts'
import { answersNode } from '../sim/node/hosts.ts'
import { deploymentProperty } from './deployments.ts'
import { successionScenario } from './successions.ts'

answersNode()

/** Fewer might lack one of the faults. */
const RUNS_PER_PROFILE = Math.max(25, Math.ceil(PROPERTY_RUNS / PROFILES.length))

/** The short range has a replacement, a blackout and a rollout. */
const RANGES = IS_FULL
  ? PROFILES.map((profile, index) => [profile, { seed: FIRST_SEED + RUNS_PER_PROFILE * index, runs: RUNS_PER_PROFILE }])
  : [['lan', { seed: 7, runs: 6 }]]

/** In the short one, a pod finds a successor long before its name is free. */
const SUCCESSIONS = IS_FULL
  ? Array.from({ length: PROPERTY_RUNS / 4 }, (_, index) => [PROFILES[index % PROFILES.length], FIRST_SEED + index])
  : [['lan', 8]]

it.each(SUCCESSIONS)('rollcall passes successions under %s, with seed %i', async (profile, seed) => {
  const replay = successionScenario(seed, profile)
  expect(await checkProperty({ ...deploymentProperty(profile), replay })).toMatchObject({ runs: 1 })
})

it.for(RANGES)(
  'rollcall passes its own deployments under %s',
  { timeout: RUNS_PER_PROFILE * 60_000 },
  async ([profile, range], { signal }) => {
    const { faults } = await checkProperty({ ...deploymentProperty(profile), ...range, signal })
    expect(Object.entries(faults).filter(([, runs]) => runs === 0)).toEqual([])
  },
)
