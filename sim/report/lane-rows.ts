/** What the lanes of the application and of tasks are made of: headings, rows, bars and their labels. */
import { abridged } from '../kernel/long-lines.ts'
import { cutTo, rowLabel, sectionHeading, short, text, textWidth, timed } from './svg.ts'

export const ROW = 17
const CAPTION = 15
/** Between two labels. */
const SPACING = 12

export type Scale = (ms: number) => number
export type Extent = readonly [from: number, to: number]

export interface Drawn {
  readonly svg: string
  readonly height: number
}

/** Puts headings and rows below one another. */
export class LaneStack {
  /** Where the next one begins. */
  y: number
  readonly #x: Scale
  readonly #width: number
  #svg = ''

  constructor(x: Scale, width: number, top: number) {
    this.#x = x
    this.#width = width
    this.y = top
  }

  /** Its `height` is where it ends. */
  get drawn(): Drawn {
    return { svg: this.#svg, height: this.#svg === '' ? this.y : this.y + 4 }
  }

  heading(title: string, key: string): void {
    this.#svg += sectionHeading(this.#x(0), this.y + 21, this.#width, title, key)
    this.y += 28
  }

  row(name: string, { svg, height }: Drawn): void {
    const left = this.#x(0)
    this.#svg += rowLabel(left - 7, this.y + 11.5, name) + svg
    this.y += height
    this.#svg += `<path class="under" d="M${short(left)} ${this.y - 1}H${this.#width}"/>`
  }
}

/** Grows to the left if it is too narrow to see, since the last event is at the right edge. */
export function box(from: number, to: number, y: number): string {
  const left = short(Math.min(from, to - 3))
  return `M${left} ${y + 1}H${short(to)}v${ROW - 3}H${left}z`
}

/** The labels of one row. None covers another label or item: one without room is left out. */
export class Labels {
  svg = ''
  readonly #row: Extent
  readonly #y: number
  readonly #items: readonly Extent[]
  /** What is taken in the row itself, and in the line below it. */
  readonly #beside: Extent[] = []
  readonly #below: Extent[] = []
  /** A repeat goes only after its item. Before a burst of equal marks, it would suggest an earlier start. */
  readonly #placed = new Set<string>()

  constructor(row: Extent, y: number, items: readonly Extent[]) {
    this.#row = row
    this.#y = y
    this.#items = items
  }

  get height(): number {
    return this.#below.length === 0 ? ROW : ROW + CAPTION
  }

  /** Inside the item, after it or before it. An important label may also go below it. */
  add(item: Extent, whole: string, isImportant: boolean, atMs: number): void {
    const [[left, right], [from, to]] = [this.#row, item]
    // A longer one would touch its item with neither end.
    const words = withoutMiddle(whole, Math.max(right - from, to - left) - 8)
    const wide = textWidth(words)
    const isFree = (start: number, taken: readonly Extent[]): boolean =>
      start >= left && start + wide <= right && !taken.some((other) => overlap(other, [start, start + wide]))
    const isClear = (start: number): boolean =>
      this.#items.every((other) => !overlap(other, [start, start + wide]) || overlap(other, item))
    const place = (start: number, taken: Extent[], y: number): void => {
      this.#placed.add(whole)
      taken.push([start - SPACING, start + wide + SPACING])
      const [x, anchor] = start < from ? [start + wide, 'end' as const] : [start, undefined]
      this.svg += timed(atMs, text(x, y, words, 'label', anchor, whole))
    }
    const inside = wide + 4 <= to - from ? [from + 4] : []
    const isRepeat = this.#placed.has(whole)
    const before = isRepeat ? [] : [from - 6 - wide]
    const beside = [...inside, to + 4, ...before].find((start) => isFree(start, this.#beside) && isClear(start))
    if (beside !== undefined) return place(beside, this.#beside, this.#y + 12)
    const below = [from + 2, to - 5 - wide].find((start) => isImportant && isFree(start, this.#below))
    if (below === undefined || isRepeat) return
    // The label may pass under other items, so a line joins it to its own.
    this.svg += `<path class="curve" d="M${short((below < from ? to : from) - 1.5)} ${this.#y + ROW - 2}v${CAPTION - 3}"/>`
    place(below, this.#below, this.#y + 11 + CAPTION)
  }
}

/** The end of a label has the cause of a failure. */
function withoutMiddle(whole: string, width: number): string {
  let words = whole
  for (let third = Math.floor(cutTo(whole, width).length / 3); third > 0 && textWidth(words) > width; third--)
    words = abridged(whole, 3 * third, 2 * third)
  return words
}

function overlap([from, to]: Extent, [otherFrom, otherTo]: Extent): boolean {
  return from <= otherTo && otherFrom <= to
}
