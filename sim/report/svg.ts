/** Text and numbers in a drawing. */
import { escaped as spelledOut } from '../../src/input/characters.ts'
import { pageTime } from './time-scale.ts'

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

/** Breaks a label at spaces into at most `most` lines. What does not fit even so is cut. */
export function wrapped(words: string, room: number, most: number): readonly string[] {
  const lines: string[] = []
  for (const word of words.split(' ')) {
    const last = lines.at(-1)
    if (last === undefined || (lines.length < most && textWidth(`${last} ${word}`) > room)) lines.push(word)
    else lines[lines.length - 1] = `${last} ${word}`
  }
  return lines.map((line) => cutTo(line, room))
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

/** Begins at `x`, or further left if it needs the room. Its key follows it if that fits. */
export function sectionHeading(x: number, y: number, width: number, title: string, key: string): string {
  const wide = headingWidth(title)
  const from = Math.max(0, Math.min(x, width - wide))
  const fits = key !== '' && from + wide + 0.85 * textWidth(key) <= width
  return (
    text(from, y, cutTo(title, width / 1.1), 'head', undefined, title) + (fits ? text(from + wide, y, key, 'soft') : '')
  )
}

/** A click on it goes to that time. */
export function timed(ms: number, svg: string): string {
  return `<g data-ms="${pageTime(ms)}">${svg}</g>`
}

/** The name of a row, which ends at `x`. */
export function rowLabel(x: number, y: number, words: string, name: string = 'name'): string {
  return text(x, y, fitted(words), name, 'end', words)
}

export interface Box {
  readonly left: number
  readonly right: number
  readonly top: number
  readonly bottom: number
}

const LABEL = /<text x="(.*?)" y="(.*?)" class="(.*?)"(?: text-anchor="(\w+)")?>([^<]*)/g
/** How far a label reaches above and below its baseline. */
const ASCENT = 12
const DESCENT = 4

/** The room of each label that {@link text} has put into a drawing. */
export function labelBoxes(svg: string): readonly Box[] {
  return [...svg.matchAll(LABEL)].map(([, x, y, name = '', anchor, content = '']) => {
    const words = content.replaceAll(/&#(\d+);/g, (_, code) => String.fromCharCode(Number(code)))
    const width = /head|alarm/.test(name) ? headingWidth(words) : textWidth(words)
    const left = Number(x) - (anchor === 'end' ? width : anchor === 'middle' ? width / 2 : 0)
    return { left, right: left + width, top: Number(y) - ASCENT, bottom: Number(y) + DESCENT }
  })
}

const TOOTH = { path: 'l4 5-4 5', width: 4, height: 10 }

/** Two zigzag lines, the usual sign for a break in an axis. They leave a gap for each label. */
export function axisBreak(x: number, top: number, bottom: number, labels: readonly Box[] = []): string {
  const near = labels.filter(({ left, right }) => left <= x + TOOTH.width + 1 && right >= x - TOOTH.width - 1)
  const isFree = (y: number): boolean => near.every((label) => y + TOOTH.height <= label.top || y >= label.bottom)
  let path = ''
  for (let y = top; y < bottom; y += TOOTH.height) {
    const start = short(y)
    let zigzag = ''
    for (; y < bottom && isFree(y); y += TOOTH.height) zigzag += TOOTH.path
    if (zigzag !== '') path += `M${short(x - TOOTH.width)} ${start}${zigzag}M${short(x)} ${start}${zigzag}`
  }
  return `<path class="cut" d="${path}"/>`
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
