import { expect, it } from 'vitest'
import { shrink } from '../../../sim/index.ts'

it('Calls with a payload each shrink by halves', async () => {
  const steps = Array.from({ length: 100 }, (_, key) => ({ atMs: 5000 + key, do: 'call', host: 'm0', with: key }))
  const fails = (candidate) => candidate.steps.some((step) => step.with === 37)
  const { scenario } = await shrink({ seed: 1, members: 3, steps }, fails, { playsAtMost: 20 })
  expect(scenario.steps).toHaveLength(1)
})
