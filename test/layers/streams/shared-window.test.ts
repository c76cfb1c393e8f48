import { expect, it } from 'vitest'
import { SharedWindow } from '../../../src/layers/streams/shared-window.ts'

/** Fills the window with the streams in equal parts, and acknowledges each with its queueing delay. */
function roundTrip(window, sentAt, delays) {
  const streams = Object.keys(delays)
  const share = Math.floor(window.size / streams.length)
  for (const stream of streams) window.update(stream, share, true, true)
  for (const stream of streams) window.onAcknowledged(stream, 0, { sentAt, queuedMs: delays[stream] }, sentAt + 1)
  return window.size
}

it('shrinks to its minimum while every peer is delayed, and doubles again afterwards', () => {
  const window = new SharedWindow(100)
  const sizes = [200, 200, 200, 70, 0, 0, 0].map((queuedMs, round) => roundTrip(window, 2 * round, { a: queuedMs }))
  expect(sizes).toEqual([32, 16, 16, 16, 32, 64, 128])
})

it('does not shrink for one slow peer', () => {
  const window = new SharedWindow(100)
  const sizes = [0, 2, 4].map((sentAt) => roundTrip(window, sentAt, { fast: 70, slow: 900 }))
  expect(sizes).toEqual([64, 64, 64])
})

it('gives waiting streams turns of eight segments or one full datagram, in order', () => {
  const window = new SharedWindow(100)
  window.update('a', 64, true, true)
  window.update('b', 0, true, false)
  expect(window.next).toBeUndefined()
  window.onAcknowledged('a', 0, undefined, 0)
  expect([window.allowance('b', 1, 0), window.allowance('a', 1, 0)]).toEqual([0, 8])
  expect(window.allowance('a', 56, 0)).toBe(56)
  window.update('a', 8, true, true)
  expect(window.next).toBe('b')
})
