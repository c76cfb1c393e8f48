import os from 'node:os'
import { syncBuiltinESMExports } from 'node:module'
import { afterEach, expect, it, vi } from 'vitest'
import { examinersFor } from '../../../sim/parallel/examiners.ts'

afterEach(() => {
  vi.restoreAllMocks()
  syncBuiltinESMExports()
})

it.each([
  [3, undefined, 3],
  [64, undefined, 8],
  [64, 20, 20],
])('With %i cores and workers: %s, a search has %i workers', (cores, workers, count) => {
  vi.spyOn(os, 'availableParallelism').mockReturnValue(cores)
  syncBuiltinESMExports()
  expect(examinersFor(new URL(import.meta.url), { runs: 164, seed: 1 }, workers)).toHaveLength(count)
})
