import { expect, it } from 'vitest'
import { measureDeaths } from '../../programs/bench/deaths.ts'

it('The heal checker accepts members that restart as soon as they are removed', async () => {
  const row = measureDeaths({ members: 8, death: 'killed', deaths: 100, seed: 1, talking: false })
  await expect(row).resolves.toMatchObject({ removedAlive: 0 })
})
