/** Aligns the lines in which `watch` shows events. */
import { cellsOf, padded } from './cells.ts'

/** Safe to show on a terminal. */
export interface EventRow {
  /** Such as `join` or `leave (left)`. */
  readonly what: string
  readonly name: string
  /** If absent, the details begin in its column. */
  readonly address?: string | undefined
  readonly details: string
}

/** A printed line cannot move, so a column only ever widens: at the first row that needs it. */
export class EventColumns {
  readonly #widths = { what: 0, name: 0, address: 0 }

  /** Makes room for the cells that are known to come. */
  constructor(expected: readonly Partial<EventRow>[]) {
    for (const row of expected) this.#widen(row)
  }

  line(row: EventRow): string {
    this.#widen(row)
    const widths = this.#widths
    const address = row.address === undefined ? [] : [padded(row.address, widths.address)]
    return [padded(row.what, widths.what), padded(row.name, widths.name), ...address, row.details].join('  ').trimEnd()
  }

  #widen(row: Partial<EventRow>): void {
    for (const column of ['what', 'name', 'address'] as const)
      this.#widths[column] = Math.max(this.#widths[column], cellsOf(row[column] ?? ''))
  }
}
