import type { WatchedLife } from '../checker.ts'
import type { TrackedMessage } from './events.ts'

/** The documented queue limit for one peer, restated so that the checkers do not follow a mistake in it. */
const QUEUE_BYTES = 16 * 1024 * 1024

/** An upper bound for a message's number, headers and bookkeeping. */
const OVERHEAD_BYTES = 256

/** How much each process has sent. Only one that sent more than a queue holds may report an overflow. */
export class Volume {
  readonly #bytes = new WeakMap<WatchedLife, number>()

  add(sender: WatchedLife, { bytes }: TrackedMessage): void {
    this.#bytes.set(sender, (this.#bytes.get(sender) ?? 0) + bytes + OVERHEAD_BYTES)
  }

  bytesOf(sender: WatchedLife): number {
    return this.#bytes.get(sender) ?? 0
  }

  mayOverflow(sender: WatchedLife): boolean {
    return this.bytesOf(sender) > QUEUE_BYTES
  }
}
