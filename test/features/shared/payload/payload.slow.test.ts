import { deepStrictEqual } from 'node:assert'
import { runInNewContext } from 'node:vm'
import * as fc from 'fast-check'
import { describe, expect, it } from 'vitest'
import { decodeData, encodeData } from '../../../../src/features/shared/payload/data.ts'
import { DATA_DEPTH_LIMIT, type Encoded, ENCODED_LIMIT } from '../../../../src/features/shared/payload/format.ts'
import {
  decodeDirectPayload,
  decodePlainPayload,
  encodeDirectPayload,
} from '../../../../src/features/shared/payload/message.ts'
import { decodePlain, encodePlain } from '../../../../src/wire/metadata.ts'

const MIB = 1024 * 1024

const bytesOf = (encoded: Encoded) => (encoded.ok ? encoded.bytes : expect.fail(`${encoded.path} ${encoded.problem}`))
const nested = (depth: number): unknown => (depth === 0 ? 0 : [nested(depth - 1)])

function carried<Value>(value: Value) {
  const decoded = decodeData(bytesOf(encodeData(value)))
  return decoded.ok ? (decoded.value as Value) : expect.fail('not decoded')
}

const text = fc.oneof(
  fc.string({ unit: 'binary', size: 'medium' }),
  fc.string(),
  fc.constantFrom('\ufeffa', 'a\ud83d', '\ufffd', '__proto__'),
)
const { data } = fc.letrec((tie) => ({
  data: fc.oneof(
    { maxDepth: 2 },
    fc.oneof(text, fc.double(), fc.integer(), fc.nat(70_000), fc.constantFrom(null, true, false)),
    fc.oneof(
      fc.date({ noInvalidDate: true }),
      fc.uint8Array().map((bytes) => Buffer.from(bytes)),
    ),
    fc.array(fc.option(tie('data'), { nil: undefined }), { maxLength: 18, size: 'max' }),
    fc.dictionary(text, tie('data'), { maxKeys: 18, size: 'max', noNullPrototype: true }),
  ),
}))

describe.each([
  ['Plain data', decodePlainPayload],
  ['A direct message', decodeDirectPayload],
  ['Topic data', decodeData],
])('%s', (_, decode) => {
  it('holds 1 MiB, and nothing above the limit', () => {
    const wide = Object.fromEntries(Array.from({ length: 66_000 }, (__, index) => [`k${index}`, index]))
    for (const value of [
      'x'.repeat(MIB),
      'é'.repeat(MIB / 2),
      'x'.repeat(ENCODED_LIMIT - 5),
      wide,
      Object.values(wide),
    ]) {
      deepStrictEqual(decode(bytesOf(encodeData(value))), { ok: true, value })
    }
    const decoded = decode(bytesOf(encodeData(Buffer.alloc(MIB, 7))))
    expect(decoded.ok && Buffer.alloc(MIB, 7).equals(decoded.value as Uint8Array)).toBe(true)
    expect(encodeData('x'.repeat(ENCODED_LIMIT - 4))).toMatchObject({ ok: false, code: 'size' })
    for (const body of [Buffer.alloc(3_000_000), 'x'.repeat(3_000_000)])
      expect(encodeData({ body }).problem).toMatch(/at least 30000\d\d bytes/)
    // It would encode to gigabytes.
    const repeated = Array.from({ length: 10 }).reduce((part) => Array(10).fill(part), 'tea')
    expect(encodeData(repeated).problem).toMatch(/at least 10516\d\d bytes/)
  })

  it.each([
    ['nothing', ''],
    ['trailing bytes', '0000'],
    ['a false count', 'ddffffffff00'],
    ['a false length', 'c6ffffffff00'],
    ['invalid UTF-8', 'a3f09f98'],
    ['a number as a key', '810101'],
    ['a msgpackr record', 'd4724091a16101'],
    ['an unknown extension', 'c90000000065'],
    ['an inexact integer', 'cf0020000000000001'],
    ['deep nesting', `${'91'.repeat(50_000)}00`],
  ])('is not decoded from %s', (__, hex) => {
    expect(decode(Buffer.from(hex, 'hex'))).toEqual({ ok: false })
  })

  it('is refused when truncated, and never throws when corrupted', async () => {
    await fc.assert(
      fc.property(data, fc.nat(), fc.nat(255), (value, position, byte) => {
        const bytes = bytesOf(encodeData(value))
        expect(decode(bytes.subarray(0, position % bytes.length))).toEqual({ ok: false })
        bytes[position % bytes.length] = byte
        expect(() => decode(bytes)).not.toThrow()
      }),
    )
  })
})

/** Whether it holds -0 or half of a surrogate pair. `encodePlain` converts those. */
function isConverted(value) {
  if (typeof value === 'string') return !value.isWellFormed()
  if (typeof value !== 'object' || value === null) return Object.is(value, -0)
  return Object.entries(value).some(([key, part]) => part !== undefined && (isConverted(key) || isConverted(part)))
}

