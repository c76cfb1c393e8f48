/** Cloud auto-join queries, as Consul and Nomad take them in place of an address: `provider=aws tag_key=role tag_value=shop`. */
import { VARIABLE } from './list.ts'

const ENTRY_START = String.raw`(?<=^|[\s,;|"'[])`
const EQUALS = String.raw`(?:=|[ \t]+=[ \t]*)`
const KEY = String.raw`[a-z-][\w.-]{0,31}${EQUALS}`
/** Leaves the quote and bracket that may close the list. */
const ENTRY_END = String.raw`(?=(?:["']\]?["']?)?(?:[\s,;|]|$))`
const QUOTED = String.raw`(?:"(?:\\.|[^"\\])*"|'[^']*')${ENTRY_END}`
/** A separator belongs to the value if the query goes on after it. */
const INNER = String.raw`\S+(?=[ \t]+(?!provider=)${KEY})`
const LAST = String.raw`(?:${VARIABLE.source}|[^\s,;|])*?${ENTRY_END}`
const PAIR = `${KEY}(?:${QUOTED}|${INNER}|${LAST})`

const PAIRS = new RegExp(String.raw`${ENTRY_START}${PAIR}(?:[ \t]+${PAIR})*`, 'gi')
const PROVIDER = new RegExp(String.raw`(?:${ENTRY_START}|=)provider${EQUALS}\\?["']?([\w-]{0,20})`, 'i')

/** Whether a normalised seed is a query. */
export function isCloudQuery(seed: string): boolean {
  return /^provider=[\w-]*$/.test(seed)
}

/**
 * Reduces each query in a text, or an array of texts, to `provider=NAME`. The other pairs may hold credentials, so they
 * must reach neither a message nor a name server. A shell splits a query, so its pairs may be spread over the array.
 */
export function redactCloudQueries(list: unknown): unknown {
  const items: readonly unknown[] = Array.isArray(list) ? list : [list]
  if (!items.some((item) => typeof item === 'string' && PROVIDER.test(item))) return list
  return Array.from(items).flatMap((item) => {
    return typeof item === 'string' ? textsOf(item).map((text) => text.replace(PAIRS, providerOnly)) : [item]
  })
}

/** JSON escapes the quotes within a query, so it is parsed first. */
function textsOf(text: string): readonly string[] {
  try {
    const parsed: unknown = JSON.parse(text)
    return Array.isArray(parsed) ? parsed.map(String) : [text]
  } catch {
    return [text]
  }
}

function providerOnly(pairs: string): string {
  const name = PROVIDER.exec(pairs)?.[1]
  return name === undefined ? '' : `provider=${name}`
}
