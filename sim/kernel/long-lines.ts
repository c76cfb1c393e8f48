/** Shortens lines of output in the middle. */

/** A longer line loses its middle. Loggers put the level at one end, and often the message at the other. */
export const MAX_LINE_CHARACTERS = 131_072
/** What {@link boundedLine} leaves in its place. */
export const OMISSION: RegExp = / \[\d+ characters omitted\] /

/** The line within its limit. `omitted` counts the characters that are missing from its middle already. */
export function boundedLine(text: string, omitted: number = 0): string {
  if (text.length + omitted <= MAX_LINE_CHARACTERS) return text
  const [head, tail] = endsOf(text, MAX_LINE_CHARACTERS / 2)
  return `${head} [${text.length + omitted - head.length - tail.length} characters omitted] ${tail}`
}

/** Keeps `most` characters from the two ends, and `fromEnd` of them from the last. */
export function abridged(text: string, most: number, fromEnd: number = most / 2): string {
  if (text.length <= most) return text
  const [[head], [, tail]] = [endsOf(text, most - fromEnd), endsOf(text, fromEnd)]
  const splitsNumber = /[\d.]/.test(text.charAt(text.length - tail.length - 1))
  return `${startOf(text, head.length)} … ${splitsNumber ? tail.replace(/^[\d.]{1,20}(?=[^\w.])/, '') : tail}`
}

/** At most `length` characters. It leaves out a character or a number that the cut would split: a part would read as another. */
export function startOf(text: string, length: number): string {
  const [start] = endsOf(text, length)
  return /^\.?\d/.test(text.slice(length)) ? start.replace(/(?<=[^\w.])[\d.]{1,20}$/, '') : start
}

function endsOf(text: string, length: number): readonly [head: string, tail: string] {
  return [text.slice(0, length).replace(/[\ud800-\udbff]$/, ''), text.slice(-length).replace(/^[\udc00-\udfff]/, '')]
}
