import { describe, expect, it, vi } from 'vitest'
import { CpuWait } from '../../../src/protocol/overload/cpu-wait.ts'

/** The estimate after each wake-up. Of each delay, `usedMs` were no wait. */
function estimates(delays, { everyMs = 313, usedMs = 0 } = {}) {
  const wait = new CpuWait((lateMs) => Math.max(0, lateMs - usedMs))
  return delays.map((lateMs, index) => wait.onWakeUp(lateMs, index * everyMs))
}

describe('O1 The wait for a CPU', () => {
  it('is the third longest, so that two stalls do not count', () => {
    expect(estimates([200, 90, 0, 30, 60, 25, 120])).toEqual([0, 0, 0, 30, 60, 60, 90])
  })

  it.each([
    [19.9, 0],
    [20, 20],
    [250, 250],
    [300, 250],
  ])('counts delays of %d ms as %d', (lateMs, expected) => {
    expect(estimates([lateMs, lateMs, lateMs])).toEqual([0, 0, expected])
  })

  it.each([
    [70, 30],
    [81, 0],
    [400, 0],
  ])('leaves out %d ms of own CPU time', (usedMs, expected) => {
    expect(estimates([100, 100, 100], { usedMs })).toEqual([0, 0, expected])
  })

  it('is forgotten after 4 s', () => {
    expect(estimates([50, 50, 50, 0, 0], { everyMs: 999 })).toEqual([0, 0, 50, 50, 50])
    expect(estimates([50, 50, 50, 0, 0], { everyMs: 1000 })).toEqual([0, 0, 50, 50, 0])
  })

  it('takes no system call while timers are punctual', () => {
    const measure = vi.fn(() => 0)
    const wait = new CpuWait(measure)
    for (let now = 0; now < 1000; now++) wait.onWakeUp(1, now)
    expect(measure).not.toHaveBeenCalled()
  })
})
