import { expect, it } from 'vitest'
import { Faults } from '../../../sim/kernel/faults.ts'
import { Scheduler } from '../../../sim/kernel/scheduler.ts'
import { Trace } from '../../../sim/kernel/trace.ts'
import { IcmpLimit } from '../../../sim/network/icmp-limit.ts'
import { Network } from '../../../sim/network/network.ts'

it('allows six ICMP errors at once for each peer, then one a second, and any number on loopback', () => {
  const network = new Network(1, new Scheduler(), new Trace(), new Faults(), {})
  const [host, one, other] = [network.add('m0'), network.add('m1'), network.add('m2')]
  const limit = new IcmpLimit()
  const allowed = (peer: typeof host, nowMs: number) =>
    Array.from({ length: 20 }).filter(() => limit.allows(host, peer, nowMs)).length
  expect([0, 999, 1000, 3000, 60_000].map((nowMs) => allowed(one, nowMs))).toEqual([6, 0, 1, 2, 6])
  expect([allowed(other, 60_000), allowed(host, 60_000)]).toEqual([6, 20])
})
