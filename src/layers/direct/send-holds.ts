/**
 * Tells the members that `send()` to this one to stop while a `message` handler is behind, and to go on afterwards.
 * `refuse` stops them for good, at the end of a drain.
 *
 * The notices have a channel of their own, because the client accounts for every byte of the messaging channel.
 */
import type { Claim, Instant } from '../../protocol/types.ts'
import { type Channel, type ChannelHandlers, CHANNELS } from '../streams/channel.ts'
import type { Streams } from '../streams/layer.ts'
import type { DirectEvent } from './commands.ts'

/** A type's index is its number on the wire. */
const TYPES = ['hold', 'release', undefined, undefined, 'refuse'] as const

export class SendHolds implements ChannelHandlers {
  readonly #channel: Channel
  readonly #emit: (event: DirectEvent) => void
  readonly #onWritten: (name: string) => void

  constructor(streams: Streams, emit: (event: DirectEvent) => void, onWritten: (name: string) => void) {
    this.#channel = streams.open(CHANNELS.holds, this)
    this.#emit = emit
    this.#onWritten = onWritten
  }

  write(type: NonNullable<(typeof TYPES)[number]>, names: readonly string[], now: Instant): void {
    const frame = Uint8Array.of(TYPES.indexOf(type))
    for (const name of names) if (this.#channel.write(name, frame, now)) this.#onWritten(name)
  }

  onMessage({ name }: Claim, frame: Uint8Array): void {
    const type = TYPES[frame[0] ?? TYPES.length]
    if (type !== undefined) this.#emit({ type, name })
  }

  onDelivered(): void {}

  /** A hold is repeated, and it expires without its release. */
  onLost(): void {}
}
