import { describe, expect, it } from 'vitest'
import { Budget } from '../../../src/protocol/overload/budget.ts'
import { FULL } from '../support.ts'

function budgetAt(cpuWaitMs, settings = {}) {
  const budget = new Budget({ ...FULL, ...settings }, 0)
  budget.setCpuWait(cpuWaitMs, 0)
  return budget
}

function drain(budget, kind, now) {
  let packets = 0
  while (budget.take(kind, now)) packets++
  return packets
}

/** Packets a second for each kind, once the bursts are spent. */
function rates(budget, kinds) {
  const packets = kinds.map(() => 0)
  for (const kind of kinds) drain(budget, kind, 0)
  for (let now = 5; now <= 10_000; now += 5)
    kinds.forEach((kind, index) => (packets[index] += drain(budget, kind, now)))
  return packets.map((count) => count / 10)
}

describe('O2 The budget', () => {
  it.each([
    [0, 128, 4000],
    [20, 18, 12.5],
    [250, 18, 1],
  ])('at a wait of %d ms has a burst of %d and a rate of %d', (waitMs, burst, rate) => {
    expect(drain(budgetAt(waitMs), 'gossip', 3_600_013)).toBe(burst)
    expect(rates(budgetAt(waitMs), ['gossip'])).toEqual([rate])
  })

  it('allows larger gossip settings only with CPU to spare', () => {
    const settings = { gossipBurst: 500, gossipPerSecond: 8000 }
    expect(drain(budgetAt(0, settings), 'gossip', 0)).toBe(500)
    expect(rates(budgetAt(0, settings), ['gossip'])).toEqual([8000])
    expect(rates(budgetAt(50, settings), ['gossip'])).toEqual([5])
  })

  it('is shared equally', () => {
    expect(rates(budgetAt(20), ['gossip', 'probe', 'retry', 'validation', 'handshake'])).toEqual(Array(5).fill(2.5))
  })

  it('says when the next packet may leave', () => {
    const budget = budgetAt(50)
    drain(budget, 'probe', 13)
    expect([budget.readyAt('probe', 14), budget.readyAt('gossip', 14)]).toEqual([213, 14])
    expect([budget.take('probe', 212), budget.take('probe', 213)]).toEqual([false, true])
  })

  it('gives back one packet for a refund, but never more than a burst', () => {
    const budget = budgetAt(50)
    budget.refund('validation', 0)
    expect(drain(budget, 'validation', 0)).toBe(18)
    budget.refund('validation', 0)
    expect(drain(budget, 'validation', 0)).toBe(1)
  })

  it('bounds the debt of packets that do not wait', () => {
    const budget = budgetAt(50)
    for (let count = 0; count < 1000; count++) budget.charge('handshake', 0)
    expect(budget.readyAt('handshake', 0)).toBe(18 * 200)
  })

  it('gains no burst from a changing estimate, and recovers as soon as overload ends', () => {
    const budget = budgetAt(50)
    drain(budget, 'gossip', 0)
    for (const waitMs of [250, 0, 20, 0]) {
      budget.setCpuWait(waitMs, 0)
      expect(budget.allows('gossip', 0)).toBe(false)
    }
    expect(drain(budget, 'gossip', 40)).toBe(128)
  })

  it('counts time held back only under overload, and once for all kinds', () => {
    const [spare, scarce] = [budgetAt(0), budgetAt(50)]
    scarce.take('gossip', 0)
    expect(scarce.heldBackMs).toBe(0)
    for (const budget of [spare, scarce]) rates(budget, ['gossip', 'retry'])
    expect(spare.heldBackMs).toBe(0)
    expect(scarce.heldBackMs).toBeCloseTo(10_000, -3)
  })
})

it.each([
  [0, 1000, 0],
  [33, 1000, 264],
  [250, 1000, 2000],
  [250, 100, 800],
])('O3 A wait of %d ms gives a probe of %d ms another %d ms', (waitMs, probeIntervalMs, graceMs) => {
  expect(budgetAt(waitMs, { probeIntervalMs }).graceMs).toBe(graceMs)
})
