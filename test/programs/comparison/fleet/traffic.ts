/** Several probe intervals, so that the rate does not depend on where the window falls. */
export const WINDOW_MS = 4000

interface Sample {
  readonly at: number
  readonly packets: number
}

/** The packet rate over a sliding window, from samples of a counter. */
export class Traffic {
  #samples: Sample[] = []

  add(at: number, packets: number): void {
    const first = this.#samples.findLastIndex((sample) => at - sample.at >= WINDOW_MS)
    this.#samples = [...this.#samples.slice(Math.max(first, 0)), { at, packets }]
  }

  /** Packets a second, or NaN until the window is full. */
  get rate(): number {
    const [first, last] = [this.#samples[0], this.#samples.at(-1)]
    if (first === undefined || last === undefined || last.at - first.at < WINDOW_MS) return NaN
    return ((last.packets - first.packets) * 1000) / (last.at - first.at)
  }

  /** The start of the window, if its rate is within `limit`. A lull that began before `earliest` does not count. */
  quietSince(limit: number, earliest: number): number | undefined {
    const from = this.#samples[0]?.at
    return from !== undefined && from >= earliest && this.rate <= limit ? from : undefined
  }
}
