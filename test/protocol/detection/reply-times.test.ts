import { describe, expect, it } from 'vitest'
import { ReplyTimes } from '../../../src/protocol/detection/reply-times.ts'
import { FULL } from '../support.ts'

const replyTimes = ({ size = 8, graceMs = 0 } = {}) =>
  new ReplyTimes({ settings: FULL, members: { size }, budget: { graceMs } })

describe('Reply times', () => {
  it('P5 follow the path up and down, as far as the probe timeout', () => {
    const times = replyTimes()
    expect(times.peerMs).toBe(0)
    for (const [tookMs, expected] of [
      [1, 1],
      [145, 145],
      [900, FULL.probeTimeoutMs],
      [7, 7],
    ]) {
      for (let count = 0; count < 100; count++) times.onProbe(`m${count % 2}`, tookMs)
      expect(times.peerMs).toBeCloseTo(expected, 0)
    }
  })

  it('P5 do not follow one slow peer', () => {
    const times = replyTimes()
    for (const peer of 'bbcbdbbc') times.onProbe(peer, peer === 'b' ? 400 : 1)
    expect(times.peerMs).toBeLessThan(3)
  })

  it('O3 grow beyond their limits under overload', () => {
    const times = replyTimes({ graceMs: 2000 })
    for (const peer of 'bc') times.onProbe(peer, 900)
    expect([times.peerMs, times.newcomerMs]).toEqual([2500, 2500])
  })

  it('V1 give a newcomer 1 ms for each member, and an interval at most', () => {
    expect([8, 300, 5000].map((size) => replyTimes({ size }).newcomerMs)).toEqual([8, 300, 1000])
  })

  it('V1 replace that guess with measured validations, which do not delay probes', () => {
    const times = replyTimes({ size: 300 })
    times.onValidation(800)
    times.onValidation(20)
    expect([times.peerMs, times.newcomerMs]).toEqual([0, 60])
  })

  it('V1 wait longer for the ack to a counter-ping in a crowd that lacks CPU, until there is loss', () => {
    const extraMs = (times) => times.introducedMs - times.newcomerMs
    const crowded = replyTimes({ size: 50, graceMs: 160 })
    expect([replyTimes({ size: 50 }), replyTimes({ graceMs: 160 }), crowded].map(extraMs)).toEqual([0, 0, 500])
    crowded.onLoss()
    expect(extraMs(crowded)).toBe(0)
  })

  it('V1 soon forget a validation that spanned a long stall', () => {
    const times = replyTimes()
    times.onValidation(3_600_000)
    for (let count = 0; count < 40; count++) times.onValidation(5)
    expect(times.newcomerMs).toBeLessThan(100)
  })
})
