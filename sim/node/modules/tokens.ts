/** Splits JavaScript into tokens, precisely enough to find module syntax. V8 checks the rest of the grammar when it compiles the result. */

export interface Token {
  readonly kind: 'word' | 'property' | 'string' | 'literal' | 'punctuator' | 'end'
  readonly text: string
  readonly start: number
  readonly end: number
  /** Whether a line break precedes it, which may end a statement. */
  readonly startsLine: boolean
  /** How many brackets enclose it. */
  readonly depth: number
  /** For a bracket, or the head or tail of a template: the index of its counterpart. */
  partner?: number
}

export const END: Token = { kind: 'end', text: '', start: Infinity, end: Infinity, startsLine: true, depth: 0 }

const SPACE = /(?:\s+|\/\/.*|\/\*[^]*?\*\/)*/y
const WORD = /[\p{ID_Start}$_#\\](?:[\p{ID_Continue}$\\]|\u200c|\u200d)*/uy
const STRING = /"[^"\\\n]*(?:\\(?:\r\n|[^])[^"\\\n]*)*"|'[^'\\\n]*(?:\\(?:\r\n|[^])[^'\\\n]*)*'/y
const NUMBER = /\d\w*\.?\w*|\.\d\w*/y
const TEMPLATE_PART = /[`}][^`\\$]*(?:(?:\\[^]|\$(?!\{))[^`\\$]*)*(?:`|\$\{)/y
const REGEXP = /\/(?:[^/\\[\n]|\\.|\[(?:[^\]\\\n]|\\.)*\])+\/\w*/y
const PUNCTUATOR = /\.\.\.|=>|\+\+|--|[^]/y
const LINE_BREAK = /[\n\r\u2028\u2029]/

/** Keywords that an expression follows. */
const OPERATORS: ReadonlySet<string> = new Set([
  'await',
  'case',
  'default',
  'delete',
  'do',
  'else',
  'extends',
  'in',
  'instanceof',
  'new',
  'return',
  'throw',
  'typeof',
  'void',
  'yield',
])
const CONTROL: ReadonlySet<string> = new Set(['if', 'for', 'while', 'with'])

/** Whether an expression can end with this token. */
export function endsOperand({ kind, text }: Token): boolean {
  if (kind === 'word') return !OPERATORS.has(text)
  return kind !== 'punctuator' || [')', ']', '}', '++', '--'].includes(text)
}

/** Whether the word at `index` is called, as opposed to being the name in a function or method definition. */
export function isCall(tokens: readonly Token[], index: number): boolean {
  const { text, partner } = tokens[index + 1] ?? END
  if (tokens[index]?.kind !== 'word' || text !== '(' || partner === undefined) return false
  return tokens[partner + 1]?.text !== '{' || ['await', '='].includes(tokens[index - 1]?.text ?? '')
}

/** Whether a slash after these tokens begins a regular expression rather than a division. */
function expectsOperand(tokens: readonly Token[]): boolean {
  const last = tokens.at(-1)
  if (last === undefined) return true
  const beforeBracket = tokens[(last.partner ?? 0) - 1] ?? END
  if (last.text === ')') return beforeBracket.kind === 'word' && CONTROL.has(beforeBracket.text)
  if (last.text === '}') return !['(', '[', '=', ','].includes(beforeBracket.text)
  if (last.text === 'of') return endsOperand(tokens.at(-2) ?? END)
  return !endsOperand(last)
}

function matchAt(pattern: RegExp, source: string, position: number): string {
  pattern.lastIndex = position
  return pattern.test(source) ? source.slice(position, pattern.lastIndex) : ''
}

function scan(
  source: string,
  position: number,
  tokens: readonly Token[],
  inTemplate: boolean,
): [Token['kind'], string] {
  const word = matchAt(WORD, source, position)
  if (word !== '') return [tokens.at(-1)?.text === '.' ? 'property' : 'word', word]
  const first = source[position]
  let pattern = NUMBER
  if (first === '"' || first === "'") pattern = STRING
  else if (first === '`' || (first === '}' && inTemplate)) pattern = TEMPLATE_PART
  else if (first === '/' && expectsOperand(tokens)) pattern = REGEXP
  const text = matchAt(pattern, source, position)
  if (text === '') return ['punctuator', matchAt(PUNCTUATOR, source, position)]
  if (pattern === STRING) return ['string', text]
  return [text.endsWith('${') ? 'punctuator' : 'literal', text]
}

export function tokenize(source: string): Token[] {
  const tokens: Token[] = []
  /** Indexes of the brackets that are open. */
  const open: number[] = []
  for (let position = 0; ;) {
    const space = matchAt(SPACE, source, position)
    const start = position + space.length
    if (start >= source.length) return tokens
    const openIndex = open.at(-1) ?? -1
    const opener = tokens[openIndex]
    const [kind, text] = scan(source, start, tokens, opener?.text.startsWith('`') === true)
    position = start + text.length
    const token: Token = { kind, text, start, end: position, startsLine: LINE_BREAK.test(space), depth: open.length }
    if (kind === 'punctuator' && '([{`'.includes(text.charAt(0))) open.push(tokens.length)
    else if (opener !== undefined && ')]}'.includes(text.charAt(0)) && !text.endsWith('${')) {
      opener.partner = tokens.length
      token.partner = openIndex
      open.pop()
    }
    tokens.push(token)
  }
}
