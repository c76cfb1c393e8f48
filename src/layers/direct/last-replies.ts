/**
 * Replies that are in transit during a graceful leave.
 *
 * A member announces its leave without waiting for a caller that has stalled, so the announcement can overtake replies.
 * It then carries a bit that keeps requests open, until an `end` frame follows the last reply.
 */
import type { LayerContext } from '../../protocol/layer.ts'
import type { PeerEvent } from '../../protocol/outbox.ts'
import type { Task } from '../../protocol/schedule.ts'
import { lingerMs } from '../../protocol/settings/formulas.ts'
import { Deadlines } from '../../protocol/tools/deadlines.ts'
import { hasFeature, type Instant, later } from '../../protocol/types.ts'
import { FEATURES } from '../features.ts'
import type { Channel } from '../streams/channel.ts'
import type { Streams } from '../streams/layer.ts'
import type { DirectEvent } from './commands.ts'
import { encodeFrame } from './frames.ts'

/** In a `left` claim. */
const REPLIES_FOLLOW = FEATURES.streams

const END = encodeFrame({ type: 'end', data: new Uint8Array(0) })

/** Whether `replies-ended` will follow this event. */
export function isGracefulLeave(event: PeerEvent): boolean {
  return event.type === 'leave' && event.reason === 'left'
}

/** The responder's side. */
export class OwedReplies {
  readonly #members: LayerContext['members']
  readonly #channel: Channel
  /** Unacknowledged replies. Key: name. Bound: the peers with queued messages. */
  readonly #counts = new Map<string, number>()
  /** The leave was announced with replies owed. */
  #isDraining = false

  constructor(members: LayerContext['members'], channel: Channel) {
    this.#members = members
    this.#channel = channel
  }

  get leaveBit(): number {
    return this.#isDraining ? REPLIES_FOLLOW : 0
  }

  add(name: string): void {
    this.#counts.set(name, (this.#counts.get(name) ?? 0) + 1)
  }

  /** A reply was acknowledged or lost. `end` waits for the last one, because the client may hold more until then. */
  settle(name: string, now: Instant): void {
    const count = (this.#counts.get(name) ?? 0) - 1
    if (count > 0) return void this.#counts.set(name, count)
    this.#counts.delete(name)
    if (this.#isDraining) this.#channel.write(name, END, now)
  }

  /** Every peer sees the bit, and any of them may have a request that gets no reply. */
  onDepart(now: Instant): void {
    this.#isDraining = this.#counts.size > 0
    if (!this.#isDraining) return
    for (const { name } of this.#members.peers) if (!this.#counts.has(name)) this.#channel.write(name, END, now)
  }

  /** Puts `end` into the last burst. */
  onEnd(now: Instant): void {
    if (this.#isDraining) for (const name of this.#counts.keys()) this.#channel.write(name, END, now)
    this.#isDraining = false
  }
}

/** The caller's side. */
export class AwaitedReplies implements Task {
  readonly #context: LayerContext<DirectEvent>
  readonly #streams: Pick<Streams, 'heardAt'>
  /** Members whose `end` has come before their leave. Bound: the members. */
  readonly #ended = new Set<string>()
  /** Members whose leave has come first, and when to check them for silence. Bound: the tombstones. */
  readonly #leavers = new Deadlines<string>()

  constructor(context: LayerContext<DirectEvent>, streams: Pick<Streams, 'heardAt'>) {
    this.#context = context
    this.#streams = streams
  }

  onPeer(event: PeerEvent, now: Instant): void {
    if (event.type !== 'join' && event.type !== 'leave') return
    const { members, settings } = this.#context
    const { name, instance } = event.claim
    const hasEnded = this.#ended.delete(name)
    if (!isGracefulLeave(event)) return this.#leavers.has(name) ? this.#report(name) : undefined
    const last = members.get(name)?.claim
    if (hasEnded || last?.instance !== instance || !hasFeature(last, REPLIES_FOLLOW)) return this.#report(name)
    this.#leavers.set(name, later(now, lingerMs(settings)))
  }

  onEndFrame(name: string): void {
    if (this.#leavers.has(name)) this.#report(name)
    else if (this.#context.members.get(name)?.isListed !== false) this.#ended.add(name)
  }

  earliest(): Instant | undefined {
    return this.#leavers.earliest()
  }

  duties(now: Instant): void {
    for (let name = this.#leavers.takeDue(now); name !== undefined; name = this.#leavers.takeDue(now)) {
      const silentAt = (this.#streams.heardAt(name) ?? -Infinity) + lingerMs(this.#context.settings)
      if (now < silentAt) this.#leavers.set(name, silentAt as Instant)
      else this.#report(name)
    }
  }

  #report(name: string): void {
    this.#leavers.delete(name)
    this.#context.emit({ type: 'replies-ended', name })
  }
}
