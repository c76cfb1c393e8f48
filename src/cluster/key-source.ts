/** One call of the `keys` function: validates the result, and describes a failure without quoting a key. */
import { messageOf } from '../errors.ts'
import { keyList } from '../input/keys.ts'
import { isBytes, isError } from '../input/realm.ts'
import { decodeText } from '../input/text.ts'
import type { RingKey } from '../wire/cipher.ts'
import { type KeySource, keysOf } from './keys.ts'

export interface FailedRead {
  /** Continues "the keys function". */
  readonly problem: string
  readonly cause?: Error
}

/** A hex key that is cut off after 43 characters is valid base64. */
const TRUNCATED_HEX = /^(?:0x[\da-f]{41}|[\da-f]{43})$/i
/** A key file that is cut off after 32 bytes is a valid raw key. */
const TEXT = /^[\s -~]+$/

/** Never rejects. `held` is empty for the first read. */
export async function readKeySource(
  source: KeySource,
  held: readonly RingKey[],
): Promise<readonly RingKey[] | FailedRead> {
  try {
    return validated(await source(), held)
  } catch (thrown) {
    const cause = redacted(thrown)
    return { problem: `failed (${cause.message})`, cause }
  }
}

function validated(result: unknown, held: readonly RingKey[]): readonly RingKey[] | FailedRead {
  const entries = keyList(result ?? [])
  const { keys, wrong } = keysOf(entries)
  if (wrong.length > 0) return { problem: `returned invalid keys (${wrong.join(', and ')})` }
  if (keys.length === 0) return { problem: 'returned no keys' }
  const truncated = keys.findIndex((key, index) => {
    const isAdded = held.length > 0 && !held.some((other) => other.equals(key))
    return isAdded && looksTruncated((entries as readonly unknown[])[index], result)
  })
  return truncated < 0
    ? keys
    : { problem: `returned what looks like a half-written file (keys[${truncated}] is cut off)` }
}

function looksTruncated(entry: unknown, result: unknown): boolean {
  if (typeof entry === 'string') return TRUNCATED_HEX.test(entry)
  return isBytes(result) && TEXT.test(decodeText(result))
}

/** A copy, because the original may carry the secret: in a response body, a child's output, or a parser's excerpt. */
function redacted(thrown: unknown): Error {
  if (!isError(thrown)) return new Error(messageOf(thrown))
  const copy = new Error(
    thrown.name === 'SyntaxError' ? 'a SyntaxError, whose message may quote a key' : messageOf(thrown),
  )
  return 'code' in thrown ? Object.assign(copy, { code: messageOf(thrown.code) }) : copy
}
