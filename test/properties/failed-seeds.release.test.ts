/** Every seed on which a long property has failed, and the scenarios that some of them shrank to. */
import { expect, it } from 'vitest'
import { checkProperty } from '../../sim/index.ts'
import { PROFILES } from '../../src/protocol/settings/settings.ts'
import { answersNode } from '../sim/node/hosts.ts'
import { deploymentProperty } from './deployments.ts'
import { runPartialPartition } from './partial-partitions.ts'
import { successionScenario } from './successions.ts'

answersNode()

const FAILED_DEPLOYMENTS = [279, 365, 499, 706, 838, 926]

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

it('A member whose handler sets metadata closes after its leave, and gives a newcomer no stale list', async () => {
  const range = { seed: 24_074_738, runs: 1 }
  expect(await checkProperty({ ...deploymentProperty('fast'), ...range })).toMatchObject({ runs: 1 })
})

it.each(FAILED_DEPLOYMENTS.flatMap((seed) => PROFILES.map((profile) => [seed, profile])))(
  'The deployment of seed %i passes under %s',
  async (seed, profile) => {
    expect(await checkProperty({ ...deploymentProperty(profile), seed, runs: 1 })).toMatchObject({ runs: 1 })
  },
)

it.each(FAILED_SUCCESSIONS)('The succession under %s of seed %i passes', async (profile, seed) => {
  const replay = successionScenario(seed, profile)
  expect(await checkProperty({ ...deploymentProperty(profile), replay })).toMatchObject({ runs: 1 })
})

it.each([
  ['a refutation misses the far side of a one-way link', 77],
  ['a peer that never acked directly is removed while the bridge restarts', 346],
])('Lists and marks converge in a partial partition if %s', async (_, seed) => {
  expect(await runPartialPartition(seed)).toMatchObject({ problems: [] })
})
