/** Recovers the fields of a `seedsFile` that truncation or an edit has left as invalid JSON. */

const COMMENT = /(?:\/\/|#).*|\/\*[^]*?(?:\*\/|$)/
/** An unterminated string ends with its line, so that the damage does not spread. */
const STRING = /"(?:[^"\\\n]|\\.)*"?|'[^'\n]*'?/
/** Commas and colons are no tokens, so missing and surplus ones do no harm. */
const TOKEN = new RegExp(`${COMMENT.source}|(${STRING.source}|[{}\\]]|[\\w.+-]+)`, 'g')

const FILE_KEYS: ReadonlySet<unknown> = new Set(['type', 'format', 'cluster'])
const ENTRY_KEYS: ReadonlySet<unknown> = new Set(['address', 'seenAtMs'])

type Fields = Record<string, unknown>

/** Returns the fields as `JSON.parse` would have, unchecked. Omits comments, and an entry in which the text ends. */
export function salvage(text: string): Fields | undefined {
  const tokens = [...text.matchAll(TOKEN)].flatMap(([, token]) => token ?? [])
  // Another program's file may merely quote the format.
  if (tokens[0] !== '{' && tokens[0] !== '"type"') return undefined
  const peers: Fields[] = []
  const file: Fields = { peers }
  let entry: Fields | undefined
  let key: string | undefined
  for (const token of tokens) {
    const value = valueOf(token)
    if ('{}]'.includes(token)) {
      if (entry !== undefined) peers.push(entry)
      entry = undefined
      key = undefined
    } else if (key === undefined) {
      if (FILE_KEYS.has(value) || ENTRY_KEYS.has(value)) key = String(value)
    } else {
      if (FILE_KEYS.has(key)) file[key] ??= value
      else entry = { ...entry, [key]: value }
      key = undefined
    }
  }
  return file
}

/** Undefined if the text is not JSON. */
export function parseJson(text: string): unknown {
  try {
    return JSON.parse(text)
  } catch {
    return undefined
  }
}

/** Undefined for a damaged string. */
function valueOf(token: string): unknown {
  if (token.startsWith("'")) return /^'(.*)'$/.exec(token)?.[1]
  return token.startsWith('"') ? parseJson(token) : (parseJson(token) ?? token)
}
