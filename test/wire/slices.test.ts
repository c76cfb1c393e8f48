import * as fc from 'fast-check'
import { describe, expect, it } from 'vitest'
import { KINDS } from '../../src/api/layers.ts'
import { Nonces } from '../../src/wire/cipher.ts'
import { WireCodec } from '../../src/wire/codec.ts'
import { DATAGRAM_LIMIT } from '../../src/wire/limits.ts'
import { SlicePace } from '../../src/wire/slice-pace.ts'
import { HELD_LIMIT, HELD_MS, HELD_PER_PEER, Joiner, Slicer, SLICES_LIMIT } from '../../src/wire/slices.ts'
import { seeded } from '../protocol/support.ts'
import { read } from '../repository.ts'

const vectors = JSON.parse(read('test/wire/slice-vectors.json'))
const bytesOf = (hex: string): Uint8Array => Uint8Array.fromHex(hex)
const hexOf = (bytes: Uint8Array): string => bytes.toHex()
const datagramOf = (length: number): Uint8Array => new Uint8Array(length).map((_, index) => index % 251)

function opened() {
  const joiner = new Joiner(seeded(1))
  const [inlet, slicer] = [joiner.open(), new Slicer()]
  return { joiner, inlet, cut: (length: number, token = inlet.token) => slicer.cut(datagramOf(length), token) }
}

describe('The vectors of slices', () => {
  const codec = new WireCodec({ kinds: KINDS, cluster: vectors.cluster })
  const sender = { name: 'api-1', instance: '0123456789abcdef', incarnation: 1_760_000_000_000 }
  const packetOf = (fields) => ({
    sender,
    message: { kind: 'stream', targetInstance: 'fedcba9876543210', ...fields },
    updates: [],
  })

  function receiver(): Joiner {
    const halves = [0x1122_3344, 0x5566_7788]
    const joiner = new Joiner({ uint32: () => halves.shift() })
    expect(hexOf(joiner.open().token)).toBe(vectors.token)
    return joiner
  }

  it.each(vectors.offers)('have $title', ({ bytes, ack }) => {
    const slices = { ...ack.slices, token: bytesOf(ack.slices.token) }
    const packet = packetOf({ ack: { ...ack, received: bytesOf(ack.received), slices } })
    expect(hexOf(codec.encode(packet))).toBe(bytes)
    expect(codec.decode(bytesOf(bytes))).toEqual({ ok: true, packet })
  })

  it('have a run in two slices', () => {
    const { bytes, segment, slices } = vectors.run
    const packet = packetOf({
      segment: { ...segment, payload: bytesOf(segment.payload), more: segment.more.map(bytesOf) },
    })
    expect(hexOf(codec.encode(packet))).toBe(bytes)
    expect(new Slicer().cut(bytesOf(bytes), bytesOf(vectors.token)).map(hexOf)).toEqual(slices)
    const joiner = receiver()
    expect(joiner.add(bytesOf(slices[1]), 0)).toBe('held')
    expect(codec.decode(joiner.add(bytesOf(slices[0]), 0))).toEqual({ ok: true, packet })
    expect(codec.decode(bytesOf(slices[0]))).toEqual({ ok: false, reason: 'slice' })
  })

  it.each(vectors.dropped)('drop $title, and hold nothing for it', ({ bytes }) => {
    const joiner = receiver()
    expect([joiner.add(bytesOf(bytes), 0), joiner.held]).toEqual(['dropped', 0])
  })
})

