/**
 * The ring: all members in the order of their list. Every second ping goes to the member behind this one, and the one before it
 * asks this one as often. So each member expects to be asked, and if that ping is late, it asks for itself:
 *
 * ```
 *   A ── ping ──► B ── ping ──► C        every second interval
 *
 *   A ✕           B misses A's ping: it asks A, and tries its port at once
 *                 the member before A finds that A does not answer
 * ```
 *
 * So a dead member is missed from both sides: somebody notices after half an interval in the mean and after two at the latest. With
 * pings in turn alone it is one interval, and 2n - 1. That takes no packet more.
 */
import type { MemberRules } from '../members/rules.ts'
import type { Entry, MemberTable } from '../members/table.ts'
import type { Settings } from '../settings/settings.ts'
import { hashText } from '../tools/hash.ts'
import { type Instant, later } from '../types.ts'
import type { LocalHealth } from './local-health.ts'

/** In a smaller cluster everybody's turn comes soon, and late pings would only cost packets. */
export const RING_FROM = 5

/** Milliseconds that an expected ping may be late. */
export const LATE_PING_MS = 50

export interface RingParts {
  readonly settings: Settings
  readonly members: MemberTable
  readonly memberRules: Pick<MemberRules, 'observes'>
  readonly health: LocalHealth
}

export class Ring {
  readonly #parts: RingParts
  readonly #place: number
  /** The member that asks this one, and when it did last, or is taken to have. */
  #before: Entry | undefined
  #askedAt: Instant
  /** The next round is the ring's. */
  #isTurn = false

  constructor(parts: RingParts, now: Instant) {
    this.#parts = parts
    this.#place = hashText(parts.members.self)
    this.#askedAt = now
  }

  /** A member has asked this one. */
  askedBy(name: string, now: Instant): void {
    if (this.#before?.name === name) this.#askedAt = now
  }

  /** The member behind this one, if it is its turn: in every second round, so that it can rely on that. */
  next(now: Instant): Entry | undefined {
    const { settings, members, memberRules } = this.#parts
    if (!settings.rules.ring || members.size < RING_FROM || memberRules.observes) {
      this.#before = undefined
      return undefined
    }
    const before = this.#neighbour('before')
    if (before !== this.#before) {
      this.#before = before
      this.#askedAt = now
    }
    this.#isTurn = !this.#isTurn
    return this.#isTurn ? this.#neighbour('behind') : undefined
  }

  /** When the next ping of the member before this one will be late. */
  get missedAt(): Instant {
    const { settings, health } = this.#parts
    return this.#before === undefined ? (Infinity as Instant) : later(this.#askedAt, (2 * settings.probeIntervalMs + LATE_PING_MS) * health.factor)
  }

  /** The member whose ping is late, if one is: once each time. */
  takeMissed(now: Instant): Entry | undefined {
    if (now < this.missedAt) return undefined
    this.#askedAt = now
    return this.#before?.verdict === 'alive' ? this.#before : undefined
  }

  #neighbour(where: 'before' | 'behind'): Entry | undefined {
    const { members } = this.#parts
    const entries = where === 'behind' ? members.list.around(this.#place) : members.list.back(this.#place)
    for (const entry of entries) if (entry.name !== members.self && entry.verdict === 'alive') return entry
    return undefined
  }
}
