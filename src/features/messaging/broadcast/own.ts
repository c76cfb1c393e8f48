/** Queues, numbers and starts this member's own broadcasts and requests. */
import type { Entry } from '../../../protocol/members/table.ts'
import type { Task } from '../../../protocol/schedule.ts'
import { broadcastSends } from '../../../protocol/settings/formulas.ts'
import { TokenBucket } from '../../../protocol/tools/bucket.ts'
import { shareOf } from '../../../protocol/tools/memory.ts'
import { type Instant, later } from '../../../protocol/types.ts'
import { costOf, type Kept, MISSED_AFTER_MS } from './kept.ts'
import { TAKEN_PER_SECOND } from './speakers.ts'
import type { Authors } from './authors.ts'
import type { Forwarder } from './forwarder.ts'
import type { Handover } from './handover.ts'
import type { SharedParts } from './parts.ts'

/** This member's own that are on their way at a time. Any more wait until one of them has been sent to enough members. */
export const OWN_AT_ONCE = 64

/**
 * This member's own that begin in a second, and at once; half of what the others take of it. In a small cluster nothing else holds them
 * back.
 */
export const OWN_PER_SECOND: number = TAKEN_PER_SECOND / 2

/** A backlog is reported once a broadcast has waited this long, and then at this interval. */
const BACKLOG_REPORT_MS = 1000

/** The last number there is: 32 bits. */
export const LAST_NUMBER = 0xffff_ffff

interface Call {
  readonly id: number
  readonly data: Uint8Array
  readonly at: Instant
}

/** Requests have a lane of their own, so that they do not wait behind a burst of broadcasts. */
class Lane {
  /** Key: id, oldest first. Bound: a share of the memory budget. */
  readonly backlog = new Map<number, Call>()
  /** Value: id. Bound: {@link OWN_AT_ONCE}. */
  readonly inFlight = new Map<Kept, number>()
  #bytes = 0

  get canStart(): boolean {
    return this.backlog.size > 0 && this.inFlight.size < OWN_AT_ONCE
  }

  add(call: Call, limitBytes: number): boolean {
    if (this.#bytes + costOf(call) > limitBytes) return false
    this.#bytes += costOf(call)
    this.backlog.set(call.id, call)
    return true
  }

  delete(id: number): boolean {
    const call = this.backlog.get(id)
    if (call !== undefined) this.#bytes -= costOf(call)
    return this.backlog.delete(id)
  }
}

interface OwnParts extends SharedParts {
  readonly authors: Authors
  readonly forwarder: Forwarder
  readonly handover: Handover
}

export class OwnBroadcasts implements Task {
  readonly #parts: OwnParts
  readonly #tokens: TokenBucket
  readonly #broadcasts = new Lane()
  readonly #requests = new Lane()
  /** Started requests by id, and their ids by number. Bound: the service's open calls. */
  readonly #open = new Map<number, Kept>()
  readonly #ids = new Map<number, number>()
  #leavesWithBacklog = false
  #number = 0
  #numberedSince: Instant
  #reportedAt = -Infinity

  constructor(parts: OwnParts, now: Instant) {
    this.#parts = parts
    this.#tokens = new TokenBucket(OWN_PER_SECOND, OWN_PER_SECOND, now)
    this.#numberedSince = now
  }

  get lastNumber(): number {
    return this.#number
  }

  /** Broadcasts that have not gone to all their first recipients. */
  get unsent(): number {
    return this.#broadcasts.backlog.size + this.#broadcasts.inFlight.size
  }

  get leavesWithBacklog(): boolean {
    return this.#leavesWithBacklog
  }

  get queued(): number {
    return [this.#broadcasts, this.#requests].reduce(
      (sum, { backlog, inFlight }) => sum + backlog.size + inFlight.size,
      0,
    )
  }

