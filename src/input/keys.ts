/** Encryption keys as text, and the files that hold them. */
import { splitList, withoutSemicolonComments } from './list.ts'
import { isBytes } from './realm.ts'
import { decodeText, unquote } from './text.ts'

/** 32 bytes in standard or URL-safe base64. */
const BASE64 = /^[\w+/-]{43}=?$/
const HEX = /^(?:0x)?([\da-f]{64})$/i
const COMMENT_START = /^\s*(?:#|;|\/\/)/
/** The name is shorter than a key, whose padding is also an equals sign. */
const ASSIGNMENT = /^[ \t\ufeff]*(?:export +)?[A-Z_][A-Z\d_]{0,31}=(?=["']?[\w+/-]{43})/gm
// oxlint-disable-next-line no-control-regex -- the zero bytes are what it looks for
const UNMARKED_UTF16 = /^(?:[\t-~]\0)+$|^(?:\0[\t-~])+$/

/** Anything larger is the wrong file, and is refused without being parsed. */
export const KEY_FILE_LIMIT_BYTES: number = 1024 * 1024

export interface KeyText {
  readonly digits: string
  readonly encoding: 'base64' | 'hex'
}

/** Undefined unless the text is exactly one key. */
export function parseKeyText(text: string): KeyText | undefined {
  if (BASE64.test(text)) return { digits: text, encoding: 'base64' }
  const digits = HEX.exec(text)?.[1]
  return digits === undefined ? undefined : { digits, encoding: 'hex' }
}

/**
 * The entries of a key file, malformed ones included. A value without any key in text form is its own single entry:
 * it is a raw key, which is too short to contain one, or a mistake to be reported as a whole.
 */
export function keyEntries(value: unknown): readonly unknown[] {
  if (isOversized(value)) return [value]
  const text = isBytes(value) ? decodeText(value) : value
  const entries = typeof text === 'string' ? splitKeys(text) : []
  return entries.some((entry) => parseKeyText(entry) !== undefined) ? entries : [value]
}

/** Normalises the option `keys`: a key, a key file's contents, or an array of those. */
export function keyList(value: unknown): unknown {
  const items: unknown = typeof value === 'string' || isBytes(value) ? [value] : value
  if (!Array.isArray(items)) return value
  const filled = Array.from<unknown>(items).filter(
    (item) => typeof item !== 'string' || isOversized(item) || splitKeys(item).length > 0,
  )
  // An empty secret has to fail validation. As an empty list it would turn encryption off.
  return filled.length === 0 ? items : filled.flatMap(keyEntries)
}

export function isOversized(value: unknown): boolean {
  return (typeof value === 'string' || isBytes(value)) && value.length > KEY_FILE_LIMIT_BYTES
}

/** Whether a text or a file holds nothing but padding, as from an unset variable. */
export function isBlank(value: unknown): boolean {
  const text = isBytes(value) ? decodeText(value) : value
  return typeof text === 'string' && unquote(text) === ''
}

/**
 * Whether a file holds comments and nothing else. Random bytes can begin with a comment sign, and so can a
 * passphrase, but the former are not text and the latter has no line break and no byte order mark.
 */
export function isOnlyComments(bytes: Uint8Array): boolean {
  const text = readableText(bytes) ?? ''
  const isFile = /[\r\n]/.test(text) || (/\s/.test(text) && (bytes[0] ?? 0) >= 0xef)
  return COMMENT_START.test(text) && isFile && splitKeys(text).length === 0
}

/** Whether the bytes begin as ASCII does in UTF-16 without a byte order mark. 32 such bytes must not pass for a raw key. */
export function isUnmarkedUtf16(bytes: Uint8Array): boolean {
  return UNMARKED_UTF16.test(String.fromCharCode(...bytes.subarray(0, 32)))
}

/** Whether a raw key is text rather than random. One repeated byte does not count: that is the customary key of tests. */
export function isTextKey(key: unknown): boolean {
  return isBytes(key) && key.some((byte) => byte !== key[0]) && readableText(key) !== undefined
}

/** The text of a file that holds another list than keys. A raw key in its place stays bytes, which no error message prints. */
export function listFileText(value: unknown): unknown {
  return isBytes(value) && (value.length !== 32 || isTextKey(value)) ? decodeText(value) : value
}

/** Most random bytes are valid UTF-16, so in that encoding only ASCII counts as text. */
function readableText(bytes: Uint8Array): string | undefined {
  const text = decodeText(bytes)
  const isUtf16 = (bytes[0] ?? 0) >= 0xfe
  return (isUtf16 ? /^[\t\n\r -~]+$/ : /^(?:[\t\n\r]|[^\p{Cc}\ufffd])+$/u).test(text) ? text : undefined
}

/** Even `;a;b` is a comment here: a key that was commented out must never be used. */
function splitKeys(text: string): string[] {
  return splitList(withoutSemicolonComments(text).replace(ASSIGNMENT, '').replaceAll(/#.*/g, ''))
}
