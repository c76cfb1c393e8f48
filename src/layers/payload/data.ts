/** Topic data: what JSON carries, and also binary data, dates, `undefined` and every number. */
import { isPlainObject } from '../../input/realm.ts'
import { pathTo } from '../../wire/metadata.ts'
import { DATA_DEPTH_LIMIT, type Decoded, type Encoded, ENCODED_LIMIT } from './format.ts'
import { readPayload } from './reader.ts'
import { Overflow, Writer } from './writer.ts'

/** Absent while in use, because a getter or `toJSON` may publish too. */
let spareEncoder: DataEncoder | undefined

/**
 * Throws only what a getter or `toJSON` throws. The first `headroom` bytes are zero, for the caller's header.
 * Small results are views of Node's buffer pool.
 */
export function encodeData(value: unknown, headroom: number = 0): Encoded {
  const encoder = spareEncoder ?? new DataEncoder()
  spareEncoder = undefined
  const encoded = encoder.encode(value, headroom)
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

  encode(value: unknown, headroom: number): Encoded {
    try {
      this.#value(value)
      return { ok: true, bytes: this.#writer.finish(headroom) }
    } catch (error) {
      if (error instanceof Overflow) {
        return {
          ok: false,
          code: 'size',
          path: 'data',
          problem: `takes more than the limit of ${ENCODED_LIMIT} bytes encoded`,
        }
      }
      if (!(error instanceof Unsupported)) throw error
      return { ok: false, code: 'type', path: this.#keys.reduce<string>(pathTo, 'data'), problem: error.message }
    }
  }

  #value(value: unknown, mayConvert: boolean = true): void {
    if (typeof value === 'string') this.#writer.string(value)
    else if (typeof value === 'number') this.#writer.number(value)
    else if (typeof value === 'boolean' || value === null || value === undefined) this.#writer.constant(value)
    else if (typeof value !== 'object') throw new Unsupported(`is a ${typeof value}`)
    else if (Array.isArray(value)) this.#array(value)
    else if (ArrayBuffer.isView(value))
      this.#writer.binary(new Uint8Array(value.buffer, value.byteOffset, value.byteLength))
    else this.#object(value as Record<string, unknown>, mayConvert)
  }

  #object(value: Record<string, unknown>, mayConvert: boolean): void {
    // Unlike `instanceof`, the tag also identifies values of another realm.
    const tag = isPlainObject(value) ? 'Object' : Object.prototype.toString.call(value).slice('[object '.length, -1)
    if (tag === 'Date') this.#writer.date(Number(value))
    else if (tag === 'ArrayBuffer') this.#writer.binary(new Uint8Array(value as unknown as ArrayBuffer))
    else if (mayConvert && typeof value['toJSON'] === 'function') this.#value(value['toJSON'](), false)
    else if (tag === 'Object') this.#properties(value)
    else throw new Unsupported(`is of class ${tag}`) // a Map, a Set or an Error would arrive empty
  }

  #array(array: readonly unknown[]): void {
    const { length } = array
    this.#enter(array)
    this.#writer.array(length)
    for (let index = 0; index < length; index++) this.#child(index, array[index])
    this.#parents.pop()
  }

  #properties(object: Record<string, unknown>): void {
    const keys = Object.keys(object)
    this.#enter(object)
    const header = this.#writer.map(keys.length)
    for (const key of keys) {
      const value = object[key]
      if (value === undefined || typeof value === 'function') {
        this.#writer.omitEntry(header)
      } else {
        this.#writer.string(key)
        this.#child(key, value)
      }
    }
    this.#parents.pop()
  }

  #enter(container: object): void {
    if (this.#parents.includes(container)) throw new Unsupported('contains itself')
    if (this.#parents.length === DATA_DEPTH_LIMIT)
      throw new Unsupported(`lies within ${DATA_DEPTH_LIMIT} arrays and objects`)
    this.#parents.push(container)
  }

  #child(key: string | number, value: unknown): void {
    this.#keys.push(key)
    this.#value(value)
    this.#keys.pop()
  }
}
