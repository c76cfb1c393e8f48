/** Chooses the seeds of one round from what the `seeds` function returned. */
import { printed } from '../input/checks.ts'
import { seedList } from '../input/address.ts'
import { alternating } from './families.ts'
import { seedFault } from './seeds.ts'

/** The most seeds that are taken from a function in one round. */
export const SEEDS_LIMIT = 256

/** So many at the start of a list are in every sample, since a list may be sorted best first. */
const ALWAYS_SAMPLED = 32

export interface SeedSample {
  /** Valid seeds, at most {@link SEEDS_LIMIT}. */
  readonly seeds: readonly string[]
  /** How many valid seeds of the list are not among them. */
  readonly omitted: number
  /** What is wrong with the entries that are no seeds, if there are any. */
  readonly skipped?: string | undefined
}

/** `round` counts from 0. Throws if it is no list, or if it has entries and none is a seed. */
export function sampleSeeds(returned: unknown, round: number): SeedSample {
  const entries = seedList(returned)
  if (!Array.isArray(entries)) throw new TypeError('it did not return an array or a string')
  const valid: string[] = []
  const invalid: unknown[] = []
  for (const entry of entries) (seedFault(entry) === undefined ? valid : invalid).push(entry)
  const skipped = invalid.length === 0 ? undefined : faultText(invalid)
  if (skipped !== undefined && valid.length === 0) throw new TypeError(skipped)
  const seeds = valid.length <= SEEDS_LIMIT ? valid : windowOf(alternating(valid, isIpv6), round)
  return { seeds, omitted: valid.length - seeds.length, skipped }
}

/** Of the valid seeds, only an IPv6 address has two colons. */
function isIpv6(seed: string): boolean {
  return seed.indexOf(':') !== seed.lastIndexOf(':')
}

/** Shows one entry. A missing address is common, and must not hide a malformed one. */
function faultText(invalid: readonly unknown[]): string {
  const shown = invalid.find((entry) => entry !== undefined && entry !== null) ?? invalid[0]
  return `${printed(shown)} ${seedFault(shown)}${invalid.length > 1 ? ` (and ${invalid.length - 1} more)` : ''}`
}

/**
 * The first round takes the start of the list. The window then moves backwards from the end, where a registry has its
 * newest rows. Unlike a random sample, it reaches every entry within a known number of rounds.
 */
function windowOf<Entry>(entries: readonly Entry[], round: number): readonly Entry[] {
  const rest = entries.slice(ALWAYS_SAMPLED)
  const size = SEEDS_LIMIT - ALWAYS_SAMPLED
  const start = rest.length - ((round * size) % rest.length)
  return [...entries.slice(0, ALWAYS_SAMPLED), ...rest.slice(start), ...rest.slice(0, start)].slice(0, SEEDS_LIMIT)
}
