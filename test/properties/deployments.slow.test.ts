import { expect, it } from 'vitest'
import { checkProperty } from '../../sim/index.ts'
import { PROFILES } from '../../src/protocol/settings/settings.ts'
import { IS_FULL, sample } from '../full.ts'
import { FIRST_SEED, PROPERTY_RUNS } from '../seeds.ts'
import { answersNode } from '../sim/node/hosts.ts'
import { deploymentProperty } from './deployments.ts'
import { successionScenario } from './successions.ts'

answersNode()

/** Fewer might lack one of the faults. */
const RUNS_PER_PROFILE = Math.max(25, Math.ceil(PROPERTY_RUNS / PROFILES.length))
/** Every seed that has ever failed. */
const FAILED_SEEDS = [279, 365, 499, 706, 838, 926]

/** The short range has a replacement, a blackout and a rollout. */
const RANGES = IS_FULL
  ? PROFILES.map((profile, index) => [profile, { seed: FIRST_SEED + RUNS_PER_PROFILE * index, runs: RUNS_PER_PROFILE }])
  : [
      ['lan', { seed: 7, runs: 6 }],
      ['wan', { seed: 7, runs: 6 }],
    ]

/** In these, a pod takes its list from a successor that still waits for its name. */
const FAILED_SUCCESSIONS = [
  ['lan', 241_447_943],
  ['lan', 241_447_927],
  ['wan', 241_447_924],
  ['wan', 241_447_944],
  ['wan', 241_447_964],
  ['wan', 241_447_972],
  ['fast', 1_100_024],
]

/** In the short one, a pod finds a successor long before its name is free. */
const SUCCESSIONS = IS_FULL
  ? Array.from({ length: PROPERTY_RUNS / 4 }, (_, index) => [PROFILES[index % PROFILES.length], FIRST_SEED + index])
  : [['lan', 8]]

const moves = (atMs) => ({ atMs, do: 'restart', host: 'm1', newAddress: true })

it.each([
  [
    'a peer finds it on its list before its name is settled',
    279,
    [{ atMs: 5000, do: 'restart', host: 'm0' }, moves(5230)],
  ],
  [
    'a peer finds it while all other seeds are down',
    365,
    [
      moves(5270),
      { atMs: 6460, do: 'add', host: 'm3' },
      { atMs: 20_325, do: 'crash', host: 'm2' },
      { atMs: 21_187, do: 'vanish', host: 'm0' },
      moves(28_946),
    ],
  ],
])('Requests between a restarted member and its peers are answered if %s', async (_, seed, steps) => {
  const replay = { seed, members: 3, steps }
  expect(await checkProperty({ ...deploymentProperty(), replay })).toMatchObject({ runs: 1 })
})

it.each([
  ['another pod that has moved', { atMs: 25_003, do: 'restart', host: 'm2', newAddress: true }],
  ['a new pod', { atMs: 25_000.1, do: 'add', host: 'm3' }],
])('Under wan, a pod that has moved lists no peer that would ignore it, although %s finds it', async (_, step) => {
  const replay = { seed: 499, members: 3, steps: [{ ...moves(25_000), host: 'm0' }, step] }
  expect(await checkProperty({ ...deploymentProperty('wan'), replay })).toMatchObject({ runs: 1 })
})

it('A restarted seed that one peer has found announces itself to the others', async () => {
  const replay = new URL('restarted-seed.json', import.meta.url)
  expect(await checkProperty({ ...deploymentProperty(), replay })).toMatchObject({ runs: 1 })
})

it.each(sample(FAILED_SEEDS.flatMap((seed) => PROFILES.map((profile) => [seed, profile]))))(
  'The deployment of seed %i passes under %s',
  async (seed, profile) => {
    expect(await checkProperty({ ...deploymentProperty(profile), seed, runs: 1 })).toMatchObject({ runs: 1 })
  },
)

it.each([...SUCCESSIONS, ...sample(FAILED_SUCCESSIONS)])(
  'rollcall passes successions under %s, with seed %i',
  async (profile, seed) => {
    const replay = successionScenario(seed, profile)
    expect(await checkProperty({ ...deploymentProperty(profile), replay })).toMatchObject({ runs: 1 })
  },
)

it.for(RANGES)(
  'rollcall passes its own deployments under %s',
  { timeout: RUNS_PER_PROFILE * 20_000 },
  async ([profile, range], { signal }) => {
    const { faults } = await checkProperty({ ...deploymentProperty(profile), ...range, signal })
    expect(Object.entries(faults).filter(([, runs]) => runs === 0)).toEqual([])
  },
)
