/** The losses that a build may have against a release, because each buys something. */
import { readFileSync } from 'node:fs'
import { CONDITIONS, type Conditions, MILDEST, TRAITS } from './conditions.ts'
import { isTime } from './observations.ts'
import type { Pair } from './pairs.ts'
import { rankSumTest } from './statistics.ts'
import { lossOf, meanOf } from './thresholds.ts'
import type { Replay } from './verdict.ts'

export interface Trade {
  /** The release against which it is accepted. */
  readonly base: string
  readonly measure: string
  /** Traits as a finding prints them, such as `members>=12`. All must hold. */
  readonly when: readonly string[]
  /** The build may reach the base times this. A trade with neither limit accepts any loss. */
  readonly mostFactor?: number
  /** A time may also grow by this for each member. */
  readonly mostMsPerMember?: number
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
  const { base, measure, when, reason, witness, mostFactor, mostMsPerMember, ...rest } = trade
  if (
    [base, measure, reason].some((text) => typeof text !== 'string' || text === '') ||
    !Array.isArray(when) ||
    !witness
  )
    return 'needs a base, a measure, a list "when", a reason and a witness'
  const [stray] = Object.keys(rest)
  if (stray !== undefined) return `has the unknown field ${stray}`
  if ([mostFactor, mostMsPerMember].some((limit) => limit !== undefined && !(typeof limit === 'number' && limit > 0)))
    return 'needs positive numbers as its limits'
  if (mostMsPerMember !== undefined && !isTime(measure)) return 'can have mostMsPerMember only for a time'
  const unknown =
    when.find((given) => !TRAITS.some(({ text }) => text === given)) ??
    Object.keys(witness).find((given) => !CONDITIONS.some((name) => name === given))
  if (unknown !== undefined) return `names ${unknown}, which conditions.ts does not have`
  return covers(trade, measure, { ...MILDEST, ...witness }) ? undefined : 'needs a witness that meets its "when"'
}

export function covers(trade: Trade, measure: string, conditions: Conditions): boolean {
  return trade.measure === measure && TRAITS.every(({ text, holds }) => !trade.when.includes(text) || holds(conditions))
}

/** Whether one trade covers all these runs, and their mean is within its limits. */
export function accepts(trades: readonly Trade[], measure: string, pairs: readonly Pair[]): boolean {
  return trades.some((trade) => {
    if (!pairs.every(({ conditions }) => covers(trade, measure, conditions))) return false
    if (trade.mostFactor === undefined && trade.mostMsPerMember === undefined) return true
    const { mostFactor = 1, mostMsPerMember = 0 } = trade
    const excess = ({ conditions, base, build }: Pair): number =>
      (build[measure] ?? 0) - mostFactor * (base[measure] ?? 0) - mostMsPerMember * conditions.members
    return meanOf(measure, pairs, excess) <= 0
  })
}

/** Plays the witness, so the answer does not depend on which scenarios a comparison happens to draw. */
export async function stillApplies({ measure, witness }: Trade, replay: Replay): Promise<boolean> {
  const conditions = { ...MILDEST, ...witness }
  const runs = await replay(Array.from({ length: REPEATS }, (_, index) => ({ seed: 1, repeat: 1 + index, conditions })))
  const worse = runs.flatMap(({ base }) => runs.filter((run) => (lossOf(measure, { ...run, base }) ?? 0) > 0))
  return rankSumTest(worse.length, REPEATS, 1) <= SHOWN
}
