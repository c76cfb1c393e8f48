/** Puts the prelude before a script, and leads the script's calls to it. Every token stays on its line. */
import { CORRECTED, PRELUDE, RECEIVER, RESULTS } from './prelude.ts'

const COMMENT = /--\[(?<comment>=*)\[[^]*?\]\k<comment>\]|--(?!\[=*\[).*/
const STRING = /\[(?<string>=*)\[[^]*?\]\k<string>\]|"(?:\\[^]|[^"\\])*"|'(?:\\[^]|[^'\\])*'/
const NAME = /[A-Za-z_]\w*/
const NUMBER = /\.?\d[\d.]*(?:[Ee][-+]?)?\w*/
const OPERATOR = /\.+|[=~<>]=|[^]/
/** The text is empty only at the end. */
const TOKEN = new RegExp(
  `(?<gap>(?:[ \\t\\r\\n]+|${COMMENT.source})*)(?<text>${[STRING, NAME, NUMBER, OPERATOR].map(({ source }) => source).join('|')}|$)`,
  'g',
)
const KEYWORD =
  /^(?:and|break|do|else|elseif|end|false|for|function|if|in|local|nil|not|or|repeat|return|then|true|until|while)$/

const ONE_LINE_PRELUDE = tokensOf(PRELUDE)
  .map(({ gap, text }) => (gap === '' ? text : ` ${text}`))
  .join('')

interface Token {
  /** The spaces and comments before it. */
  readonly gap: string
  readonly text: string
  /** The text with what was inserted around it. */
  output: string
}

/** `script` has one character for each byte. It may have syntax errors, which Lua then reports. */
export function rewriteScript(script: string): string {
  const tokens = tokensOf(script)
  new Rewriter(tokens).rewrite()
  // The package hashes and compiles a script at each call, so leaving out its comments pays for the prelude.
  return ONE_LINE_PRELUDE + tokens.map(({ gap, output }) => gap.replaceAll(/.+/g, ' ') + output).join('')
}

function tokensOf(source: string): Token[] {
  return Array.from(source.matchAll(TOKEN), ({ groups: { gap = '', text = '' } = {} }) => ({ gap, text, output: text }))
}

/** Parses only brackets, and *chains* such as `a.b[c]:d(e)`. */
class Rewriter {
  readonly #tokens: readonly Token[]
  /** With their aliases, as in `local rcall = redis.call`. */
  readonly #corrected = new Set(CORRECTED)
  #index = 0

  constructor(tokens: readonly Token[]) {
    this.#tokens = tokens
  }

  rewrite(): void {
    while (this.#text() !== '') this.#item()
  }

  #text(index: number = this.#index): string {
    return this.#tokens[index]?.text ?? ''
  }

  #item(): void {
    const text = this.#text()
    if (text === 'function') this.#skipSignature()
    else if (text === '(' || (/^[A-Za-z_]/.test(text) && !KEYWORD.test(text))) this.#chain()
    else this.#tokenOrBrackets()
  }

  #skipSignature(): void {
    while (this.#text() !== ')' && this.#text() !== '') this.#index++
    this.#index++
  }

  #tokenOrBrackets(): void {
    if (!/^[([{]$/.test(this.#text(this.#index++))) return
    while (!/^[)\]}]?$/.test(this.#text())) this.#item()
    this.#index++
  }

  #chain(): void {
    const start = this.#index
    let callee = ''
    this.#tokenOrBrackets()
    for (let text = this.#text(); /^(?:[.:]$|[([{"'])/.test(text); text = this.#text()) {
      callee = text === '(' ? this.#text(this.#index - 1) : ''
      if (text === ':' && this.#text(this.#index + 1) === 'format') this.#wrap(start, RECEIVER)
      if (text === '.' || text === ':') this.#index += 2
      else this.#tokenOrBrackets()
    }
    const before = this.#text(start - 1)
    if (before === 'return' && this.#corrected.has(callee)) this.#wrap(start, RESULTS)
    if (before === '=' && this.#corrected.has(this.#text(this.#index - 1))) this.#corrected.add(this.#text(start - 2))
  }

  /** Makes the tokens from `start` up to the present one the argument of a function. */
  #wrap(start: number, name: string): void {
    const [first, last] = [this.#tokens[start], this.#tokens[this.#index - 1]]
    if (first === undefined || last === undefined) return
    first.output = ` ${name}(${first.output}`
    last.output += ')'
  }
}
