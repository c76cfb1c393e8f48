/** What else a machine does: its processes wait for the processor whenever they would wake, and work more slowly. */
import { type Field, number, optional } from '../../src/input/checks.ts'
import type { Random } from '../../src/protocol/tools/random.ts'
import type { Scheduler } from '../kernel/scheduler.ts'
import { latencyOf } from '../kernel/latency.ts'

/** How busy a machine is. */
export interface LoadOptions {
  /** How late a process is woken, on the average, in milliseconds; exponentially distributed. Default: 50. */
  readonly lateMs?: number | undefined
  /** How long each datagram takes it, in milliseconds. Default: 1. */
  readonly datagramMs?: number | undefined
}

/** Of a busy machine. */
export const LOAD_FIELDS: Readonly<Record<keyof LoadOptions, Field>> = {
  lateMs: optional(number({ whole: false, atLeast: 0.001, atMost: 10_000 })),
  datagramMs: optional(number({ whole: false, atLeast: 0, atMost: 1000 })),
}

/** About what 16 endless loops on two cores do to others: these woke 25 ms late in the median, 134 at 95 % and 234 at 99 %. */
const USUAL_LATE_MS = 50
const USUAL_DATAGRAM_MS = 1

export class Load {
  readonly datagramMs: number
  readonly #scheduler: Scheduler
  readonly #untilMs: number
  readonly #random: Random
  readonly #drawn: ((first: number, second: number) => number) | undefined

  /** From now on until then. */
  constructor(scheduler: Scheduler, untilMs: number, { lateMs = USUAL_LATE_MS, datagramMs = USUAL_DATAGRAM_MS }: LoadOptions, random: Random) {
    this.#scheduler = scheduler
    this.#untilMs = untilMs
    this.#random = random
    this.#drawn = latencyOf({ distribution: 'exponential', leastMs: 0, meanMs: lateMs }).drawn
    this.datagramMs = datagramMs
  }

  get lasts(): boolean {
    return this.#scheduler.nowMs < this.#untilMs
  }

  /** How long the next wake-up waits for the processor. */
  lateMs(): number {
    return this.#drawn?.(this.#random.uint32(), 0) ?? 0
  }
}
