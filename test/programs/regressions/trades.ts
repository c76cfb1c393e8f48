/** The losses that a build may have against a release, because each buys something. */
import { readFileSync } from 'node:fs'
import { CONDITIONS, type Conditions, MILDEST, TRAITS } from './conditions.ts'
import { rankSumTest } from './statistics.ts'
import { lossOf } from './suspects.ts'
import type { Replay } from './verdict.ts'

export interface Trade {
  /** The release against which it is accepted. */
  readonly base: string
  readonly measure: string
  /** Traits as a finding prints them, such as `members>=12`. All must hold. */
  readonly when: readonly string[]
  readonly reason: string
  /** A scenario that has the loss. Its other conditions are at their mildest. */
  readonly witness: Partial<Conditions>
}

/** The replays of a witness, and the p-value at which they show its loss. */
const REPEATS = 12
const SHOWN = 0.01

/** Reads a JSON file with an array of trades. */
export function readTrades(file: string): Trade[] {
  const trades: Trade[] = JSON.parse(readFileSync(file, 'utf8'))
  for (const [index, trade] of trades.entries()) {
    const problem = problemOf(trade)
    if (problem !== undefined) throw new Error(`Trade ${index + 1} of ${file} ${problem}`)
  }
  return trades
}

function problemOf(trade: Trade): string | undefined {
  const { base, measure, when, reason, witness } = trade
  if (
    [base, measure, reason].some((text) => typeof text !== 'string' || text === '') ||
    !Array.isArray(when) ||
    !witness
  )
    return 'needs a base, a measure, a list "when", a reason and a witness'
  const unknown =
    when.find((given) => !TRAITS.some(({ text }) => text === given)) ??
    Object.keys(witness).find((given) => !CONDITIONS.some((name) => name === given))
  if (unknown !== undefined) return `names ${unknown}, which conditions.ts does not have`
  return covers(trade, measure, { ...MILDEST, ...witness }) ? undefined : 'needs a witness that meets its "when"'
}

export function covers(trade: Trade, measure: string, conditions: Conditions): boolean {
  return trade.measure === measure && TRAITS.every(({ text, holds }) => !trade.when.includes(text) || holds(conditions))
}

/** Plays the witness, so the answer does not depend on which scenarios a comparison happens to draw. */
export async function stillApplies({ measure, witness }: Trade, replay: Replay): Promise<boolean> {
  const conditions = { ...MILDEST, ...witness }
  const runs = await replay(Array.from({ length: REPEATS }, (_, index) => ({ seed: 1, repeat: 1 + index, conditions })))
  const worse = runs.flatMap(({ base }) => runs.filter(({ build }) => (lossOf(measure, base, build) ?? 0) > 0))
  return rankSumTest(worse.length, REPEATS, 1) <= SHOWN
}
