import { expect, it } from 'vitest'
import { Uplink } from '../../../sim/network/uplink.ts'

/** 1,000 bytes on the wire. */
const LENGTH = 972

it('queues packets at its rate, and drops those that do not fit', () => {
  const uplink = new Uplink(100_000, 3000)
  expect([0, 0, 0, 0, 100].map((nowMs) => uplink.enter(LENGTH, false, nowMs).ms)).toEqual([10, 20, 30, Infinity, 10])
})

it('tells the delay that streams cause from the rest', () => {
  const uplink = new Uplink(100_000, 3000)
  uplink.enter(LENGTH, true, 0)
  uplink.enter(LENGTH, true, 0)
  expect(uplink.enter(LENGTH, false, 0)).toEqual({ ms: 30, withoutStreamsMs: 10 })
  expect(uplink.enter(LENGTH, false, 0)).toEqual({ ms: Infinity, withoutStreamsMs: 20 })
})