describe('A joiner', () => {
  it('restores a datagram of any size from small slices in any order', async () => {
    const sizes = fc.oneof(fc.integer({ min: 1233, max: 5000 }), fc.constantFrom(2432, 2433, SLICES_LIMIT * 1216))
    const property = fc.property(sizes, fc.nat(), (length, turn) => {
      const { joiner, cut } = opened()
      const slices = cut(length)
      expect(Math.max(...slices.map((slice) => slice.length))).toBeLessThanOrEqual(DATAGRAM_LIMIT)
      const [last] = slices.splice(turn % slices.length, 1)
      for (const slice of turn % 2 === 0 ? slices : slices.toReversed())
        expect([joiner.add(slice, 0), joiner.add(slice, 0)]).toEqual(['held', 'dropped'])
      expect(Buffer.compare(joiner.add(last, 0), datagramOf(length))).toBe(0)
      expect(joiner.held).toBe(0)
    })
    await fc.assert(property, { numRuns: 20 })
  })

  it('drops a slice that is too large, or disagrees about the count', () => {
    const { joiner, cut } = opened()
    const [first, second] = cut(3648)
    expect(joiner.add(Buffer.concat([first, Buffer.of(0)]), 0)).toBe('dropped')
    expect(joiner.add(first, 0)).toBe('held')
    expect(joiner.add(Uint8Array.from(second).with(3, 2), 0)).toBe('dropped')
  })

  it('drops a datagram that needed no slices, so that only streams arrive in them', () => {
    const { joiner, cut } = opened()
    expect(cut(DATAGRAM_LIMIT).map((slice) => joiner.add(slice, 0))).toEqual(['held', 'dropped'])
  })

  it('evicts the oldest datagrams of a peer beyond its bound, and not those of another', () => {
    const { joiner, cut } = opened()
    const other = cut(2000, joiner.open().token)
    joiner.add(other[0], 0)
    const runs = Array.from({ length: HELD_PER_PEER }, () => cut(2000))
    for (const [first] of runs) joiner.add(first, 0)
    expect(joiner.held).toBe(HELD_PER_PEER + 2)
    expect(joiner.add(other[1], 0)).toHaveLength(2000)
    expect(joiner.add(runs.at(-1)[1], 0)).toHaveLength(2000)
    expect(joiner.add(runs[0][1], 0)).toBe('held')
  })

  it('has a bound for all peers together', () => {
    const { joiner, cut } = opened()
    const [first] = cut(32 * 1216)
    for (let peer = 0; peer < 200; peer++) {
      const slice = Uint8Array.from(first)
      slice.set(joiner.open().token, 4)
      expect(joiner.add(slice, 0)).toBe('held')
    }
    expect(joiner.held).toBe(HELD_LIMIT)
  })

  it('forgets an incomplete datagram after a short time, and at once if its token is revoked', () => {
    const { joiner, inlet, cut } = opened()
    const [early, late] = [cut(2000), cut(3000)]
    joiner.add(early[0], 0)
    joiner.add(late[0], 1)
    joiner.forgetOld(HELD_MS)
    expect(joiner.held).toBe(3)
    inlet.close()
    expect([joiner.add(late[1], HELD_MS), joiner.held]).toEqual(['dropped', 0])
  })
})

describe('The longest run that a receiver asks for', () => {
  function after(runs: number, pace: SlicePace, { sliceMs = 0.01, overtakenMs = 0 }): number {
    for (let run = 0; run < runs; run++) {
      const slices = Math.max(2, pace.longestRun(0))
      pace.onJoined(slices, -overtakenMs - (slices - 1) * sliceMs, -overtakenMs, 0)
    }
    return pace.longestRun(0)
  }

  it('is what the path carries in two milliseconds', () => {
    expect([0.01, 0.25, 7].map((sliceMs) => after(20, new SlicePace(53), { sliceMs }))).toEqual([53, 9, 1])
  })

  it('hardly shrinks after one pause', () => {
    const pace = new SlicePace(53)
    after(20, pace, {})
    expect(after(1, pace, { sliceMs: 100 })).toBe(39)
  })

  it('is one on a path that reorders, until short runs are tried again', () => {
    const pace = new SlicePace(53)
    expect([after(2, pace, { overtakenMs: 0.2 }), pace.longestRun(250)]).toEqual([1, 2])
  })
})

it('A large datagram brings the renewal of a subkey as much closer as its bytes would in small ones', () => {
  const nonces = new Nonces(seeded(1))
  const counters = [100, 1208, 32 * DATAGRAM_LIMIT, 1233].map((length) => {
    nonces.next(new Uint8Array(32), new Uint8Array(length))
    return nonces.counter
  })
  expect(counters).toEqual([1, 2, 34, 36])
})
