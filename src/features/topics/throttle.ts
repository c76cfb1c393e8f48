import type { ClientContext } from '../../cluster/client/client.ts'
import type { Timer } from '../../runtime/surroundings.ts'
import { CREDIT_LIFETIME_MS } from '../shared/streams/limits.ts'
import type { TopicsCommand, TopicsEvent } from './commands.ts'
import { Confirmations } from './confirmations.ts'
import { LOW_WATER_MARK, PUBLISH_WINDOW } from './limits.ts'
import { type Gates, NO_GATES } from './waiting-calls.ts'

/** How long a loop that awaits `publish()` runs before the event loop gets a turn. */
const BURST_MS = 5

type ThrottleContext = Pick<ClientContext<unknown, TopicsCommand>, 'surroundings' | 'post' | 'drain'>

interface Gate {
  readonly promise: Promise<void>
  readonly open: () => void
}

/** The publishes since the event loop last ran its timers. */
interface Burst {
  readonly startedAt: number
  readonly timer: Timer
  bytes: number
  gate: Gate | undefined
}

/** Decides when `publish()` resolves: usually at once, or else after slow subscribers or a turn of the event loop. */
export class Throttle {
  readonly confirmations: Confirmations
  readonly #context: ThrottleContext
  /** The position up to which the layer has reported that no subscriber is congested. */
  #clearAt = 0
  #window = LOW_WATER_MARK
  #windowAt = 0
  /** The topics with a hold that the layer has yet to report as over. Bound: the service's own topics. */
  readonly #held = new Set<string>()
  #burst: Burst | undefined
  #hasEnded = false

  constructor(context: ThrottleContext) {
    this.#context = context
    this.confirmations = new Confirmations(context)
  }

  /** Accounts for a message that has been posted. Returns what its publisher must wait for. */
  after(topic: string, position: number, bytes: number): Gates {
    if (this.#hasEnded) return NO_GATES
    const now = this.#context.surroundings.now()
    const turn = this.#extendBurst(bytes, now)
    if (now - this.#windowAt > CREDIT_LIFETIME_MS) this.#window = Math.min(this.#window, LOW_WATER_MARK)
    // The window has room for a hundred small messages, which may take a slow handler minutes. A member with running
    // handlers keeps it, since the subscriber may be waiting for those.
    const isHeld = this.#held.has(topic) && !this.#context.drain.hasWork
    if (position - this.#clearAt <= this.#window && !isHeld) return turn
    return [this.confirmations.add(topic, position, bytes), ...turn]
  }

  onDrained({ topic, position, all, window }: Extract<TopicsEvent, { type: 'drained' }>): void {
    this.#window = window
    this.#windowAt = this.#context.surroundings.now()
    if (all) this.#clearAt = position
    if (all) this.#held.clear()
    else this.#held.delete(topic)
    this.confirmations.onDrained(topic, position)
  }

  onHeld(topic: string): void {
    this.#held.add(topic)
  }

  /** From now on, no call may resolve before the layer has confirmed it. */
  onOverflow(topic: string | undefined): void {
    this.#window = 0
    this.confirmations.onOverflow(topic)
  }

  end(): void {
    this.#hasEnded = true
    this.#endBurst()
    this.confirmations.end()
  }

  #extendBurst(bytes: number, now: number): Gates {
    const { surroundings } = this.#context
    const burst = (this.#burst ??= {
      startedAt: now,
      bytes: 0,
      gate: undefined,
      timer: surroundings.timer(0, () => this.#endBurst(), { unref: false }),
    })
    // Bytes count too, because a simulated clock does not advance within a loop.
    burst.bytes += bytes
    if (burst.bytes > PUBLISH_WINDOW || now - burst.startedAt > BURST_MS) burst.gate ??= this.#newGate()
    return burst.gate === undefined ? NO_GATES : [burst.gate.promise]
  }

  #endBurst(): void {
    this.#burst?.timer.cancel()
    this.#burst?.gate?.open()
    this.#burst = undefined
  }

  #newGate(): Gate {
    const { surroundings } = this.#context
    const { promise, resolve } = Promise.withResolvers<void>()
    return {
      promise,
      open: () => {
        surroundings.handedOver()
        resolve()
      },
    }
  }
}
