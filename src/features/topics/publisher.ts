/**
 * The sending half of topics: tracks what each peer subscribes to, fans messages out and applies backpressure.
 *
 * Every kind of loss has the same repair. The publisher forgets the peer's subscriptions and asks for them again, and
 * it answers each subscription that is new to it with the age of the latest message that the peer may lack. A gap
 * therefore follows all the messages that it stands for, and needs no further publish.
 *
 * After an overflow, the peer counts as congested until that answer. The client then learns which calls must reject.
 */
import { type MemoryBudget, shareOf } from '../../protocol/tools/memory.ts'
import type { Instant } from '../../protocol/types.ts'
import { type Channel, costOf } from '../shared/streams/channel.ts'
import type { Streams } from '../shared/streams/layer.ts'
import { STALL_TIMEOUT_MS } from '../../protocol/tools/queue-limits.ts'
import { BACKLOG_MS } from '../shared/streams/limits.ts'
import type { DropReason, TopicsCommand, TopicsEvent } from './commands.ts'
import { DrainRate } from './drain-rate.ts'
import { encodeControl, isDataOrEnd, type ListFrame } from './frames.ts'
import { type Held, HeldPublications, type Publication, publicationsOf } from './held-publications.ts'
import { PublishHistory } from './history.ts'
import { HIGH_WATER_MARK, LOW_WATER_MARK, PUBLISH_WINDOW, SUBSCRIPTIONS_LIMIT } from './limits.ts'
import { Overflow } from './overflow.ts'

/** A subscriber that is behind has a backlog of its own, so its queue here is shorter, and has no lower bound. */
const BEHIND_SHARE = 1 / 4

/** A message takes at least this much of a burst, which bounds the handler calls that a request waits behind. */
const LEAST_BURST_BYTES = 64

type StreamStates = Pick<Streams, 'progressAt' | 'isSilent' | 'mayStillAnswer' | 'isBehind' | 'inFlightBytes'>

/** Queued bytes up to which frames may stay in Node's buffer pool. Small ones can hold 50 times as much. */
const POOLED_LIMIT = 512 * 1024

/** Above this share of the account, which a burst alone does not reach, `publish()` waits for every subscriber that has a backlog. */
const CROWDED_SHARE = 3 / 4

/** Room for a batch of calls, or for those that resolve without waiting. A queue's limit falls as it grows, hence twice. */
const SLACK_BYTES = 2 * PUBLISH_WINDOW

interface Recipient {
  readonly name: string
  readonly drainRate: DrainRate
  /** Published in the current burst, whose first {@link LOW_WATER_MARK} never wait, and when it began or last waited. */
  burst: { bytes: number; at: Instant }
  /** Undefined until the peer answers the `watch`. Bound: {@link SUBSCRIPTIONS_LIMIT}. */
  topics: Set<string> | undefined
  /** Everything published while a new peer's answer is awaited, up to a burst. Bound: half the budget. */
  held: Held | undefined
  /** Defined from an overflow until the peer has caught up or stalled. */
  overflow: Overflow | undefined
  /** The position at which its latest overflow ended. Earlier calls wait for it no more, even if a flood goes on. */
  recoveredAt: number
}

interface Congestion {
  progressAt: Instant | undefined
  stalledMs: number
}

export class Publisher {
  readonly #channel: Channel
  readonly #streams: StreamStates
  readonly #emit: (event: TopicsEvent) => void
  readonly #burstBytes: number
  readonly #history = new PublishHistory()
  readonly #held = new HeldPublications()
  /** Key: name. Bound: the members, as for the two below. */
  readonly #recipients = new Map<string, Recipient>()
  readonly #congested = new Map<Recipient, Congestion>()
  /** Those whose `watch` could not be queued. */
  readonly #unwatched = new Set<Recipient>()
  /** For each recipient whose handlers are behind: their topics, and the milliseconds until each hold expires. Bound: its subscriptions. */
  readonly #holds = new Map<Recipient, Map<string, number>>()
  /** Their topics with a hold that has had no release, although it may have expired. Bound: the same. */
  readonly #unreleased = new WeakMap<Recipient, Set<string>>()
  /** The topics on which `publish()` waits, and up to which position. Bound: the service's own calls. */
  readonly #draining = new Map<string, number>()
  /** That of the latest message, and the same when the client last learned that no subscriber is congested. */
  #position = 0
  #clearAt = 0
  #isLeaving = false
  #leavesWithBacklog = false

