/** Notifies peers that the service's event loop is blocked, which only a protocol thread can know. */
import { type EndParts, tellHung } from './lifecycle/departure.ts'
import type { Gossip } from './gossip/gossip.ts'
import type { MemberRules } from './members/rules.ts'
import type { Task } from './schedule.ts'
import { BLOCKED_BIT, INCARNATION_LIMIT, type Instant, later, saysBusy } from './types.ts'

/** The state of the service's event loop, as seen from the protocol thread. Inline, it is always `responsive`. */
export type ServiceState = 'responsive' | 'busy' | 'hung'

/** A service is busy once its event loop has been blocked for this long. */
export const BUSY_AFTER_MS = 1000

/**
 * Each change of `busy` is gossiped to the whole cluster, so the flag is cleared at most this often. Setting it is
 * never delayed: that would send work to a member that cannot take it.
 */
export const BUSY_CLEAR_INTERVAL_MS = 2000

/** A hung member reads no acks, so it repeats its notice. If every copy is lost, probes detect its silence. */
export const HUNG_NOTICES = 4
const NOTICE_INTERVAL_MS = 200

export interface ServiceStatusParts extends EndParts {
  readonly memberRules: MemberRules
  readonly gossip: Pick<Gossip, 'takeToken'>
}

export class ServiceStatus implements Task {
  readonly #parts: ServiceStatusParts
  #state: ServiceState = 'responsive'
  #since: Instant
  #clearableAt: Instant
  #noticesSent = 0

  constructor(parts: ServiceStatusParts, now: Instant) {
    this.#parts = parts
    this.#since = now
    this.#clearableAt = now
  }

  get isHung(): boolean {
    return this.#state === 'hung'
  }

  /** If this ends a hang, returns its length in milliseconds. */
  change(state: ServiceState, now: Instant): number | undefined {
    if (state === this.#state) return undefined
    const hungMs = this.isHung ? now - this.#since : undefined
    const wasRemoved = this.#noticesSent > 0
    this.#state = state
    this.#since = now
    this.#noticesSent = 0
    if (hungMs !== undefined && wasRemoved) {
      this.#parts.memberRules.markRemoved()
      this.#advertise(now)
      this.#parts.outbox.tell({ type: 'resumed', hungMs })
    }
    this.duties(now)
    return hungMs
  }

  earliest(now: Instant): Instant | undefined {
    const { self, observes, announced } = this.#parts.memberRules
    if (observes) return undefined
    if (this.isHung) {
      const isOwed = announced && this.#noticesSent < HUNG_NOTICES
      return isOwed ? later(this.#since, this.#noticesSent * NOTICE_INTERVAL_MS) : undefined
    }
    if (saysBusy(self) === (this.#state === 'busy') || self.incarnation === INCARNATION_LIMIT) return undefined
    return this.#state === 'busy' ? now : this.#clearableAt
  }

  duties(now: Instant): void {
    if (now < (this.earliest(now) ?? Infinity)) return
    if (!this.isHung) return this.#advertise(now)
    this.#noticesSent++
    const { members, gossip, memberRules } = this.#parts
    let recipients = 0
    while (recipients < members.peers.length && gossip.takeToken(now)) recipients++
    tellHung(this.#parts, memberRules.self, recipients)
  }

  #advertise(now: Instant): void {
    const { memberRules } = this.#parts
    const { features = 0, incarnation } = memberRules.self
    const isBusy = this.#state === 'busy'
    if (!isBusy) this.#clearableAt = later(now, BUSY_CLEAR_INTERVAL_MS)
    memberRules.raise({ features: isBusy ? features | BLOCKED_BIT : features & ~BLOCKED_BIT }, incarnation, now)
  }
}
