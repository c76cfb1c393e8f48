/** Runs the contestants of a benchmark until the compiler and the heap have settled. */
import { median } from './figures.ts'

/** Fewer turns cannot tell a trend from noise. */
const LEAST_TURNS = 8
/** A smaller gain is within the noise of a median. */
const LEAST_FALL = 0.05

export interface Turn {
  readonly calls: number
  /** Per call, in any unit. */
  readonly cost: number
}

/** Whether the last half of the turns cost about as much as the quarter before it. So a longer warm-up notices a slower fall. */
export function hasStoppedFalling(costs: readonly number[]): boolean {
  const half = costs.length >> 1
  if (costs.length < LEAST_TURNS) return false
  return !(median(costs.slice(half)) < (1 - LEAST_FALL) * median(costs.slice(half >> 1, half)))
}

/**
 * Each contestant makes at least `leastCalls`, and goes on until its cost has stopped falling. The minimum is needed since
 * V8 optimizes by counts of calls, so a cost falls in steps. They take turns, as they will when they are measured.
 */
export async function warmUpInTurns(contestants: readonly (() => Promise<Turn>)[], leastCalls = 0): Promise<void> {
  let cold = contestants.map((takeTurn) => ({ takeTurn, calls: 0, costs: [] as number[] }))
  while (cold.length > 0) {
    for (const contestant of cold) {
      const { calls, cost } = await contestant.takeTurn()
      contestant.calls += calls
      contestant.costs.push(cost)
    }
    cold = cold.filter(({ calls, costs }) => calls < leastCalls || !hasStoppedFalling(costs))
  }
}

/** The code for large messages runs seldom, so it needs this many of that size. */
export const LARGE_WARM_UP = { bytes: 1e5, calls: 700 } as const

/** What a further size or shape of message needs, once small and large ones have warmed the code up. */
export function callsToWarm(bytes: number): number {
  return Math.min(2000, 5e6 / bytes)
}
