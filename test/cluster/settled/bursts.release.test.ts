import { expect, it } from 'vitest'
import { BURSTS, runBurst } from './bursts.ts'

it.each(Object.entries(BURSTS))(
  'Among 100 members, survivors see one settled view of each burst when %s',
  async (_title, burst) => {
    const { asPromised, survivors } = await runBurst(burst, 2)
    expect(survivors).toBeGreaterThanOrEqual(90)
    expect(asPromised).toBe(survivors)
  },
)
