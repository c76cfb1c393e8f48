/**
 * Tells peers of requests that their callers have given up.
 *
 * A cancellation travels on the stream, so it survives loss and never overtakes its request. It has a channel of its own,
 * because the client accounts for every byte of the messaging channel.
 *
 * A peer whose handlers are behind grants no credit, and that is the peer that could skip a request. So what the stream
 * does not deliver quickly is also sent once as a notice, which needs no credit.
 */
import type { LayerContext } from '../../../protocol/layer.ts'
import type { Task } from '../../../protocol/schedule.ts'
import { BoundedMap } from '../../../protocol/tools/bounded-map.ts'
import { type Claim, type Instant, later } from '../../../protocol/types.ts'
import { type Channel, type ChannelHandlers, CHANNELS } from '../../shared/streams/channel.ts'
import type { Streams } from '../../shared/streams/layer.ts'
import type { DirectEvent } from './commands.ts'
import { CANCEL_LIMIT, decodeCancel, encodeCancel } from './frames.ts'

/** No notice is needed if the stream delivers within this time. */
const NOTICE_DELAY_MS = 25

/** Notices bypass flow control, so a peer gets only so many at a time, and then none for a while. */
const NOTICE_BURST = 8
const NOTICE_PAUSE_MS = 100

/** Cancellations are kept for so many removed peers, and so many for each. */
const REMOVED_LIMIT = 256
const KEPT_LIMIT = 4096

interface Parts {
  readonly members: LayerContext['members']
  readonly streams: Streams
  readonly emit: (event: DirectEvent) => void
  readonly onWritten: (name: string) => void
}

export class Cancellations implements ChannelHandlers, Task {
  readonly #parts: Parts
  readonly #channel: Channel
  /** The numbers for the next notices, oldest first. Key: name. Bound: the members, and one burst for each. */
  readonly #undelivered = new Map<string, number[]>()
  /** For peers that were removed here. One that has only stalled goes on with its handlers when it returns. Key: instance. */
  readonly #kept = new BoundedMap<string, readonly number[]>(REMOVED_LIMIT)
  #noticesAt = -Infinity as Instant

  constructor(parts: Parts) {
    this.#parts = parts
    this.#channel = parts.streams.open(CHANNELS.cancellations, this)
  }

  send(name: string, numbers: readonly number[], now: Instant): void {
    for (const frame of framesOf(numbers)) {
      if (!this.#channel.write(name, frame, now)) return this.#keep(this.#parts.members.get(name)?.shown, numbers)
      this.#parts.onWritten(name)
    }
    if (this.#undelivered.size === 0) this.#noticesAt = Math.max(this.#noticesAt, now + NOTICE_DELAY_MS) as Instant
    const undelivered = this.#undelivered.getOrInsert(name, [])
    undelivered.push(...numbers.slice(0, NOTICE_BURST * CANCEL_LIMIT - undelivered.length))
  }

  afterJoin({ name, instance }: Claim, now: Instant): void {
    const numbers = this.#kept.get(instance)
    if (this.#kept.delete(instance)) this.send(name, numbers as readonly number[], now)
  }

  earliest(): Instant | undefined {
    return this.#undelivered.size > 0 ? this.#noticesAt : undefined
  }

  duties(now: Instant): void {
    if (this.#undelivered.size === 0 || now < this.#noticesAt) return
    for (const [name, numbers] of this.#undelivered)
      for (const frame of framesOf(numbers)) this.#parts.streams.notify(name, { type: 'cancel', frame })
    this.#undelivered.clear()
    this.#noticesAt = later(now, NOTICE_PAUSE_MS)
  }

  onMessage({ name, instance }: Claim, frame: Uint8Array): void {
    const numbers = decodeCancel(frame)
    if (numbers !== undefined) this.#parts.emit({ type: 'cancelled', from: { name, instance }, numbers })
  }

  onDelivered({ name }: Claim): void {
    if (this.#channel.queuedBytes(name) === 0) this.#undelivered.delete(name)
  }

  onLost(peer: Claim, frames: readonly Uint8Array[]): void {
    this.#undelivered.delete(peer.name)
    this.#keep(
      peer,
      frames.flatMap((frame) => decodeCancel(frame) ?? []),
    )
  }

  #keep(peer: Claim | undefined, numbers: readonly number[]): void {
    if (peer !== undefined)
      this.#kept.set(peer.instance, (this.#kept.get(peer.instance) ?? []).concat(numbers).slice(-KEPT_LIMIT))
  }
}

function* framesOf(numbers: readonly number[]): Generator<Uint8Array> {
  for (let first = 0; first < numbers.length; first += CANCEL_LIMIT)
    yield encodeCancel(numbers.slice(first, first + CANCEL_LIMIT))
}