describe('A direct message', () => {
  it('has the bytes of plain data if it is plain, and otherwise cannot be read as such', async () => {
    const check = (value: unknown) => {
      const before = isConverted(value) ? { ok: false } : encodePlain(value ?? null, 'message', ENCODED_LIMIT)
      const now = encodeDirectPayload(value)
      if (before.ok) deepStrictEqual(bytesOf(now), before.bytes)
      expect(decodePlainPayload(bytesOf(now)).ok).toBe(before.ok)
    }
    for (const size of [15, 16, 31, 32, 33, 128, 129, 255, 256, 32_768, 32_769, 65_535, 65_536]) {
      const list = Array.from({ length: size }, (_, index) => index)
      check([
        -size,
        'x'.repeat(size),
        'é'.repeat(size / 2),
        new Uint8Array(size),
        list,
        { ...Object.fromEntries(list.entries()), absent: undefined },
      ])
    }
    for (const value of [undefined, -(2 ** 31), -(2 ** 31) - 1, 2 ** 32, nested(32), nested(33)]) check(value)
    for (const value of [[undefined], -0, Infinity, { '\ufeff': 1 }, JSON.parse('{"__proto__":1}')]) check(value)
    await fc.assert(fc.property(fc.oneof(data, fc.jsonValue()), check), { numRuns: 300 })
  })

  it('may nest as deeply as topic data', () => {
    const value = nested(DATA_DEPTH_LIMIT)
    expect(decodeDirectPayload(bytesOf(encodeDirectPayload(value)))).toEqual({ ok: true, value })
  })

  it('is refused if it holds a detached buffer', () => {
    const bytes = new Uint8Array(1)
    structuredClone(bytes, { transfer: [bytes.buffer] })
    expect(encodeDirectPayload({ bytes })).toMatchObject({ path: 'message.bytes', problem: 'is a detached buffer' })
  })
})

describe('Plain data', () => {
  it('is decoded as metadata is, intact or corrupted', async () => {
    // Metadata has no 32-bit lengths.
    const corruption = fc.nat(255).filter((byte) => ![0xc6, 0xdb, 0xdd, 0xdf].includes(byte))
    await fc.assert(
      fc.property(fc.jsonValue({ maxDepth: 2 }), fc.nat(60), corruption, (value, position, byte) => {
        const encoded = encodeDirectPayload(value)
        fc.pre(encoded.ok && encoded.bytes.length <= 900)
        const bytes = bytesOf(encoded).fill(byte, position, position + 1)
        deepStrictEqual(decodePlainPayload(bytes), decodePlain(bytes, 900))
      }),
      { numRuns: 1000, seed: 1 },
    )
  })

  it('is deeply frozen, and holds nothing that only topic data may', () => {
    const decoded = decodePlainPayload(bytesOf(encodeDirectPayload([{}])))
    expect(decoded.ok && Object.isFrozen(decoded.value) && Object.isFrozen((decoded.value as object[])[0])).toBe(true)
    for (const value of [undefined, NaN, -0, new Date(0), '\ufeff', '\ud83d', JSON.parse('{"__proto__":{}}')]) {
      expect(decodePlainPayload(bytesOf(encodeData(value)))).toEqual({ ok: false })
    }
  })
})

describe('Topic data', () => {
  it('arrives deeply equal, prototypes included', async () => {
    await fc.assert(
      fc.property(data, (value) => deepStrictEqual(carried(value), value)),
      { numRuns: 300 },
    )
    expect(carried(nested(DATA_DEPTH_LIMIT))).toEqual(nested(DATA_DEPTH_LIMIT))
    expect(Object.getPrototypeOf(carried(JSON.parse('{"__proto__":{"admin":true}}')))).toBe(Object.prototype)
  })

  it('may follow a header', () => {
    expect(decodeData(bytesOf(encodeData('x', 9)).fill(0xff, 0, 9), 9)).toEqual({ ok: true, value: 'x' })
  })

  it('is mutable, and its binary data has memory of its own', () => {
    const received = carried([Uint8Array.of(1, 2, 3).subarray(1)])
    expect([Object.isFrozen(received), received[0], received[0]?.buffer.byteLength]).toEqual([
      false,
      Buffer.of(2, 3),
      2,
    ])
  })

  it('may come from another realm', () => {
    deepStrictEqual(carried(runInNewContext('[new Date(5), new ArrayBuffer(1), { a: 1 }]')), [
      new Date(5),
      Buffer.of(0),
      { a: 1 },
    ])
  })

  it.each([0, 20])('follows JSON for toJSON and omitted properties, beside %i others', (length) => {
    const others = Object.fromEntries(Array.from({ length }, (_, index) => [`k${index}`, index]))
    const value = { ...others, absent: undefined, method: nested, id: { toJSON: () => carried('encoded meanwhile') } }
    deepStrictEqual(carried(value), JSON.parse(JSON.stringify(value)))
  })

  it.each(['Int8', 'Uint8Clamped', 'Int16', 'Uint32', 'Float16', 'Float32', 'Float64', 'BigInt64'])(
    'refuses %sArray, also of another realm',
    (type) => {
      const problem = expect.stringContaining(`is of class ${type}Array; send its numbers with Array.from`)
      for (const array of [new globalThis[`${type}Array`](1), runInNewContext(`new ${type}Array(0)`)])
        expect(encodeData({ array })).toMatchObject({ path: 'data.array', problem })
    },
  )

  it('takes the bytes of another realm', () => {
    const views = runInNewContext('[Uint8Array.of(1), new DataView(new ArrayBuffer(1))]')
    deepStrictEqual(carried(views), [Buffer.of(1), Buffer.of(0)])
  })

  it('is refused with the path of what cannot be carried', () => {
    const cycle: unknown[] = []
    cycle.push(cycle)
    expect(encodeData({ a: [0, { 'b c': new Map() }] })).toMatchObject({
      path: 'data.a[1]["b c"]',
      problem: 'is of class Map',
    })
    expect(encodeData(cycle)).toMatchObject({ path: 'data[0]', problem: 'contains itself' })
    expect(encodeData(nested(DATA_DEPTH_LIMIT + 1))).toMatchObject({ ok: false, code: 'type' })
    expect(carried('next')).toBe('next')
  })
})
