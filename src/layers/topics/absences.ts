import { ClockWatch, SUSPEND_MS } from '../../protocol/detection/stall.ts'
import type { LayerContext } from '../../protocol/layer.ts'
import type { Task } from '../../protocol/schedule.ts'
import { spreadMs, suspicionSpan } from '../../protocol/settings/formulas.ts'
import { type Instant, later } from '../../protocol/types.ts'
import type { TopicsEvent } from './commands.ts'
import { type Ack, QuietCheck } from './quiet-check.ts'

/**
 * Reports this member's removals and suspends. A publisher can start and end within one, and then no peer is left to
 * report its messages as a gap.
 */
export class Absences implements Task {
  readonly #context: LayerContext<TopicsEvent>
  readonly #subscriptions: { readonly isEmpty: boolean }
  readonly #clocks = new ClockWatch(SUSPEND_MS)
  #wokenAt: Instant
  /** Runs after a jump of the wall clock. */
  #check: QuietCheck | undefined
  /** When the news of this member's return will have spread. Until then, a new publisher may still overlook it. */
  #listedAt: Instant | undefined

  constructor(context: LayerContext<TopicsEvent>, subscriptions: { readonly isEmpty: boolean }, now: Instant) {
    this.#context = context
    this.#subscriptions = subscriptions
    this.#wokenAt = now
    this.#clocks.leapt(now, context.wallClock())
  }

  onWakeUp(lateMs: number, now: Instant): void {
    const jumpMs = this.#clocks.jumpMs(now, this.#context.wallClock())
    if (this.#allowsRemoval(lateMs)) this.onReturn(now)
    else if (jumpMs > 0) this.#onJump(jumpMs, now)
    this.#wokenAt = now
  }

  onAck(name: string, ack: Ack, now: Instant): void {
    this.#check?.onAck(name, ack, now)
    this.#settleCheck(now)
  }

  /** Reports at once, and again when the return has spread. Further signs of the same absence only delay the latter. */
  onReturn(now: Instant): void {
    const { settings, members } = this.#context
    this.#check = undefined
    if (this.#listedAt === undefined) this.#report()
    this.#listedAt = later(now, 2 * spreadMs(settings, members.size))
  }

  earliest(): Instant | undefined {
    return this.#subscriptions.isEmpty ? undefined : (this.#check?.deadline ?? this.#listedAt)
  }

  duties(now: Instant): void {
    this.#settleCheck(now)
    if (this.#listedAt === undefined || now < this.#listedAt) return
    this.#listedAt = undefined
    this.#report()
  }

  /** A jump is a suspend, or only a correction of the clock. A gap that is still to come covers it either way. */
  #onJump(jumpMs: number, now: Instant): void {
    if (this.#subscriptions.isEmpty || this.#listedAt !== undefined) return this.onReturn(now)
    const { since = this.#wokenAt, jumpMs: earlierMs = 0 } = this.#check ?? {}
    this.#check = new QuietCheck(this.#context, since, earlierMs + jumpMs, now)
    this.#settleCheck(now)
  }

  #settleCheck(now: Instant): void {
    if (this.#check?.hasPassed === true) this.#check = undefined
    if (this.#check === undefined || now < this.#check.deadline) return
    if (!this.#subscriptions.isEmpty) this.#context.emit({ type: 'clock-jump', byMs: this.#check.jumpMs })
    this.onReturn(now)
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
