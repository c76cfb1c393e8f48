/**
 * Validates and decodes untrusted MessagePack in one pass. msgpackr would need a pass before it, to keep the bytes from
 * its extensions, and one after it, to copy binary data.
 */
import { DEPTH_LIMIT } from '../../../wire/limits.ts'
import { startsWithMark } from '../../../wire/text.ts'
import { DATA_DEPTH_LIMIT, type Decoded, ENCODED_LIMIT, EXTENSIONS } from './format.ts'

/** Created once, so that malformed input costs no stack trace. */
const MALFORMED = new Error('Malformed payload')

/** Recent short ASCII keys by hash. A string that has served as a key before need not be decoded or interned again. */
const recentKeys: string[] = Array.from({ length: 1024 }, () => '')

/**
 * `data` belongs to one recipient: it is mutable, has its binary data in `Buffer`s and may hold the extension types.
 * `plain` is shared, like metadata: it is frozen, has `Uint8Array`s and holds only what metadata may.
 */
type Flavor = 'data' | 'plain'

function isPlainNumber(value: number): boolean {
  return Number.isFinite(value) && !Object.is(value, -0)
}

export function readPayload(bytes: Uint8Array, start: number, flavor: Flavor): Decoded<unknown> {
  if (bytes.length - start > ENCODED_LIMIT) return { ok: false }
  const buffer = Buffer.isBuffer(bytes) ? bytes : Buffer.from(bytes.buffer, bytes.byteOffset, bytes.length)
  try {
    return { ok: true, value: new PayloadReader(buffer, start, flavor).read() }
  } catch {
    return { ok: false }
  }
}

class PayloadReader {
  readonly #bytes: Buffer
  readonly #isPlain: boolean
  #at: number

  constructor(bytes: Buffer, start: number, flavor: Flavor) {
    this.#bytes = bytes
    this.#at = start
    this.#isPlain = flavor === 'plain'
  }

  read(): unknown {
    const value = this.#value(this.#isPlain ? DEPTH_LIMIT : DATA_DEPTH_LIMIT)
    if (this.#at !== this.#bytes.length) throw MALFORMED
    return value
  }

  #value(depth: number): unknown {
    const bytes = this.#bytes
    const lead = bytes[this.#advance(1)] as number
    if (lead < 0x80) return lead
    if (lead < 0x90) return this.#map(lead - 0x80, depth)
    if (lead < 0xa0) return this.#array(lead - 0x90, depth)
    if (lead < 0xc0) return this.#string(lead - 0xa0)
    if (lead >= 0xe0) return lead - 0x100
    switch (lead) {
      case 0xc0:
        return null
      case 0xc2:
        return false
      case 0xc3:
        return true
      case 0xc4:
      case 0xc5:
      case 0xc6:
        return this.#binary(this.#uint(1 << (lead - 0xc4)))
      case 0xc9:
        return this.#extension(this.#uint(4))
      case 0xca:
        return this.#float(bytes.readFloatBE(this.#advance(4)))
      case 0xcb:
        return this.#float(bytes.readDoubleBE(this.#advance(8)))
      case 0xcc:
      case 0xcd:
      case 0xce:
        return this.#uint(1 << (lead - 0xcc))
      case 0xcf:
        return this.#int64(this.#uint(4))
      case 0xd0:
      case 0xd1:
      case 0xd2:
        return this.#int(1 << (lead - 0xd0))
      case 0xd3:
        return this.#int64(this.#int(4))
      case 0xd9:
      case 0xda:
      case 0xdb:
        return this.#string(this.#uint(1 << (lead - 0xd9)))
      case 0xdc:
      case 0xdd:
        return this.#array(this.#uint(2 << (lead - 0xdc)), depth)
      case 0xde:
      case 0xdf:
        return this.#map(this.#uint(2 << (lead - 0xde)), depth)
      default:
        throw MALFORMED
    }
  }

  /** Grows item by item, so a false count allocates nothing. */
  #array(count: number, depth: number): readonly unknown[] {
    if (depth === 0) throw MALFORMED
    const array: unknown[] = []
    while (array.length < count) array.push(this.#value(depth - 1))
    return this.#isPlain ? Object.freeze(array) : array
  }

  #map(count: number, depth: number): object {
    if (depth === 0) throw MALFORMED
    const object: Record<string, unknown> = {}
    for (let entry = 0; entry < count; entry++) {
      const key = this.#key()
      const value = this.#value(depth - 1)
      if (key !== '__proto__') object[key] = value
      else if (this.#isPlain) throw MALFORMED
      // An ordinary property, as `JSON.parse` creates it. An assignment would set the prototype.
      else Object.defineProperty(object, key, { value, enumerable: true, writable: true, configurable: true })
    }
    return this.#isPlain ? Object.freeze(object) : object
  }

  #key(): string {
    const lead = this.#bytes[this.#at] ?? 0
    const key = lead >= 0xa0 && lead < 0xc0 ? this.#shortKey(lead - 0xa0) : this.#value(0)
    if (typeof key !== 'string') throw MALFORMED
    return key
  }

