/** The inputs of the benchmark, all from its seed. */
import { fork } from '../../../../sim/kernel/random.ts'
import { below, type Random } from '../../../../src/protocol/tools/random.ts'

export type Shape = 'objects' | 'numbers' | 'text' | 'bytes'

const LETTERS = 'bcdfghjklmnpqrstvwxz2456789'
const PEOPLE = ['Zoë Müller', 'Ada Lovelace', 'Grace Hopper', 'José García']

export class Inputs {
  readonly #random: Random

  constructor(seed: number) {
    this.#random = fork(seed, 'breadth')
  }

  below(bound: number): number {
    return below(this.#random, bound)
  }

  word(length: number): string {
    return Array.from({ length }, () => LETTERS[this.below(LETTERS.length)]).join('')
  }

  /** The pods of one deployment, sorted as `members()` is. */
  podNames(count: number): string[] {
    const prefix = `checkout-api-${this.word(10)}`
    const names = new Set<string>()
    while (names.size < count) names.add([prefix, this.word(5)].join('-'))
    return [...names].sort()
  }

  /** Names with nothing in common. */
  randomNames(count: number): string[] {
    return Array.from({ length: count }, () => this.word(12)).sort()
  }

  /** About so many bytes as JSON, or as they are for `bytes`. */
  payload(bytes: number, shape: Shape): unknown {
    if (shape === 'text') return this.word(bytes)
    if (shape === 'bytes') return Buffer.from(this.word(bytes))
    if (shape === 'numbers') return Array.from({ length: Math.ceil(bytes / 8) }, () => this.below(1e6) / 100)
    return Array.from({ length: Math.ceil(bytes / 100) }, () => ({
      id: this.below(1e6),
      sku: `sku-${this.word(3)}`,
      price: this.below(5000) / 100,
      tags: [this.word(3), this.word(2)],
      owner: { name: PEOPLE[this.below(PEOPLE.length)], ok: true },
    }))
  }
}

export function payloadTitle(bytes: number, shape: Shape): string {
  const size = bytes >= 1e6 ? `${bytes / 1e6} MB` : bytes >= 1000 ? `${bytes / 1000} kB` : `${bytes} B`
  return shape === 'bytes' ? `${size} of binary data` : `${size} of ${shape}`
}

/** As a peer's user would send it. */
export function serialized(data: unknown): Buffer | string {
  return Buffer.isBuffer(data) ? data : JSON.stringify(data)
}
