/** What a feature keeps with a piece of work, so that a leave knows when to wait for it. */
import { STAGE, type Stage } from './stages.ts'

export type { WorkKind } from './stages.ts'

/** From `Drain.ticket()`, at the time when the work appears. A feature only passes it on. */
export type Ticket = Stage

/** The one that a leave waits for first. */
export function earlierOf(one: Ticket | undefined, other: Ticket | undefined): Ticket | undefined {
  return one === undefined || (other !== undefined && other < one) ? other : one
}

/** Counts the tickets of a queue, so that the queue can be one entry of the registry. */
export class Tickets {
  total = 0
  /** By stage. */
  readonly #counts = [0, 0, 0, 0, 0]

  /** Undefined for an empty queue. */
  get earliest(): Ticket | undefined {
    const stage = this.#counts.findIndex((count) => count > 0)
    return stage < 0 ? undefined : (stage as Stage)
  }

  /** For a queue whose late messages must not keep the member open. */
  get earliestInTime(): Ticket | undefined {
    const { earliest } = this
    return earliest !== undefined && earliest < STAGE.late ? earliest : undefined
  }

  add(ticket: Ticket, count: 1 | -1): void {
    this.#counts[ticket] = (this.#counts[ticket] as number) + count
    this.total += count
  }
}
