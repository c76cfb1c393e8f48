/**
 * What services say to all members. A broadcast spreads like a rumour: whoever hears it for the first time passes it on at once, to a few
 * members that are each time others. Where chance has left somebody out, comparing mends it:
 *
 * ```
 * A ── broadcast ──► B, C, D, each of which passes it on to others
 *
 * E ── heard ──► F        each second while there are broadcasts of the last two minutes: "these I have heard"
 * E ◄── broadcast ── F    what E lacks, in as many datagrams as E allows; E asks on while there is more
 * E ◄── heard ── F        if F lacks something of E's
 * ```
 *
 * Each life numbers its broadcasts, so each member tells each of them to its service once, however often it arrives. All packets take
 * tokens from a bucket of their own: neither news about members nor probes ever wait for what services say.
 */
import type { Absence } from '../../../protocol/detection/absences.ts'
import { GossipRing } from '../../../protocol/gossip/gossip.ts'
import type { PeerEvent } from '../../../protocol/outbox.ts'
import type { Task } from '../../../protocol/schedule.ts'
import { keptBroadcastBytes } from '../../../protocol/tools/memory.ts'
import { TokenBucket } from '../../../protocol/tools/bucket.ts'
import { type Address, type Claim, type Instance, type Instant, later, type Life } from '../../../protocol/types.ts'
import type { MessageOf } from '../../../wire/body.ts'
import type { Broadcast, Heard } from './codec.ts'
import { Authors } from './authors.ts'
import type { Author } from './commands.ts'
import { Digests, RANGES_PULLED } from './digests.ts'
import { Forwarder } from './forwarder.ts'
import { Handover } from './handover.ts'
import type { Losses } from './losses.ts'
import { Overload, SLOW_ITERATION_MS } from './overload.ts'
import { OwnBroadcasts } from './own.ts'
import type { BroadcastParts, SharedParts } from './parts.ts'
import { type Asker, Repairs } from './repairs.ts'
import type { BroadcastStats } from './stats.ts'
import { type Kept, KEPT_MS, KeptBroadcasts, MISSED_AFTER_MS, withAge } from './kept.ts'

/**
 * Packets by which it compares with others what was heard, and mends what is missing: they must not wait for the broadcasts of today. Also
 * those of others that it reads.
 */
export const COMPARED_PER_SECOND = 100

/**
 * New authors that are accepted in a second, and at once, that are not held here: some are about to join, or have been replaced, but
 * anybody can make up others, and they must not push out what is remembered.
 */
export const UNKNOWN_PER_SECOND = 20
export const UNKNOWN_AT_ONCE = 256

/**
 * A broadcast that is older when it is first heard is not kept for long enough that comparing would tell its life of it. If somebody made
 * it up, that life would use its number later, and not be heard.
 */
export const TOLD_BACK_AFTER_MS: number = KEPT_MS - 10_000

/** Milliseconds within which a process that stood still has read what came meanwhile. */
const READ_WITHIN_MS = 200

/**
 * For so long it leaves that to those who know how old it is. By its word a broadcast may be older than a member that has missed it, which
 * would then take it for one that came before.
 */
const UNSURE_MS = 5000

const SWEEP_EACH_MS = 1000

export class Broadcasts implements Task {
  readonly own: OwnBroadcasts
  readonly #parts: SharedParts
  readonly #authors: Authors
  readonly #digests: Digests
  readonly #forwarder: Forwarder
  readonly #handover: Handover
  readonly #overload: Overload
  readonly #repairs: Repairs
  readonly #tasks: readonly Task[]
  readonly #unknown: TokenBucket
  /** Datagrams that are read until then may have waited for so long. */
  #stall: { readonly untilMs: number; readonly lateMs: number } = { untilMs: -Infinity, lateMs: 0 }
  /** The latest jump of the wall clock that may be a suspend. `suspendedMs` is 0 unless peers have shown that. */
  #jump: { readonly at: Instant; readonly until: Instant; suspendedMs: number } | undefined
  /** Whether any kept broadcast may have `undeliveredFrom`. */
  #hasUndelivered = false
  #sweepAt: Instant
  /** False until the first broadcast, so that a cluster without any does not pay for the tasks. */
  #isActive: boolean

