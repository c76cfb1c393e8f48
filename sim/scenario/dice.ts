/** The random numbers of scenario generation. */
import { exponential, naturalLogarithm } from '../../src/protocol/tools/arithmetic.ts'
import { below, fraction, type Random, shuffle } from '../../src/protocol/tools/random.ts'
import { fork } from '../kernel/random.ts'
import type { Span } from './ranges.ts'

/** Where the outcomes of dice come from. */
interface Source {
  chance(probability: number): boolean
  /** At least 0 and below 1. */
  fraction(): number
  below(bound: number): number
  /** This many different numbers below `bound`. */
  distinct(count: number, bound: number): readonly number[]
}

function randomSource(random: Random): Source {
  return {
    chance: (probability) => fraction(random) < probability,
    fraction: () => fraction(random),
    below: (bound) => below(random, bound),
    distinct: (count, bound) => shuffle(random, [...Array(bound).keys()]).slice(0, count),
  }
}

/** Each outcome takes the next choice, in a cycle. A smaller choice gives a smaller outcome, so they shrink together. */
function chosenSource(choices: readonly number[]): Source {
  let used = 0
  const next = (): number => choices[used++ % choices.length] ?? 0
  return {
    chance: (probability) => next() >= 1 - probability,
    fraction: next,
    below: (bound) => Math.floor(next() * bound),
    distinct: (count, bound) => {
      const left = [...Array(bound).keys()]
      // One choice, read digit by digit, so that later outcomes keep their choices when `count` shrinks.
      let position = next()
      return Array.from({ length: count }).flatMap(() => {
        position = (position % 1) * left.length
        return left.splice(Math.floor(position), 1)
      })
    },
  }
}

/** The random choices that the scenario generator needs. */
export class Dice {
  readonly #source: Source

  /**
   * The same seed and labels give the same values; other labels give unrelated ones. In place of a seed, a property test gives its
   * choices: fractions from 0 to below 1.
   */
  constructor(seed: number | readonly number[], ...labels: readonly (string | number)[]) {
    this.#source = typeof seed === 'number' ? randomSource(fork(seed, 'scenario', ...labels)) : chosenSource(seed)
  }

  chance(probability: number): boolean {
    return this.#source.chance(probability)
  }

  /** A whole number, both ends included. Throws if there is none, as drawing again and again would never end. */
  whole(atLeast: number, atMost: number): number {
    if (!(atMost >= atLeast)) throw new RangeError(`there is no whole number from ${atLeast} to ${atMost}`)
    return atLeast + this.#source.below(atMost - atLeast + 1)
  }

  /** A multiple of `step` between two of them: a number that reads well. */
  round(atLeast: number, atMost: number, step: number): number {
    const least = Math.ceil(atLeast / step)
    // Ten digits, so that three times 0.1 is 0.3.
    return Number((step * this.whole(least, Math.max(least, Math.floor(atMost / step)))).toPrecision(10))
  }

  from({ atLeast, atMost, step }: Span): number {
    return this.round(atLeast, atMost, step)
  }

  /** Any whole millisecond between two times; the first one after `fromMs` if there is none. */
  time(fromMs: number, untilMs: number): number {
    return this.round(fromMs, untilMs, 1)
  }

  /** Whole milliseconds, uniform in the logarithm. */
  delay(atLeastMs: number, atMostMs: number): number {
    return Math.round(this.#logUniform(atLeastMs, atMostMs, this.#source.fraction()))
  }

  /** Such delays in ascending order, one from each equal part of the range, so that they leave no wide gap. */
  delays(count: number, atLeastMs: number, atMostMs: number): readonly number[] {
    return Array.from({ length: count }, (_, part) =>
      Math.round(this.#logUniform(atLeastMs, atMostMs, (part + this.#source.fraction()) / count)),
    )
  }

  /** Uniform in the logarithm, rounded to two digits: each order of magnitude is equally likely. */
  scaled(atLeast: number, atMost: number): number {
    return Number(this.#logUniform(atLeast, atMost, this.#source.fraction()).toPrecision(2))
  }

  #logUniform(atLeast: number, atMost: number, position: number): number {
    return atLeast * exponential(position * naturalLogarithm(atMost / atLeast))
  }

  one<Item>(items: readonly Item[]): Item {
    return items[this.whole(0, items.length - 1)] as Item
  }

  shuffled<Item>(items: readonly Item[]): readonly Item[] {
    return items.reduce<readonly Item[]>((before, item) => before.toSpliced(this.whole(0, before.length), 0, item), [])
  }

  /** This many different items, in their original order. */
  some<Item>(items: readonly Item[], count: number): readonly Item[] {
    const chosen = new Set(this.#source.distinct(count, items.length))
    return items.filter((_item, index) => chosen.has(index))
  }
}
