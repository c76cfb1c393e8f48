/**
 * Asks senders to wait for one queue of received messages.
 *
 * Pausing a sender's stream would also hold back the replies that the handler may be waiting for. So messages are still
 * accepted, and only `publish()` on that topic, or `send()`, is slowed down. A queue that is nearly full also *stops* its
 * senders. Those that leave pass that stop, until the queue is *full*.
 */
import type { Account } from '../../../protocol/tools/memory.ts'
import { HOLD_REFRESH_MS, STALL_TIMEOUT_MS } from '../../../protocol/tools/queue-limits.ts'
import type { Surroundings, Timer } from '../../../runtime/surroundings.ts'
import type { Member } from '../../../cluster/view/member.ts'

/**
 * `hold` refuses or delays new messages, until `release`. `stop` comes only beside it, and lasts until `resume`.
 * `full` is the stop of a full queue, and `stuck` the same without progress since the last signal.
 */
export type HoldSignal = 'hold' | 'release' | 'stop' | 'full' | 'stuck' | 'resume'

type Sender = Pick<Member, 'name' | 'instance'>

/** A stop ends once the queue has shrunk to this share. The rest keeps its handler busy until more arrives. */
const RESUME_SHARE = 7 / 8

export interface HoldsContext {
  readonly surroundings: Surroundings
  readonly memory: { readonly received: Account }
  readonly signal: (type: HoldSignal, names: readonly string[]) => void
  /**
   * This member's own `publish()` is about to stop waiting, because the handler makes no progress. Without this, the
   * holds do not expire.
   */
  readonly onExpired?: (() => void) | undefined
  /** A stop then keeps queued messages with their senders. For a topic, it only makes the hold last. */
  readonly isForSends?: true
  /** For how long without progress a stop lasts. Default: no limit. */
  readonly stopMs?: (() => number) | undefined
  /** Called each second while senders have been stopped for {@link STALL_TIMEOUT_MS} without progress. */
  readonly onStalled?: (() => void) | undefined
}

export class SenderHolds {
  readonly #context: HoldsContext
  /** The names of senders that have been asked to wait. Key: instance. Bound: the handler's backlog. */
  readonly #held = new Map<string, string>()
  /** The same for those that are stopped too. */
  readonly #stopped = new Map<string, string>()
  #stoppedAtBytes = 0
  /** Defined while the queue is full. */
  #fullAtBytes: number | undefined
  /** Otherwise the holds end with the stop. */
  #isBehind = false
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

  /** Whether the queue would stop its senders before it is full. */
  get mayStop(): boolean {
    return this.#idleMs < this.#stopMs
  }

  get isStopping(): boolean {
    return this.#stopped.size > 0
  }

  /** Whether no more sends come than are in transit, once the queue is full. */
  get stopsSends(): boolean {
    return this.isStopping && this.#context.isForSends === true
  }

  get isFull(): boolean {
    return this.#fullAtBytes !== undefined
  }

  has(name: string): boolean {
    return this.#held.values().some((held) => held === name)
  }

  stops(name: string): boolean {
    return this.#stopped.values().some((stopped) => stopped === name)
  }

  add(sender: Sender): void {
    this.#isBehind = true
    if (!this.#held.has(sender.instance)) this.#hold(sender)
  }

  /** A message of that sender has made the queue so long. `isOverShare`: the queue is full for that sender. */
  onGrown(sender: Sender, bytes: number, isOverShare: boolean = false): void {
    const { memory, signal } = this.#context
    if (memory.received.isNearlyFull(bytes) && !this.#stopped.has(sender.instance) && this.mayStop)
      this.#stop(sender, bytes)
    if (!this.stopsSends || this.isFull || !(isOverShare || memory.received.isFull(bytes))) return
    this.#fullAtBytes = bytes
    signal('full', [...this.#stopped.values()])
  }

  onShrunk(bytes: number): void {
    if (this.#fullAtBytes !== undefined && bytes <= RESUME_SHARE * this.#fullAtBytes) {
      this.#fullAtBytes = undefined
      this.#context.signal('stop', [...this.#stopped.values()])
    }
    if (!this.isStopping || bytes > RESUME_SHARE * this.#stoppedAtBytes) return
    if (this.#isBehind) this.#resume()
    else this.release()
  }

  /** A call of the handler has ended. */
  onProgress(): void {
    this.#idleMs = 0
  }

  /** What this member's own `publish()` waits for. Like a peer's, it waits only while the handler makes progress. */
  room(): Promise<void> | undefined {
    if (this.#held.size === 0 || this.#idleMs >= this.#patienceMs) return undefined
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
    this.#isBehind = false
    this.#makeRoom()
    this.#resume()
    this.#context.signal('release', names)
  }

  get #stopMs(): number {
    return this.#context.stopMs?.() ?? Infinity
  }

  /** For how long without progress a publisher waits. */
  get #patienceMs(): number {
    return Math.max(STALL_TIMEOUT_MS, this.isStopping ? this.#stopMs : 0)
  }

  #hold({ name, instance }: Sender): void {
    this.#held.set(instance, name)
    this.#refresh ??= this.#scheduleRefresh()
    this.#context.signal('hold', [name])
  }

  #stop(sender: Sender, bytes: number): void {
    if (!this.isStopping) this.#stoppedAtBytes = bytes
    this.#stopped.set(sender.instance, sender.name)
    // An earlier hold may have expired.
    this.#hold(sender)
    this.#context.signal(this.isFull ? 'full' : 'stop', [sender.name])
  }

  #resume(): void {
    this.#fullAtBytes = undefined
    const names = [...this.#stopped.values()]
    this.#stopped.clear()
    if (names.length > 0) this.#context.signal('resume', names)
  }

  /** A hold expires at the publisher, so that a handler that hangs does not stop the topic for everybody. */
  #scheduleRefresh(): Timer {
    const refresh = (): void => {
      const { signal, onExpired, onStalled } = this.#context
      // Each signal lasts for STALL_TIMEOUT_MS, so the last one comes that long before the end.
      const isRepeated = onExpired === undefined || this.#idleMs + STALL_TIMEOUT_MS <= this.#patienceMs
      const stop = !this.isFull ? 'stop' : this.#idleMs === 0 ? 'full' : 'stuck'
      this.#idleMs += HOLD_REFRESH_MS
      this.#refresh = this.#scheduleRefresh()
      if (this.#idleMs >= this.#patienceMs) {
        if (this.#room !== undefined) onExpired?.()
        this.#makeRoom()
      }
      if (isRepeated) signal('hold', [...this.#held.values()])
      if (isRepeated && this.isStopping) signal(stop, [...this.#stopped.values()])
      if (this.isStopping && this.#idleMs >= STALL_TIMEOUT_MS) onStalled?.()
    }
    return this.#context.surroundings.timer(HOLD_REFRESH_MS, refresh, { unref: true })
  }

  #makeRoom(): void {
    this.#context.surroundings.handedOver()
    this.#room?.resolve()
    this.#room = undefined
  }
}
