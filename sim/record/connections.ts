/** How the TCP connections of a run were answered, by destination. */

/** Later destinations are not counted. */
const MOST_DESTINATIONS = 1000

export interface ConnectionCounts {
  readonly accepted: number
  readonly refused: number
}

/** Key: such as `db:5432` or `127.0.0.1:6379`, or a host name that does not resolve. */
export class Connections extends Map<string, ConnectionCounts> {
  /** How many stalls are not over yet. */
  stalled: number = 0
  /** How often an end of an open connection was reset or timed out. */
  broken: number = 0

  count(destination: string, answer: keyof ConnectionCounts): void {
    if (this.size === MOST_DESTINATIONS && !this.has(destination)) return
    const counts = this.get(destination) ?? { accepted: 0, refused: 0 }
    this.set(destination, { ...counts, [answer]: counts[answer] + 1 })
  }
}
