/**
 * Decides whether this member was away, and how old it is (W7 to W9).
 *
 * A stall shows as a late wake-up. A suspend may stop the monotonic clock, and then shows only as a jump of the wall
 * clock. The clocks cannot distinguish that from a correction. Peers can, because they accuse a member that does not run.
 */
import type { Counters } from '../counters.ts'
import { suspicionSpan } from '../settings/formulas.ts'
import type { Task } from '../schedule.ts'
import { type Instant, later, type Message } from '../types.ts'
import { QuietCheck, type QuietCheckParts } from './quiet-check.ts'
import type { Reach } from './reach.ts'
import { ABSENCE_MS, isStall, SUSPEND_MS } from './stall.ts'

/** Probe intervals within which a member that was suspended hears that peers have missed it. */
const MISSED_WITHIN = 3

/** Probe intervals within which a member that runs again learns that it was removed. */
const REMOVAL_KNOWN_WITHIN = 10

/** Probe intervals after a jump within which a removal shows that it was a suspend. */
const PROVEN_WITHIN = 5

const SUSPENDS_LIMIT = 32

/** One absence can be reported several times, as its evidence arrives. */
export type Absence =
  /** This member did not run: it woke late, or peers have confirmed a suspend. */
  | { readonly kind: 'stalled'; readonly forMs: number; readonly isSuspend?: boolean }
  /** The wall clock jumped forward, and peers have not ruled out that members came and went meanwhile. */
  | { readonly kind: 'clock-jump'; readonly forMs: number }
  /** A peer removed this member, or had the time to. */
  | { readonly kind: 'removed' }
  /** The wall clock jumped by enough for a removal. If `suspended` follows, it does so by `until`. */
  | { readonly kind: 'long-jump'; readonly forMs: number; readonly until: Instant }
  /** Only a suspend explains the removal that has followed the latest `long-jump`. */
  | { readonly kind: 'suspended'; readonly forMs: number }

export interface AbsencesParts extends QuietCheckParts {
  readonly counters: Pick<Counters, 'refutations'>
  readonly memberRules: { readonly removedAs: number; warnOfRemoval(silentMs: number): void }
  readonly isolation: { readonly isCutOff: boolean }
  readonly reach: Pick<Reach, 'silentMs' | 'hasHeardFailedPeer'>
  readonly wallClock: () => number
  readonly wantsQuietCheck: () => boolean
  readonly report: (absence: Absence, now: Instant) => void
}

/** One moment by both clocks. */
export interface ClockReading {
  readonly now: number
  readonly wallMs: number
}

/** The time between two readings, if every gain of the wall clock was a suspend. */
export function longestElapsedMs(from: ClockReading, to: ClockReading): number {
  return to.now - from.now + Math.max(0, gainMs(from, to))
}

function gainMs(from: ClockReading, to: ClockReading): number {
  return to.wallMs - from.wallMs - (to.now - from.now)
}

/** Ignores rounding and drift. Negative if the wall clock was set back. */
function jumpMs(from: ClockReading, to: ClockReading): number {
  const ms = gainMs(from, to)
  return Math.abs(ms) >= SUSPEND_MS ? ms : 0
}

export class Absences implements Task {
  readonly #parts: AbsencesParts
  readonly #started: ClockReading
  #latest: ClockReading
  /** When peers last accused this member, and for how long it had been suspended by then. */
  #accused: ClockReading
  #suspendedMs = 0
  /** The latest jump since then. An accusation before `until` confirms it. */
  #jump:
    | { readonly forMs: number; readonly at: Instant; readonly until: Instant; readonly wasIsolated: boolean }
    | undefined
  /** The jumps that were confirmed in time, oldest first. Bound: {@link SUSPENDS_LIMIT}. */
  readonly #suspends: { readonly forMs: number; readonly at: Instant }[] = []
  /** The latest jump that is long enough for a removal, until one follows. `wasHealthy`: no peer was suspected then. */
  #longJump: { readonly forMs: number; readonly until: Instant; readonly wasHealthy: boolean } | undefined
  /** Since that removal. The verdict waits, because gossip from a healing partition can overtake the peers that return. */
  #verdict: { readonly forMs: number; readonly at: Instant; readonly wasHealthy: boolean } | undefined
  /** An accusation before then shows that a clock which was set back hides a suspend. */
  #setBackUntil = -Infinity
  #check: QuietCheck | undefined
  #longStallEndedAt = -Infinity
  /** Unlike `#longJump`, it outlasts the removal. */
  #lastLongJump = { forMs: 0, at: -Infinity }
  #mustRejoin = false
  #refutations = 0
  #removedAs: number

