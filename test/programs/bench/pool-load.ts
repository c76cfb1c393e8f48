/** What the simulated and the real benchmark of the pool share. */
import { fraction, type Random } from '../../../src/protocol/tools/random.ts'

/** Longer than any run. */
export const KEEP_FAILED_MS = 300_000

/** The times of requests from independent users: a Poisson process. */
export function* arrivalTimes(random: Random, perSecond: number, fromMs: number, untilMs: number): Generator<number> {
  const gapMs = (): number => (-Math.log(1 - fraction(random)) * 1000) / perSecond
  for (let atMs = fromMs + gapMs(); atMs < untilMs; atMs += gapMs()) yield atMs
}
