/** Chooses the seeds of one round from what the `seeds` function returned. */
import { printed } from '../checks.ts'
import { seedList } from '../input/address.ts'
import { seedFault } from './seeds.ts'

/** The most seeds that are taken from a function in one round. */
export const SEEDS_LIMIT = 256

/** So many at the start of a list are in every sample, since a list may be sorted best first. */
const ALWAYS_SAMPLED = 32

export interface SeedSample {
  /** Valid seeds, at most {@link SEEDS_LIMIT}. */
  readonly seeds: readonly string[]
  /** How many entries of the list are not among them. */
  readonly omitted: number
}

/** `round` counts from 0. Throws if it is no list, or if one of its first {@link SEEDS_LIMIT} entries is no seed. */
export function sampleSeeds(returned: unknown, round: number): SeedSample {
  const entries = seedList(returned)
  if (!Array.isArray(entries)) throw new TypeError('it did not return an array or a string')
  for (const entry of entries.slice(0, SEEDS_LIMIT)) {
    const fault = seedFault(entry)
    if (fault !== undefined) throw new TypeError(`${printed(entry)} ${fault}`)
  }
  if (entries.length <= SEEDS_LIMIT) return { seeds: entries, omitted: 0 }
  // A bad entry further down is skipped, or it would fail some rounds and not others.
  const seeds = windowOf<string>(entries, round).filter((entry) => seedFault(entry) === undefined)
  return { seeds, omitted: entries.length - seeds.length }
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
