/**
 * Writes MessagePack in one pass, and stops as soon as the size limit is exceeded. Plain data gets the same bytes as from
 * msgpackr, so it fits the same limits.
 */
import type { Allocate } from '../../../wire/bytes.ts'
import { ENCODED_LIMIT, EXTENSIONS } from './format.ts'

const FIXSTR_LIMIT = 31
const FIXCOUNT_LIMIT = 15

export class Overflow extends Error {
  /** The writer stops here, so the whole may be larger. */
  readonly leastBytes: number

  constructor(leastBytes: number) {
    super()
    this.leastBytes = leastBytes
  }
}

export class Writer {
  /** Bound: {@link ENCODED_LIMIT}. */
  #buffer: Buffer = Buffer.alloc(1024)
  #length = 0

  /** Returns a copy of what was written, behind `headroom` zero bytes, and empties the writer. */
  finish(headroom: number, allocate: Allocate): Uint8Array {
    const bytes = allocate(headroom + this.#length)
    for (let index = 0; index < headroom; index++) bytes[index] = 0
    this.#buffer.copy(bytes, headroom, 0, this.#length)
    this.#length = 0
    return bytes
  }

  constant(value: boolean | null | undefined): void {
    if (value === undefined) this.#extension(EXTENSIONS.undefined, 0)
    else if (value === null) this.#byte(0xc0)
    else this.#byte(value ? 0xc3 : 0xc2)
  }

  number(value: number): void {
    if (Object.is(value, value >>> 0)) {
      if (value < 0x80) this.#byte(value)
      else this.#shortest(0xcc, value)
    } else if (Object.is(value, value | 0)) {
      if (value >= -0x20) this.#byte(0x100 + value)
      else if (value >= -0x80) this.#header(0xd0, 0x100 + value, 1)
      else if (value >= -0x8000) this.#header(0xd1, 0x1_0000 + value, 2)
      else this.#header(0xd2, value >>> 0, 4)
    } else {
      this.#byte(0xcb)
      this.#double(value)
    }
  }

  date(epochMs: number): void {
    this.#extension(EXTENSIONS.date, 8)
    this.#double(epochMs)
  }

  string(text: string): void {
    if (text.length <= FIXSTR_LIMIT && this.#shortAscii(text)) return
    if (text.length > ENCODED_LIMIT) throw new Overflow(this.#length + text.length)
    const utf8Bytes = Buffer.byteLength(text)
    const isWellFormed = utf8Bytes === text.length || text.isWellFormed()
    const length = isWellFormed ? utf8Bytes : 2 * text.length
    if (!isWellFormed) this.#extension(EXTENSIONS.utf16, length)
    else if (length <= FIXSTR_LIMIT) this.#byte(0xa0 + length)
    else this.#shortest(0xd9, length)
    const at = this.#reserve(length)
    if (length === text.length) this.#buffer.write(text, at, length, 'latin1') // ASCII: a plain copy
    else this.#buffer.write(text, at, length, isWellFormed ? 'utf8' : 'utf16le')
  }

  binary(bytes: Uint8Array): void {
    if (bytes.length > ENCODED_LIMIT) throw new Overflow(this.#length + bytes.length)
    this.#shortest(0xc4, bytes.length)
    const at = this.#reserve(bytes.length)
    this.#buffer.set(bytes, at)
  }

  array(count: number): void {
    if (count <= FIXCOUNT_LIMIT) this.#byte(0x90 + count)
    else if (count <= 0xffff) this.#header(0xdc, count, 2)
    else this.#header(0xdd, count, 4)
  }

  map(count: number): void {
    if (count <= FIXCOUNT_LIMIT) this.#byte(0x80 + count)
    else if (count <= 0xffff) this.#header(0xde, count, 2)
    else this.#header(0xdf, count, 4)
  }

  /** For keys and other short strings, a loop is faster than a call into Node. */
  #shortAscii(text: string): boolean {
    const start = this.#reserve(1 + text.length)
    const buffer = this.#buffer
    let bits = 0
    buffer[start] = 0xa0 + text.length
    for (let index = 0; index < text.length; index++) {
      const unit = text.charCodeAt(index)
      buffer[start + 1 + index] = unit
      bits |= unit
    }
    if (bits >= 0x80) this.#length = start
    return bits < 0x80
  }

  /** The 8-, 16- and 32-bit forms of a type have consecutive lead bytes. */
  #shortest(lead: number, value: number): void {
    if (value <= 0xff) this.#header(lead, value, 1)
    else if (value <= 0xffff) this.#header(lead + 1, value, 2)
    else this.#header(lead + 2, value, 4)
  }

  #extension(type: number, length: number): void {
    this.#header(0xc9, length, 4)
    this.#byte(type)
  }

  #header(lead: number, value: number, width: number): void {
    const at = this.#reserve(1 + width)
    this.#buffer[at] = lead
    this.#buffer.writeUIntBE(value, at + 1, width)
  }

  #double(value: number): void {
    const at = this.#reserve(8)
    this.#buffer.writeDoubleBE(value, at)
  }

  #byte(value: number): void {
    const at = this.#reserve(1)
    this.#buffer[at] = value
  }

  /** Returns the position of `count` more bytes. May replace the buffer. */
  #reserve(count: number): number {
    const at = this.#length
    this.#length += count
    if (this.#length > this.#buffer.length) {
      if (this.#length > ENCODED_LIMIT) throw new Overflow(this.#length)
      this.#buffer = Buffer.concat([this.#buffer], Math.min(2 * this.#length, ENCODED_LIMIT))
    }
    return at
  }
}