  add(id: number, data: Uint8Array, asks: boolean, now: Instant): void {
    const lane = asks ? this.#requests : this.#broadcasts
    if (lane.add({ id, data, at: now }, shareOf(this.#parts.memory, 'waitingBroadcasts'))) return this.duties(now)
    this.#parts.losses.add('overflow', 1)
    if (!asks) this.#parts.emit({ type: 'dropped', id, by: 'overflow' })
  }

  /** The id of the open request with that number. */
  idOf(number: number): number | undefined {
    return this.#ids.get(number)
  }

  /** Retransmits a request to members that have not replied. */
  remind(id: number, peers: readonly Entry[], now: Instant): void {
    const kept = this.#open.get(id)
    if (kept !== undefined) this.#parts.forwarder.push(kept, peers, now)
  }

  cancel(id: number): void {
    if (this.#requests.delete(id)) this.#parts.losses.add('timeout', 1)
    const kept = this.#open.get(id)
    if (kept === undefined) return
    if (!this.#requests.inFlight.has(kept)) this.#parts.forwarder.withdraw(kept)
    this.#open.delete(id)
    this.#ids.delete(kept.said.number)
  }

  /** It has no targets left. */
  onSent(kept: Kept, now: Instant): void {
    this.#finish(kept)
    this.duties(now)
  }

  /** A leave has little time for a backlog, and one recipient is enough to spread a broadcast. */
  onLeave(): void {
    const { backlog, inFlight } = this.#broadcasts
    this.#leavesWithBacklog = backlog.size > 0
    if (backlog.size > 0) for (const { targets } of inFlight.keys()) targets.splice(1)
  }

  /** Settles all broadcasts. Returns how many had not started. */
  abandon(by: 'leave' | 'close'): number {
    const { backlog, inFlight } = this.#broadcasts
    const { size } = backlog
    for (const kept of inFlight.keys()) this.#finish(kept)
    for (const id of backlog.keys()) {
      this.#broadcasts.delete(id)
      this.#parts.emit(by === 'leave' ? { type: 'dropped', id, by } : { type: 'sent', id })
    }
    return size
  }

  /**
   * Others have heard more of this life than it has said: somebody speaks in its name, or it is a restored snapshot. What it says next
   * needs numbers that they have not heard. No life says more than {@link TAKEN_PER_SECOND}, so a lie uses up the numbers after 50 days at
   * the earliest. False if it knew.
   */
  skipPast(heard: readonly number[], now: Instant): boolean {
    const most = TAKEN_PER_SECOND * (1 + (now - this.#numberedSince) / 1000)
    const before = this.#number
    for (const number of heard) if (number <= most) this.#number = Math.max(this.#number, number)
    return this.#number > before
  }

  duties(now: Instant): void {
    while (this.#requests.canStart && this.#tokens.take(now)) this.#start(this.#requests, now)
    while (this.#broadcasts.canStart && this.#tokens.take(now)) this.#start(this.#broadcasts, now)
  }

  earliest(now: Instant): Instant | undefined {
    return this.#requests.canStart || this.#broadcasts.canStart ? this.#tokens.readyAt(now) : undefined
  }

  /** Numbers are assigned only here, so that a gap in them proves a loss to the receiver. */
  #start(lane: Lane, now: Instant): void {
    const { authors, forwarder, handover, members, memberRules, ring, speakers, watch } = this.#parts
    const { id, data, at } = lane.backlog.values().next().value as Call
    this.#reportBacklog(at, now)
    lane.delete(id)
    if (this.#number === LAST_NUMBER) this.#renumber(now)
    const { name, instance } = memberRules.self
    const said = { name, instance, number: ++this.#number, asks: lane === this.#requests, data }
    const kept: Kept = { said, bornAt: now, toldFrom: later(now, MISSED_AFTER_MS), targets: [] }
    speakers.speaks(instance, now).heard.add(said.number, now)
    authors.remember(memberRules.self, now)
    watch?.said(said.number)
    this.#parts.kept.add(kept)
    if (said.asks) {
      this.#open.set(id, kept)
      this.#ids.set(said.number, id)
    } else handover.add(kept)
    lane.inFlight.set(kept, id)
    forwarder.push(kept, ring.take(handover.isLeaving ? 1 : broadcastSends(members.size)), now)
    if (kept.targets.length === 0) this.#finish(kept)
  }

  #finish(kept: Kept): void {
    const id = this.#broadcasts.inFlight.get(kept)
    this.#broadcasts.inFlight.delete(kept)
    this.#requests.inFlight.delete(kept)
    if (id !== undefined) this.#parts.emit({ type: 'sent', id })
  }

  #reportBacklog(since: Instant, now: Instant): void {
    if (now - Math.max(since, this.#reportedAt) < BACKLOG_REPORT_MS) return
    this.#reportedAt = now
    this.#parts.emit({ type: 'backlog', count: this.queued })
  }

  /** Nobody has heard anything of a new instance. */
  #renumber(now: Instant): void {
    const { memberRules } = this.#parts
    memberRules.renew(memberRules.self.incarnation, now)
    this.#number = 0
    this.#numberedSince = now
  }
}
