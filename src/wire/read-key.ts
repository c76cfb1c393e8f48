/** Turns what a user gives as a key into one, or says what is wrong with it. ../input/keys.ts knows the forms of text. */
import {
  isBlank,
  isOnlyComments,
  isOversized,
  isTextKey,
  isUnmarkedUtf16,
  keyEntries,
  type KeyText,
  parseKeyText,
} from '../input/keys.ts'
import { isBytes } from '../input/realm.ts'
import { RingKey } from './cipher.ts'
import { KEY_BYTES } from './limits.ts'

/** A key as people write it: 32 bytes, the same as base64 or hex text, or the contents of a key file. */
export type KeyInput = Uint8Array | string

const GENERATE = 'for a new key, run "openssl rand -base64 32"'

/** The key, or what is wrong with it. A problem never quotes the value, which may be all but one character of a secret. */
export function readKey(written: unknown): RingKey | { readonly problem: string } {
  if (isBytes(written) && isUnmarkedUtf16(written))
    return wrong('UTF-16 without a byte order mark: save the file as UTF-8')
  if (isBytes(written) && written.length === KEY_BYTES)
    return isOnlyComments(written) ? wrong('a file with only comments') : new RingKey(written, isTextKey(written))
  if (isOversized(written)) return wrong('more than 1 MiB, which is too large for a key file')
  if (isBlank(written)) return wrong(`an empty value (${GENERATE})`)
  const [entry, ...others] = keyEntries(written)
  if (others.length > 0) return wrong(`a list of ${others.length + 1} entries`)
  if (isBytes(entry)) return wrong(`${entry.length} bytes (${GENERATE})`)
  if (typeof entry !== 'string') return wrong(entry === null ? 'null' : typeof entry)
  if (entry.includes('\0')) return wrong('text with NUL characters: read a UTF-16 file as bytes, without an encoding')
  const text = parseKeyText(entry)
  return text === undefined
    ? wrong(`a text of ${entry.trim().length} characters (${GENERATE}; if it is a path, pass the contents of the file)`)
    : keyOfText(text)
}

/** The bytes get memory of their own for a moment. `Buffer.from` would leave them in a pool that each small buffer of the process shows. */
function keyOfText({ digits, encoding }: KeyText): RingKey {
  const bytes = Buffer.alloc(KEY_BYTES)
  bytes.write(digits, encoding)
  const key = new RingKey(bytes)
  bytes.fill(0)
  return key
}

function wrong(what: string): { readonly problem: string } {
  return { problem: `must be ${KEY_BYTES} random bytes, or those as base64 or hex text; got ${what}` }
}
