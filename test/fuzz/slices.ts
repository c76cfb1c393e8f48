/** Slices with a token that a member has issued, which random datagrams never have. They reach its joiner. */
import { Slicer } from '../../src/wire/slices.ts'
import { type Dice, Ring } from './datagrams.ts'

const HEADER_BYTES = 16

export class ForgedSlices {
  readonly #dice: Dice
  readonly #slicer = new Slicer()
  /** Key: the host that has issued them. Bound: the members. */
  readonly #tokens = new Map<string, Ring<Uint8Array>>()

  constructor(dice: Dice) {
    this.#dice = dice
  }

  learn(host: string, token: Uint8Array): void {
    this.#tokens.getOrInsertComputed(host, () => new Ring(4)).add(token)
  }

  /** Some are lost, repeated, out of order, cut short or changed. */
  cut(host: string, datagram: Uint8Array): Uint8Array[] {
    const dice = this.#dice
    const slices: Uint8Array[] = []
    const token = dice.of(this.#tokens.get(host)?.values ?? [new Uint8Array(8)])
    for (const slice of this.#slicer.cut(datagram, token)) {
      if (!dice.once(20)) slices.splice(dice.below(slices.length + 1), 0, slice)
      if (dice.once(3)) slices.splice(dice.below(slices.length + 1), 0, this.#changed(slice))
    }
    return slices
  }

  #changed(original: Uint8Array): Uint8Array {
    const dice = this.#dice
    const slice = Uint8Array.from(original)
    while (dice.once(2))
      slice[dice.below(dice.of([4, HEADER_BYTES, slice.length]))] = dice.of([0, 1, 53, 54, 0xff, dice.below(256)])
    return dice.once(5) ? slice.subarray(0, dice.below(dice.of([2 * HEADER_BYTES, slice.length]))) : slice
  }
}
