/** Finds the variables that a module may assign. It knows no scopes, so in doubt a name counts. */
import { END, endsOperand, type Token } from './tokens.ts'

const ASSIGNMENT = /=(?![=>])|(?:\*{2}|<<|>>>?|&&|\|\||\?\?|[-+*/%&|^])=|\+\+|--/y
const DECLARATIONS: ReadonlySet<string> = new Set(['const', 'let', 'var'])

/** Whether the module may use a name that is not among its tokens: through `eval`, or with an escape sequence. */
export function hidesNames(tokens: readonly Token[]): boolean {
  return tokens.some(({ kind, text }) => kind === 'word' && (text === 'eval' || text.includes('\\')))
}

/** Those of the top-level `names` that may be assigned other than by a declaration. */
export function assignedNames(source: string, tokens: readonly Token[], names: ReadonlySet<string>): Set<string> {
  const assigned = new Set(hidesNames(tokens) ? names : [])
  const constants: string[] = []
  let targetEnd = -1
  for (const [index, { kind, text, depth, partner = index }] of tokens.entries()) {
    const isName = kind === 'word' && names.has(text)
    if (!isName && partner <= index) continue
    const before = tokens[index - 1] ?? END
    if (before.kind === 'word' && DECLARATIONS.has(before.text)) {
      if (before.text === 'const' && depth === 0) constants.push(text)
      continue
    }
    if (partner > targetEnd && isTarget(source, tokens, index, partner)) targetEnd = partner
    if (isName && index <= targetEnd) assigned.add(text)
  }
  for (const name of constants) assigned.delete(name)
  return assigned
}

/** Whether something is assigned to a name, or to the pattern or parentheses from `first` to `last`. */
function isTarget(source: string, tokens: readonly Token[], first: number, last: number): boolean {
  const before = tokens[first - 1] ?? END
  const after = tokens[last + 1] ?? END
  if (isSubscript(before, tokens[first] ?? END)) return false
  if (before.text === '++' || before.text === '--' || after.text === 'of') return true
  if (after.text === 'in') return tokens[first - 2]?.text === 'for'
  ASSIGNMENT.lastIndex = after.start
  return ASSIGNMENT.test(source)
}

/** As in `table[key] = value`. */
function isSubscript(before: Token, { text, startsLine }: Token): boolean {
  return text === '[' && !startsLine && before.kind !== 'punctuator' && before.text !== 'of' && endsOperand(before)
}
