/** What a leaving member still owes its peers: the sends and publishes that they have not acknowledged. */
import type { Instant } from '../../protocol/types.ts'
import type { Connection } from './connection.ts'
import type { Connections } from './connections.ts'
import type { Endpoint } from './endpoint.ts'

/** After a shorter leave, the handlers of `close` have time enough. */
const LONG_FLUSH_MS = 1000

export class OwedMessages {
  readonly #endpoint: Endpoint<Connection>
  readonly #connections: Connections
  readonly #leftAt: Instant
  /** When a peer last got the rest of what it was owed. Undefined if none was owed anything. */
  #settledAt: Instant | undefined

  constructor(endpoint: Endpoint<Connection>, connections: Connections, now: Instant) {
    this.#endpoint = endpoint
    this.#connections = connections
    this.#leftAt = now
    for (const channel of endpoint.channels.values()) channel.countOwed()
    if (endpoint.channels.values().some(({ owed }) => owed.size > 0)) this.#settledAt = now
  }

  has(name: string): boolean {
    return this.#endpoint.channels.values().some(({ owed }) => owed.has(name))
  }

  /** See `Layer.owedMovedAt`. */
  movedAt(patienceMs: number): number | undefined {
    let latest: number | undefined
    for (const { owed, handlers } of this.#endpoint.channels.values()) {
      for (const name of owed.keys()) {
        const connection = this.#connections.get(name)
        if (connection?.mayStillAnswer(patienceMs) !== true) continue
        latest = Math.max(latest ?? -Infinity, handlers.movedAt?.(name) ?? connection.progressAt ?? -Infinity)
      }
    }
    return latest
  }

  /** Follows an acknowledgement from a peer that was owed messages. */
  onAck(name: string, now: Instant): void {
    if (!this.has(name)) this.#settledAt = now
  }

  /** Follows the last burst. */
  onEnd(now: Instant): void {
    const { channels, context } = this.#endpoint
    for (const channel of channels.values()) {
      for (const name of channel.owed.keys()) {
        const connection = this.#connections.get(name)
        if (connection?.isSilent === false && connection.unsent.some(channel.isOneWay))
          channel.handlers.onUnsent?.(name)
      }
    }
    if (this.#settledAt !== undefined && now - this.#leftAt > LONG_FLUSH_MS)
      context.emit({ type: 'flushed', agoMs: now - this.#settledAt })
  }
}
