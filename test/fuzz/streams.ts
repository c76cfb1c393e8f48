/**
 * Streams with valid addressing and numbering, which random datagrams rarely have. They carry mutated copies of the
 * members' own frames, and so reach the reassembler and the decoders of every channel.
 */
import { CHANNELS } from '../../src/features/shared/streams/channel.ts'
import { type ChannelMessage, Reassembler, Segmenter } from '../../src/features/shared/streams/chunks.ts'
import type { Segment } from '../../src/features/shared/streams/codec.ts'
import { type Dice, Ring } from './datagrams.ts'

export class ForgedStreams {
  readonly #dice: Dice
  /** Key: channel and first byte, so that rare frame types are not crowded out. Bound: 16 × 256. */
  readonly #corpus = new Map<number, Ring<ChannelMessage>>()
  #stream = 0

  constructor(dice: Dice) {
    this.#dice = dice
  }

  learn({ payload }: Segment): void {
    const frames: ChannelMessage[] = []
    new Reassembler().add(payload, frames)
    for (const frame of frames) {
      const key = 256 * frame.channel + (frame.data[0] ?? 0)
      const ring = this.#corpus.get(key) ?? new Ring(8)
      ring.add(frame)
      this.#corpus.set(key, ring)
    }
  }

  /** The segments of a stream that replaces all earlier ones. Some are lost, repeated or out of order. */
  next(): Segment[] {
    const dice = this.#dice
    const stream = (this.#stream += 1000)
    const segmenter = new Segmenter(dice.of([24, 200, 1000]))
    for (let left = dice.below(8); left >= 0; left--) segmenter.push(this.#frame())
    const segments: Segment[] = []
    for (let sequence = 0; !segmenter.isEmpty; sequence++) {
      const segment = { stream, sequence, packet: sequence, urgent: dice.once(2), payload: segmenter.cut().payload }
      if (!dice.once(10)) segments.push(segment)
      if (dice.once(5)) segments.splice(dice.below(segments.length + 1), 0, segment)
    }
    return segments
  }

  /** The first run of such a stream. It takes two or three slices, so that it crowds out few other datagrams. */
  nextRun(): Segment {
    const segmenter = new Segmenter(1000)
    for (let left = this.#dice.below(8); left >= 0; left--) segmenter.push(this.#frame())
    segmenter.push({ channel: CHANNELS.messaging, data: new Uint8Array(1200 + this.#dice.below(2000)) })
    const { payload } = segmenter.cut()
    const more: Uint8Array[] = []
    while (!segmenter.isEmpty) more.push(segmenter.cut().payload)
    return { stream: (this.#stream += 1000), sequence: 0, packet: 1, urgent: true, payload, more }
  }

  #frame(): ChannelMessage {
    const dice = this.#dice
    if (this.#corpus.size === 0 || dice.once(5)) {
      return {
        channel: dice.of(Object.values(CHANNELS)),
        data: Uint8Array.from({ length: dice.below(20) }, () => dice.below(dice.of([8, 256]))),
      }
    }
    const { channel, data: original } = dice.of(dice.of([...this.#corpus.values()]).values)
    const data = Uint8Array.from(original)
    while (dice.once(2)) data[dice.below(data.length)] = dice.of([0, 0xff, dice.below(8), dice.below(256)])
    return { channel, data: dice.once(5) ? data.subarray(0, dice.below(data.length + 1)) : data }
  }
}
