/**
 * Tells the members that `send()` to this one to stop while a `message` handler is behind, and to go on afterwards.
 * `stop` also keeps their queued sends with them, until `resume`. `refuse` stops them for good, at the end of a drain.
 *
 * The notices have a channel of their own, because the client accounts for every byte of the messaging channel.
 */
import type { Task } from '../../protocol/schedule.ts'
import { STALL_TIMEOUT_MS } from '../../protocol/tools/queue-limits.ts'
import { type Claim, type Instant, later } from '../../protocol/types.ts'
import { type Channel, type ChannelHandlers, CHANNELS } from '../streams/channel.ts'
import type { Streams } from '../streams/layer.ts'
import type { Lane } from '../streams/message-queue.ts'
import type { DirectEvent } from './commands.ts'

/** A type's index is its number on the wire. */
const TYPES = ['hold', 'release', 'stop', 'resume', 'refuse'] as const

export class SendHolds implements ChannelHandlers, Task {
  readonly #streams: Streams
  readonly #channel: Channel
  readonly #emit: (event: DirectEvent) => void
  readonly #onWritten: (name: string) => void
  /** When each peer's stop lapses, earliest first. Key: name. Bound: the members. */
  readonly #stops = new Map<string, Instant>()
  #ignoresStops = false

  constructor(streams: Streams, emit: (event: DirectEvent) => void, onWritten: (name: string) => void) {
    this.#channel = streams.open(CHANNELS.holds, this)
    this.#streams = streams
    this.#emit = emit
    this.#onWritten = onWritten
  }

  write(type: (typeof TYPES)[number], names: readonly string[], now: Instant): void {
    const frame = Uint8Array.of(TYPES.indexOf(type))
    for (const name of names) if (this.#channel.write(name, frame, now)) this.#onWritten(name)
  }

  /** This member ends. Its peers get all that is queued, and keep what they have room for. */
  ignoreStops(now: Instant): void {
    this.#ignoresStops = true
    for (const name of this.#stops.keys()) this.#resume(name, now)
  }

  earliest(): Instant | undefined {
    return this.#stops.values().next().value
  }

  duties(now: Instant): void {
    for (const [name, until] of this.#stops) if (now >= until) this.#resume(name, now)
  }

  /** Or two members that flood each other could not stop each other. */
  laneOf(): Lane {
    return 'urgent'
  }

  onMessage({ name }: Claim, frame: Uint8Array, now: Instant): void {
    const type = TYPES[frame[0] ?? TYPES.length]
    if (type === 'stop') this.#stop(name, now)
    else if (type === 'resume') this.#resume(name, now)
    else if (type !== undefined) this.#emit({ type, name })
  }

  onDelivered(): void {}

  /** A hold is repeated, and it expires without its release. */
  onLost(): void {}

  #stop(name: string, now: Instant): void {
    if (this.#ignoresStops) return
    if (!this.#stops.delete(name)) this.#emit({ type: 'stop', name })
    this.#stops.set(name, later(now, STALL_TIMEOUT_MS))
    this.#streams.setStopped(name, true, now)
  }

  #resume(name: string, now: Instant): void {
    if (!this.#stops.delete(name)) return
    this.#emit({ type: 'resume', name })
    this.#streams.setStopped(name, false, now)
  }
}