  #shortKey(length: number): string {
    const bytes = this.#bytes
    const start = this.#advance(1 + length) + 1
    let slot = 0
    for (let at = start; at < this.#at; at++) slot = (slot * 31 + (bytes[at] as number)) & (recentKeys.length - 1)
    const recent = recentKeys[slot] as string
    let matches = recent.length === length
    for (let index = 0; matches && index < length; index++) matches = recent.charCodeAt(index) === bytes[start + index]
    if (matches) return recent
    this.#at = start
    const key = this.#string(length)
    if (key.length === length) recentKeys[slot] = key
    return key
  }

  #string(length: number): string {
    const start = this.#advance(length)
    const text = this.#bytes.toString('utf8', start, this.#at)
    // Node turns invalid UTF-8 into U+FFFD, which then encodes to other bytes.
    if (text.includes('\ufffd') && Buffer.from(text).compare(this.#bytes, start, this.#at) !== 0) throw MALFORMED
    if (this.#isPlain && startsWithMark(text)) throw MALFORMED
    return text
  }

  /** Not from Node's pool: the user may keep it, or transfer its `buffer`. */
  #binary(length: number): Uint8Array {
    const start = this.#advance(length)
    const copy = this.#isPlain ? new Uint8Array(length) : Buffer.allocUnsafeSlow(length)
    this.#bytes.copy(copy, 0, start, this.#at)
    return copy
  }

  #extension(length: number): unknown {
    if (this.#isPlain) throw MALFORMED
    const type = this.#uint(1)
    const start = this.#advance(length)
    if (type === EXTENSIONS.undefined && length === 0) return undefined
    if (type === EXTENSIONS.date && length === 8) return new Date(this.#bytes.readDoubleBE(start))
    if (type === EXTENSIONS.utf16 && length % 2 === 0) return this.#bytes.toString('utf16le', start, this.#at)
    throw MALFORMED
  }

  #float(value: number): number {
    if (this.#isPlain && !isPlainNumber(value)) throw MALFORMED
    return value
  }

  /** Only from -2^53 to 2^53 - 1, where a double is exact. */
  #int64(high: number): number {
    if (high < -0x20_0000 || high >= 0x20_0000) throw MALFORMED
    return high * 0x1_0000_0000 + this.#uint(4)
  }

  #int(width: number): number {
    return this.#bytes.readIntBE(this.#advance(width), width)
  }

  #uint(width: number): number {
    return this.#bytes.readUIntBE(this.#advance(width), width)
  }

  /** Consumes `count` bytes and returns where they begin. */
  #advance(count: number): number {
    const start = this.#at
    if (count > this.#bytes.length - start) throw MALFORMED
    this.#at += count
    return start
  }
}
