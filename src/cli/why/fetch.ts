/** Runs a survey with the arguments of a command. */
import { resolveOptions } from '../../cluster/options.ts'
import { realSurroundings } from '../../net/surroundings.ts'
import { blaming } from '../command.ts'
import { discoveredSeeds } from '../keys/discovered.ts'
import { type ObserverValues, PATIENCE_MS, seedsOf, sharedOf } from '../observer.ts'
import { addressesOf, seedOf } from '../targets.ts'
import type { Subject } from './subject.ts'
import { type Survey, survey } from './survey.ts'

export interface FetchOptions {
  /** Default: all members. */
  readonly subject?: Subject
  /** Is told of each seed that has no address. */
  readonly report?: (problem: string) => void
}

export async function fetchSurvey(
  values: ObserverValues,
  operands: readonly string[],
  { subject, report }: FetchOptions = {},
): Promise<Survey> {
  const given = seedsOf(operands, values.discover).map(seedOf)
  const shared = sharedOf(values)
  const { cluster, discover, keys } = blaming(`--discover ${values.discover}`, () =>
    resolveOptions({ ...shared, discover: values.discover }),
  )
  const patienceMs = values.patience ?? PATIENCE_MS
  const discovered = discover === undefined ? [] : await discoveredSeeds(discover, shared, patienceMs)
  const resolved = await Promise.all(
    [...given, ...discovered].map(async (seed) => {
      const addresses = await addressesOf(seed)
      if (typeof addresses !== 'string') return addresses
      report?.(`${seed.text}: ${addresses}`)
      return []
    }),
  )
  return survey(resolved.flat(), { cluster, keys, patienceMs, surroundings: realSurroundings() }, subject)
}
