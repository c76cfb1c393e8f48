/** Splits SQL into statements as psql does. Some, such as `CREATE INDEX CONCURRENTLY`, must be sent alone. */

export interface ScriptStatement {
  /** Without the comments before it. A command of psql starts with its backslash. */
  readonly text: string
  readonly offset: number
}

const TOKEN = new RegExp(
  [
    /--.*|\/\*/, // a comment, or its start
    /\\.*/, // a command of psql
    /E'[^'\\]*(?:(?:\\[^]|'')[^'\\]*)*'/,
    /'[^']*'|"[^"]*"/,
    /(\$(?:[\p{L}_][\p{L}\w]*)?\$)[^]*?\1/u,
    /BEGIN\s+ATOMIC\b/,
    /[\p{L}\w][\p{L}\w$]*|\S/u,
  ]
    .map(({ source }) => source)
    .join('|'),
  'giu',
)

export function* splitScript(script: string): Generator<ScriptStatement> {
  const tokens = new RegExp(TOKEN)
  let start: number | undefined
  let parentheses = 0
  /** Within the body of a function: how many `END`s are due. */
  let blocks = 0
  for (let match = tokens.exec(script); match !== null; match = tokens.exec(script)) {
    const [token] = match
    if (token.startsWith('--')) continue
    const commentEnd = token === '/*' ? endOfComment(script, match.index) : undefined
    if (commentEnd !== undefined) {
      tokens.lastIndex = commentEnd
      continue
    }
    start ??= match.index
    if (token === '(') parentheses++
    else if (token === ')') parentheses--
    else if (/^BEGIN\s/i.test(token) || (blocks > 0 && /^CASE$/i.test(token))) blocks++
    else if (blocks > 0 && /^END$/i.test(token)) blocks--
    else if (token.startsWith('\\') || (token === ';' && parentheses <= 0 && blocks === 0)) {
      yield { text: script.slice(start, tokens.lastIndex), offset: start }
      start = undefined
    }
  }
  if (start !== undefined) yield { text: script.slice(start), offset: start }
}

/** Comments nest. */
function endOfComment(script: string, start: number): number | undefined {
  let depth = 0
  for (const { 0: mark, index } of script.slice(start).matchAll(/\/\*|\*\//g)) {
    depth += mark === '/*' ? 1 : -1
    if (depth === 0) return start + index + mark.length
  }
  return undefined
}
