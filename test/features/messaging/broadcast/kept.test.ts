import * as fc from 'fast-check'
import { describe, expect, it } from 'vitest'
import { costOf, type Kept, KEPT_MS, KeptBroadcasts } from '../../../../src/features/messaging/broadcast/kept.ts'
import { isWithin } from '../../../../src/features/messaging/broadcast/speakers.ts'
import type { Instance } from '../../../../src/protocol/types.ts'
import { at } from '../../../protocol/support.ts'

const KEPT_BYTES = 1024 * 1024

function kept(name: string, number: number, bornMs = 0): Kept {
  return { said: { name, instance: name as Instance, number, asks: false, data: new Uint8Array(0) }, bornAt: at(bornMs), toldFrom: at(bornMs), targets: [] }
}

const textOf = ({ said: { name, number } }: Kept): string => `${name}${number}`

function missing(all: KeptBroadcasts, heard: Readonly<Record<string, readonly number[]>> = {}): readonly string[] {
  return [...all.missing((instance) => heard[instance] ?? [], () => true)].map(textOf)
}

describe('The broadcasts that are kept', () => {
  it('are given to who has missed them, one of each life in turn', () => {
    const all = new KeptBroadcasts(KEPT_BYTES, () => {})
    for (const one of [kept('a', 1), kept('a', 3), kept('a', 2), kept('b', 7), kept('a', 4)]) all.add(one)
    expect(missing(all)).toEqual(['a1', 'b7', 'a2', 'a3', 'a4'])
    expect(missing(all, { a: [2, 3], b: [1, 7] })).toEqual(['a1', 'a4'])
  })

  it('are those that were added and whose numbers are in none of the ranges, whatever came first', async () => {
    const numbers = fc.uniqueArray(fc.integer({ min: 1, max: 60 }), { maxLength: 40 })
    const ends = fc.uniqueArray(fc.integer({ min: 1, max: 60 }), { maxLength: 12 }).map((drawn) => drawn.sort((one, other) => one - other).slice(0, 2 * (drawn.length >> 1)))
    await fc.assert(fc.property(numbers, ends, (said, ranges) => {
      const all = new KeptBroadcasts(KEPT_BYTES, () => {})
      for (const number of said) all.add(kept('a', number, number % 7))
      const wanted = said.filter((number) => !isWithin(number, ranges)).sort((one, other) => one - other)
      expect(missing(all, { a: ranges })).toEqual(wanted.map((number) => `a${number}`))
    }))
  })

  it('are forgotten by age, also those heard late, and the first of who says most where there is no room', () => {
    const all = new KeptBroadcasts(KEPT_BYTES, () => {})
    for (const one of [kept('a', 1, 5), kept('b', 1, 9), kept('a', 2, 3)]) all.add(one)
    all.dropOutdated(at(KEPT_MS + 4))
    expect(missing(all)).toEqual(['a1', 'b1'])
    for (let number = 2; number < KEPT_BYTES / costOf(kept('b', 1).said); number++) all.add(kept('b', number, 10))
    expect(all.bytes).toBeLessThanOrEqual(KEPT_BYTES)
    expect(['a1', 'b1'].map((text) => missing(all).includes(text))).toEqual([true, false])
    all.dropOutdated(at(2 * KEPT_MS))
    expect([all.size, all.bytes, [...all.logsAfter('' as Instance)]]).toEqual([0, 0, []])
  })
})
