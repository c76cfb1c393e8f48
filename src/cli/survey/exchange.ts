/** The socket and the timers of one request from a command to a member. */
import type { Address } from '../../protocol/types.ts'
import { stallTimer } from '../../runtime/stall-timer.ts'
import type { Surroundings, Timer, Transport } from '../../runtime/surroundings.ts'

/**
 * How long plain datagrams wait after a connected one, which leaves asynchronously. A host sends only six ICMP errors at once and
 * then one a second, and a plain datagram would waste one. From a nearby host, the refusal ends the request before that.
 */
export const CONNECTED_LEAD_MS = 20

type TimerName = 'retry' | 'attempt' | 'timeout' | 'shortened'

export class Exchange {
  readonly #to: Address
  readonly #surroundings: Surroundings
  readonly #timers = new Map<TimerName, Timer>()
  #transport: Transport | undefined
  #isOver = false
  readonly #ended = Promise.withResolvers<void>()

  constructor(to: Address, surroundings: Surroundings) {
    this.#to = to
    this.#surroundings = surroundings
  }

  /** Calls `begin` once the socket is open. Resolves after {@link end} or an error of the socket. */
  async run(begin: () => void, receive: (bytes: Uint8Array) => void): Promise<void> {
    try {
      this.#transport = await this.#surroundings.bind(
        { host: this.#to.host.includes(':') ? '::' : '0.0.0.0', port: 0, unref: false },
        { datagram: (_, bytes) => (this.#isOver ? undefined : receive(bytes)), trouble: () => this.end() },
      )
    } catch {
      return this.end() // this machine lacks that address family
    }
    begin()
    await this.#ended.promise
    await this.#transport.close()
  }

  send(bytes: Uint8Array): void {
    this.#transport?.send(this.#to, bytes)
  }

  /** Only a connected socket sees ICMP port unreachable. */
  sendConnected(bytes: Uint8Array, refused: () => void): void {
    this.#transport?.sendConnected(this.#to, bytes, refused)
  }

  /** Replaces the timer of that name. Stalls of this process do not count. */
  after(name: TimerName, ms: number, then: () => void): void {
    this.#setTimer(name, () => stallTimer(this.#surroundings, ms, then, { unref: name === 'shortened' }))
  }

  /** Replaces the timer `retry`. Stalls count, or a starved process would hardly retry before its timeout. */
  retryAfter(ms: number, retry: () => void): void {
    this.#setTimer('retry', () => this.#surroundings.timer(ms, retry, { unref: false }))
  }

  end(): void {
    this.#isOver = true
    for (const timer of this.#timers.values()) timer.cancel()
    this.#surroundings.handedOver()
    this.#ended.resolve()
  }

  #setTimer(name: TimerName, start: () => Timer): void {
    if (this.#isOver) return
    this.#timers.get(name)?.cancel()
    this.#timers.set(name, start())
  }
}
