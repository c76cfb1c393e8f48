/**
 * Finds the payloads whose calls never succeed. Generated payloads seldom recur, so a call also counts for its pattern: the payload
 * without the words that have a digit.
 */
import { createHash } from 'node:crypto'
import { counted } from '../scenario/sentences.ts'
import { brief, errorText } from '../simulation/plain-text.ts'

const MAX_ENTRIES = 256
/** Fewer calls may all have met faults. */
const MIN_FAILURES = 10
/** How often a correct test may fail by chance. */
const FALSE_ALARMS = 0.001
const MAX_NAMED = 3
const MAX_ERROR_LENGTH = 200
const HASH_LENGTH = 8

interface Failures {
  readonly count: number
  /** Those of one of the calls. */
  readonly payload: string
  readonly error: string
}

/** True if any call has succeeded. */
type PayloadOutcome = Failures | true

/** Plain data. The key of a pattern is its hash, and that of a payload appends its own hash to that. */
export type PayloadOutcomes = Readonly<Record<string, PayloadOutcome>>

/** Counts the calls of one run. */
export class PayloadTally {
  /** By the payload's text. Bound: the payloads of the scenario. */
  readonly #outcomes = new Map<string, PayloadOutcome>()

  get outcomes(): PayloadOutcomes {
    return bounded([...this.#outcomes].flatMap(([text, outcome]) => keysOf(text).map((key) => [key, outcome] as const)))
  }

  addSuccess(text: string): void {
    this.#outcomes.set(text, true)
  }

  addFailure(text: string, error: unknown): void {
    const before = this.#outcomes.get(text)
    if (before === true) return
    const example = before ?? { payload: brief(text), error: brief(errorText(error), MAX_ERROR_LENGTH) }
    this.#outcomes.set(text, { ...example, count: (before?.count ?? 0) + 1 })
  }
}

/** The result does not depend on the order of the two. */
export function combinedPayloads(one?: PayloadOutcomes, other?: PayloadOutcomes): PayloadOutcomes | undefined {
  return one && other ? bounded([...Object.entries(one), ...Object.entries(other)]) : (one ?? other)
}

/**
 * Describes the payloads that failed too often for chance, as clauses. It gives each the benefit of the doubt: that only one of the
 * `hosts` accepts it, as a leader does, and that faults hit it there as often as they hit the other calls.
 */
export function failingPayloads(
  outcomes: PayloadOutcomes,
  { made, succeeded }: { readonly made: number; readonly succeeded: number },
  hosts: number,
): readonly string[] {
  const suspects = Object.entries(outcomes).flatMap(([key, outcome]) =>
    outcome === true || outcome.count < MIN_FAILURES ? [] : { key, ...outcome },
  )
  const patterns = suspects.filter(({ key }) => key.length === HASH_LENGTH)
  const ofOtherPatterns = patterns.reduce((rest, { count }) => rest - count, made)
  const failing = suspects.filter(({ key, count }) => {
    const others = ofOtherPatterns - (patterns.some((pattern) => key.startsWith(pattern.key)) ? 0 : count)
    return isBeyondChance(count, 1 - succeeded / others / hosts, Object.keys(outcomes).length)
  })
  return failing
    .filter(({ key }) => !failing.some((pattern) => key !== pattern.key && key.startsWith(pattern.key)))
    .sort((one, other) => other.count - one.count)
    .slice(0, MAX_NAMED)
    .map(({ key, count, payload, error }) => {
      const isOne = failing.some(
        (one) => one.key.length > HASH_LENGTH && one.key.startsWith(key) && one.count === count,
      )
      const calls = `${counted(count, 'call')} with ${isOne ? '' : 'a payload like '}${payload}`
      return `none of ${calls} succeeded; one failed with: ${error}`
    })
}

/** Whether so many failures in a row are unlikely for all of the payloads, if each call fails with this probability. */
function isBeyondChance(failures: number, probability: number, payloads: number): boolean {
  let expected = payloads
  for (let left = failures; left > 0 && expected >= FALSE_ALARMS; left--) expected *= probability
  return expected < FALSE_ALARMS
}

function keysOf(text: string): readonly string[] {
  const pattern = hashOf(text.replaceAll(/[a-z\d]+/gi, (word) => (/\d/.test(word) ? '0' : word)))
  return [pattern, pattern + hashOf(text)]
}

function hashOf(text: string): string {
  return createHash('sha256').update(text).digest('base64url').slice(0, HASH_LENGTH)
}

/** Keeps the lowest keys, patterns first. A key that was dropped can never return, so no entry has missed a success. */
function bounded(entries: readonly (readonly [string, PayloadOutcome])[]): PayloadOutcomes {
  const all = new Map<string, PayloadOutcome>()
  for (const [key, outcome] of entries) all.set(key, sumOf(outcome, all.get(key)))
  const sorted = [...all].sort(([one], [other]) => one.length - other.length || (one < other ? -1 : 1))
  return Object.fromEntries(sorted.slice(0, MAX_ENTRIES))
}

function sumOf(one: PayloadOutcome, other: PayloadOutcome | undefined): PayloadOutcome {
  if (other === undefined) return one
  if (one === true || other === true) return true
  const isFirst = one.payload === other.payload ? one.error < other.error : one.payload < other.payload
  return { ...(isFirst ? one : other), count: one.count + other.count }
}
