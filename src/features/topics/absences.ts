import type { Absence } from '../../protocol/detection/absences.ts'
import type { LayerContext } from '../../protocol/layer.ts'
import type { Task } from '../../protocol/schedule.ts'
import { spreadMs } from '../../protocol/settings/formulas.ts'
import { type Instant, later } from '../../protocol/types.ts'
import type { TopicsEvent } from './commands.ts'

/**
 * Reports this member's removals and suspends. A publisher can start and end within one, and then no peer is left to
 * report its messages as a gap.
 */
export class AbsenceGaps implements Task {
  readonly #context: LayerContext<TopicsEvent>
  readonly #subscriptions: { readonly isEmpty: boolean }
  /** When the news of this member's return will have spread. Until then, a new publisher may still overlook it. */
  #listedAt: Instant | undefined

  constructor(context: LayerContext<TopicsEvent>, subscriptions: { readonly isEmpty: boolean }) {
    this.#context = context
    this.#subscriptions = subscriptions
  }

  /** Otherwise nobody subscribes, or a gap is still to come anyway. */
  get wouldAddGap(): boolean {
    return !this.#subscriptions.isEmpty && this.#listedAt === undefined
  }

  /** Reports at once, and again when the return has spread. Further signs of the same absence only delay the latter. */
  onAbsence(absence: Absence, now: Instant): void {
    if (absence.kind !== 'clock-jump' && absence.kind !== 'removed') return
    const { settings, members, emit } = this.#context
    if (absence.kind === 'clock-jump' && this.wouldAddGap) emit({ type: 'clock-jump', byMs: absence.forMs })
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

  #report(): void {
    if (!this.#subscriptions.isEmpty) this.#context.emit({ type: 'absent' })
  }
}
