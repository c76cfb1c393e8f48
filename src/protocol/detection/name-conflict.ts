/** Decides who keeps this member's name when another process claims it (N3, N5). The detector sends the probes. */
import { compareClaims, isOlder } from '../members/precedence.ts'
import type { MemberRules } from '../members/rules.ts'
import type { Outbox } from '../outbox.ts'
import type { PacketWriter } from '../packet-writer.ts'
import type { Settings } from '../settings/settings.ts'
import { type Claim, type Instance, type Instant, later, type Life, saysLeaving } from '../types.ts'
import { PredecessorWait } from './predecessor.ts'
import type { Probe } from './prober.ts'

/** Probe intervals between two conflicts. For the same rival this doubles each time. */
export const CONFLICT_BACKOFF_INTERVALS = 10

/** A leave with a backlog has no limit of its own. This is twice what Kubernetes allows it by default. */
const LEAVER_WAIT_MS = 60_000

export interface NameConflictParts {
  /** See `EngineOptions`. */
  readonly waitsForNameUntil?: Instant | undefined
  readonly settings: Settings
  readonly memberRules: MemberRules
  readonly writer: PacketWriter
  readonly outbox: Outbox
}

export class NameConflict {
  readonly #parts: NameConflictParts
  readonly #probe: (rival: Claim, now: Instant) => void
  #rival: Claim | undefined
  /** The present rival once more, or one that claimed the name during the backoff. */
  #next: { readonly claim: Claim; readonly at: Instant } | undefined
  #isRetry = false
  #predecessor: PredecessorWait | undefined
  #hasName = true
  #lastRival: Instance | undefined
  #silentRival: Instance | undefined
  #backoffUntil = -Infinity as Instant
  #sameRivalBackoffUntil = -Infinity as Instant
  #sameRivalBackoffMs: number

  constructor(parts: NameConflictParts, probe: (rival: Claim, now: Instant) => void) {
    this.#parts = parts
    this.#probe = probe
    this.#sameRivalBackoffMs = CONFLICT_BACKOFF_INTERVALS * parts.settings.probeIntervalMs
  }

  /** The instance that is being probed. */
  get rival(): Claim | undefined {
    return this.#rival
  }

  get isOpen(): boolean {
    return this.#rival !== undefined
  }

  /** False while an older process has the name: peers probe that one. */
  get hasName(): boolean {
    return this.#hasName
  }

  get nextProbeAt(): number {
    return this.#next?.at ?? Infinity
  }

  /** The process that this newcomer waits for, while it responds. */
  runningPredecessor(now: Instant): Claim | undefined {
    return this.#predecessor?.isResponding(now) === true ? this.#rival : undefined
  }

  /** Whether that instance was the last rival, and did not ack. */
  isSilentRival({ instance }: Life): boolean {
    return instance === this.#silentRival
  }

  /** A ping for this instance shows that a peer lists it under the name. */
  onPing(): void {
    this.#hasName = true
  }

  /**
   * Probes one rival at a time, with backoff, or two processes that cannot reach each other would outbid each other for ever. A claim
   * that arrives during the backoff is kept, since a member that nobody lists may not receive it again for long.
   */
  onClaim(claim: Claim, now: Instant): void {
    if (this.isOpen) return
    const at = claim.instance === this.#lastRival ? this.#sameRivalBackoffUntil : this.#backoffUntil
    this.#next = now < at ? { claim, at } : undefined
    if (now < at) return
    this.#rival = claim
    this.#lastRival = claim.instance
    // A newcomer's name is often still held by its previous instance, which is not worth a warning.
    const { memberRules, outbox } = this.#parts
    const waitsForNameUntil = this.#waitsUntil(claim, now)
    outbox.tell(memberRules.announced ? { type: 'namesake', claim } : { type: 'name-contested' })
    if (!memberRules.announced && waitsForNameUntil !== undefined) {
      this.#predecessor = new PredecessorWait(waitsForNameUntil)
      outbox.tell({ type: 'predecessor', isAwaited: true })
    }
    this.#probe(claim, now)
  }

  duties(now: Instant): void {
    if (this.#next === undefined || now < this.#next.at) return
    const { claim } = this.#next
    this.#next = undefined
    if (claim === this.#rival) {
      this.#isRetry = true
      this.#probe(claim, now)
    } else if (compareClaims(claim, this.#parts.memberRules.self) > 0) this.onClaim(claim, now)
  }

  /**
   * A newcomer closes; of two that start together, only the younger one. An established member keeps running, or anybody could close
   * it by acking under its name. It takes the name back from a younger process, and leaves it to an older one.
   */
  onAck({ target: { name, address }, sequence }: Probe, now: Instant): void {
    this.#silentRival = undefined
    if (this.#probeAgain(this.#predecessor?.onAck(now))) return
    const { memberRules, outbox, settings, writer } = this.#parts
    const isFirst = this.#rival !== undefined && isOlder(memberRules.self, this.#rival)
    if ((isFirst && memberRules.announced) || memberRules.isKnown(now)) this.#settle(isFirst, now)
    else if (isFirst && !this.#isRetry) this.#probeAgain(later(now, settings.probeIntervalMs))
    else {
      // Lets the holder warn its operator. A ping under its own name is no proof, as an observer may share that name.
      writer.bare(address, { kind: 'not-me', sequence })
      outbox.tell({ type: 'conflict', holder: { name, address } })
    }
  }

  onTimeout(probe: Probe, now: Instant): void {
    if (!this.#probeAgain(this.#predecessor?.onTimeout(now))) this.onGone(probe, now)
  }

  /** The rival is not at its address, so the name is free. */
  onGone({ target }: Probe, now: Instant): void {
    this.#silentRival = target.instance
    this.#settle(true, now)
  }

  #waitsUntil(holder: Claim, now: Instant): Instant | undefined {
    const { waitsForNameUntil } = this.#parts
    return saysLeaving(holder)
      ? (Math.max(waitsForNameUntil ?? now, now + LEAVER_WAIT_MS) as Instant)
      : waitsForNameUntil
  }

  /** Returns whether another probe was scheduled. */
  #probeAgain(at: Instant | undefined): boolean {
    if (at === undefined || this.#rival === undefined) return false
    this.#next = { claim: this.#rival, at }
    return true
  }

  #settle(takesName: boolean, now: Instant): void {
    const { memberRules, outbox, settings } = this.#parts
    if (takesName && this.#rival !== undefined) memberRules.overrule(this.#rival, now)
    this.#hasName = takesName
    this.#rival = undefined
    this.#isRetry = false
    if (this.#predecessor !== undefined) outbox.tell({ type: 'predecessor', isAwaited: false })
    this.#predecessor = undefined
    // A newcomer has only found its previous instance gone. Another process that started with it is probed at once.
    if (!memberRules.announced) return
    this.#backoffUntil = later(now, CONFLICT_BACKOFF_INTERVALS * settings.probeIntervalMs)
    this.#sameRivalBackoffUntil = later(now, this.#sameRivalBackoffMs)
    this.#sameRivalBackoffMs *= 2
  }
}
