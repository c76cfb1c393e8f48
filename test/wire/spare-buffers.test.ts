import { describe, expect, it } from 'vitest'
import { EarlyReply } from '../../src/features/messaging/direct/early-reply.ts'
import { consumeCallPayload } from '../../src/features/shared/payload/values.ts'
import {
  borrowBytes,
  LARGE_BYTES,
  recycleBytes,
  SPARE_BYTES_LIMIT,
  SPARES_LIMIT,
} from '../../src/wire/spare-buffers.ts'

const borrowMany = (count, length) => Array.from({ length: count }, () => borrowBytes(length))

/** How many of so many recycled buffers are borrowed again. */
function reused(count, length, nextLength = length) {
  const first = borrowMany(count, length)
  for (const bytes of first) recycleBytes(bytes)
  const buffers = new Set(first.map(({ buffer }) => buffer))
  return borrowMany(count, nextLength).filter(({ buffer }) => buffers.has(buffer)).length
}

describe('Spare buffers', () => {
  it('serve a length that wastes little of them', () => {
    const lengths = [90_000, 85_000, 70_000, 110_000]
    expect(lengths.map((length) => reused(1, 90_000, length))).toEqual([1, 1, 0, 0])
    expect(lengths.map((length) => borrowBytes(length).length)).toEqual(lengths)
  })

  it('are bounded in number and in bytes', () => {
    expect(reused(2 * SPARES_LIMIT, LARGE_BYTES)).toBe(SPARES_LIMIT)
    expect(reused(6, SPARE_BYTES_LIMIT / 4)).toBe(4)
    expect(reused(1, LARGE_BYTES - 1)).toBe(0)
  })

  it('go to one borrower, also if they were recycled twice', () => {
    const bytes = borrowBytes(20_000)
    recycleBytes(bytes)
    recycleBytes(bytes.subarray(7))
    expect(borrowMany(2, 20_000).map(({ buffer }) => buffer === bytes.buffer)).toEqual([true, false])
  })

  it('never include a buffer that was not borrowed', () => {
    const own = new Uint8Array(30_000)
    recycleBytes(own)
    expect(borrowBytes(30_000).buffer).not.toBe(own.buffer)
  })

  it('never include an early reply, which can be sent again', () => {
    const value = 'x'.repeat(40_000)
    const reply = new EarlyReply(value)
    consumeCallPayload(reply.bytes())
    borrowBytes(reply.bytes().buffer.byteLength).fill(0)
    expect(consumeCallPayload(reply.bytes())).toEqual({ ok: true, value })
  })
})
