/**
 * A single-producer, single-consumer queue of plain data in shared memory.
 *
 * `postMessage` costs more per message than the protocol does, and a batch that the sender collects is stuck if the
 * sender blocks. What is written here is visible at once, and the reader takes as much as has accumulated.
 *
 * A value is a cell with a tag and an operand, followed by its contents. Strings are interned, as most are keys.
 */
import { borrowBytes, LARGE_BYTES } from '../../wire/spare-buffers.ts'

/** Cells of 8 bytes. A power of two, so that positions may wrap around as 32-bit integers. */
const CELLS = 131_072
const MASK = CELLS - 1
const DATA_BYTES = 8 * CELLS
const WRITTEN = 0
const READ = 1

const TAG_BITS = 3
const TAG = { constant: 0, number: 1, string: 2, newString: 3, bytes: 4, array: 5, object: 6 } as const
const CONSTANTS: readonly unknown[] = [undefined, null, false, true]
const STRINGS_LIMIT = 8192
const STRING_LENGTH_LIMIT = 256

export function ringMemory(): SharedArrayBuffer {
  return new SharedArrayBuffer(DATA_BYTES + 8)
}

/** Bytes that cross as a copy. A view of shared memory must stay one. */
export function isPrivateBytes(value: unknown): value is Uint8Array {
  return Buffer.isBuffer(value) || (value instanceof Uint8Array && !(value.buffer instanceof SharedArrayBuffer))
}

export function isRecord(value: unknown): value is Record<string, unknown> {
  return typeof value === 'object' && value !== null && Object.getPrototypeOf(value) === Object.prototype
}

/** Each thread has its own instance over the same memory, and either writes or reads. */
export class Ring {
  readonly #cells: Float64Array
  readonly #bytes: Uint8Array
  readonly #positions: Int32Array
  /** The writer's and the reader's table. Bound: {@link STRINGS_LIMIT}. */
  readonly #indexes = new Map<string, number>()
  readonly #strings: string[] = []
  #at = 0
  #room = 0

  constructor(memory: SharedArrayBuffer) {
    this.#cells = new Float64Array(memory, 0, CELLS)
    this.#bytes = new Uint8Array(memory, 0, DATA_BYTES)
    this.#positions = new Int32Array(memory, DATA_BYTES)
  }

  /** False if the value does not fit, or holds anything but plain data. */
  write(sequence: number, value: unknown): boolean {
    const start = this.#at
    this.#room = CELLS - ((start - Atomics.load(this.#positions, READ)) | 0)
    if (this.#put(sequence) && this.#encode(value)) {
      Atomics.store(this.#positions, WRITTEN, this.#at)
      return true
    }
    this.#at = start
    // The reader will not see the strings that this value has defined.
    this.#indexes.clear()
    return false
  }

  /** Whether the oldest unread value has that sequence number. */
  has(sequence: number): boolean {
    return Atomics.load(this.#positions, WRITTEN) !== this.#at && this.#cells[this.#at & MASK] === sequence
  }

  read(): unknown {
    this.#take()
    const value = this.#decode()
    Atomics.store(this.#positions, READ, this.#at)
    return value
  }

  #encode(value: unknown): boolean {
    if (typeof value === 'string') return this.#encodeString(value)
    if (typeof value === 'number') return this.#head(TAG.number, 0) && this.#put(value)
    if (typeof value !== 'object' || value === null)
      return CONSTANTS.includes(value) && this.#head(TAG.constant, CONSTANTS.indexOf(value))
    if (isPrivateBytes(value)) return this.#encodeBytes(value)
    if (Array.isArray(value)) {
      if (!this.#head(TAG.array, value.length)) return false
      for (const item of value) if (!this.#encode(item)) return false
      return true
    }
    if (!isRecord(value) || !this.#head(TAG.object, 0)) return false
    for (const key in value)
      if (key === '__proto__' || !this.#encodeString(key) || !this.#encode(value[key])) return false
    return this.#head(TAG.constant, 0)
  }

  #encodeString(text: string): boolean {
    const known = this.#indexes.get(text)
    if (known !== undefined) return this.#head(TAG.string, known)
    if (text.length > STRING_LENGTH_LIMIT || this.#room < 2 + text.length) return false
    if (this.#indexes.size === STRINGS_LIMIT) this.#indexes.clear()
    this.#head(TAG.newString, this.#indexes.size)
    this.#indexes.set(text, this.#indexes.size)
    this.#put(text.length)
    for (let index = 0; index < text.length; index++) this.#put(text.charCodeAt(index))
    return true
  }

  #encodeBytes(bytes: Uint8Array): boolean {
    const cells = Math.ceil(bytes.length / 8)
    if (!this.#head(TAG.bytes, bytes.length) || (this.#room -= cells) < 0) return false
    const offset = 8 * this.#advance(cells)
    const untilEnd = DATA_BYTES - offset
    this.#bytes.set(bytes.length > untilEnd ? bytes.subarray(0, untilEnd) : bytes, offset)
    if (bytes.length > untilEnd) this.#bytes.set(bytes.subarray(untilEnd))
    return true
  }

  #decode(): unknown {
    const head = this.#take()
    const operand = head >> TAG_BITS
    switch (head & ((1 << TAG_BITS) - 1)) {
      case TAG.string:
        return this.#strings[operand]
      case TAG.constant:
        return CONSTANTS[operand]
      case TAG.object:
        return this.#decodeRecord()
      case TAG.bytes:
        return this.#decodeBytes(operand)
      case TAG.number:
        return this.#take()
      case TAG.array:
        return this.#decodeArray(operand)
      default:
        return (this.#strings[operand] = this.#decodeString())
    }
  }

  #decodeArray(length: number): unknown[] {
    return Array.from({ length }, () => this.#decode())
  }

  #decodeString(): string {
    return String.fromCharCode(...Array.from({ length: this.#take() }, () => this.#take()))
  }

  #decodeRecord(): object {
    const record: Record<string, unknown> = {}
    for (let key = this.#decode(); typeof key === 'string'; key = this.#decode()) record[key] = this.#decode()
    return record
  }

  #decodeBytes(length: number): Uint8Array {
    const bytes = length < LARGE_BYTES ? Buffer.allocUnsafe(length) : Buffer.from(borrowBytes(length).buffer, 0, length)
    const offset = 8 * this.#advance(Math.ceil(length / 8))
    const untilEnd = DATA_BYTES - offset
    bytes.set(this.#bytes.subarray(offset, offset + length))
    if (length > untilEnd) bytes.set(this.#bytes.subarray(0, length - untilEnd), untilEnd)
    return bytes
  }

  #head(tag: number, operand: number): boolean {
    return this.#put((operand << TAG_BITS) | tag)
  }

  #put(cell: number): boolean {
    if (--this.#room < 0) return false
    this.#cells[this.#advance(1)] = cell
    return true
  }

  #take(): number {
    return this.#cells[this.#advance(1)] as number
  }

  /** Returns the index of the first cell passed. */
  #advance(cells: number): number {
    const index = this.#at & MASK
    this.#at = (this.#at + cells) | 0
    return index
  }
}