  constructor(parts: AbsencesParts, now: Instant) {
    this.#parts = parts
    this.#started = this.#latest = this.#accused = this.#read(now)
    this.#removedAs = parts.memberRules.removedAs
  }

  /**
   * How long this process has been a member, with its suspends; infinite after one of unknown length. Without an
   * accusation, a jump counts only for as long as a suspend could have gone unnoticed.
   */
  ageMs(now: Instant): number {
    const unconfirmedMs = jumpMs(this.#accused, this.#read(now))
    const unnoticedMs = unconfirmedMs > 0 ? Math.min(unconfirmedMs, this.#removalMs) : 0
    return now - this.#started.now + this.#suspendedMs + unnoticedMs
  }

  /** Whether the wall clock has jumped since the last accusation, so that the next may add to the age. */
  hasUnconfirmedJump(now: Instant): boolean {
    return jumpMs(this.#accused, this.#read(now)) !== 0
  }

  /** The length of the confirmed suspends since that instant. */
  suspendedMsSince(since: Instant): number {
    return this.#suspends.reduce((sum, { forMs, at }) => (at > since ? sum + forMs : sum), 0)
  }

  /** The length of the suspend that has caused a removal that arrives now. 0 if a stall or a partition may have. */
  suspendBeforeRemovalMs(now: Instant): number {
    const { reach } = this.#parts
    if (this.#longJump === undefined || now >= this.#longJump.until) return 0
    const hasOtherCause = this.hasJustStalled(now) || reach.silentMs(now) > 0 || reach.hasHeardFailedPeer(now)
    return hasOtherCause ? 0 : this.#longJump.forMs
  }

  /** Whether a stall can explain an accusation that arrives now. */
  hasJustStalled(now: Instant): boolean {
    return now - this.#longStallEndedAt < REMOVAL_KNOWN_WITHIN * this.#parts.settings.probeIntervalMs
  }

  /** The length of a jump that can explain a removal that arrives now, or 0. It is no proof of a suspend. */
  recentJumpMs(now: Instant): number {
    const { forMs, at } = this.#lastLongJump
    return now - at < REMOVAL_KNOWN_WITHIN * this.#parts.settings.probeIntervalMs ? forMs : 0
  }

  /** True once after a jump so long that the member list may be obsolete (W5). */
  takeRejoin(now: Instant): boolean {
    this.#noticeJump(now)
    const mustRejoin = this.#mustRejoin
    this.#mustRejoin = false
    return mustRejoin
  }

  onWakeUp(lateMs: number, now: Instant): void {
    const { settings, report } = this.#parts
    if (isStall(lateMs, settings)) report({ kind: 'stalled', forMs: lateMs }, now)
    if (lateMs >= settings.probeIntervalMs) {
      this.#longStallEndedAt = now
      // Peers do not always mention a removal: they may have forgotten it, or hear the refutation first.
      if (lateMs >= this.#removalMs) this.#onRemoved(now)
    }
    this.#noticeJump(now)
  }

  /**
   * After a suspend, packets and calls can come before the first wake-up. Short jumps are left to that, because a process that
   * is descheduled between the readings of its two clocks seems to have one.
   */
  beforeInput(now: Instant): void {
    const forMs = jumpMs(this.#latest, this.#read(now))
    if (forMs > 0 && forMs >= this.#removalMs) this.#noticeJump(now)
  }

  /** Takes the accusations that peers have made against this member since the last call. */
  noticeAccusations(now: Instant): void {
    const { counters, memberRules } = this.#parts
    const wasRemoved = memberRules.removedAs !== this.#removedAs
    const wasAccused = counters.refutations !== this.#refutations
    this.#removedAs = memberRules.removedAs
    this.#refutations = counters.refutations
    if (wasRemoved) this.#onRemoved(now)
    if (wasAccused) this.#onAccused(now)
  }

  onPacket(name: string, now: Instant, message: Message): void {
    if (message.kind !== 'ack' || this.earliest() === undefined) return
    this.#check?.onAck(name, message, now)
    this.duties(now)
  }

  earliest(): Instant | undefined {
    const at = Math.min(this.#check?.deadline ?? Infinity, this.#verdict?.at ?? Infinity)
    return at === Infinity ? undefined : (at as Instant)
  }

  duties(now: Instant): void {
    this.#judgeSuspend(now)
    const check = this.#check
    if (check === undefined || (!check.hasPassed && now < check.deadline)) return
    this.#check = undefined
    if (!check.hasPassed) this.#parts.report({ kind: 'clock-jump', forMs: check.jumpMs }, now)
  }

  #judgeSuspend(now: Instant): void {
    if (this.#verdict === undefined || now < this.#verdict.at) return
    const { reach, memberRules, report } = this.#parts
    const { forMs, wasHealthy } = this.#verdict
    this.#verdict = undefined
    if (reach.hasHeardFailedPeer(now)) return
    memberRules.warnOfRemoval(forMs)
    if (wasHealthy) report({ kind: 'suspended', forMs }, now)
  }

  #noticeJump(now: Instant): void {
    const { settings, wantsQuietCheck, report } = this.#parts
    const previous = this.#latest
    this.#latest = this.#read(now)
    const forMs = jumpMs(previous, this.#latest)
    if (forMs === 0) return
    const until = later(now, MISSED_WITHIN * settings.probeIntervalMs)
    if (forMs < 0) {
      if (this.#latest.wallMs <= this.#started.wallMs - SUSPEND_MS && !this.#hasBadLinks(now))
        this.#setBackUntil = until
      return
    }
    this.#jump = { forMs, at: now, until, wasIsolated: this.#isIsolated(now) }
    if (forMs >= this.#removalMs) this.#onLongJump(forMs, now)
    this.#mustRejoin ||= forMs >= ABSENCE_MS
    if (!wantsQuietCheck()) return report({ kind: 'clock-jump', forMs }, now)
    const { since = previous.now as Instant, jumpMs: earlierMs = 0 } = this.#check ?? {}
    this.#check = new QuietCheck(this.#parts, since, earlierMs + forMs, now)
    this.duties(now)
  }

  #onLongJump(forMs: number, now: Instant): void {
    const { settings, members, report } = this.#parts
    // A machine can be suspended again before it hears from a peer.
    const earlier = this.#longJump !== undefined && now < this.#longJump.until ? this.#longJump : undefined
    const wasHealthy = earlier?.wasHealthy ?? members.peers.every(({ verdict }) => verdict !== 'suspect')
    const until = later(now, PROVEN_WITHIN * settings.probeIntervalMs)
    this.#longJump = { forMs: forMs + (earlier?.forMs ?? 0), until, wasHealthy }
    if (!this.#isIsolated(now)) this.#lastLongJump = { forMs: this.#longJump.forMs, at: now }
    report({ kind: 'long-jump', forMs: this.#longJump.forMs, until: later(until, settings.probeTimeoutMs) }, now)
  }

  /** Peers accuse such a member anyway, so advice must not take its jump for a suspend. */
  #isIsolated(now: Instant): boolean {
    return this.#parts.isolation.isCutOff || this.#parts.reach.silentMs(now) > 0
  }

  /** Whether the network already explains an accusation. */
  #hasBadLinks(now: Instant): boolean {
    const { settings, isolation, members } = this.#parts
    const sinceAccusedMs = this.#accused === this.#started ? Infinity : now - this.#accused.now
    if (isolation.isCutOff || sinceAccusedMs < REMOVAL_KNOWN_WITHIN * settings.probeIntervalMs) return true
    return 2 * members.peers.filter(({ verdict }) => verdict === 'suspect').length > members.peers.length
  }

  /** A partition can delay the accusation, so even a late one counts for the age. */
  #onAccused(now: Instant): void {
    // After a suspend, packets can arrive before the first wake-up.
    this.#noticeJump(now)
    const jump = this.#jump
    this.#suspendedMs += Math.max(jump?.forMs ?? 0, jumpMs(this.#accused, this.#latest))
    if (now < this.#setBackUntil && !this.hasJustStalled(now)) this.#suspendedMs = Infinity
    this.#accused = this.#latest
    this.#jump = undefined
    if (jump === undefined || now >= jump.until) return
    if (this.#suspends.push(jump) > SUSPENDS_LIMIT) this.#suspends.shift()
    this.#parts.report({ kind: 'stalled', forMs: jump.forMs, isSuspend: !jump.wasIsolated }, now)
  }

  #onRemoved(now: Instant): void {
    const forMs = this.suspendBeforeRemovalMs(now)
    const at = later(now, this.#parts.settings.probeTimeoutMs)
    if (forMs > 0) this.#verdict = { forMs, at, wasHealthy: this.#longJump?.wasHealthy === true }
    this.#check = this.#longJump = undefined
    this.#parts.report({ kind: 'removed' }, now)
  }

  /** The shortest silence after which peers remove a member. */
  get #removalMs(): number {
    const { settings, members } = this.#parts
    return settings.probeIntervalMs + suspicionSpan(settings, members.size).leastMs
  }

  #read(now: Instant): ClockReading {
    return { now, wallMs: this.#parts.wallClock() }
  }
}