  constructor(context: BroadcastParts, losses: Losses, now: Instant) {
    const parts = {
      ...context,
      losses,
      kept: new KeptBroadcasts(keptBroadcastBytes(context.memory), (count) => losses.add('evicted', count)),
      ring: new GossipRing(context.members, context.randomness('messages')),
      comparing: new TokenBucket(COMPARED_PER_SECOND, COMPARED_PER_SECOND, now),
    }
    this.#parts = parts
    this.#authors = new Authors(parts)
    this.#overload = new Overload(parts, now)
    this.#forwarder = new Forwarder(parts, (kept, at) => this.own.onSent(kept, at), now)
    this.#handover = new Handover(parts, this.#forwarder)
    this.#repairs = new Repairs(parts, this.#authors, now)
    this.#digests = new Digests({ ...parts, authors: this.#authors, overload: this.#overload }, now)
    this.own = new OwnBroadcasts(
      { ...parts, authors: this.#authors, forwarder: this.#forwarder, handover: this.#handover },
      now,
    )
    this.#tasks = [this.own, this.#forwarder, this.#handover, this.#overload, this.#digests]
    this.#unknown = new TokenBucket(UNKNOWN_PER_SECOND, UNKNOWN_AT_ONCE, now)
    this.#sweepAt = now
    this.#isActive = context.observes
    // An observer asks for broadcasts by itself.
    if (context.observes) context.use()
  }

  get hasUnsent(): boolean {
    return this.own.unsent > 0 || this.#handover.isPending
  }

  extendsLeave(patienceMs: number): boolean {
    return this.own.leavesWithBacklog && this.hasUnsent && this.#handover.hasProgressedWithin(patienceMs)
  }

  get stats(): BroadcastStats {
    const { kept, losses } = this.#parts
    return {
      queued: this.own.queued,
      undelivered: this.#authors.heldCount,
      retainedBytes: kept.bytes,
      ...losses.counts,
    }
  }

  /** The event `sent` follows a broadcast, once it has gone to its first recipients. */
  say(id: number, data: Uint8Array, asks: boolean, now: Instant): void {
    this.#isActive = true
    this.own.add(id, data, asks, now)
  }

  /** This process stood still, and what has come meanwhile is read now. */
  stalled(lateMs: number, now: Instant): void {
    if (lateMs >= SLOW_ITERATION_MS) this.#overload.onSlowIteration(now)
    if (lateMs >= MISSED_AFTER_MS) this.#stall = { untilMs: now + READ_WITHIN_MS, lateMs }
  }

  /** A suspend stops the clock that measures ages (W9). */
  onAbsence(absence: Absence, now: Instant): void {
    const { kept } = this.#parts
    if (absence.kind === 'long-jump') {
      this.#jump = { at: now, until: absence.until, suspendedMs: 0 }
      kept.withhold(absence.until, absence.forMs)
    } else if (absence.kind === 'suspended' && this.#jump !== undefined) {
      this.#jump.suspendedMs = absence.forMs
      kept.ageWithheld(this.#jump.until, absence.forMs)
    }
  }

  onPeer(event: PeerEvent, now: Instant): void {
    if (!this.#isActive) this.#authors.expire(now)
    this.#authors.onPeer(event, now)
    this.#handover.onPeer(event)
  }

  /** That author has ended before its `join`. */
  onNeverListed(claim: Claim, now: Instant): void {
    this.#authors.remember(claim, now, true)
    this.#authors.identify({ claim, hasDeparted: true }, now)
  }

  onLeave(now: Instant): void {
    this.own.onLeave()
    this.#handover.onLeave(now)
  }

  /** The time for the flush is over. */
  onDepart(): void {
    this.#parts.losses.add('unconfirmed', this.own.abandon('leave') + this.#handover.abandon(Infinity))
  }

  /** Sends what the budget allows, and counts the rest. */
  onEnd(now: Instant): void {
    this.#forwarder.duties(now)
    this.#parts.losses.add('unconfirmed', this.own.unsent)
    this.own.abandon('close')
  }

  /** A member has passed on what it or others have said. */
  take(message: MessageOf<'broadcast'>, sender: Life, home: Address, now: Instant): void {
    const { members, memberRules, speakers } = this.#parts
    const isResponse = message.isRepair === true
    // This member sets the pace of what it asks for, so the rate limit is for the rest.
    const isRequested = isResponse && this.#digests.takeCredit()
    const authors = new Map<Instance, Address>()
    let hasNews = message.author !== undefined && this.#authors.identify(message.author, now)
    this.#isActive = true
    this.#overload.onDatagram(isResponse ? undefined : members.member(sender), now)
    for (const item of message.items) {
      if (item.instance === memberRules.self.instance || item.ageMs >= KEPT_MS) continue
      if (speakers.get(item.instance) === undefined && !this.#authors.has(item) && !this.#unknown.take(now)) continue
      const { heard, tokens } = speakers.speaks(item.instance, now)
      if (heard.has(item.number)) continue
      if (!isRequested && !tokens.take(now)) speakers.floods(item.name)
      else if (heard.add(item.number, now)) {
        hasNews = true
        const kept = this.#hear(item, now)
        // An old one was missed by few, and comparing finds them.
        if (!isResponse && now - kept.bornAt < MISSED_AFTER_MS) this.#forwarder.forward(kept, sender.instance, now)
        const author = item.ageMs >= TOLD_BACK_AFTER_MS ? members.member(item)?.shown?.address : undefined
        if (author !== undefined) authors.set(item.instance, author)
      }
    }
    // Each once, however many there were: its address is sent hardly more than came.
    for (const [instance, author] of authors) this.#tellMadeUp(instance, author, 0, now)
    if (isResponse) this.#digests.onResponse(message, home, hasNews, now)
  }

  /** Somebody says what it has heard: it is told what it lacks. */
  compared(message: MessageOf<'heard'>, asker: Asker & Author, now: Instant): void {
    const { comparing, members, memberRules, speakers } = this.#parts
    const { instance, home } = asker
    const { pull } = message
    const peer = home === undefined ? undefined : members.member(asker)
    if (peer !== undefined && pull !== undefined && pull.pauseMs > 0) this.#forwarder.pause(peer, pull.pauseMs, now)
    // Also if nothing is lacking: to find that out means to look at all that is kept.
    if (pull?.credit === 0 || !comparing.take(now)) return
    this.#isActive = true
    const lives = message.lives.map((life) => ({ ...life, ranges: life.ranges.slice(0, 2 * RANGES_PULLED) }))
    if (pull !== undefined) this.#repairs.respond({ ...message, lives, pull }, asker, now)
    if (home === undefined) return
    const { instance: own } = memberRules.self
    for (const life of message.lives)
      if (peer !== undefined && memberRules.isOwn(life.instance)) this.#handover.confirm(life)
    // It may have been told a part: who speaks in its name can leave gaps.
    if (this.own.skipPast(message.lives.find((life) => life.instance === own)?.ranges ?? [], now))
      this.#tellHeard(own, [1, this.own.lastNumber], home, now)
    const last = lives.find((life) => life.instance === instance)?.ranges.at(-1)
    // All of them only if it asks for that: numbers far ahead are never reached, and it would be told for ever.
    const asksForAll = message.behind === message.through
    if (last !== undefined && (asksForAll || speakers.get(instance)?.heard.has(last + 1) === true))
      this.#tellMadeUp(instance, home, last, now)
    const isLacking = (life: Heard): boolean =>
      life.instance !== own && speakers.get(life.instance)?.heard.hasAll(life.ranges) !== true
    if (message.opens && lives.some(isLacking)) this.#digests.onBehind(home, now)
  }

  duties(now: Instant): void {
    if (!this.#isActive) return
    if (now >= this.#sweepAt) this.#sweep(now)
    this.#authors.reportDepartures()
    for (const task of this.#tasks) task.duties(now)
  }

  earliest(now: Instant): Instant | undefined {
    if (!this.#isActive) return undefined
    let earliest = Infinity
    for (const task of this.#tasks) earliest = Math.min(earliest, task.earliest(now) ?? Infinity)
    return earliest === Infinity ? undefined : (earliest as Instant)
  }

  /** Discards what is too old for repair, and counts what that proves lost. */
  #sweep(now: Instant): void {
    const { kept, losses, memberRules, speakers } = this.#parts
    this.#sweepAt = later(now, SWEEP_EACH_MS)
    this.#authors.expire(now)
    if (this.#hasUndelivered) this.#deliverIfOwed(now)
    let missed = 0
    for (const {
      said: { instance, number },
      bornAt,
    } of kept.dropOutdated(now)) {
      if (now - bornAt <= this.#parts.absences.ageMs(now) && !memberRules.isOwn(instance))
        missed += speakers.get(instance)?.heard.expire(number) ?? 0
    }
    losses.add('expired', missed)
    losses.add('unconfirmed', this.#handover.abandon(now - KEPT_MS))
  }

  /** Peers send a broadcast only once, and may confirm a suspend only after that (W8). */
  #deliverIfOwed(now: Instant): void {
    const startedAt = now - this.#parts.absences.ageMs(now)
    this.#hasUndelivered = false
    for (const { items } of this.#parts.kept.logs.values()) {
      for (const kept of items) {
        if (kept.undeliveredFrom === undefined) continue
        if (kept.undeliveredFrom < startedAt) this.#hasUndelivered = true
        else {
          kept.undeliveredFrom = undefined
          this.#authors.deliver(withAge(kept, now), now)
        }
      }
    }
  }

  /** Tells a life which numbers this member has heard above the `last` that it has used. */
  #tellMadeUp(instance: Instance, home: Address, last: number, now: Instant): void {
    const heard = this.#parts.speakers.get(instance)?.heard.from(last + 1) ?? []
    if (heard.length > 0) this.#tellHeard(instance, heard, home, now)
  }

  /** Says to one member, and of one life alone, what was heard. */
  #tellHeard(instance: Instance, ranges: readonly number[], to: Address, now: Instant): void {
    if (!this.#parts.comparing.take(now)) return
    this.#parts.writer.bare(to, {
      kind: 'heard',
      forMs: 0,
      behind: instance,
      through: instance,
      lives: [{ instance, ranges }],
      opens: false,
    })
  }

  #hear(item: Broadcast, now: Instant): Kept {
    const { name, instance, number, asks, data } = item
    // It is as old as it can be, as far as others are concerned: whoever has joined meanwhile must not hear it.
    const isUnsure = now < this.#stall.untilMs
    const jump = this.#jump !== undefined && now - this.#jump.at < READ_WITHIN_MS ? this.#jump : undefined
    const bornAt = later(now, -item.ageMs - (isUnsure ? this.#stall.lateMs : 0) - (jump?.suspendedMs ?? 0))
    const toldFrom = jump?.until ?? (isUnsure ? later(now, UNSURE_MS) : later(bornAt, MISSED_AFTER_MS))
    const { absences } = this.#parts
    const kept: Kept = {
      said: { name, instance, number, asks, data },
      bornAt,
      mayBeYounger: isUnsure,
      toldFrom,
      targets: [],
    }
    // What was said before this member was there is not for its service, but others may have missed it.
    if (item.ageMs <= absences.ageMs(now)) this.#authors.deliver(item, now)
    else if (absences.hasUnconfirmedJump(now)) {
      kept.undeliveredFrom = later(now, -item.ageMs)
      this.#hasUndelivered = true
    }
    this.#parts.kept.add(kept)
    return kept
  }
}
