/** Edits source text by its tokens, so that a mutant does not depend on how the file is formatted. */

interface Token {
  readonly text: string
  readonly start: number
  readonly end: number
}

// A comment, a quoted literal, a word or one character. Regular expression literals are not recognised.
const TOKEN = /\/\/.*|\/\*[^]*?\*\/|(['"`])(?:\\.|(?!\1)[^\\])*\1|[\w$]+|\S/g

/** Without comments, semicolons, trailing commas and the parentheses of a lone arrow parameter; in single quotes. */
function tokensOf(source: string): Token[] {
  const tokens = [...source.matchAll(TOKEN)]
    .filter(([text]) => !/^(?:;|\/[/*])/.test(text))
    .map(({ 0: text, index }) => ({ text: text.replaceAll('"', "'"), start: index, end: index + text.length }))
  const isLoneParameter = (at: number): boolean =>
    /^\( [\w$]+ \) = >$/.test([0, 1, 2, 3, 4].map((offset) => tokens[at + offset]?.text).join(' '))
  return tokens.filter(({ text }, at) => {
    const isTrailingComma = text === ',' && /^[)\]}]$/.test(tokens[at + 1]?.text ?? '')
    return !isTrailingComma && !isLoneParameter(at) && !isLoneParameter(at - 2)
  })
}

/** Replaces `original` with `mutated` in files given by name. Throws unless it occurs exactly once in all of them. */
export function mutateSource(files: Record<string, string>, original: string, mutated: string): Record<string, string> {
  const wanted = tokensOf(original)
  const matches = Object.entries(files).flatMap(([name, source]) =>
    tokensOf(source).flatMap(({ start }, at, tokens) => {
      if (!wanted.every(({ text }, offset) => tokens[at + offset]?.text === text)) return []
      return { [name]: source.slice(0, start) + mutated + source.slice(tokens[at + wanted.length - 1]?.end) }
    }),
  )
  if (matches.length !== 1) throw new Error(`"${original}" must occur once in the source, not ${matches.length} times`)
  return { ...files, ...matches[0] }
}
