/**
 * What this member slept through says nothing about others: stalls, and absences of half an hour and more ({@link ABSENCE_MS}).
 *
 * The engine asks to be woken at least once a second. If it is woken late, its own loop (or process, or machine) stood still:
 * acks lie unread while deadlines have passed. So at the first input after that, before any packet or deadline is looked at:
 *
 * | late by                | what happens                                                                              |
 * |------------------------|-------------------------------------------------------------------------------------------|
 * | less                   | nothing: on a busy host nearly every wake-up is late, and what was answered meanwhile is read before any verdict |
 * | half the probe timeout | suspicions' deadlines move by that much; whoever is being asked is asked anew, the second time its deadline moves too; local health worsens |
 * | one probe interval     | missed rounds are skipped, three random members are asked at once                         |
 * | 5 s and more           | others' updates in the queue are dropped as stale, suspicions end no earlier than a refutation needs, lists are compared at once |
 *
 * If shorter delays moved deadlines too, time would nearly stand still on a busy host: among 30 members that woke 100 ms late on the
 * average, a killed one was gone after 4.0 s instead of 3.1.
 */
import { spreadMs } from '../settings/formulas.ts'
import type { Settings } from '../settings/settings.ts'
import type { Instant } from '../types.ts'

/** Wake-ups that are late by this many milliseconds are counted, for `stats()`. */
export const LATE_MS = 50

/** After this many milliseconds, queued updates about others are no longer news. */
const STALE_MS = 5_000

/** The engine asks to be woken after this many milliseconds at the latest: a stall is measured from the wake-up it missed. */
export const LONGEST_SLEEP_MS = 1_000

/** Members asked at once after a stall of a probe interval or more. */
export const ASKED_AFTER_STALL = 3

export interface StallConsequences {
  /** By how much deadlines of suspicions, and of probes that were repeated, are put off. */
  readonly moveMs: number
  readonly asksSome: boolean
  readonly dropsNews: boolean
  /** Suspicions last at least this long from now. */
  readonly suspicionsLastMs: number
}

/** Whether a delay of this length may have kept a member from hearing others in time. */
export function isStall(lateMs: number, { probeTimeoutMs }: Settings): boolean {
  return lateMs >= probeTimeoutMs / 2
}

/** Undefined if the wake-up was not late enough to matter. */
export function stallConsequences(lateMs: number, settings: Settings, members: number): StallConsequences | undefined {
  if (!isStall(lateMs, settings)) return undefined
  const dropsNews = lateMs >= STALE_MS
  return {
    moveMs: lateMs,
    asksSome: lateMs >= settings.probeIntervalMs,
    dropsNews,
    suspicionsLastMs: dropsNews ? 2 * spreadMs(settings, members) + settings.probeTimeoutMs : 0,
  }
}

/**
 * Absence: a member that was away for half an hour knows a cluster that no longer exists.
 *
 * While a machine is suspended, its monotonic clock may stand still too, so that no wake-up seems late; its wall clock does not.
 * Either shows an absence: a wake-up that is late by {@link ABSENCE_MS}, or a wall clock that has gained that much on the
 * monotonic one since the last look. Then this member joins anew: it fetches a whole list and, until it has one, teaches nobody,
 * as most of what it knows is stale. Members missing from the list are suspected here for the minimum, without a word to others,
 * and removed if they do not answer.
 */
export const ABSENCE_MS: number = 30 * 60 * 1000

/** For the lease, whose safety must not depend on what peers say. */
export class ClockWatch {
  readonly #leapMs: number
  #lastNowMs = Infinity
  #lastWallClockMs = Infinity

  constructor(leapMs: number = ABSENCE_MS) {
    this.#leapMs = leapMs
  }

  /** True if the wall clock has leapt ahead since the last call. */
  leapt(now: Instant, wallClockMs: number): boolean {
    const aheadMs = wallClockMs - this.#lastWallClockMs - (now - this.#lastNowMs)
    this.#lastNowMs = now
    this.#lastWallClockMs = wallClockMs
    return aheadMs >= this.#leapMs
  }
}

/** A wall clock that gains this much on the monotonic clock between two wake-ups shows a suspend, or a clock step. */
export const SUSPEND_MS = 250

/** Scales a duration that was measured by a peer's clock, which may run faster than this member's. */
export const CLOCK_RATE_MARGIN = 0.9

/** How late this member's engine was woken, for `stats()`. */
export class Lateness {
  /** By how many milliseconds the last wake-up was late. */
  lastMs = 0
  /** The largest value so far, in milliseconds. */
  worstMs = 0
  /** How often it was late by {@link LATE_MS} or more. */
  times = 0

  /** An input came `lateMs` after the wake-up that the engine had asked for; negative, and not counted, where it came before. */
  take(lateMs: number): void {
    if (lateMs < 0) return
    this.lastMs = lateMs
    this.worstMs = Math.max(this.worstMs, lateMs)
    if (lateMs >= LATE_MS) this.times++
  }
}
