import { describe, expect, it } from 'vitest'
import { Warnings, WARNINGS_PER_KIND } from '../../src/runtime/warnings.ts'
import { RollcallError } from '../../src/errors.ts'

/** Causes are written as `kind`, `kind about` or `kind about instance`; which kinds there are does not matter here. */
function rig(): { warn(cause: string, nowMs: number): boolean; made(): number } {
  const warned: string[] = []
  let made = 0
  let now = 0
  const warnings = new Warnings({ now: () => now }, ({ message }) => warned.push(message))
  return {
    warn(cause, nowMs) {
      now = nowMs
      const before = warned.length
      const [kind = '', about = '', instance] = cause.split(' ')
      warnings.warn({ kind: kind as string, about, instance }, () => {
        made++
        return new RollcallError('ROLLCALL_OPTIONS', cause)
      })
      if (warned.length > before) expect(warned.slice(before)).toEqual([cause])
      return warned.length > before
    },
    made: () => made,
  }
}

describe('A warning', () => {
  it('is given at once, and about the same cause again after a minute', () => {
    const { warn } = rig()
    expect([0, 1, 59_999.9, 60_000, 60_001, 119_999, 120_000].filter((nowMs) => warn('a', nowMs))).toEqual([0, 60_000, 120_000])
  })

  it('about one cause holds up none about another', () => {
    const { warn } = rig()
    expect([warn('a', 0), warn('b', 0), warn('a', 1), warn('b', 1)]).toEqual([true, true, false, false])
  })

  it('is not even put into words where it is not given', () => {
    const { warn, made } = rig()
    for (let nowMs = 0; nowMs < 1000; nowMs++) warn('a', nowMs)
    expect(made()).toBe(1)
  })

  it('about one member holds up none about another', () => {
    const { warn } = rig()
    expect([warn('admit b', 0), warn('admit c', 0), warn('admit b', 1)]).toEqual([true, true, false])
  })

  it('is repeated for a new instance, within a limit that leaves room for other members', () => {
    const { warn } = rig()
    expect([warn('stuck b 0', 0), warn('stuck b 0', 1), warn('stuck b 1', 2), warn('stuck b 1', 3)]).toEqual([true, false, true, false])
    const repeated = Array.from({ length: 50 }, (_, index) => warn(`stuck b ${index + 2}`, 10 + index))
    expect(repeated.filter(Boolean)).toHaveLength(WARNINGS_PER_KIND - 1)
    expect(warn('stuck c 99', 100)).toBe(true)
  })

  it('is one of so many of its kind in any minute, whomever they are about', () => {
    const { warn } = rig()
    const told: number[] = []
    for (let nowMs = 0; nowMs < 300_000; nowMs += 100) if (warn(`metadata n${nowMs}`, nowMs)) told.push(nowMs)
    const within = (fromMs: number): number => told.filter((atMs) => atMs >= fromMs && atMs < fromMs + 60_000).length
    expect(told).toHaveLength(5 * WARNINGS_PER_KIND)
    expect(Math.max(...told.map(within))).toBe(WARNINGS_PER_KIND)
  })

  it('is told for all that, where it is of another kind, or of one that was told of a minute ago', () => {
    const { warn } = rig()
    for (let cause = 0; cause < WARNINGS_PER_KIND; cause++) expect(warn(`metadata n${cause}`, cause)).toBe(true)
    expect([warn('metadata one-more', 59_999), warn('admit one-more', 59_999), warn('loopback', 59_999)]).toEqual([false, true, true])
    expect([warn('metadata one-more', 60_000), warn('metadata n0', 60_000), warn('metadata n1', 60_001)]).toEqual([true, false, true])
  })
})
