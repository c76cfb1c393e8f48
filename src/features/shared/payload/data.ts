/** The data of topics and direct messages: what JSON carries, and also binary data, dates, `undefined` and every number. */
import { isPlainObject, isTypedArrayOfNumbers, typeTag } from '../../../input/realm.ts'
import type { Allocate } from '../../../wire/bytes.ts'
import { pathTo, TYPED_ARRAY_REMEDY } from '../../../wire/metadata.ts'
import { DATA_DEPTH_LIMIT, type Decoded, type Encoded, ENCODED_LIMIT } from './format.ts'
import { readPayload } from './reader.ts'
import { Overflow, Writer } from './writer.ts'

/** Absent while in use, because a getter or `toJSON` may publish too. */
let spareEncoder: DataEncoder | undefined

/**
 * Throws only what a getter or `toJSON` throws. The first `headroom` bytes are zero, for the caller's header.
 * By default, small results are views of Node's buffer pool. Paths begin with `root`.
 */
export function encodeData(
  value: unknown,
  headroom: number = 0,
  root: string = 'data',
  allocate: Allocate = Buffer.allocUnsafe,
): Encoded {
  const encoder = spareEncoder ?? new DataEncoder()
  spareEncoder = undefined
  const encoded = encoder.encode(value, headroom, root, allocate)
  if (encoded.ok) spareEncoder = encoder
  return encoded
}

/** Decodes the bytes from `start` on into a mutable value that shares no memory with them. Never throws. */
export function decodeData(bytes: Uint8Array, start: number = 0): Decoded<unknown> {
  return readPayload(bytes, start, 'data')
}

class Unsupported extends Error {}

/** Not reusable after a failure. */
class DataEncoder {
  readonly #writer = new Writer()
  /** The containers around the current value, and its key in each. Bound: {@link DATA_DEPTH_LIMIT}. */
  readonly #parents: object[] = []
  readonly #keys: (string | number)[] = []

  encode(value: unknown, headroom: number, root: string, allocate: Allocate): Encoded {
    try {
      this.#value(value)
      return { ok: true, bytes: this.#writer.finish(headroom, allocate) }
    } catch (error) {
      if (error instanceof Overflow)
        return {
          ok: false,
          code: 'size',
          path: root,
          problem: `is too large: the limit is ${ENCODED_LIMIT} bytes encoded, and it has at least ${error.leastBytes} bytes`,
        }
      if (!(error instanceof Unsupported)) throw error
      return { ok: false, code: 'type', path: this.#keys.reduce<string>(pathTo, root), problem: error.message }
    }
  }

  #value(value: unknown, mayConvert: boolean = true): void {
    if (typeof value === 'string') this.#writer.string(value)
    else if (typeof value === 'number') this.#writer.number(value)
    else if (typeof value === 'boolean' || value === null || value === undefined) this.#writer.constant(value)
    else if (typeof value !== 'object') throw new Unsupported(`is a ${typeof value}`)
    else if (Array.isArray(value)) this.#array(value)
    else if (ArrayBuffer.isView(value)) this.#view(value)
    else this.#object(value as Record<string, unknown>, mayConvert)
  }

  #view(value: ArrayBufferView): void {
    if (isTypedArrayOfNumbers(value)) throw new Unsupported(`is of class ${typeTag(value)}; ${TYPED_ARRAY_REMEDY}`)
    this.#binary(value)
  }

  #binary(value: ArrayBufferView | ArrayBuffer): void {
    let bytes: Uint8Array
    try {
      bytes = ArrayBuffer.isView(value)
        ? new Uint8Array(value.buffer, value.byteOffset, value.byteLength)
        : new Uint8Array(value)
    } catch {
      throw new Unsupported('is a detached buffer')
    }
    this.#writer.binary(bytes)
  }

  #object(value: Record<string, unknown>, mayConvert: boolean): void {
    // Unlike `instanceof`, the tag also identifies values of another realm.
    const tag = isPlainObject(value) ? 'Object' : typeTag(value)
    if (tag === 'Date') this.#writer.date(Number(value))
    else if (tag === 'ArrayBuffer') this.#binary(value as unknown as ArrayBuffer)
    else if (mayConvert && typeof value['toJSON'] === 'function') this.#value(value['toJSON'](), false)
    else if (tag === 'Object') this.#properties(value)
    else throw new Unsupported(`is of class ${tag}`) // a Map, a Set or an Error would arrive empty
  }

  #array(array: readonly unknown[]): void {
    const { length } = array
    this.#enter(array)
    this.#writer.array(length)
    for (let index = 0; index < length; index++) {
      this.#keys.push(index)
      this.#value(array[index])
      this.#keys.pop()
    }
    this.#parents.pop()
  }

  #properties(object: Record<string, unknown>): void {
    const keys = Object.keys(object)
    this.#enter(object)
    // The header's width depends on the count, and a getter must run only once.
    const values = keys.map((key) => object[key])
    let count = 0
    for (const value of values) if (!isOmitted(value)) count++
    this.#writer.map(count)
    for (let index = 0; index < keys.length; index++) {
      if (isOmitted(values[index])) continue
      const key = keys[index] as string
      this.#keys.push(key)
      this.#writer.string(key)
      this.#value(values[index])
      this.#keys.pop()
    }
    this.#parents.pop()
  }

  #enter(container: object): void {
    if (this.#parents.includes(container)) throw new Unsupported('contains itself')
    if (this.#parents.length === DATA_DEPTH_LIMIT)
      throw new Unsupported(`is nested inside ${DATA_DEPTH_LIMIT} arrays and objects`)
    this.#parents.push(container)
  }
}

/** As in JSON. */
function isOmitted(property: unknown): boolean {
  return property === undefined || typeof property === 'function'
}
