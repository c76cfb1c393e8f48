import * as fc from 'fast-check'
import { describe, expect, it } from 'vitest'
import { COPIED_MS, GAPS_LIMIT, HeardNumbers } from '../../../../src/features/messaging/broadcast/speakers.ts'
import { at } from '../../../protocol/support.ts'

describe('The numbers that were heard of a life', () => {
  it('are known in whatever order they come, each new once', async () => {
    await fc.assert(fc.property(fc.array(fc.integer({ min: 1, max: 40 })), fc.integer({ min: 1, max: 40 }), (numbers, least) => {
      const heard = new HeardNumbers()
      const seen = new Set<number>()
      for (const number of numbers) {
        expect(heard.add(number, at(0))).toBe(!seen.has(number))
        seen.add(number)
      }
      for (let number = 0; number <= 41; number++) expect(heard.has(number)).toBe(seen.has(number))
      const listed = heard.from(least)
      const again = new HeardNumbers()
      for (let index = 0; index < listed.length; index += 2) for (let number = listed[index] as number; number <= (listed[index + 1] as number); number++) again.add(number, at(0))
      for (let number = 0; number <= 41; number++) expect(again.has(number)).toBe(seen.has(number) && number >= least)
      expect(heard.hasAll(listed)).toBe(true)
      const missing = Array.from({ length: 41 }, (_, number) => number).find((number) => !seen.has(number)) as number
      expect(heard.hasAll([missing, missing])).toBe(false)
      expect(heard.hasAll([missing, 41])).toBe(false)
    }))
  })

  it('have a bounded number of gaps, none of which ever counts as heard: what would make one more waits until the oldest range can be forgotten', () => {
    const heard = new HeardNumbers()
    const numbers = Array.from({ length: GAPS_LIMIT + 1 }, (_, index) => 10 * (index + 1))
    for (const [index, number] of numbers.entries()) expect(heard.add(number, at(index))).toBe(true)
    expect(heard.add(10, at(100))).toBe(false)
    expect([heard.add(5, at(100)), heard.add(5000, at(100)), heard.add(11, at(100))]).toEqual([false, false, true])
    expect(heard.from(0)).toHaveLength(2 * (GAPS_LIMIT + 1))
    expect([heard.add(5000, at(COPIED_MS)), heard.add(5000, at(COPIED_MS + 1))]).toEqual([false, true])
    expect([10, 11, 15, 20, 21, 30, 5000].filter((number) => heard.has(number))).toEqual([10, 11, 30, 5000])
  })

  it('make room for what a life says now, where others are too far ahead to be true', () => {
    const heard = new HeardNumbers()
    for (let index = 0; index <= GAPS_LIMIT; index++) heard.add(4_000_000_000 + 10 * index, at(0))
    expect([heard.add(1, at(1)), heard.add(2, at(1)), heard.add(4_100_000_000, at(1))]).toEqual([true, true, false])
    expect(heard.from(0)).toHaveLength(2 * (GAPS_LIMIT + 1))
  })
})
