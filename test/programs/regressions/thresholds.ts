/** How much each measure must rise to count as a regression. */
import type { Conditions } from './conditions.ts'
import { isTime, STORM } from './observations.ts'
import type { Pair } from './pairs.ts'

/** A change must exceed both. */
interface Threshold {
  readonly ratio: number
  readonly difference: number
}

const MEMBERSHIP_TIME = /^time to (?:start|join|leave|heal|notice)/
const TRAFFIC = /^(?:packets|kilobytes)(?! at rest)/

const LEAST_MS = 20
const LEAST_TRAFFIC = 10

function thresholdOf(measure: string, { profile }: Conditions): Threshold {
  if (MEMBERSHIP_TIME.test(measure)) {
    return { ratio: 1.25, difference: profile === 'fast' || profile === 'local' ? 100 : 500 }
  }
  if (TRAFFIC.test(measure)) return { ratio: 1.25, difference: 0 }
  if (isTime(measure)) return { ratio: 1.1, difference: LEAST_MS }
  // Wrong results and idle traffic.
  return { ratio: 1, difference: 0 }
}

function exceeds(before: number, after: number, { ratio, difference }: Threshold): boolean {
  return after > ratio * before && after - before > difference
}

/** How many times a measure has doubled; negative if it fell. Undefined if it does not apply to both runs. */
export function lossOf(measure: string, { conditions, base, build }: Pair): number | undefined {
  if (measure !== STORM && (STORM in base || STORM in build)) return undefined
  if (isTime(measure) && !(measure in base && measure in build)) return undefined
  const [before, after] = [base[measure] ?? 0, build[measure] ?? 0]
  if (!exceeds(Math.min(before, after), Math.max(before, after), thresholdOf(measure, conditions))) return 0
  // The offset keeps a rise from nearly nothing finite.
  const offset = isTime(measure) ? LEAST_MS : /^(?:packets|kilobytes)/.test(measure) ? LEAST_TRAFFIC : 1
  return Math.log2((after + offset) / (before + offset))
}

/**
 * Whether a loss in these runs is too small on average. The thresholds of membership apply to the mean, and noise
 * carries single runs across them.
 */
export function isTolerated(measure: string, pairs: readonly Pair[]): boolean {
  if (!MEMBERSHIP_TIME.test(measure) && !TRAFFIC.test(measure)) return false
  const side = (name: 'base' | 'build'): number => meanOf(measure, pairs, (pair) => pair[name][measure] ?? 0)
  const least = (part: keyof Threshold): number =>
    meanOf(measure, pairs, ({ conditions }) => thresholdOf(measure, conditions)[part])
  return !exceeds(side('base'), side('build'), { ratio: least('ratio'), difference: least('difference') })
}

/** Over the pairs to which the measure applies. */
export function meanOf(measure: string, pairs: readonly Pair[], value: (pair: Pair) => number): number {
  const values = pairs.filter((pair) => lossOf(measure, pair) !== undefined).map(value)
  return values.reduce((a, b) => a + b, 0) / values.length
}
