/** Lists written as one text: an environment variable, a command-line argument or a file. */
import { unquote } from './text.ts'

/** `//` needs a space after it, because a base64 key can begin with two slashes. */
const COMMENT = /(?<=^|[\s,;])(?:#|\/\/(?=\s|$)).*/g
/** The quote tells it from an IPv6 address in brackets. */
const JSON_ARRAY = /^\[\s*(["'][^]*)?\]$/
const SEPARATORS = /[\s,;|]+/

/** The entries of a list, without padding, quotes, comments and empty entries. */
export function splitList(text: string): string[] {
  const list = unquote(text.replace(COMMENT, '')).replace(JSON_ARRAY, '$1')
  return list
    .split(SEPARATORS)
    .map(unquote)
    .filter((entry) => entry !== '')
}
