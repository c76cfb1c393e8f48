import { expect, it } from 'vitest'
import { FAULTS, play } from '../../programs/why/scenarios.ts'

it.each(Object.keys(FAULTS).map((fault, seed) => ({ fault, seed })))('names the fault $fault', async ({ seed }) => {
  const { isNamed, text } = await play(seed)
  expect(isNamed, text).toBe(true)
})
