import * as fc from 'fast-check'
import { describe, expect, it } from 'vitest'
import { dataHeader, decodeFrame, encodeControl } from '../../../src/features/topics/frames.ts'

describe('Topic frames', () => {
  it.each([
    ['000161c0', { type: 'data', topic: 'a', payload: Buffer.of(0xc0) }],
    ['01', { type: 'watch' }],
    ['02016102c3a9', { type: 'subscriptions', topics: ['a', 'é'] }],
    ['0303efbbbf', { type: 'subscribe', topics: ['\ufeff'] }],
    ['040161', { type: 'unsubscribe', topics: ['a'] }],
    ['05016100000102', { type: 'skipped', topic: 'a', ageMs: 258 }],
    ['060161', { type: 'end', topics: ['a'] }],
  ])('have the documented format: %s', (hex, frame) => {
    const parts = frame.type === 'data' ? [dataHeader(frame.topic), frame.payload] : [encodeControl(frame)]
    expect(Buffer.concat(parts).toString('hex')).toBe(hex)
    expect(decodeFrame(Buffer.from(hex, 'hex'))).toEqual(frame)
  })

  it('are ignored if malformed, unknown or over the limit', async () => {
    for (const hex of ['', '09', '00', '0200', '020261', '0201ff', '050161000000', `02${'0161'.repeat(4097)}`]) {
      expect(decodeFrame(Buffer.from(hex, 'hex'))).toBeUndefined()
    }
    await fc.assert(
      fc.property(fc.uint8Array({ max: 8 }), (bytes) => {
        expect(() => decodeFrame(bytes)).not.toThrow()
      }),
    )
  })
})
