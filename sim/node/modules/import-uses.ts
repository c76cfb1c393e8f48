/**
 * Rewrites the uses of an import into calls of its getter, which V8 can inline.
 *
 * That is right only if no inner scope declares the same name. V8 decides this: a call is a syntax error wherever a name is declared.
 */
import type { Edit } from './declarations.ts'
import { END, isCall, type Token } from './tokens.ts'

/** A place where the name of an import stands. */
export interface Use {
  readonly start: number
  readonly end: number
  /** `object` is followed by a dot. */
  readonly role: 'callee' | 'constructor' | 'object' | 'shorthand' | 'value'
}

/** Each parses the whole module, and a minified bundle reuses nearly all names. */
const MAX_TRIALS = 16

const BEFORE_METHOD: ReadonlySet<string> = new Set(['{', '}', ',', ';', 'async', 'get', 'set', 'static'])

/** The variable that replaces an import in rewritten uses. */
export function aliasOf(name: string): string {
  return `$$_${name}`
}

/** By name. `declarations` are the ranges to skip, in source order. */
export function findUses(
  tokens: readonly Token[],
  names: readonly string[],
  declarations: readonly Edit[],
): ReadonlyMap<string, readonly Use[]> {
  const uses = new Map(names.map((name) => [name, [] as Use[]]))
  /** By depth: the index of the bracket that is open. */
  const openers: number[] = []
  let next = 0
  for (const [index, { kind, text, start, end, depth, partner = index }] of tokens.entries()) {
    if (partner > index) openers[depth] = index
    if (kind !== 'word' || !uses.has(text)) continue
    while ((declarations[next] ?? END).end <= start) next++
    if ((declarations[next] ?? END).start <= start) continue
    const role = roleAt(tokens, index, openers[depth - 1] ?? -1)
    if (role !== undefined) uses.get(text)?.push({ start, end, role })
  }
  return uses
}

/** Undefined for what is certainly the name of a property or method. */
function roleAt(tokens: readonly Token[], index: number, opener: number): Use['role'] | undefined {
  const before = tokens[index - 1] ?? END
  const after = tokens[index + 1] ?? END
  if (before.kind === 'word' && before.text === 'new') return 'constructor'
  if (after.text === '.') return 'object'
  const isOptionalCall = after.text === '?' && tokens[index + 2]?.text === '.' && tokens[index + 3]?.text === '('
  if (isOptionalCall || after.text.startsWith('`')) return 'callee'
  if (after.text === '(') {
    const body = tokens[(after.partner ?? 0) + 1] ?? END
    if (body.text === '{' && !body.startsLine && BEFORE_METHOD.has(before.text)) return undefined
    return isCall(tokens, index) && tokens[index]?.text !== 'async' ? 'callee' : 'value'
  }
  // The braces of a `switch` follow a parenthesis, and those of an object never do.
  const mayBeKey = tokens[opener]?.text === '{' && tokens[opener - 1]?.text !== ')' && ['{', ','].includes(before.text)
  if (!mayBeKey) return 'value'
  if (after.text === ':') return undefined
  return after.text === ',' || after.text === '}' ? 'shorthand' : 'value'
}

export function getterCall(name: string, use: Use): Edit {
  const call = `${aliasOf(name)}(${use.role === 'object' ? 1 : ''})`
  if (use.role === 'constructor') return { ...use, text: `(${call})` }
  return { ...use, text: use.role === 'shorthand' ? `${name}: ${call}` : call }
}

/** Finds the names whose uses can be rewritten, by halving each group that does not compile. */
export function unshadowedNames(
  names: readonly string[],
  compilesWithCalls: (names: readonly string[]) => boolean,
): Set<string> {
  const found: string[] = []
  const groups = names.length === 0 ? [] : [names]
  for (const [trial, group] of groups.entries()) {
    if (trial === MAX_TRIALS) break
    const half = Math.floor(group.length / 2)
    if (compilesWithCalls(group)) found.push(...group)
    else if (half > 0) groups.push(group.slice(0, half), group.slice(half))
  }
  return new Set(found)
}
