/** Whether this member is cut off: neither the targets of its probes nor their helpers reply (L1, S1, P9). */
import type { Outbox } from '../outbox.ts'
import type { Settings } from '../settings/settings.ts'
import type { Instant } from '../types.ts'
import type { LocalHealth } from './local-health.ts'

/** Probe intervals without any reply, after which this member is probably isolated. */
export const CUT_OFF_AFTER = 3

export interface IsolationParts {
  readonly settings: Settings
  readonly members: { readonly size: number }
  readonly health: LocalHealth
  readonly outbox: Outbox
}

export class Isolation {
  readonly #parts: IsolationParts
  #repliedAt: Instant
  /** `#repliedAt` at the time of the latest `cut-off` event. */
  #reportedFor: Instant | undefined
  /** The start of the first failed probe that no reply has followed. */
  #silentSince: Instant | undefined

  constructor(parts: IsolationParts, now: Instant) {
    this.#parts = parts
    this.#repliedAt = now
  }

  /** When a probe last got an ack, a nack or a refusal. */
  get repliedAt(): Instant {
    return this.#repliedAt
  }

  /** From the event `cut-off` until the next reply. */
  get isCutOff(): boolean {
    return this.#reportedFor === this.#repliedAt
  }

  onReply(now: Instant): void {
    this.#repliedAt = now
  }

  /** Probes have failed without a nack or a refusal. The first of them started at `since`. */
  onSilence(since: Instant, now: Instant): void {
    const { health, outbox, members, settings } = this.#parts
    if (this.#silentSince !== undefined && this.#repliedAt > this.#silentSince) this.#silentSince = undefined
    if (this.#repliedAt > since) return
    if (this.#silentSince === undefined) health.probeFailed()
    this.#silentSince ??= since
    if (members.size <= 2 || now - this.#silentSince < CUT_OFF_AFTER * settings.probeIntervalMs) return
    this.#reportedFor = this.#repliedAt
    outbox.tell({ type: 'cut-off', silentMs: now - this.#repliedAt })
  }

  /** Whether nobody has replied for {@link CUT_OFF_AFTER} rounds, the last of which started at that time. */
  hasBeenSilent(startedAt: Instant): boolean {
    const { settings, health } = this.#parts
    return this.#repliedAt <= startedAt - (CUT_OFF_AFTER - 1) * settings.probeIntervalMs * health.factor
  }
}
