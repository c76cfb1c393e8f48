/** Text for terminals: lines that fit a width, tables, readable numbers and names, and a line that shows progress. */
import { escapedJson } from '../input/characters.ts'
import { cellsOf, fittingStart } from './cells.ts'

/** The part of `process.stdout` that is used. */
export interface Output {
  readonly isTTY?: boolean | undefined
  readonly columns?: number | undefined
  readonly rows?: number | undefined
  write(text: string): unknown
}

/** The width of the terminal, from 40 to 80. A terminal that does not know its width reports 0. */
export function widthOf({ columns }: Output): number {
  return Math.max(40, Math.min(80, columns || 80))
}

export function print(output: Output, lines: readonly string[]): void {
  output.write(`${lines.join('\n')}\n`)
}

/** Prints nothing if there are no lines. */
export function printWrapped(output: Output, lines: readonly string[]): void {
  if (lines.length > 0) print(output, wrapped(lines.join('\n'), widthOf(output), 2))
}

/** JSON on one line that is safe to show on a terminal. */
export function jsonText(value: object): string {
  return escapedJson(JSON.stringify(value))
}

/** Separates the paragraphs by empty lines, and omits empty ones. */
export function paragraphs(all: readonly (readonly string[])[]): readonly string[] {
  return all.filter((lines) => lines.length > 0).flatMap((lines, index) => (index === 0 ? lines : ['', ...lines]))
}

/** A blank between a number and its unit, where a line must not break. */
const FIRM = / (?=(?:ms|s|min|h|%)(?!\w))/g

/** Breaks each line of a text that is longer than `width`. What follows is indented by `hang` more than the line itself. */
export function wrapped(text: string, width: number, hang = 0): readonly string[] {
  return text.replaceAll(FIRM, '\u00a0').split('\n').flatMap((line) => broken(line, width, line.search(/\S|$/) + hang)).map((line) => line.replaceAll('\u00a0', ' '))
}

function broken(line: string, width: number, margin: number): readonly string[] {
  const fits = fittingStart(line, width).length
  if (fits === line.length) return [line]
  const indent = line.search(/\S|$/)
  const blank = line.lastIndexOf(' ', fits)
  const end = blank > indent ? blank : fits
  const rest = line.slice(end).trimStart()
  // A long name takes from the margin, so that it can still be copied or searched for.
  const spare = width - cellsOf(rest.split(' ', 1)[0] as string)
  const blanks = ' '.repeat(Math.min(margin, width / 2, spare < 0 ? Infinity : spare))
  return [line.slice(0, end).trimEnd(), ...broken(blanks + rest, width, margin)]
}

/** A table whose first column, or the first `left`, are aligned left, and the others right. All rows have the same width. */
export function columns(rows: readonly (readonly string[])[], left = 1): readonly string[] {
  const widths = (rows[0] ?? []).map((_, index) => Math.max(...rows.map((row) => cellsOf(row[index] ?? ''))))
  return rows.map((row) => row.map((cell, index) => {
    const padding = ' '.repeat(Math.max(0, (widths[index] ?? 0) - cellsOf(cell)))
    return index < left ? cell + padding : padding + cell
  }).join('  '))
}

/** A length of time in a suitable unit, with three digits: `250 ms`, `3.25 s`, `2 min`, `1.5 h`. */
export function duration(ms: number): string {
  const [size, unit] = ms < 1000 ? [1, 'ms'] : ms < 120_000 ? [1000, 's'] : ms < 7_200_000 ? [60_000, 'min'] : [3_600_000, 'h']
  return `${Number((ms / size).toPrecision(3))} ${unit}`
}

/** With commas between thousands. */
export function grouped(value: number, places = 0): string {
  return value.toLocaleString('en-US', { minimumFractionDigits: places, maximumFractionDigits: places })
}

/** `1 seed`, `2,000 seeds`. */
export function counted(count: number, word: string): string {
  return `${grouped(count)} ${word}${count === 1 ? '' : 's'}`
}

const MOST_NAMES = 5

/** `a`, `a and b`, `a, b and 7 more`. */
export function namesText(names: readonly string[]): string {
  const distinct = [...new Set(names)]
  const omitted = distinct.length - MOST_NAMES
  const shown = omitted > 1 ? [...distinct.slice(0, MOST_NAMES), `${omitted} more`] : distinct
  return shown.length < 2 ? shown.join('') : `${shown.slice(0, -1).join(', ')} and ${shown.at(-1)}`
}

export const CLEAR_LINE = '\r\u001b[K'
const SHOWN_EVERY_MS = 200
/** Where lines stay, as in the log of a CI job, the first comes after this time, and each later one after twice as long as that before. */
const FIRST_LINE_MS = 10_000
/** CI services take a job for dead that says nothing for about ten minutes. */
const LAST_LINES_MS = 300_000

/** Shows how far some work is: on a terminal in one line that is written over until the work is done, and elsewhere by a line now and then. */
export async function shownWhile<Result>(output: Output, text: () => string, work: Promise<Result>): Promise<Result> {
  if (output.isTTY !== true) return loggedWhile(output, text, work)
  // A wrapped line could not be written over, and some terminals wrap as soon as the last column is filled.
  const timer = setInterval(() => output.write(CLEAR_LINE + fittingStart(text(), (output.columns || Infinity) - 1)), SHOWN_EVERY_MS)
  try {
    return await work
  } finally {
    clearInterval(timer)
    output.write(CLEAR_LINE)
  }
}

async function loggedWhile<Result>(output: Output, text: () => string, work: Promise<Result>): Promise<Result> {
  let timer: NodeJS.Timeout | undefined
  const log = (afterMs: number): void => {
    timer = setTimeout(() => {
      print(output, [text()])
      log(Math.min(LAST_LINES_MS, 2 * afterMs))
    }, afterMs)
  }
  log(FIRST_LINE_MS)
  try {
    return await work
  } finally {
    clearTimeout(timer)
  }
}
