import { describe, expect, it } from 'vitest'
import { Overload } from '../../../src/protocol/overload/overload.ts'
import { tables } from '../support.ts'

/** The function that it returns wakes a member ten times a second, and returns the events. */
function member() {
  const { budget, outbox } = tables()
  const overload = new Overload({ budget, outbox }, (lateMs) => lateMs)
  let now = 13
  return (forMs, { lateMs = 80, sends = true } = {}) => {
    for (const until = now + forMs; now < until; now += 100) {
      overload.onWakeUp(lateMs, now)
      if (sends) budget.take('gossip', now)
    }
    return outbox.takeEvents()
  }
}

describe('Overload is reported', () => {
  it('after 20 s, once', () => {
    const run = member()
    expect(run(20_000)).toEqual([])
    expect(run(120_000)).toEqual([{ type: 'overload', forMs: 20_000, cpuWaitMs: 80 }])
  })

  it.each([
    [12_000, 0],
    [15_000, 1],
  ])('after a break of %d ms, %d more times', (breakMs, times) => {
    const run = member()
    run(25_000)
    run(breakMs, { lateMs: 0 })
    expect(run(25_000)).toHaveLength(times)
  })

  it('only if traffic was held back in the same episode', () => {
    const run = member()
    run(10_000)
    run(20_000, { lateMs: 0 })
    expect(run(60_000, { sends: false })).toEqual([])
    expect(run(10_000)).toHaveLength(1)
  })
})
