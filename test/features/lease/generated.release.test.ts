import { expect, it } from 'vitest'
import { playGenerated } from './generated.ts'

it('Generated scenarios never have two holders or a falling token, and end with a holder', async () => {
  let terms = 0
  for (let seed = 1; seed <= 30; seed++) terms += await playGenerated(seed)
  expect(terms).toBeGreaterThan(100)
})
