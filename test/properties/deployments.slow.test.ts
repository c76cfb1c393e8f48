import { expect, it } from 'vitest'
import { checkProperty } from '../../sim/index.ts'
import { IS_FULL } from '../full.ts'
import { deploymentProperty } from './deployments.ts'

/** The short range has a replacement, a blackout and a rollout. */
const RANGE = IS_FULL ? { seed: 1, runs: 1000 } : { seed: 7, runs: 6 }

it('rollcall passes its own deployments', { timeout: 1_200_000 }, async ({ signal }) => {
  const { faults } = await checkProperty({ ...deploymentProperty(), ...RANGE, signal })
  expect(Object.entries(faults).filter(([, runs]) => runs === 0)).toEqual([])
})
