import { expect, it } from 'vitest'
import { checkProperty } from '../../sim/index.ts'
import { IS_FULL } from '../full.ts'
import { deploymentProperty } from './deployments.ts'

/** The short range has a replacement, a blackout and a rollout. */
const RANGE = IS_FULL ? { seed: 1, runs: 1000 } : { seed: 7, runs: 6 }

it('A member that a peer has found on its list answers requests before its name is settled', async () => {
  const steps = [
    { atMs: 5000, do: 'restart', host: 'm0' },
    { atMs: 5230, do: 'restart', host: 'm1', newAddress: true },
  ]
  const replay = { seed: 279, members: 3, steps }
  expect(await checkProperty({ ...deploymentProperty(), replay })).toMatchObject({ runs: 1 })
})

it('rollcall passes its own deployments', { timeout: 1_200_000 }, async ({ signal }) => {
  const { faults } = await checkProperty({ ...deploymentProperty(), ...RANGE, signal })
  expect(Object.entries(faults).filter(([, runs]) => runs === 0)).toEqual([])
})
