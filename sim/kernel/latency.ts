/**
 * The latency of a datagram, from one or two random words drawn for it. The same words give the same latency to the last bit on
 * every machine: see src/protocol/tools/arithmetic.ts.
 */
import { exponential, naturalLogarithm } from '../../src/protocol/tools/arithmetic.ts'
import { WORD_RANGE } from './random.ts'

/** One-way latency, in milliseconds. Where the latencies of datagrams differ, they may overtake one another. */
export type LatencyOptions =
  /** Always the same. */
  | number
  /** Uniform between the two. */
  | readonly [leastMs: number, mostMs: number]
  /** Never less than `leastMs`, `meanMs` on average, and now and then several times that. */
  | { readonly distribution: 'exponential'; readonly leastMs: number; readonly meanMs: number }
  /** Half of them take less than `medianMs`. `sigma` is the spread; with 1, one in a hundred takes more than ten medians. */
  | { readonly distribution: 'log-normal'; readonly leastMs?: number | undefined; readonly medianMs: number; readonly sigma: number }

/** A uniform latency, which most links have and which costs one multiplication. Other distributions are in `drawn`. */
export interface Latency {
  readonly leastMs: number
  readonly spreadMs: number
  /** For other distributions: the latency in ms, from two words. */
  readonly drawn: ((first: number, second: number) => number) | undefined
}

export function latencyOf(options: LatencyOptions): Latency {
  if (typeof options === 'number') return { leastMs: options, spreadMs: 0, drawn: undefined }
  if (!('distribution' in options)) return { leastMs: options[0], spreadMs: options[1] - options[0], drawn: undefined }
  const leastMs = options.leastMs ?? 0
  if (options.distribution === 'exponential') {
    const meanMs = options.meanMs - leastMs
    return { leastMs, spreadMs: 0, drawn: (first) => leastMs - meanMs * naturalLogarithm(positive(first)) }
  }
  const { sigma } = options
  const medianMs = options.medianMs - leastMs
  return { leastMs, spreadMs: 0, drawn: (first, second) => leastMs + medianMs * exponential(sigma * normal(first, second)) }
}

/** A latency that at most one datagram in twenty exceeds. */
export function slowLatencyMs(options: LatencyOptions): number {
  const { leastMs, spreadMs, drawn } = latencyOf(options)
  return drawn?.(WORD_RANGE / 20, 0) ?? leastMs + spreadMs
}

/** Uniform from `leastMs` to `leastMs + spreadMs`. */
export function uniformMs(leastMs: number, spreadMs: number, word: number): number {
  return leastMs + (spreadMs * (word >>> 0)) / WORD_RANGE
}

/** Whether something of this probability happens, given a uniform word: never with 0, always with 1. */
export function happens(chance: number, word: number): boolean {
  return word >>> 0 < chance * WORD_RANGE
}

/** A standard normal number from two uniform words (Box and Muller). It is never beyond 6.7. */
export function normal(first: number, second: number): number {
  return Math.sqrt(-2 * naturalLogarithm(positive(first))) * cosineOfTurn(second)
}

/** The word as a fraction above 0 and up to 1. */
function positive(word: number): number {
  return ((word >>> 0) + 1) / WORD_RANGE
}

const QUARTER = WORD_RANGE / 4
const EIGHTH = WORD_RANGE / 8

/** The cosine of the word's fraction of a turn. The polynomials are those of fdlibm, for up to an eighth of a turn either way. */
export function cosineOfTurn(word: number): number {
  const turned = word >>> 0
  const quarters = Math.floor((turned + EIGHTH) / QUARTER)
  const angle = ((turned - quarters * QUARTER) / WORD_RANGE) * (2 * Math.PI)
  switch (quarters % 4) {
    case 0: return smallCosine(angle)
    case 1: return -smallSine(angle)
    case 2: return -smallCosine(angle)
    default: return smallSine(angle)
  }
}

function smallCosine(angle: number): number {
  const z = angle * angle
  const tail = 4.16666666666666019037e-2 + z * (-1.38888888888741095749e-3 + z * (2.48015872894767294178e-5
    + z * (-2.75573143513906633035e-7 + z * (2.08757232129817482790e-9 + z * -1.13596475577881948265e-11))))
  return 1 - (0.5 * z - z * z * tail)
}

function smallSine(angle: number): number {
  const z = angle * angle
  const tail = -1.66666666666666324348e-1 + z * (8.33333333332248946124e-3 + z * (-1.98412698298579493134e-4
    + z * (2.75573137070700676789e-6 + z * (-2.50507602534068634195e-8 + z * 1.58969099521155010221e-10))))
  return angle + angle * z * tail
}
