import { expect, it } from 'vitest'
import { ReadCheck } from '../../../src/features/objects/read-check.ts'

/** How many of so many reads are checked. */
function checksOf(values, reads) {
  let listings = 0
  const state = new Proxy({ values }, { ownKeys: (target) => (listings++, Reflect.ownKeys(target)) })
  const check = new ReadCheck()
  for (let read = 0; read < reads; read++) check.run(state, () => {}, expect.unreachable)
  return listings / 2
}

it('A small state is checked at every read', () => {
  expect(checksOf([1, 2, 3], 15_000)).toBe(15_000)
})

it('A large state is checked ten times, and then at every 500th read', () => {
  const values = Array.from({ length: 50_000 }, (_, index) => index)
  expect([checksOf(values, 100), checksOf(values, 2100)]).toEqual([11, 15])
})

it('A dictionary is charged for all its keys', () => {
  expect(checksOf(Object.fromEntries(Array.from({ length: 60_000 }, (_, index) => [index, 0])), 500)).toBe(2)
})
