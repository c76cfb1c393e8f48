import { expect, it } from 'vitest'
import { checkProperty } from '../../sim/index.ts'
import { IS_FULL } from '../full.ts'
import { FIRST_SEED, PROPERTY_RUNS } from '../seeds.ts'
import { answersNode } from '../sim/node/hosts.ts'
import { poolProperty } from './pools.ts'

answersNode()

const RANGE = IS_FULL ? { seed: FIRST_SEED, runs: PROPERTY_RUNS } : { seed: 1, runs: 6 }

it('A pool keeps its promises under harsh faults', { timeout: RANGE.runs * 20_000 }, async ({ signal }) => {
  expect(await checkProperty({ ...poolProperty('harsh'), ...RANGE, signal })).toMatchObject({ runs: RANGE.runs })
})

/** Ten runs in a row combine each range of delays with one member and with all. Seed 1 is an outage of all. */
const SLOW_RANGE = { seed: RANGE.seed, runs: IS_FULL ? Math.ceil(PROPERTY_RUNS / 10) : 1 }

it('Load is even again after slow services', { timeout: SLOW_RANGE.runs * 60_000 }, async ({ signal }) => {
  const coverage = await checkProperty({ ...poolProperty('slow-service'), ...SLOW_RANGE, signal })
  expect(coverage).toMatchObject({ runs: SLOW_RANGE.runs })
})
