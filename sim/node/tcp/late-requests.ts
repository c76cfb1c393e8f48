/** A delay line between an accepted connection and a slow service. The kernel's end keeps reading, as it does for a slow handler. */
import type { Slowness } from '../../machine/slowness.ts'
import type { TcpConnection } from '../../machine/tcp-connection.ts'
import type { SimulatedNode } from '../answers.ts'

/** What a socket reads from. */
export type Inbound = Pick<TcpConnection, 'read' | 'unread' | 'isOver'>

interface Held {
  part: Buffer | 'end'
  isDue: boolean
}

/** TCP has no requests. Data counts as one until the service replies, or for at most this long. */
const REQUEST_MS = 200

/** Further data stays in the kernel, which holds up the sender. */
const MAX_HELD_BYTES = 16 * 1024 * 1024

export class LateRequests implements Inbound {
  readonly #connection: TcpConnection
  readonly #host: SimulatedNode['host']
  readonly #onDue: () => void
  /** Oldest first. Bound: {@link MAX_HELD_BYTES}. */
  readonly #held: Held[] = []
  #heldBytes = 0
  #request: { readonly untilMs: number; readonly delayMs: number } | undefined

  constructor(connection: TcpConnection, host: SimulatedNode['host'], onDue: () => void) {
    this.#connection = connection
    this.#host = host
    this.#onDue = onDue
  }

  get isEmpty(): boolean {
    return this.#held.length === 0
  }

  get unread(): number {
    if (this.isEmpty) return this.#connection.unread
    return this.#held[0]?.isDue === true ? 1 : 0
  }

  /** The end of a connection, also by a reset, waits behind its requests. */
  get isOver(): boolean {
    return this.isEmpty && this.#connection.isOver
  }

  onReply(): void {
    this.#request = undefined
  }

  read(maxBytes: number = Infinity): Buffer | 'end' | undefined {
    const { slowness } = this.#host.process.machine
    if (this.isEmpty && slowness?.isOver !== false) return this.#connection.read(maxBytes)
    this.#collect(slowness)
    const first = this.#held[0]
    if (first?.isDue !== true) return undefined
    const { part } = first
    if (part === 'end' || part.length <= maxBytes) this.#held.shift()
    else first.part = part.subarray(maxBytes)
    if (part === 'end') return part
    this.#heldBytes -= Math.min(part.length, maxBytes)
    return part.subarray(0, maxBytes)
  }

  #collect(slowness: Slowness | undefined): void {
    while (this.#heldBytes < MAX_HELD_BYTES) {
      const part = this.#connection.read()
      if (part === undefined) return
      const delayMs = part === 'end' ? 0 : this.#delayMs(slowness)
      const held = { part, isDue: delayMs === 0 }
      this.#held.push(held)
      if (part !== 'end') this.#heldBytes += part.length
      if (held.isDue) continue
      this.#host.after(delayMs, () => {
        held.isDue = true
        this.#onDue()
      })
    }
  }

  #delayMs(slowness: Slowness | undefined): number {
    if (slowness?.isOver !== false) return 0
    const { nowMs } = this.#host.process.scheduler
    if (this.#request === undefined || nowMs >= this.#request.untilMs)
      this.#request = { untilMs: nowMs + REQUEST_MS, delayMs: slowness.nextDelayMs() }
    return this.#request.delayMs
  }
}
