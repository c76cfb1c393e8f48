import { describe, expect, it } from 'vitest'
import {
  bucketedSpreadMs, convergenceMs, quietBeforeRepairMs, spreadMs, suspicionSpan, updateSends,
} from '../../../src/protocol/settings/formulas.ts'
import { SETTING_RULES } from '../../../src/protocol/settings/settings.ts'
import { FULL, LAN, WAN } from '../support.ts'

/** ceil(1.5 ln(n + 1)) + 5, (ceil(log4 n) + 3) x 20 ms, 4 x max(1, log10 n) x 1000 ms, max(1 s, 2 spreads): by hand. */
const TABLE = [
  { members: 1, sends: 7, spread: 60, suspicion: 4000, quiet: 1000 },
  { members: 2, sends: 7, spread: 80, suspicion: 4000, quiet: 1000 },
  { members: 4, sends: 8, spread: 80, suspicion: 4000, quiet: 1000 },
  { members: 5, sends: 8, spread: 100, suspicion: 4000, quiet: 1000 },
  { members: 10, sends: 9, spread: 100, suspicion: 4000, quiet: 1000 },
  { members: 64, sends: 12, spread: 120, suspicion: 7224.72, quiet: 1000 },
  { members: 100, sends: 12, spread: 140, suspicion: 8000, quiet: 1000 },
  { members: 1000, sends: 16, spread: 160, suspicion: 12_000, quiet: 1000 },
  { members: 100_000, sends: 23, spread: 240, suspicion: 20_000, quiet: 1000 },
]

describe.each(TABLE)('In a cluster of $members', ({ members, sends, spread, suspicion, quiet }) => {
  it(`an update is sent ${sends} times`, () => expect(updateSends(members)).toBe(sends))
  it(`a fresh update reaches all within ${spread} ms`, () => expect(spreadMs(LAN, members)).toBe(spread))
  it(`a suspicion lasts ${suspicion} ms`, () => expect(suspicionSpan(LAN, members).leastMs).toBeCloseTo(suspicion, 2))
  it(`lists at rest for ${quiet} ms are compared`, () => expect(quietBeforeRepairMs(LAN, members)).toBe(quiet))
})

describe('The formulas', () => {
  it('follow the settings', () => {
    expect(spreadMs(WAN, 64)).toBe(6 * 200)
    expect(suspicionSpan(WAN, 100).leastMs).toBe(4 * 2 * 5000)
    expect(quietBeforeRepairMs(WAN, 64)).toBe(2 * 1200)
  })

  it('never fall when a cluster grows', () => {
    for (let members = 1; members < 3000; members++) {
      for (const bound of [(n: number) => updateSends(n), (n: number) => spreadMs(LAN, n), (n: number) => suspicionSpan(LAN, n).leastMs]) {
        expect(bound(members + 1)).toBeGreaterThanOrEqual(bound(members))
      }
    }
  })

  it('reckon with the fan-out', () => {
    expect([1, 3, 7].map((gossipFanOut) => spreadMs({ ...LAN, gossipFanOut }, 64))).toEqual([12 * 20, 6 * 20, 5 * 20])
  })

  it('add the delay of a small bucket, where it holds fewer tokens than an update has sends', () => {
    // 64 members: 12 sends; 6 rounds.
    expect(bucketedSpreadMs(LAN, 64)).toBe(120)
    expect(bucketedSpreadMs({ ...LAN, gossipBurst: 12 }, 64)).toBe(120)
    expect(bucketedSpreadMs({ ...LAN, gossipBurst: 2, gossipPerSecond: 10 }, 64)).toBe(120 + 1000)
  })

  it('let all see the same soon after the last fault: by default in 40 s at 50 members', () => {
    // Two probe intervals nine times as long, a suspicion that nobody confirms, quiet, spread.
    expect(convergenceMs(FULL, 50)).toBeCloseTo(18_000 + 12_000 * Math.log10(50) + 1000 + 120, 6)
    expect(convergenceMs(FULL, 50)).toBeLessThan(40_000)
  })

  it('let seeds count instead of probes and suspicion where they are greeted more seldom than those take', () => {
    expect(convergenceMs({ ...FULL, seedIntervalMs: 60_000 }, 50)).toBe(60_000 + 1000 + 120)
  })

  it('let one update have all its sends in one burst, up to several thousand members', () => {
    expect(updateSends(5000)).toBe(SETTING_RULES.gossipBurst.profiles.lan)
  })
})
