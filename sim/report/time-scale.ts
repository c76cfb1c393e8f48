/** Where a time is drawn. */

/** A part of the run that is drawn from one share of the width to another, each from 0 to 1. */
export interface Stretch {
  readonly fromMs: number
  readonly toMs: number
  readonly from: number
  readonly to: number
  /** Nothing changes in it, and it is drawn much shorter than the others. */
  readonly isCut: boolean
}

export class TimeScale {
  readonly stretches: readonly Stretch[]
  /** The times at the left and the right edge. */
  readonly fromMs: number
  readonly toMs: number

  /** They follow one another, and there is at least one. */
  constructor(stretches: readonly Stretch[]) {
    this.stretches = stretches
    this.fromMs = (stretches[0] as Stretch).fromMs
    this.toMs = (stretches.at(-1) as Stretch).toMs
  }

  /** From 0 to 1. A time outside the scale is at its edge. */
  at(ms: number): number {
    const stretch = this.stretches.find(({ toMs }) => ms < toMs)
    if (stretch === undefined) return 1
    const { fromMs, toMs, from, to } = stretch
    return from + (Math.max(0, ms - fromMs) / (toMs - fromMs)) * (to - from)
  }

  /** The inverse of {@link at}. */
  ms(share: number): number {
    const stretch = this.stretches.find(({ to }) => share < to)
    if (stretch === undefined || share >= 1) return this.toMs
    const { fromMs, toMs, from, to } = stretch
    return fromMs + (Math.max(0, share - from) / (to - from)) * (toMs - fromMs)
  }

  /** Whether any part of this period is on the scale. */
  shows(fromMs: number, toMs: number = fromMs): boolean {
    return fromMs <= this.toMs && toMs >= this.fromMs
  }

  /** The part between two shares of the width, spread over the whole width. */
  zoomed(left: number, right: number): TimeScale {
    const parts = this.stretches.filter(({ from, to }) => to > left && from < right)
    const spread = (share: number): number => (share - left) / (right - left)
    return new TimeScale(
      parts.map((part) => {
        const [from, to] = [Math.max(left, part.from), Math.min(right, part.to)]
        const isCut = part.isCut && parts.length > 1
        return { fromMs: this.ms(from), toMs: this.ms(to), from: spread(from), to: spread(to), isCut }
      }),
    )
  }
}

export function microseconds(ms: number): number {
  return Math.round(1000 * ms)
}

/** Every time in the page is rounded alike, so that things which happened together still do. */
export function pageTime(ms: number): number {
  return microseconds(ms) / 1000
}
