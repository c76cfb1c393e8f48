/**
 * Recognises the end of a large partition: a peer returns that was removed at about the same time as many others. All of those are
 * then likely to return within a second, and a few list comparisons carry that more cheaply than gossip and address validation do.
 */
import type { Settings } from '../settings/settings.ts'
import type { Instant } from '../types.ts'
import { MANY_CHANGES, type MemberTable } from './table.ts'

/** Probe intervals within which all members behind a partition are removed, from the first to the last. */
const LOST_TOGETHER_WITHIN = 30

/** Request timeouts for which a heal lasts after the latest return. */
const HEAL_LASTS = 2.4

/** Whether one partition can explain both removals. */
export function areLostTogether(oneAt: Instant, otherAt: Instant, { probeIntervalMs }: Settings): boolean {
  return Math.abs(oneAt - otherAt) <= LOST_TOGETHER_WITHIN * probeIntervalMs
}

export class Healing {
  readonly #members: MemberTable
  readonly #settings: Settings
  #beganAt = -Infinity
  #until = -Infinity
  #beganOutnumbered = false

  constructor(members: MemberTable, settings: Settings) {
    this.#members = members
    this.#settings = settings
  }

  isActive(now: Instant): boolean {
    return now < this.#until
  }

  /** Whether this member is on the smaller side. During a heal, peers may return before any tells it of its removal. */
  isOutnumbered(now: Instant): boolean {
    return (this.isActive(now) && this.#beganOutnumbered) || this.#members.failed.size >= this.#members.size
  }

  /** A peer that was removed at `lostAt` is listed again. Returns whether that is a sign of a heal. */
  onReturn(lostAt: Instant, now: Instant): boolean {
    if (!this.#wasOneOfMany(lostAt)) return false
    if (!this.isActive(now)) {
      this.#beganAt = now
      this.#beganOutnumbered = this.isOutnumbered(now)
    }
    this.#until = now + HEAL_LASTS * this.#settings.requestTimeoutMs
    return true
  }

  /** A removal since the last heal is not grouped with earlier ones, or one flapping member could revive an old mass failure again and again. */
  #wasOneOfMany(lostAt: Instant): boolean {
    const isRecent = lostAt > this.#beganAt
    let together = 0
    for (const {
      reachability: { lostAt: otherAt },
    } of this.#members.failed.values()) {
      if (
        otherAt === undefined ||
        otherAt > this.#beganAt !== isRecent ||
        !areLostTogether(lostAt, otherAt, this.#settings)
      )
        continue
      if (++together > MANY_CHANGES) return true
    }
    return false
  }
}
