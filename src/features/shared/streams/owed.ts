/** What a leaving member still owes its peers: the sends and publishes that they have not acknowledged. */
import type { Instant } from '../../../protocol/types.ts'
import type { Connection } from './connection.ts'
import type { Connections } from './connections.ts'
import type { Endpoint } from './endpoint.ts'

/** A silent peer gets so long even if it is owed nothing. */
const USUAL_WAIT_MS = 1000

export class OwedMessages {
  readonly #endpoint: Endpoint<Connection>
  readonly #connections: Connections
  readonly #leftAt: Instant
  /** When the leave was last waiting for a peer that is owed messages. */
  #waitedUntil: Instant

  constructor(endpoint: Endpoint<Connection>, connections: Connections, now: Instant) {
    this.#endpoint = endpoint
    this.#connections = connections
    this.#leftAt = this.#waitedUntil = now
    for (const channel of endpoint.channels.values()) channel.countOwed()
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

  /** Precedes whatever may end the wait for a peer. */
  noteWait(now: Instant): void {
    const mayAnswer = (name: string): boolean => this.#connections.get(name)?.isRefused === false
    if (this.#endpoint.channels.values().some(({ owed }) => owed.keys().some(mayAnswer))) this.#waitedUntil = now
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
    this.noteWait(now)
    const waitedMs = this.#waitedUntil - this.#leftAt - USUAL_WAIT_MS
    if (waitedMs > 0) context.emit({ type: 'flushed', waitedMs })
  }
}
