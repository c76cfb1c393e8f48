/** What this member remembers of each life that says something: which of its broadcasts it has heard, and whether it says too much. */
import type { LayerContext } from '../../../protocol/layer.ts'
import { TokenBucket } from '../../../protocol/tools/bucket.ts'
import type { Instance, Instant } from '../../../protocol/types.ts'
import type { BroadcastEvent } from './commands.ts'

/** Messages of one life that are taken in a second, and at once. A member sends half as many, so only a flood is refused. */
export const TAKEN_PER_SECOND = 1000

/** Lives that are remembered. Beyond that the one silent for longest is forgotten, and what it said could be told a second time. */
export const SPEAKERS_LIMIT = 16_384

export interface Speaker {
  readonly heard: HeardNumbers
  readonly tokens: TokenBucket
}

export class Speakers {
  readonly #parts: Pick<LayerContext<BroadcastEvent>, 'counters' | 'emit'>
  /** Key: instance, longest silent first. Bound: {@link SPEAKERS_LIMIT}. */
  readonly #all = new Map<Instance, Speaker>()

  constructor(parts: Pick<LayerContext<BroadcastEvent>, 'counters' | 'emit'>) {
    this.#parts = parts
  }

  get(instance: Instance): Speaker | undefined {
    return this.#all.get(instance)
  }

  /** The life has said something. */
  speaks(instance: Instance, now: Instant): Speaker {
    const speaker = this.#all.get(instance) ?? {
      heard: new HeardNumbers(),
      tokens: new TokenBucket(TAKEN_PER_SECOND, TAKEN_PER_SECOND, now),
    }
    this.#all.delete(instance)
    if (this.#all.size >= SPEAKERS_LIMIT) this.#all.delete(this.#all.keys().next().value as Instance)
    this.#all.set(instance, speaker)
    return speaker
  }

  /** It says more than {@link TAKEN_PER_SECOND}: this message is not taken. */
  floods(name: string): void {
    this.#parts.counters.ignored.flood++
    this.#parts.emit({ type: 'flood', name })
  }
}

/**
 * Gaps in what was heard of one life. Beyond that the range that has not grown for longest is forgotten. If copies of them all may still be
 * under way, it is the highest one if that is too far ahead to be true, and otherwise the new number is not taken. No gap counts as heard:
 * a number far ahead can be made up, and would silence that life.
 */
export const GAPS_LIMIT = 64

/** Milliseconds after which no copy of a broadcast is taken any more: a little longer than members keep it. */
export const COPIED_MS = 130_000

/** So many messages a life can say meanwhile: one that is further ahead of another was made up. */
const MOST_SAID = (COPIED_MS / 1000) * TAKEN_PER_SECOND

/** Numbers that were heard, as ranges: a life numbers what it says from 1 on, so there is mostly one. */
export class HeardNumbers {
  /** First and last number of each range, rising; two ranges never touch. Bound: twice {@link GAPS_LIMIT}, and one range. */
  readonly #ends: number[] = []
  /** When each range has last grown. Bound: half of that. */
  readonly #grownAt: Instant[] = []
  /** The highest number that has expired. */
  #expired: number | undefined

  /** False if it was heard before, or there are too many gaps. */
  add(number: number, now: Instant): boolean {
    const [ends, grownAt] = [this.#ends, this.#grownAt]
    let index = ends.length
    while (index > 0 && (ends[index - 2] as number) > number) index -= 2
    // The range before `index` begins at or below the number, the one at `index` above it.
    const lastBelow = ends[index - 1]
    if (lastBelow !== undefined && number <= lastBelow) return false
    const touchesBelow = lastBelow === number - 1
    const touchesAbove = ends[index] === number + 1
    const range = index / 2
    if (touchesBelow && touchesAbove) {
      ends.splice(index - 1, 2)
      grownAt.splice(range - 1, 2, now)
    } else if (touchesBelow) {
      ends[index - 1] = number
      grownAt[range - 1] = now
    } else if (touchesAbove) {
      ends[index] = number
      grownAt[range] = now
    } else {
      ends.splice(index, 0, number, number)
      grownAt.splice(range, 0, now)
      if (grownAt.length > GAPS_LIMIT + 1) return this.#forgetOne(range, now) !== range
    }
    return true
  }

  /** Returns which range that was; the new one if there is no better. */
  #forgetOne(newest: number, now: Instant): number {
    const oldest = this.#grownAt.indexOf(Math.min(...this.#grownAt) as Instant)
    const isOver = now - (this.#grownAt[oldest] as Instant) >= COPIED_MS
    const isFarAhead = (this.#ends.at(-2) as number) - (this.#ends[2 * newest] as number) > MOST_SAID
    const range = isOver ? oldest : isFarAhead ? this.#grownAt.length - 1 : newest
    this.#ends.splice(2 * range, 2)
    this.#grownAt.splice(range, 1)
    return range
  }

  /** A received broadcast is too old for repair, and so are all before it. Returns how many since the last never came. */
  expire(number: number): number {
    const previous = this.#expired ?? number
    this.#expired = Math.max(previous, number)
    if (number <= previous + 1) return 0
    const ranges = this.from(previous + 1)
    let missed = number - previous - 1
    for (let index = 0; (ranges[index] ?? Infinity) < number; index += 2) {
      missed -= Math.min(ranges[index + 1] as number, number - 1) - (ranges[index] as number) + 1
    }
    return missed
  }

  has(number: number): boolean {
    return isWithin(number, this.#ends)
  }

  /** Whether all numbers of these ranges were heard. */
  hasAll(ranges: readonly number[]): boolean {
    for (let index = 0; index < ranges.length; index += 2) {
      const first = ranges[index] as number
      const place = this.#ends.findIndex((end, at) => at % 2 === 1 && end >= first)
      if (place === -1 || (this.#ends[place - 1] as number) > first || (this.#ends[place] as number) < (ranges[index + 1] as number)) return false
    }
    return true
  }

  /** The ranges, without what is below `least`. */
  from(least: number): readonly number[] {
    const ranges: number[] = []
    for (let index = 0; index < this.#ends.length; index += 2) {
      const last = this.#ends[index + 1] as number
      if (last >= least) ranges.push(Math.max(least, this.#ends[index] as number), last)
    }
    return ranges
  }
}

/** Whether one of the ranges has the number. */
export function isWithin(number: number, ranges: readonly number[]): boolean {
  for (let index = 0; index < ranges.length; index += 2) {
    if (number >= (ranges[index] as number) && number <= (ranges[index + 1] as number)) return true
  }
  return false
}
