import { describe, expect, it } from 'vitest'
import { Sweep } from '../../../src/protocol/detection/sweep.ts'
import { onNoDirectAck, onRetried } from '../../../src/protocol/members/reachability.ts'
import { MemberTable } from '../../../src/protocol/members/table.ts'
import { addressOf, at, claim, FULL, update } from '../support.ts'

const [OLDER, SELF, YOUNGER] = [1, 5, 9]
const TWO_DAYS_S = 2 * 24 * 3600

function rig(factor = 1) {
  const members = new MemberTable('self', at(0), () => {})
  const memberRules = { self: claim('self', { incarnation: SELF }) }
  const sweep = new Sweep({ settings: FULL, members, memberRules, health: { factor } })
  const list = (prefix: string, count: number, incarnation: number) =>
    Array.from({ length: count }, (_, index) => {
      const entry = members.hold(update(`${prefix}${index}`, { incarnation }), at(0))
      entry.shown = entry.claim
      members.setVerdict(entry, 'alive')
      return entry
    })
  const fail = (entries) => entries.forEach((entry) => members.setVerdict(entry, 'gone'))
  /** The names probed in the rounds of 12 seconds. */
  const probedFrom = (second: number): string[] => {
    const names = []
    for (let round = second; round <= second + 12 - factor; round += factor) {
      for (const entry of sweep.nextTargets(at(1000 * round))) {
        onRetried(entry, at(1000 * round))
        names.push(entry.name)
      }
    }
    return names
  }
  return { list, fail, probedFrom }
}

describe('H7 The sweep', () => {
  it.each([1, 4])('covers 120 first peers among 1,000 tombstones after two days, in rounds of %i s', (factor) => {
    const { list, fail, probedFrom } = rig(factor)
    const first = list('first', 120, OLDER)
    probedFrom(0)
    fail([...first, ...list('later', 880, YOUNGER)])
    for (const second of [TWO_DAYS_S, TWO_DAYS_S + 12]) {
      expect(probedFrom(second)).toEqual(first.map(({ name }) => name))
    }
  })

  it('is left to an older first peer while that is listed', () => {
    const { list, fail, probedFrom } = rig()
    const [one, other] = list('first', 2, OLDER)
    probedFrom(0)
    fail([one])
    expect(probedFrom(60)).toEqual([])
    fail([other])
    expect(probedFrom(120)).toEqual(['first0', 'first1'])
  })

  it('includes older members that came later and the latest failures, unless they never replied', () => {
    const { list, fail, probedFrom } = rig()
    list('first', 1, YOUNGER)
    probedFrom(0)
    const [forged] = list('forged', 1, OLDER)
    onNoDirectAck(forged, addressOf(forged.name))
    fail([...list('merged', 1, OLDER), ...list('later', 5, YOUNGER), forged])
    expect(probedFrom(60)).toEqual(['merged0', 'later2', 'later3', 'later4'])
  })
})
