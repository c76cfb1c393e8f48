import { describe, expect, it } from 'vitest'
import { CounterPings } from '../../../src/protocol/members/counter-pings.ts'
import { claim, instance, LAN, STRANGE, tables } from '../support.ts'

const PEER = claim('b')
const SUCCESSOR = { ...PEER, instance: instance(77) }

/** The peer has failed, and was sent a counter-ping at 13 ms. */
function pinged(graceMs = 0) {
  const entry = { shown: PEER }
  const members = Object.assign(new Map([['b', entry]]), { failed: new Map([['b', entry]]) })
  const pings = new CounterPings({ ...tables(), members, budget: { graceMs } })
  return { pings, members, entry, sequence: pings.begin(PEER, PEER.address, 13) }
}

describe('V7 A counter-ping', () => {
  it('goes only to a failed instance at its last address', () => {
    const { pings, members, sequence } = pinged()
    expect(sequence).toBeTypeOf('number')
    expect(pings.begin(PEER, STRANGE, 14)).toBeUndefined()
    expect(pings.begin(SUCCESSOR, PEER.address, 14)).toBeUndefined()
    members.failed.clear()
    expect(pings.begin(PEER, PEER.address, 14)).toBeUndefined()
  })

  it('validates the peer once, after its ack', () => {
    const { pings, entry, sequence } = pinged()
    expect(pings.takeAck(entry, 14)).toBeUndefined()
    expect(pings.onAck(sequence, PEER)).toBe(true)
    expect(pings.takeAck(entry, 15)).toMatchObject({ address: PEER.address, askedAt: 13 })
    expect(pings.onAck(sequence, PEER)).toBe(false)
    expect(pings.takeAck(entry, 16)).toBeUndefined()
  })

  it('ignores an ack with another number, instance or name', () => {
    const { pings, entry, sequence } = pinged()
    expect([
      pings.onAck(sequence + 1, PEER),
      pings.onAck(sequence, SUCCESSOR),
      pings.onAck(sequence, claim('c')),
    ]).toEqual([false, false, false])
    expect(pings.takeAck(entry, 14)).toBeUndefined()
  })

  it.each([0, 400])('expires after the probe timeout and a grace of %d ms', (graceMs) => {
    const isValid = (ageMs) => {
      const { pings, entry, sequence } = pinged(graceMs)
      pings.onAck(sequence, PEER)
      return pings.takeAck(entry, 13 + ageMs) !== undefined
    }
    const limitMs = LAN.probeTimeoutMs + graceMs
    expect([isValid(limitMs - 1), isValid(limitMs)]).toEqual([true, false])
  })

  it.each([
    ['restarted', SUCCESSOR],
    ['moved', { ...PEER, address: STRANGE }],
  ])('does not validate a peer that has %s since', (_title, shown) => {
    const { pings, entry, sequence } = pinged()
    pings.onAck(sequence, PEER)
    entry.shown = shown
    expect(pings.takeAck(entry, 14)).toBeUndefined()
  })
})
