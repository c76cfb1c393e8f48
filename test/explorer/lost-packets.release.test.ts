/** The part of the explorer that runs before every merge. `main.ts` runs the other faults, sizes and set-ups. */
import { expect, it } from 'vitest'
import { loadLibrary } from './library.ts'
import { type OperationName, OPERATIONS } from './operations.ts'
import { explore, failureText } from './runner.ts'

it.each([2, 3])('Among %i members, each operation survives the loss of any one packet', async (size) => {
  const library = loadLibrary()
  const failures: string[] = []
  let losses = 0
  for (const operation of Object.keys(OPERATIONS) as OperationName[]) {
    for await (const run of explore(library, { setUp: 'young', operation, size, seed: 1 }, { faults: [['drop']] })) {
      losses += run.plan.length
      if (run.violations.length > 0) failures.push(failureText(run))
    }
  }
  expect(failures).toEqual([])
  expect(losses).toBeGreaterThan(100)
})
