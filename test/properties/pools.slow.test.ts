import { expect, it } from 'vitest'
import { checkProperty } from '../../sim/index.ts'
import { IS_FULL, sample } from '../full.ts'
import { FIRST_SEED, PROPERTY_RUNS } from '../seeds.ts'
import { answersNode } from '../sim/node/hosts.ts'
import { poolProperty } from './pools.ts'

answersNode()

const RANGE = IS_FULL ? { seed: FIRST_SEED, runs: PROPERTY_RUNS } : { seed: 1, runs: 6 }

it('A pool keeps its promises under harsh faults', { timeout: RANGE.runs * 20_000 }, async ({ signal }) => {
  expect(await checkProperty({ ...poolProperty('harsh'), ...RANGE, signal })).toMatchObject({ runs: RANGE.runs })
})

const SLOW_RANGES = [
  // All members time out for 77 s, which ends early in their longest backoff.
  { seed: 11, runs: 1, members: 3 },
  // Ten runs in a row combine each range of delays with one member and with all.
  { seed: FIRST_SEED, runs: Math.ceil(PROPERTY_RUNS / 10) },
]

for (const range of sample(SLOW_RANGES)) {
  const title = `Load is even again after slow services, from seed ${range.seed}`
  it(title, { timeout: range.runs * 60_000 }, async ({ signal }) => {
    const coverage = await checkProperty({ ...poolProperty('slow-service'), ...range, signal })
    expect(coverage).toMatchObject({ runs: range.runs })
  })
}