  constructor(channel: Channel, streams: StreamStates, memory: MemoryBudget, emit: (event: TopicsEvent) => void) {
    this.#burstBytes = shareOf(memory, 'burst')
    this.#channel = channel
    this.#streams = streams
    this.#emit = emit
  }

  get hasPublished(): boolean {
    return !this.#history.isEmpty
  }

  get awaitsSubscriptions(): boolean {
    for (const { name, topics } of this.#recipients.values()) {
      if (topics === undefined && !this.#streams.isSilent(name)) return true
    }
    return false
  }

  get needsCheck(): boolean {
    return this.#congested.size > 0 || this.#unwatched.size > 0 || this.#holds.size > 0
  }

  /** Whether messages wait for the subscriptions of a peer that has been silent for less than that. */
  holdsMessages(patienceMs: number): boolean {
    const isOwed = ({ name, held }: Recipient): boolean =>
      held?.first.publication !== undefined && this.#streams.mayStillAnswer(name, patienceMs)
    return this.#recipients.values().some(isOwed)
  }

  /** Undefined while that peer's subscriptions are unknown. */
  topicsOf(name: string): ReadonlySet<string> | undefined {
    return this.#recipients.get(name)?.topics
  }

  add(name: string, now: Instant): void {
    if (this.#recipients.has(name)) return
    const recipient: Recipient = {
      name,
      drainRate: new DrainRate(),
      burst: { bytes: 0, at: now },
      topics: undefined,
      held: this.#held.fromNow(),
      overflow: undefined,
      recoveredAt: 0,
    }
    this.#recipients.set(name, recipient)
    this.#watch(recipient, now)
  }

  remove(name: string, now: Instant): void {
    const recipient = this.#recipients.get(name)
    if (recipient === undefined) return
    this.#recipients.delete(name)
    this.#unwatched.delete(recipient)
    this.#congested.delete(recipient)
    this.#holds.delete(recipient)
    this.#release(now)
  }

  publish(command: Extract<TopicsCommand, { type: 'publish' }>, now: Instant): void {
    const { topic, frame: given, position, continuesBatch } = command
    // A view of Node's pool would hold all of it while queued. A copy costs a fifth of a small message, so only a backlog gets one.
    const frame = this.#channel.totalBytes > POOLED_LIMIT ? this.#stored(topic, given) : given
    const mustFit = continuesBatch || position - this.#clearAt <= PUBLISH_WINDOW
    const slackBytes = mustFit ? SLACK_BYTES : 2 * Math.min(0, costOf(frame) - PUBLISH_WINDOW)
    const publication = { topic, frame, position, slackBytes, previousAt: this.#history.latest(topic) }
    let isHeld = false
    this.#position = position
    this.#history.record(topic, now)
    for (const recipient of this.#recipients.values()) {
      if (!wants(recipient, topic)) continue
      if (now - recipient.burst.at > BACKLOG_MS && this.#backlogOf(recipient) === 0)
        recipient.burst = { bytes: 0, at: now }
      recipient.burst.bytes += Math.max(LEAST_BURST_BYTES, frame.length)
      const { held } = recipient
      if (held === undefined) this.#writeData(recipient, publication, now)
      else if (held.endsAt === undefined && this.#held.bytesOf(held) <= this.#burstBytes + Math.max(0, slackBytes)) {
        if (!isHeld) this.#held.add(publication, held)
        isHeld = true
      } else this.#skipUnheld(recipient, held, publication, now)
      this.#updateCongestion(recipient, now)
    }
  }

  drain(topic: string, askedFor: number, now: Instant): void {
    let position = Math.max(this.#position, askedFor)
    this.#draining.set(topic, askedFor)
    for (const recipient of this.#congested.keys()) {
      if (wants(recipient, topic)) position = Math.min(position, recipient.recoveredAt)
      if (position < askedFor) return
    }
    for (const holds of this.#holds.values()) if (holds.has(topic)) return
    this.#draining.delete(topic)
    let window = PUBLISH_WINDOW
    for (const recipient of this.#recipients.values()) {
      // No call may resolve unasked while messages are dropped.
      if (recipient.overflow !== undefined) window = 0
      if (!wants(recipient, topic)) continue
      const restOfBurst = LOW_WATER_MARK - recipient.burst.bytes
      const isInBurst = restOfBurst >= 0 && !this.#streams.isSilent(recipient.name)
      window = Math.min(window, isInBurst ? restOfBurst : this.#markOf(recipient, now) / 2)
    }
    const all = this.#congested.size === 0 && this.#holds.size === 0
    if (all) this.#clearAt = position
    this.#emit({ type: 'drained', topic, position, all, window })
  }

  /** Nothing is published after this. */
  leave(now: Instant): void {
    if (this.#isLeaving) return
    this.#isLeaving = true
    this.#leavesWithBacklog = this.#congested.size > 0
    for (const recipient of this.#recipients.values()) this.#writeEnd(recipient, now)
    if (this.#leavesWithBacklog) this.#channel.markBacklog()
  }

  /** No peer can report its subscriptions any more. Each gets what was held for it, and ignores other topics. */
  end(now: Instant): void {
    for (const recipient of this.#recipients.values()) {
      const { name, held } = recipient
      if (held !== undefined) this.onSubscriptions(name, { type: 'subscriptions', topics: this.#topicsIn(held) }, now)
      this.#endOverflow(recipient, recipient.overflow?.topics)
    }
  }

  /** The same for a peer that drains, whose subscriptions would arrive after its fence has left. */
  sendHeld(name: string, now: Instant): void {
    const topics = this.#topicsIn(this.#recipients.get(name)?.held)
    if (topics.length > 0) this.onSubscriptions(name, { type: 'subscriptions', topics }, now)
  }

  onSubscriptions(name: string, { type, topics }: ListFrame, now: Instant): void {
    const recipient = this.#recipients.get(name)
    if (recipient === undefined) return
    const known = recipient.topics
    if (type === 'subscriptions') {
      recipient.topics = new Set(topics)
      // What was held for it has yet to be sent, so it has not caught up.
      if (recipient.held === undefined) this.#endOverflow(recipient, recipient.topics)
      this.#catchUp(
        recipient,
        topics.filter((topic) => known?.has(topic) !== true),
        now,
      )
    } else if (type === 'unsubscribe') {
      for (const topic of topics) known?.delete(topic)
    } else if (known !== undefined) {
      const added = topics.filter((topic) => !known.has(topic)).slice(0, SUBSCRIPTIONS_LIMIT - known.size)
      for (const topic of added) known.add(topic)
      this.#catchUp(recipient, added, now)
    }
    this.#updateCongestion(recipient, now)
    this.#release(now)
  }

  onHold(name: string, { type, topics }: ListFrame, now: Instant): void {
    const recipient = this.#recipients.get(name)
    if (recipient === undefined) return
    const unreleased = this.#unreleased.getOrInsertComputed(recipient, () => new Set())
    for (const topic of topics) {
      const isHeld = type === 'hold' && recipient.topics?.has(topic) === true
      // Not again after an expiry, since that handler may be waiting for this member.
      if (isHeld && !unreleased.has(topic)) this.#emit({ type: 'held', topic })
      if (isHeld) unreleased.add(topic)
      else unreleased.delete(topic)
      this.#setHold(recipient, topic, isHeld)
    }
    this.#release(now)
  }

  onDelivered(name: string, frames: readonly Uint8Array[], now: Instant): void {
    const recipient = this.#recipients.get(name)
    if (recipient === undefined) return
    let bytes = 0
    for (const frame of frames) bytes += costOf(frame)
    recipient.drainRate.add(bytes, now)
    this.#updateCongestion(recipient, now)
  }

  onLost(name: string, now: Instant): void {
    const recipient = this.#recipients.get(name)
    if (recipient !== undefined) this.#watch(recipient, now)
  }

  /** `elapsedMs` is the time since the last check, without this member's own stalls. */
  check(elapsedMs: number, now: Instant): void {
    for (const recipient of this.#unwatched) this.#watch(recipient, now)
    for (const [recipient, holds] of this.#holds) {
      for (const [topic, leftMs] of holds) {
        if (leftMs > elapsedMs) holds.set(topic, leftMs - elapsedMs)
        else this.#expireHold(recipient, topic, now)
      }
    }
    for (const [recipient, congestion] of this.#congested) {
      const progressAt = this.#streams.progressAt(recipient.name)
      congestion.stalledMs = progressAt === congestion.progressAt ? congestion.stalledMs + elapsedMs : 0
      congestion.progressAt = progressAt
      this.#updateCongestion(recipient, now)
      if (congestion.stalledMs < STALL_TIMEOUT_MS || !this.#congested.has(recipient)) continue
      this.#channel.discard(recipient.name, isDataOrEnd, now)
      this.#endOverflow(recipient, undefined)
      this.#drop(recipient, 'stall', now)
    }
  }

  /** With the messages of the subscriber that is furthest behind, which is likely to free it last. */
  #stored(topic: string, frame: Uint8Array): Uint8Array {
    let slowest = ''
    let mostBytes = 0
    for (const { name, topics } of this.#recipients.values()) {
      const bytes = topics?.has(topic) === true ? this.#channel.queuedBytes(name) : 0
      if (bytes <= mostBytes) continue
      slowest = name
      mostBytes = bytes
    }
    return this.#channel.store(slowest, frame)
  }

  #topicsIn(held: Held | undefined): string[] {
    return [...new Set(publicationsOf(held).map(({ topic }) => topic))]
  }

  #setHold(recipient: Recipient, topic: string, isHeld: boolean): void {
    const holds = this.#holds.get(recipient) ?? new Map<string, number>()
    if (isHeld) holds.set(topic, STALL_TIMEOUT_MS)
    else holds.delete(topic)
    if (holds.size > 0) this.#holds.set(recipient, holds)
    else this.#holds.delete(recipient)
  }

  #expireHold(recipient: Recipient, topic: string, now: Instant): void {
    if (this.#draining.has(topic)) this.#emit({ type: 'hold-expired', name: recipient.name, topic })
    this.#setHold(recipient, topic, false)
    this.#release(now)
  }

  /** Reports what the peer has missed on the `added` topics, and then sends what was held for it. */
  #catchUp(recipient: Recipient, added: readonly string[], now: Instant): void {
    const topics = recipient.topics as ReadonlySet<string>
    const held = publicationsOf(recipient.held).filter(({ topic }) => topics.has(topic))
    if (recipient.overflow?.on(topics).length === 0) recipient.overflow = undefined
    recipient.held = undefined
    this.#unwatched.delete(recipient)
    const skippedAt = new Map(added.map((topic) => [topic, this.#history.latest(topic)]))
    for (const { topic, previousAt } of held.toReversed()) skippedAt.set(topic, previousAt)
    for (const [topic, at] of skippedAt) {
      if (at !== undefined) this.#write(recipient, encodeControl({ type: 'skipped', topic, ageMs: now - at }), now)
    }
    for (const publication of held) this.#writeData(recipient, publication, now)
    if (recipient.overflow !== undefined && recipient.topics !== undefined) this.#overflow(recipient, now)
    if (this.#isLeaving) this.#writeEnd(recipient, now)
    if (this.#leavesWithBacklog && held.length > 0) this.#channel.markBacklog()
  }

  #writeEnd(recipient: Recipient, now: Instant): void {
    const topics = [...(recipient.topics ?? [])]
    // If the queue is full, the missing frame is itself the report of a gap.
    if (topics.length > 0) this.#channel.write(recipient.name, encodeControl({ type: 'end', topics }), now)
  }

  /** Once a write has failed, nothing follows it until the peer has caught up. */
  #write(recipient: Recipient, frame: Uint8Array, now: Instant, publication?: Publication): boolean {
    if (recipient.topics === undefined) return false
    if (this.#channel.write(recipient.name, frame, now, publication?.slackBytes)) return true
    this.#overflow(recipient, now, publication?.topic)
    return false
  }

  #writeData(recipient: Recipient, publication: Publication, now: Instant): void {
    const { topic, frame, position } = publication
    if (!this.#write(recipient, frame, now, publication)) recipient.overflow?.add(topic, position)
  }

  /** A whole burst is held for that peer already. It must not keep alive all that is held for later ones. */
  #skipUnheld(recipient: Recipient, held: Held, { topic, position }: Publication, now: Instant): void {
    const overflow = (recipient.overflow ??= new Overflow())
    held.endsAt ??= position
    overflow.add(topic, position)
    if (this.#held.bytesOf(held) <= this.#channel.account.bytes / 2) return
    for (const lost of publicationsOf(held)) overflow.add(lost.topic, lost.position)
    this.#overflow(recipient, now)
  }

  #overflow(recipient: Recipient, now: Instant, topic?: string): void {
    recipient.overflow ??= new Overflow()
    recipient.overflow.topics = recipient.topics
    this.#drop(recipient, 'overflow', now, topic)
  }

  /** Reports what it has missed on those topics. A stalled peer has none: it gets a gap, and fails no call. */
  #endOverflow(recipient: Recipient, topics: ReadonlySet<string> | undefined): void {
    const { name, overflow } = recipient
    if (overflow === undefined) return
    recipient.overflow = undefined
    recipient.recoveredAt = this.#position
    if (topics !== undefined) this.#emit({ type: 'missed', name, missed: overflow.on(topics) })
  }

  #drop(recipient: Recipient, reason: DropReason, now: Instant, topic?: string): void {
    recipient.held = undefined
    this.#emit({ type: 'dropped', name: recipient.name, reason, topic })
    this.#watch(recipient, now)
  }

  /** The request queues behind the peer's backlog, so its answer also shows that the peer has caught up. */
  #watch(recipient: Recipient, now: Instant): void {
    recipient.topics = undefined
    if (this.#channel.write(recipient.name, encodeControl({ type: 'watch' }), now)) this.#unwatched.delete(recipient)
    else this.#unwatched.add(recipient)
    this.#updateCongestion(recipient, now)
  }

  /** The backlog above which `publish()` waits for that subscriber. */
  #markOf({ name, drainRate }: Recipient, now: Instant): number {
    // No request to a silent peer can be answered, and a short backlog for it would only hold back the others.
    if (this.#streams.isSilent(name)) return HIGH_WATER_MARK
    const [drained, inFlight] = [drainRate.bytes(now), this.#streams.inFlightBytes(name)]
    const mark = this.#streams.isBehind(name, now)
      ? BEHIND_SHARE * drained + inFlight
      : Math.max(LOW_WATER_MARK, drained + inFlight)
    return Math.min(HIGH_WATER_MARK, mark)
  }

  #backlogOf({ name, held, topics, overflow }: Recipient): number {
    if (overflow !== undefined) return Infinity
    if (held !== undefined) return this.#held.bytesOf(held)
    return topics === undefined ? 0 : this.#channel.queuedBytes(name)
  }

  #updateCongestion(recipient: Recipient, now: Instant): void {
    const { name, burst, held } = recipient
    // Requests overtake what is held, so a burst waits for the peer's subscriptions.
    const isExempt = held === undefined && burst.bytes <= LOW_WATER_MARK
    const ownMark = isExempt ? HIGH_WATER_MARK : this.#markOf(recipient, now)
    // Many subscribers of different topics could exhaust the total while each stays below its own mark.
    const { used, bytes } = this.#channel.account
    const mark = used > CROWDED_SHARE * bytes ? 0 : ownMark
    if (this.#backlogOf(recipient) <= mark) {
      if (!this.#congested.delete(recipient)) return
      burst.at = now
      this.#release(now)
    } else if (!this.#congested.has(recipient)) {
      this.#congested.set(recipient, { progressAt: this.#streams.progressAt(name), stalledMs: 0 })
    }
  }

  #release(now: Instant): void {
    for (const [topic, position] of this.#draining) this.drain(topic, position, now)
  }
}

function wants({ topics, held, overflow }: Recipient, topic: string): boolean {
  return (topics ?? overflow?.topics)?.has(topic) ?? (held !== undefined || overflow !== undefined)
}
