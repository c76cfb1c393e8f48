/**
 * Asks senders to wait for one handler that is behind.
 *
 * Pausing a sender's stream would also hold back the replies that the handler may be waiting for. So messages are still
 * accepted, and only `publish()` on that topic, or `send()`, is slowed down.
 */
import { HOLD_REFRESH_MS, STALL_TIMEOUT_MS } from '../../protocol/tools/queue-limits.ts'
import type { Surroundings, Timer } from '../../surroundings.ts'
import type { Member } from '../member.ts'

export interface HoldsContext {
  readonly surroundings: Surroundings
  /** Signals those senders to pause or resume. */
  readonly signal: (type: 'hold' | 'release', names: readonly string[]) => void
  /**
   * This member's own `publish()` is about to stop waiting, because the handler makes no progress. Without this, the
   * holds do not expire.
   */
  readonly onExpired: (() => void) | undefined
}

export class SenderHolds {
  readonly #context: HoldsContext
  /** The names of senders that have been asked to wait. Key: instance. Bound: the handler's backlog. */
  readonly #held = new Map<string, string>()
  #refresh: Timer | undefined
  #idleMs = 0
  #room: { readonly promise: Promise<void>; readonly resolve: () => void } | undefined

  constructor(context: HoldsContext) {
    this.#context = context
  }

  /** For how long senders have been held without progress. Counted in refreshes, so that a stall of this process adds little. */
  get idleMs(): number {
    return this.#idleMs
  }

  has(name: string): boolean {
    return this.#held.values().some((held) => held === name)
  }

  add({ name, instance }: Pick<Member, 'name' | 'instance'>): void {
    if (this.#held.has(instance)) return
    this.#held.set(instance, name)
    this.#refresh ??= this.#scheduleRefresh()
    this.#context.signal('hold', [name])
  }

  /** A call of the handler has ended. */
  onProgress(): void {
    this.#idleMs = 0
  }

  /** What this member's own `publish()` waits for. Like a peer's, it waits only while the handler makes progress. */
  room(): Promise<void> | undefined {
    if (this.#held.size === 0 || this.#idleMs >= STALL_TIMEOUT_MS) return undefined
    this.#room ??= Promise.withResolvers<void>()
    return this.#room.promise
  }

  release(): void {
    if (this.#held.size === 0) return
    const names = [...this.#held.values()]
    this.#held.clear()
    this.#refresh?.cancel()
    this.#refresh = undefined
    this.#idleMs = 0
    this.#makeRoom()
    this.#context.signal('release', names)
  }

  /** A hold expires at the publisher, so that a handler that hangs does not stop the topic for everybody. */
  #scheduleRefresh(): Timer {
    const refresh = (): void => {
      const hasProgressed = this.#idleMs === 0
      this.#idleMs += HOLD_REFRESH_MS
      this.#refresh = this.#scheduleRefresh()
      if (this.#idleMs >= STALL_TIMEOUT_MS) {
        if (this.#room !== undefined) this.#context.onExpired?.()
        this.#makeRoom()
      }
      if (hasProgressed || this.#context.onExpired === undefined) this.#context.signal('hold', [...this.#held.values()])
    }
    return this.#context.surroundings.timer(HOLD_REFRESH_MS, refresh, { unref: true })
  }

  #makeRoom(): void {
    this.#context.surroundings.handedOver()
    this.#room?.resolve()
    this.#room = undefined
  }
}
