import { expect, it } from 'vitest'
import { checkProperty } from '../../sim/index.ts'
import { IS_FULL } from '../full.ts'
import { deploymentProperty } from './deployments.ts'

it('rollcall passes its own deployments', { timeout: 1_200_000 }, async ({ signal }) => {
  const { faults } = await checkProperty({ ...deploymentProperty(), runs: IS_FULL ? 1000 : 12, signal })
  expect(Object.entries(faults).filter(([, runs]) => runs === 0)).toEqual([])
})
