/** Text and numbers in a drawing. */
import { escaped as spelledOut } from '../../src/characters.ts'

const ELLIPSIS_WIDTH = 12

/** As much of it as fits; nothing if that says nothing. */
export function cutTo(words: string, room: number): string {
  if (textWidth(words) <= room) return words
  if (room < 40) return ''
  let [kept, width] = ['', ELLIPSIS_WIDTH]
  for (const character of words) {
    width += textWidth(character)
    if (width > room) break
    kept += character
  }
  return `${kept}…`
}

/** `whole` becomes a tooltip if it differs from `words`. */
export function text(
  x: number,
  y: number,
  words: string,
  name: string,
  anchor?: 'end' | 'middle',
  whole: string = words,
): string {
  const label = `<text x="${short(x)}" y="${short(y)}" class="${name}"${anchor === undefined ? '' : ` text-anchor="${anchor}"`}>${escaped(words)}</text>`
  return whole === words ? label : `<g><title>${escaped(whole)}</title>${label}</g>`
}

/** The name of a row, which ends at `x`. */
export function rowLabel(x: number, y: number, words: string, name: string = 'name'): string {
  return text(x, y, fitted(words), name, 'end', words)
}

/** Two zigzag lines, the usual sign for a break in an axis. */
export function axisBreak(x: number, top: number, bottom: number): string {
  const zigzag = 'l4 5-4 5'.repeat(Math.ceil((bottom - top) / 10))
  return `<path class="cut" d="M${short(x - 4)} ${top}${zigzag}M${short(x)} ${top}${zigzag}"/>`
}

/** With at most one decimal: a drawing has thousands of numbers. */
export function short(value: number): string {
  return String(Math.round(value * 10) / 10)
}

/** About as wide as the widest common font draws it at 11.5 px: nothing here can measure text. */
export function textWidth(words: string): number {
  return Array.from(words).reduce(
    (sum, sign) =>
      sum + (/[filjrt.,:;|' ]/.test(sign) ? 4.3 : /[mwMW→—]/.test(sign) ? 10.5 : /[A-Z]/.test(sign) ? 8.5 : 7),
    0,
  )
}

/** The room for a heading, which is bold and larger, and for the space after it. */
export function headingWidth(words: string): number {
  return 1.2 * textWidth(words) + 10
}

/** Shortened in the middle if it is too long for the margin. */
export function fitted(words: string): string {
  const signs = Array.from(words)
  return signs.length <= 16 ? words : `${signs.slice(0, 8).join('')}…${signs.slice(-6).join('')}`
}

/** What XML forbids even as a reference, and what reorders the text around it. Joiners and selectors stay, as emoji need them. */
const UNPRINTABLE = /(?![\t\n])[\p{Cc}\p{Cs}\p{Bidi_Control}\ufffe\uffff]/gu

/** For the content of an element. Quotation marks stay, as JSON is full of them. */
export function escapedContent(words: string): string {
  return words.replaceAll(UNPRINTABLE, spelledOut).replaceAll(/[&<>]/g, (sign) => `&#${sign.charCodeAt(0)};`)
}

export function escaped(words: string): string {
  return escapedContent(words).replaceAll('"', '&#34;')
}
