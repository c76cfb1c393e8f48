import { expect, it } from 'vitest'
import { decodeFrame, encodeFrame, frameCost } from '../../../src/layers/direct/frames.ts'
import { costOf } from '../../../src/layers/streams/channel.ts'

const data = Uint8Array.of(0xc0)
const asker = '0011223344556677'

it.each([
  ['00c0', { type: 'send', data }],
  ['01ffeeddccbbaac0', { type: 'ask', number: 0xffee_ddcc_bbaa, data }],
  [`02000000000001${asker}c0`, { type: 'reply', number: 1, asker, data }],
  [`03000000000001${asker}c0`, { type: 'reply-all', number: 1, asker, data }],
  ['04c0', { type: 'end', data }],
])('The frame %s has the documented format, and is ignored if its header is truncated', (hex, frame) => {
  const bytes = encodeFrame(frame)
  expect([Buffer.from(bytes).toString('hex'), decodeFrame(bytes), costOf(bytes)]).toEqual([
    hex,
    frame,
    frameCost(frame),
  ])
  expect(decodeFrame(bytes.subarray(0, -2))).toBeUndefined()
})

it('A frame of an unknown type is ignored', () => {
  expect(decodeFrame(new Uint8Array(32).fill(5))).toBeUndefined()
})
