import { ClockWatch, SUSPEND_MS } from '../../protocol/detection/stall.ts'
import type { LayerContext } from '../../protocol/layer.ts'
import type { Task } from '../../protocol/schedule.ts'
import { spreadMs, suspicionSpan } from '../../protocol/settings/formulas.ts'
import { type Instant, later } from '../../protocol/types.ts'
import type { TopicsEvent } from './commands.ts'

/**
 * Reports this member's removals and suspends. A publisher can start and end within one, and then no peer is left to
 * report its messages as a gap.
 */
export class Absences implements Task {
  readonly #context: LayerContext<TopicsEvent>
  readonly #subscriptions: { readonly isEmpty: boolean }
  readonly #clocks = new ClockWatch(SUSPEND_MS)
  /** When the news of this member's return will have spread. Until then, a new publisher may still overlook it. */
  #listedAt: Instant | undefined

  constructor(context: LayerContext<TopicsEvent>, subscriptions: { readonly isEmpty: boolean }, now: Instant) {
    this.#context = context
    this.#subscriptions = subscriptions
    this.#clocks.leapt(now, context.wallClock())
  }

  onWakeUp(lateMs: number, now: Instant): void {
    if (this.#clocks.leapt(now, this.#context.wallClock()) || this.#allowsRemoval(lateMs)) this.onReturn(now)
  }

  /** Reports at once, and again when the return has spread. Further signs of the same absence only delay the latter. */
  onReturn(now: Instant): void {
    const { settings, members } = this.#context
    if (this.#listedAt === undefined) this.#report()
    this.#listedAt = later(now, 2 * spreadMs(settings, members.size))
  }

  earliest(): Instant | undefined {
    return this.#subscriptions.isEmpty ? undefined : this.#listedAt
  }

  duties(now: Instant): void {
    if (this.#listedAt === undefined || now < this.#listedAt) return
    this.#listedAt = undefined
    this.#report()
  }

  /** Peers do not always mention a removal: they may have forgotten it, or hear the refutation first. */
  #allowsRemoval(stallMs: number): boolean {
    const { settings, members } = this.#context
    const suspectedMs = stallMs - settings.probeIntervalMs
    return suspectedMs > 0 && suspectedMs >= suspicionSpan(settings, members.size).leastMs
  }

  #report(): void {
    if (!this.#subscriptions.isEmpty) this.#context.emit({ type: 'absent' })
  }
}
