import { expect, it } from 'vitest'
import { checkProperty } from '../../sim/index.ts'
import { IS_FULL } from '../full.ts'
import { FIRST_SEED, PROPERTY_RUNS } from '../seeds.ts'
import { answersNode } from '../sim/node/hosts.ts'
import { poolProperty } from './pools.ts'

answersNode()

const RANGE = IS_FULL ? { seed: FIRST_SEED, runs: PROPERTY_RUNS } : { seed: 1, runs: 6 }

it('A pool keeps its promises under harsh faults', { timeout: RANGE.runs * 20_000 }, async ({ signal }) => {
  expect(await checkProperty({ ...poolProperty(), ...RANGE, signal })).toMatchObject({ runs: RANGE.runs })
})
