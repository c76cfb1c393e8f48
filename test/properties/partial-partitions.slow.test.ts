import { expect, it } from 'vitest'
import { IS_FULL } from '../full.ts'
import { FIRST_SEED, PROPERTY_RUNS } from '../seeds.ts'
import { runPartialPartition } from './partial-partitions.ts'

const SEEDS = Array.from({ length: IS_FULL ? PROPERTY_RUNS : 2 }, (_, index) => (IS_FULL ? FIRST_SEED : 1) + index)

it.each(SEEDS)('Lists and marks converge while a partial partition lasts, with seed %i', async (seed) => {
  expect(await runPartialPartition(seed)).toMatchObject({ problems: [] })
})

it.each(SEEDS)('They converge behind firewalls, with seed %i', async (seed) => {
  expect(await runPartialPartition(seed, { firewall: true })).toMatchObject({ problems: [] })
})
