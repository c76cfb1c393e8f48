import { describe, expect, it } from 'vitest'
import { AddressReports } from '../../../src/protocol/receive/address-reports.ts'
import { at, claim, tables } from '../support.ts'

/** How often a member that others reach reports the peer, which sends these acks at this interval. */
function reportsAfter(acks: readonly ('unreached' | 'reached')[], everyMs: number): number {
  const table = tables()
  table.know('b')
  table.outbox.takeEvents()
  const reach = { acknowledged() {}, heard() {}, works: () => true, fails: () => false }
  const reports = new AddressReports({ ...table, reach, detector: { conflict: { hasName: true } } })
  const peer = claim('b')
  for (const [index, ack] of acks.entries())
    reports.onAck({ unreached: ack === 'unreached' }, peer, peer.address, at(index * everyMs))
  return table.outbox.takeEvents().filter(({ type }) => type === 'unreached-by').length
}

describe('V5 A peer that does not reach this member', () => {
  it('is reported after three such acks in half a minute or more', () => {
    expect(reportsAfter(['unreached', 'unreached', 'unreached'], 15_100)).toBe(1)
    expect(reportsAfter(['unreached', 'unreached', 'unreached'], 14_900)).toBe(0)
    expect(reportsAfter(['unreached', 'unreached'], 61_300)).toBe(0)
  })

  it('is not reported if it has reached this member in between', () => {
    const run = ['unreached', 'unreached'] as const
    expect(reportsAfter([...run, 'reached', ...run], 15_100)).toBe(0)
    expect(reportsAfter([...run, 'reached', ...run, 'unreached'], 15_100)).toBe(1)
  })
})
