/**
 * Tells the members that `send()` to this one to stop while a `message` handler is behind, and to go on afterwards.
 * `stop` also keeps their queued sends with them, until `resume`. `refuse` stops them for good, at the end of a drain.
 *
 * A sender that leaves passes the stop of a queue that still has room, since its supervisor may soon kill it.
 *
 * The notices have a channel of their own, because the client accounts for every byte of the messaging channel.
 */
import type { Task } from '../../../protocol/schedule.ts'
import { HOLD_REFRESH_MS, STALL_TIMEOUT_MS } from '../../../protocol/tools/queue-limits.ts'
import { type Claim, type Instant, later } from '../../../protocol/types.ts'
import { type Channel, type ChannelHandlers, CHANNELS } from '../../shared/streams/channel.ts'
import type { Streams } from '../../shared/streams/layer.ts'
import type { Lane } from '../../shared/streams/message-queue.ts'
import type { DirectEvent } from './commands.ts'
import { decodeHold, encodeHold, type HoldFrame } from './frames.ts'

/** The latest stop of one peer. */
interface Stop {
  readonly type: Extract<HoldFrame, 'stop' | 'full' | 'stuck' | 'bare-stop'>
  readonly at: Instant
  /** When its full queue last moved. */
  readonly movedAt: number
  isObeyed: boolean
}

export class SendHolds implements ChannelHandlers, Task {
  readonly #streams: Streams
  readonly #channel: Channel
  readonly #emit: (event: DirectEvent) => void
  readonly #onWritten: (name: string) => void
  /** Earliest first. Key: name. Bound: the members. */
  readonly #stops = new Map<string, Stop>()
  #isLeaving = false

  constructor(streams: Streams, emit: (event: DirectEvent) => void, onWritten: (name: string) => void) {
    this.#channel = streams.open(CHANNELS.holds, this)
    this.#streams = streams
    this.#emit = emit
    this.#onWritten = onWritten
  }

  /** The peers whose queue is nearly full, or full. */
  get stopping(): IteratorObject<string> {
    return this.#stops.keys()
  }

  /** The peers that have just repeated that their queue is full. */
  fullPeers(now: Instant): string[] {
    const isFresh = (stop: Stop): boolean => isFull(stop) && now - stop.at < 2 * HOLD_REFRESH_MS
    return [...this.#stops].filter(([, stop]) => isFresh(stop)).map(([name]) => name)
  }

  /** Undefined if the stream shows that. Passing a bare stop for longer could overflow its queue. */
  movedAt(name: string): number | undefined {
    const stop = this.#stops.get(name)
    if (stop === undefined || stop.type === 'stop') return undefined
    return stop.type === 'bare-stop' ? -Infinity : stop.movedAt
  }

  write(type: Exclude<HoldFrame, 'bare-stop'>, names: readonly string[], now: Instant): void {
    const frame = encodeHold(type)
    for (const name of names) if (this.#channel.write(name, frame, now)) this.#onWritten(name)
  }

  onLeave(now: Instant): void {
    this.#isLeaving = true
    for (const [name, stop] of this.#stops) this.#obey(name, stop, isFull(stop), now)
  }

  /** The peers get a last burst, and keep what they have room for. */
  onEnd(now: Instant): void {
    for (const name of this.#stops.keys()) this.#resume(name, now)
  }

  earliest(): Instant | undefined {
    const stop = this.#stops.values().next().value
    return stop && later(stop.at, STALL_TIMEOUT_MS)
  }

  duties(now: Instant): void {
    for (const [name, { at }] of this.#stops) if (now >= later(at, STALL_TIMEOUT_MS)) this.#resume(name, now)
  }

  /** Or two members that flood each other could not stop each other. */
  laneOf(): Lane {
    return 'urgent'
  }

  onMessage({ name }: Claim, frame: Uint8Array, now: Instant): void {
    const type = decodeHold(frame)
    if (type === 'hold' || type === 'release' || type === 'refuse') this.#emit({ type, name })
    else if (type === 'resume') this.#resume(name, now)
    else if (type !== undefined) this.#stop(name, type, now)
  }

  onDelivered(): void {}

  /** A hold is repeated, and it expires without its release. */
  onLost(): void {}

  #stop(name: string, type: Stop['type'], now: Instant): void {
    const before = this.#stops.get(name)
    const movedAt = type === 'stuck' ? (before?.movedAt ?? -Infinity) : now
    const stop = { type, at: now, movedAt, isObeyed: before?.isObeyed === true }
    this.#stops.delete(name)
    this.#stops.set(name, stop)
    this.#obey(name, stop, !this.#isLeaving || isFull(stop), now)
  }

  #resume(name: string, now: Instant): void {
    const stop = this.#stops.get(name)
    this.#stops.delete(name)
    if (stop !== undefined) this.#obey(name, stop, false, now)
  }

  /** A repeated stop also reaches a stream that has been reset since. */
  #obey(name: string, stop: Stop, isObeyed: boolean, now: Instant): void {
    if (!isObeyed && !stop.isObeyed) return
    if (isObeyed !== stop.isObeyed) this.#emit({ type: isObeyed ? 'stop' : 'resume', name })
    stop.isObeyed = isObeyed
    this.#streams.setStopped(name, isObeyed, now)
  }
}

function isFull({ type }: Stop): boolean {
  return type === 'full' || type === 'stuck'
}
