/** Draws the application: a lane per lease with a row per holder, and a row of marks per host and kind. */
import type { Mark, MarkKind, Term } from './application.ts'
import type { Picture } from './picture.ts'
import { cutTo, fitted, short, text, textWidth } from './svg.ts'

const ROW = 17
/** More would push the rest off the screen. Those with the latest events are drawn. */
const MOST_LEASES = 6
const MOST_ROWS = 8

interface Section {
  readonly title: string
  /** Explains the colours, where there is room. */
  readonly key: string
  /** The later of two kinds is drawn on top, and gets its labels first. */
  readonly kinds: readonly MarkKind[]
}

const SECTIONS: readonly Section[] = [
  { title: 'Topic gaps', key: 'by subscriber', kinds: ['gap'] },
  {
    title: 'Presence changes',
    key: 'by owner; orange if another member has the key',
    kinds: ['presence', 'shared-key'],
  },
  { title: 'Relayed paths', key: 'by sender', kinds: ['relay'] },
  {
    title: 'TCP connections',
    key: 'bars: stalled; marks: refused, reset or timed out',
    kinds: ['connection', 'stall'],
  },
]

type Scale = (ms: number) => number
type Span = readonly [from: number, to: number]

export function applicationLanes(
  picture: Picture,
  x: Scale,
  width: number,
  top: number,
): { readonly svg: string; readonly height: number } {
  const { hosts, terms, marks, endMs } = picture
  const out: string[] = []
  let y = top
  const heading = (title: string, key: string): void => {
    const keyX = x(0) + 1.2 * textWidth(title) + 10
    out.push(text(x(0), y + 21, cutTo(title, width - x(0)), 'head'))
    if (keyX + 0.85 * textWidth(key) <= width) out.push(text(keyX, y + 21, key, 'soft'))
    y += 28
  }
  const lane = <Item extends { readonly host: number }>(
    title: string,
    key: string,
    items: readonly Item[],
    draw: (own: readonly Item[]) => string,
  ): void => {
    const all = latestFirst(items.map(({ host }) => host))
    heading(all.length > MOST_ROWS ? `${title}; ${all.length - MOST_ROWS} more hosts` : title, key)
    for (const host of all.slice(0, MOST_ROWS).sort((one, other) => one - other)) {
      out.push(text(x(0) - 7, y + 11.5, fitted(hosts[host]?.name ?? ''), 'name', 'end'))
      out.push(draw(items.filter((item) => item.host === host)))
      out.push(`<path class="under" d="M${short(x(0))} ${y + ROW - 1}H${width}"/>`)
      y += ROW
    }
  }

  const leases = latestFirst(terms.map(({ lease }) => lease))
  for (const lease of leases.slice(0, MOST_LEASES).sort()) {
    const own = terms.filter((term) => term.lease === lease)
    const isSuperseded = own.some(({ supersededMs }) => supersededMs !== undefined)
    const key = isSuperseded ? 'orange: a newer term has begun, and this holder has not noticed' : 'terms by holder'
    lane(`Lease ${JSON.stringify(lease)}`, key, own, (held) => termsRow(held, x, y, endMs))
  }
  if (leases.length > MOST_LEASES) heading(`${leases.length - MOST_LEASES} more leases`, 'are in the list of events')
  for (const { title, key, kinds } of SECTIONS) {
    const own = marks.filter(({ kind }) => kinds.includes(kind))
    if (own.length > 0) lane(title, key, own, (row) => marksRow(row, kinds, x, y, endMs))
  }
  return { svg: out.join(''), height: y === top ? top : y + 4 }
}

function latestFirst<Value>(values: readonly Value[]): Value[] {
  return [...new Set(values.toReversed())]
}

function termsRow(terms: readonly Term[], x: Scale, y: number, endMs: number): string {
  const spanOf = ({ fromMs, end }: Term): Span => [x(fromMs), x(end?.atMs ?? endMs)]
  const labels = new Labels([x(0), x(endMs)], y, terms.map(spanOf))
  const bars = terms.toReversed().map((term) => {
    const { token, end, supersededMs } = term
    const [from, to] = spanOf(term)
    labels.add([from, to], `token ${token}${end === undefined ? '' : `, ${end.reason}`}`, true)
    const stale = supersededMs === undefined ? '' : `<path class="stale" d="${box(x(supersededMs), to, y)}"/>`
    return `<path class="term" d="${box(from, to, y)}"/>${stale}`
  })
  return bars.join('') + labels.svg
}

function marksRow(marks: readonly Mark[], kinds: readonly MarkKind[], x: Scale, y: number, endMs: number): string {
  const spanOf = ({ atMs, toMs = endMs }: Mark): Span => [Math.round(x(atMs)), Math.round(x(toMs))]
  const byKind = kinds.map((kind) => marks.filter((mark) => mark.kind === kind))
  const labels = new Labels([x(0), x(endMs)], y, marks.map(spanOf))
  for (const mark of byKind.flat().reverse()) labels.add(spanOf(mark), mark.words, mark.kind !== 'presence')
  const paths = byKind.map((own, index) => {
    const boxes = new Set(own.map((mark) => box(...spanOf(mark), y)))
    return boxes.size === 0 ? '' : `<path class="mark ${kinds[index]}" d="${[...boxes].join('')}"/>`
  })
  return paths.join('') + labels.svg
}

/** Grows to the left if it is too narrow to see, since the last event is at the right edge. */
function box(from: number, to: number, y: number): string {
  const left = short(Math.min(from, to - 3))
  return `M${left} ${y + 1}H${short(to)}v${ROW - 3}H${left}z`
}

/** The labels of one row. One that would meet an earlier label, or the item of one, is left out. */
class Labels {
  svg = ''
  readonly #row: Span
  readonly #y: number
  readonly #items: readonly Span[]
  readonly #taken: Span[] = []

  constructor(row: Span, y: number, items: readonly Span[]) {
    this.#row = row
    this.#y = y
    this.#items = items
  }

  /** Inside the item, after it, before it, or else across it. Only an important label may cover other items. */
  add([from, to]: Span, whole: string, isImportant: boolean): void {
    const [left, right] = this.#row
    const words = cutTo(whole, right - left - 8)
    const wide = textWidth(words)
    const extent = (start: number): Span => [Math.min(from, start), Math.max(to, start + wide)]
    const starts = [
      ...(wide + 4 <= to - from ? [from + 4] : []),
      to + 4,
      from - 6 - wide,
      from + 4,
      to - wide - 4,
    ].filter(
      (start) => start >= left && start + wide <= right && !this.#taken.some((other) => overlap(other, extent(start))),
    )
    const coversOthers = (start: number): boolean =>
      this.#items.some((item) => overlap(item, [start, start + wide]) && !overlap(item, [from, to]))
    const start = starts.find((each) => !coversOthers(each)) ?? (isImportant ? starts[0] : undefined)
    if (start === undefined) return
    this.#taken.push(extent(start))
    const isBefore = start < from
    this.svg += text(isBefore ? start + wide : start, this.#y + 12, words, 'label', isBefore ? 'end' : undefined)
  }
}

function overlap([from, to]: Span, [otherFrom, otherTo]: Span): boolean {
  return from <= otherTo && otherFrom <= to
}
