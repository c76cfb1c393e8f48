import { expect, it } from 'vitest'
import { IS_FULL } from '../full.ts'
import { runPartialPartition } from './partial-partitions.ts'

it('Lists and marks converge while a partial partition lasts', { timeout: 1_200_000 }, async () => {
  for (let seed = 1; seed <= (IS_FULL ? 1000 : 8); seed++)
    expect({ seed, ...(await runPartialPartition(seed)) }).toMatchObject({ problems: [] })
})

it.each([
  ['a refutation misses the far side of a one-way link', 77],
  ['a peer that never acked directly is removed while the bridge restarts', 346],
])('They converge if %s', async (_, seed) => {
  expect(await runPartialPartition(seed)).toMatchObject({ problems: [] })
})
