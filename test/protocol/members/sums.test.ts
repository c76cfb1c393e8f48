import { describe, expect, it } from 'vitest'
import { bitsFor } from '../../../src/protocol/lists/comparison-client.ts'
import { MOST_MEMBERS } from '../../../src/protocol/members/rules.ts'
import { bucketCount, bucketOf, FINEST_BITS, MemberTable } from '../../../src/protocol/members/table.ts'
import { at, update } from '../support.ts'

describe('R5 The sums of a list', () => {
  it('are those of its buckets, however long it was and whatever has changed', () => {
    const members = new MemberTable('a', at(0), () => {})
    const expectSums = (): void => {
      for (const bits of [0, 1, 5, FINEST_BITS]) {
        const sums = new Uint32Array(bucketCount(bits))
        for (const { place, print } of members.list.after('')) sums[bucketOf(place, bits)] = (sums[bucketOf(place, bits)] as number) + print
        expect(members.list.bucketSums(bits)).toEqual(sums)
      }
    }
    for (let number = 0; number < 5000; number++) members.hold(update(`m${number}`), at(number))
    expectSums()
    for (let number = 0; number < 4900; number += 3) members.hold(update(`m${number}`, { incarnation: 2 }), at(number))
    for (let number = 1; number < 4900; number += 3) members.hold(update(`m${number}`, { incarnation: 2, state: 'left' }), at(number))
    expectSums()
  })

  it('are of buckets fine enough for the longest one', () => expect(bitsFor(MOST_MEMBERS)).toBeLessThanOrEqual(FINEST_BITS))
})
