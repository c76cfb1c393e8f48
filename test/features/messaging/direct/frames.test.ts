import { expect, it } from 'vitest'
import { encodeFailure } from '../../../../src/features/messaging/direct/failure.ts'
import {
  CANCEL_LIMIT,
  decodeCancel,
  decodeFrame,
  decodeHold,
  encodeCancel,
  encodeFrame,
  encodeHold,
  frameCost,
} from '../../../../src/features/messaging/direct/frames.ts'
import { encodedDirect } from '../../../../src/features/shared/payload/values.ts'
import { costOf } from '../../../../src/features/shared/streams/channel.ts'

const data = Uint8Array.of(0xc0)
const asker = '0011223344556677'

it.each([
  ['00c0', { type: 'send', data }],
  ['01ffeeddccbbaac0', { type: 'ask', number: 0xffee_ddcc_bbaa, data }],
  [`02000000000001${asker}c0`, { type: 'reply', number: 1, asker, isFailure: false, data }],
  [`03000000000001${asker}c0`, { type: 'reply-all', number: 1, asker, isFailure: false, data }],
  ['04c0', { type: 'end', data }],
  ['05ffeeddccbbaa0474616b65c0', { type: 'ask', number: 0xffee_ddcc_bbaa, method: 'take', data }],
  [`06000000000001${asker}c0`, { type: 'reply', number: 1, asker, isFailure: true, data }],
  ['07c0', { type: 'fence', data }],
])('The frame %s has the documented format, and is ignored if its header is truncated', (hex, frame) => {
  const bytes = encodeFrame(frame)
  expect([Buffer.from(bytes).toString('hex'), decodeFrame(bytes), costOf(bytes)]).toEqual([
    hex,
    frame,
    frameCost(frame),
  ])
  expect(decodeFrame(bytes.subarray(0, -2))).toBeUndefined()
})

it.each([
  ['83a6726561736f6ea57468726577a76d657373616765a26e6fa4636f646507', {}],
  ['84a6726561736f6ea57468726577a76d657373616765a26e6fa4636f646507a66578706f7365c3', { expose: true }],
])('The payload %s of a failure has the documented format', (hex, fields) => {
  expect(Buffer.from(encodeFailure('threw', { message: 'no', code: 7, ...fields })).toString('hex')).toBe(hex)
})

it.each([
  ['00', 'hold'],
  ['01', 'release'],
  ['0200', 'stop'],
  ['0201', 'full'],
  ['0202', 'stuck'],
  ['03', 'resume'],
  ['04', 'refuse'],
])('The frame %s of the holds is %s', (hex, type) => {
  expect([Buffer.from(encodeHold(type)).toString('hex'), decodeHold(Buffer.from(hex, 'hex'))]).toEqual([hex, type])
})

it('A stop without a known second byte says nothing about its queue', () => {
  const frames = [[2], [2, 3], [5], []].map((bytes) => decodeHold(Uint8Array.from(bytes)))
  expect(frames).toEqual(['bare-stop', 'bare-stop', undefined, undefined])
})

it('A frame of an unknown type is ignored', () => {
  expect(decodeFrame(new Uint8Array(32).fill(8))).toBeUndefined()
  expect(decodeCancel(new Uint8Array(7).fill(1))).toBeUndefined()
})

it('A cancellation has the documented format, and is read up to its limit', () => {
  const bytes = encodeCancel([1, 0xffee_ddcc_bbaa])
  expect(Buffer.from(bytes).toString('hex')).toBe('00000000000001ffeeddccbbaa')
  expect([decodeCancel(bytes), decodeCancel(bytes.subarray(0, -1))]).toEqual([[1, 0xffee_ddcc_bbaa], [1]])
  expect(decodeCancel(new Uint8Array(100_000))).toHaveLength(CANCEL_LIMIT)
})

it('A long payload is framed without a copy, and a second frame leaves the first as it was', () => {
  const data = encodedDirect(Buffer.alloc(100_000, 7))
  const asks = [1, 2].map((number) => ({ type: 'ask', number, method: 'm'.repeat(64), data }) as const)
  const frames = asks.map((ask) => encodeFrame(ask))
  expect(frames.map(({ buffer }) => buffer === data.buffer)).toEqual([true, false])
  for (const [index, frame] of frames.entries()) {
    const read = decodeFrame(frame)
    expect({ ...read, data: Buffer.compare(read.data, data) }).toEqual({ ...asks[index], data: 0 })
  }
})
