import * as fc from 'fast-check'
import { expect, it } from 'vitest'
import { decode, encode } from '../../../src/features/socket-io/values.ts'

const copyOf = (value) => decode(encode(value))

it('carries any JSON value, date, bigint and binary data, and leaves the original alone', async () => {
  const key = fc.oneof(fc.string(), fc.constantFrom('__proto__', 'toJSON', '\x7fu'))
  const values = [
    fc.string({ unit: 'binary' }),
    fc.double().filter((number) => !Object.is(number, -0)),
    fc.constantFrom(undefined, null, true, '\x7f', '\x7fu'),
    fc.bigInt(),
    fc.date({ noInvalidDate: true }),
    fc.uint8Array().map((bytes) => Buffer.from(bytes)),
  ]
  const frozen = (value) => {
    const isContainer = Array.isArray(value) || (value && Object.getPrototypeOf(value) === Object.prototype)
    if (isContainer) Object.values(Object.freeze(value)).forEach(frozen)
    return value
  }
  await fc.assert(
    fc.property(fc.anything({ key, values }), (value) => {
      expect(copyOf(frozen([value]))).toEqual([value])
    }),
    { seed: 1, numRuns: 300 },
  )
})

class Point {
  x = 1
  toJSON() {
    return this
  }
}

it.each([
  ['a hole', Object.assign([], { 1: 'b' })],
  ['a map and an error', [new Map([[1, 2]]), Object.assign(new Error('hidden'), { code: 7 })]],
  ['boxed values', [Object('text'), Object(0), Object(false)]],
  ['the key for toJSON()', { name: { toJSON: (key) => key }, list: [{ toJSON: (key) => key }] }],
  ['a toJSON() that returns its own object', new Point()],
  ['a toJSON() that returns another', { toJSON: () => Object.assign([1], { toJSON: () => 'twice' }) }],
  ['a value that occurs twice', Array(2).fill({ a: [] })],
])('follows JSON for %s', (_, value) => {
  expect(copyOf(value)).toEqual(JSON.parse(JSON.stringify(value)))
})

it('refuses a circular value, or cuts it without changing it', () => {
  const value = { list: [1] }
  value.list.push(value)
  expect(() => encode(value)).toThrow('circular')
  expect(decode(encode(value, () => {}))).toEqual({ list: [1, null] })
  expect(value.list[1]).toBe(value)
})

it('gives each attachment memory of its own', () => {
  const buffers = copyOf([Buffer.from('hello'), new Uint8Array(200)])
  expect(buffers.map((bytes) => [Buffer.isBuffer(bytes), bytes.buffer.byteLength])).toEqual([
    [true, 5],
    [true, 200],
  ])
})
