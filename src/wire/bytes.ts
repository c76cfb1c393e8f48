/**
 * Unsigned integers in network order, the most significant byte first; and ids (instances and nonces), which are eight bytes on the
 * wire and sixteen lower-case hexadecimal digits elsewhere.
 */
import { ID_BYTES } from './limits.ts'

/** Gives so many bytes, with any contents. */
export type Allocate = (length: number) => Uint8Array

export function uint16At(bytes: Uint8Array, at: number): number {
  return ((bytes[at] as number) << 8) | (bytes[at + 1] as number)
}

export function uint32At(bytes: Uint8Array, at: number): number {
  return uint16At(bytes, at) * 0x1_0000 + uint16At(bytes, at + 2)
}

export function uint40At(bytes: Uint8Array, at: number): number {
  return (bytes[at] as number) * 0x1_0000_0000 + uint32At(bytes, at + 1)
}

export function uint48At(bytes: Uint8Array, at: number): number {
  return uint16At(bytes, at) * 0x1_0000_0000 + uint32At(bytes, at + 2)
}

export function putUint16(bytes: Uint8Array, at: number, value: number): void {
  bytes[at] = value >>> 8
  bytes[at + 1] = value
}

export function putUint32(bytes: Uint8Array, at: number, value: number): void {
  putUint16(bytes, at, value >>> 16)
  putUint16(bytes, at + 2, value & 0xffff)
}

export function putUint40(bytes: Uint8Array, at: number, value: number): void {
  const high = Math.floor(value / 0x1_0000_0000)
  bytes[at] = high
  putUint32(bytes, at + 1, value - high * 0x1_0000_0000)
}

export function putUint48(bytes: Uint8Array, at: number, value: number): void {
  const high = Math.floor(value / 0x1_0000_0000)
  putUint16(bytes, at, high)
  // Not `%`, which is a division of doubles: 40 ns.
  putUint32(bytes, at + 2, value - high * 0x1_0000_0000)
}

/** Character code of each half byte. */
const DIGITS: readonly number[] = [...'0123456789abcdef'].map((digit) => digit.charCodeAt(0))

/** Half byte of each character code up to `f`. */
const VALUES: Uint8Array = new Uint8Array(0x67)
for (const [value, code] of DIGITS.entries()) VALUES[code] = value

/** Writes the eight bytes of `digits` at `at`. */
export function writeId(bytes: Uint8Array, at: number, digits: string): void {
  for (let index = 0; index < ID_BYTES; index++) {
    bytes[at + index] = (valueAt(digits, 2 * index) << 4) | valueAt(digits, 2 * index + 1)
  }
}

/** The sixteen digits of the eight bytes at `at`, in one call: a concatenated string is slower to compare. */
export function readId(bytes: Uint8Array, at: number): string {
  return String.fromCharCode(
    high(bytes, at), low(bytes, at), high(bytes, at + 1), low(bytes, at + 1),
    high(bytes, at + 2), low(bytes, at + 2), high(bytes, at + 3), low(bytes, at + 3),
    high(bytes, at + 4), low(bytes, at + 4), high(bytes, at + 5), low(bytes, at + 5),
    high(bytes, at + 6), low(bytes, at + 6), high(bytes, at + 7), low(bytes, at + 7),
  )
}

function valueAt(digits: string, index: number): number {
  return VALUES[digits.charCodeAt(index)] ?? 0
}

function high(bytes: Uint8Array, at: number): number {
  return DIGITS[(bytes[at] as number) >> 4] as number
}

function low(bytes: Uint8Array, at: number): number {
  return DIGITS[(bytes[at] as number) & 0x0f] as number
}
