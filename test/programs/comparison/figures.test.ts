import { expect, it } from 'vitest'
import { podName } from '../../ordinary.ts'
import { median } from '../bench/figures.ts'
import { type Round, rowOf, toldBy } from './figures.ts'

it('All kinds of members are understood', () => {
  expect(toldBy('join: m3')).toEqual({ what: 'join', about: 'm3' })
  expect(toldBy('leave: m3@127.0.0.1')).toEqual({ what: 'leave', about: 'm3' })
  expect(toldBy('2026/01/01 00:00:00 [INFO] serf: EventMemberFailed: m12 127.0.0.1')).toEqual({ what: 'leave', about: 'm12' })
  expect(toldBy('2026/01/01 00:00:00 [INFO] memberlist: Suspect m3 has failed, no acks received')).toBeUndefined()
})

it("A pod's name is read whole, and serf's errors name no member", () => {
  const about = podName(3)
  for (const line of [`join: ${about}`, `join: ${about}@127.0.0.1`, `[INFO] serf: EventMemberJoin: ${about} 127.0.0.1`]) {
    expect(toldBy(line)).toEqual({ what: 'join', about })
  }
  expect(toldBy('[ERR] memberlist: Push/Pull with m3 failed: dial tcp 127.0.0.1:7503')).toBeUndefined()
})

it('The median of an even number of values is between the two in the middle', () => {
  expect([median([3, 1, 2]), median([4, 1, 2, 10])]).toEqual([2, 3])
})

it('A row adds up the false removals of all clusters', () => {
  const rounds = [0, 1, 3].map((falseRemovals) => ({ joinedMs: 1, killedMs: 1, frozenMs: 1, leftMs: 1, falseRemovals }))
  expect(rowOf('x', { packets: 0, bytes: 0, cpuMs: 0 }, rounds, 1000)).toContain('| 4 of 9 |')
})

it('A row has medians and longest times, and says what nobody noticed', () => {
  const round: Round = { joinedMs: 123, killedMs: 2000, frozenMs: 4567, leftMs: 8 }
  const rounds = [round, round, { ...round, frozenMs: Infinity }]
  expect(rowOf('x', { packets: 0, bytes: 1234, cpuMs: 0.5 }, rounds, 80_000))
    .toBe('| x | 0.12 (0.12) | 2 (2) | 4.6 (> 80) | 0.008 (0.008) | n/a | 0 | 1,200 | 0.5 |')
})
