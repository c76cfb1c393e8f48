import { expect, it } from 'vitest'
import { NO_FLIGHT } from '../../../../src/features/shared/streams/path.ts'
import { SharedWindow } from '../../../../src/features/shared/streams/shared-window.ts'
import { DATAGRAM_LIMIT } from '../../../../src/wire/limits.ts'

const full = (segments) => ({ segments, bytes: segments * DATAGRAM_LIMIT })

function roundTrip(window, stream, flight, sentAt, tookMs) {
  window.update(stream, flight, false, true, sentAt)
  window.onAcknowledged(stream, NO_FLIGHT, { sentAt, tookMs, peerMs: 0, isBaseProbe: false }, sentAt + tookMs)
}

it('is reduced by one delayed stream, until a second after the delay has ended', () => {
  const window = new SharedWindow(100)
  roundTrip(window, 'far', full(1), 0, 1)
  roundTrip(window, 'far', full(64), 1, 200)
  roundTrip(window, 'near', full(64), 201, 1)
  roundTrip(window, 'far', full(16), 900, 70)
  expect([1900, 2000].map((now) => window.allowance('far', 1, now))).toEqual([16, 64])
})

it('lets a fast stream grow while a slow one fills the window', () => {
  const window = new SharedWindow(100)
  window.update('slow', full(64), true, true, 0)
  const flights = [0, 1, 2, 3].map((now) => {
    const segments = window.allowance('fast', 1, now)
    roundTrip(window, 'fast', full(segments), now, 1)
    return segments
  })
  expect(flights).toEqual([1, 2, 5, 15])
  expect(window.allowance('slow', 1, 4)).toBe(0)
})

it('makes no room for full segments when small ones are acknowledged', () => {
  const window = new SharedWindow(100)
  roundTrip(window, 'a', { segments: 4, bytes: 400 }, 0, 1)
  expect(window.allowance('a', 1, 1)).toBe(64)
})

it("does not take a standing queue for a new stream's path", () => {
  const window = new SharedWindow(100)
  roundTrip(window, 'old', full(1), 0, 1)
  window.update('old', full(40), false, true, 1)
  roundTrip(window, 'new', full(4), 1, 300)
  expect(window.size).toBe(16)
})

it('gives waiting streams turns of eight segments or one full datagram, in order', () => {
  const window = new SharedWindow(100)
  window.update('a', full(64), true, true, 0)
  window.update('b', NO_FLIGHT, true, false, 0)
  expect(window.next).toBeUndefined()
  window.onAcknowledged('a', NO_FLIGHT, undefined, 0)
  expect([window.allowance('b', 1, 0), window.allowance('a', 1, 0)]).toEqual([0, 8])
  expect(window.allowance('a', 56, 0)).toBe(56)
  window.update('a', full(8), true, true, 0)
  expect(window.next).toBe('b')
})

it.each([
  ['ends with a probe once the late path is empty', NO_FLIGHT, ['late']],
  ['is given up if that peer stalls', full(4), []],
])('A drain %s', (_title, remaining, probed) => {
  const window = new SharedWindow(100)
  roundTrip(window, 'late', full(1), 0, 1)
  window.update('other', NO_FLIGHT, true, false, 1)
  for (const sentAt of [1, 301]) roundTrip(window, 'late', full(4), sentAt, 70)
  window.update('late', remaining, true, true, 371)
  expect([window.allowance('other', 1, 371), window.drainUntil]).toEqual([0, 511])
  expect(window.takeBaseProbes(371)).toEqual(probed)
  expect(window.allowance('other', 1, 511)).toBe(8)
})
