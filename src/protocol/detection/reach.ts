/**
 * Whether others reach this member at the address that it advertises. Only their pings and greetings tell: they go there. Its own pings and
 * their acks may arrive all the same, as from behind a router that translates addresses.
 *
 * A ping does not say where it was sent, and whoever does not reach a new address goes on asking at the former one. So pings count for
 * nothing while all who answer say that they have asked in vain.
 */
import type { Settings } from '../settings/settings.ts'
import type { Instant } from '../types.ts'

/** Probe intervals within which those that are told of an address have asked there. */
const ASKED_WITHIN = 3

/** Within so many a member mostly asks several others, and is asked: its neighbour in the ring alone does each second one. */
const LATELY = 5

/** On average a member is asked once in an interval: it is silent for so many by chance once in 2^28 times. */
const SILENT_FOR = 20

/** The peers' interval sets how often this member is probed, and is longer than its own while a cluster moves to `fast`. */
const SILENT_AT_LEAST_MS = 10_000

export class Reach {
  readonly #settings: Settings
  /** Since when others are told of the present address; undefined before the first. */
  #toldSince: Instant | undefined
  #askedAt: Instant | undefined
  /** Since when others have answered this member without a pause, and when the last one did. */
  #heardSince: Instant | undefined
  #heardAt: Instant | undefined
  /** How long the pause before `#heardSince` was. */
  #pausedMs = 0
  #wasAsked = false
  #failedPeerHeardAt = -Infinity
  /** Since when each ack has said that this member was asked in vain where it says it is. */
  #unreachedSince: Instant | undefined

  constructor(settings: Settings) {
    this.#settings = settings
  }

  /** True once this member was asked, at whichever address it advertised then. */
  get isProven(): boolean {
    return this.#wasAsked
  }

  /** From now on others are told of this address. */
  told(now: Instant): void {
    this.#toldSince = now
    this.#askedAt = undefined
    this.#unreachedSince = undefined
  }

  /** An ack has come straight from whom this member asked. `unreached`: that one has asked in vain where this member says it is. */
  acknowledged(unreached: boolean, now: Instant): void {
    this.#unreachedSince = unreached ? this.#unreachedSince ?? now : undefined
  }

  /** A ping for this very life, or a greeting to this address, has come in. */
  asked(now: Instant): void {
    this.#askedAt = now
    this.#wasAsked = true
  }

  /** Somebody has answered a ping of this member. */
  heard(now: Instant): void {
    if (this.#isPause(now)) {
      this.#heardSince = now
      this.#pausedMs = now - (this.#heardAt ?? now)
    }
    this.#heardAt = now
  }

  /** A peer that was removed here as failed has sent a packet. */
  heardFailedPeer(now: Instant): void {
    this.#failedPeerHeardAt = now
  }

  /** Whether a partition may just have healed, so that the other side is telling whom it has removed. */
  hasHeardFailedPeer(now: Instant): boolean {
    return now - this.#failedPeerHeardAt < SILENT_FOR * this.#settings.probeIntervalMs
  }

  /** For how long nobody has answered this member, or had until a moment ago; 0 if it was no pause. */
  silentMs(now: Instant): number {
    if (this.#heardAt === undefined || this.#heardSince === undefined) return 0
    if (this.#isPause(now)) return now - this.#heardAt
    return now - this.#heardSince <= this.#askedWithinMs ? this.#pausedMs : 0
  }

  /** Nobody has answered lately. */
  #isPause(now: Instant): boolean {
    return this.#heardAt === undefined || now - this.#heardAt > this.#askedWithinMs
  }

  get #askedWithinMs(): number {
    return ASKED_WITHIN * this.#settings.probeIntervalMs
  }

  /** Whether the present address is known to work. */
  works(now: Instant): boolean {
    return this.#wasAskedWithin(Math.max(SILENT_FOR, SILENT_AT_LEAST_MS / this.#settings.probeIntervalMs), now)
  }

  /** Whether most others reach this member at the present address, whatever one of them says. */
  worksForMost(now: Instant): boolean {
    const unreachedMs = now - (this.#unreachedSince ?? now)
    return this.works(now) && unreachedMs < LATELY * this.#settings.probeIntervalMs
  }

  wasAskedLately(now: Instant): boolean {
    return this.#wasAskedWithin(LATELY, now)
  }

  #wasAskedWithin(intervals: number, now: Instant): boolean {
    return this.#askedAt !== undefined && now - this.#askedAt < intervals * this.#settings.probeIntervalMs
  }

  /** Whether others should have asked by now, and have not. While nobody was there, nobody could. */
  fails(now: Instant): boolean {
    if (this.#toldSince === undefined || this.#heardSince === undefined || this.works(now) || this.#isPause(now)) return false
    return now - Math.max(this.#toldSince, this.#heardSince) >= this.#askedWithinMs
  }
}
