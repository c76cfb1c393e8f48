import { expect, it } from 'vitest'
import { BURSTS, runBurst } from './bursts.ts'

it.each(Object.entries(BURSTS))(
  'Among 100 members, survivors see one settled view when %s',
  async (_title, burst) => {
    // With this seed, the last failure is detected over a second after the others.
    const { once, survivors } = await runBurst(burst, 2)
    expect(survivors).toBeGreaterThanOrEqual(90)
    expect(once).toBe(survivors)
  },
)
