/** Turns the calls of a row into its cell, and compares two cells. */
import { spread } from '../bench/figures.ts'
import type { Call } from './play.ts'
import type { Situation } from './situation.ts'

const MOST_EXTRA_LOSS = 0.5
const LATENCY_FACTOR = 2
const LATENCY_SLACK_MS = 50

export interface Score {
  /** In percent. */
  readonly lost: number
  /** Of the calls that succeeded, or `Infinity` if none did. */
  readonly p99Ms: number
}

export function scoreOf(calls: readonly Call[]): Score {
  const timesMs = calls.flatMap(({ ms }) => ms ?? [])
  return {
    lost: (100 * (calls.length - timesMs.length)) / calls.length,
    p99Ms: timesMs.length === 0 ? Infinity : spread(timesMs).mostMs,
  }
}

/** How `build` is worse than `base`, beyond what is allowed. */
export function regressions(base: Score, build: Score): string[] {
  const found: string[] = []
  if (build.lost > base.lost + MOST_EXTRA_LOSS) found.push(`loses over ${MOST_EXTRA_LOSS} points more`)
  if (build.p99Ms > LATENCY_FACTOR * base.p99Ms + LATENCY_SLACK_MS)
    found.push(`has over ${LATENCY_FACTOR} times the p99 plus ${LATENCY_SLACK_MS} ms`)
  return found
}

export function cellOf(
  { shows, backends, weights = Array(backends).fill(1) }: Situation,
  calls: readonly Call[],
): string {
  const { lost, p99Ms } = scoreOf(calls)
  const cell = `${lost.toFixed(2)} / ${p99Ms.toFixed(0)}`
  if (shows === undefined) return cell
  const shareOf = (backend: number): number => calls.filter((call) => call.backend === backend).length / calls.length
  const total = weights.reduce((sum, weight) => sum + weight)
  const off = weights.reduce((sum, weight, backend) => sum + Math.max(0, shareOf(backend) - weight / total), 0)
  return `${cell}, ${shows} ${(100 * (shows === 'off' ? off : shareOf(0))).toFixed(1)}`
}
