/** Runs a survey with the arguments of a command. */
import { escaped } from '../../input/characters.ts'
import { resolveOptions } from '../../cluster/options.ts'
import { withoutKeys } from '../../errors.ts'
import type { Address, Claim } from '../../protocol/types.ts'
import type { Seed } from '../../runtime/seeds.ts'
import type { Surroundings } from '../../runtime/surroundings.ts'
import { blaming } from '../command.ts'
import { type ObserverValues, PATIENCE_MS, seedsOf, type Shared, sharedOf, silenceAdvice } from '../observer.ts'
import { addressesOf, reportNetDenial, seedOf } from '../targets.ts'
import { type Output, printWrapped } from '../text.ts'
import type { Subject } from '../why/subject.ts'
import { discoveredSeeds } from './discovered.ts'
import { askForLinks, type BrokenLink, brokenLinksIn } from './links.ts'
import { ListSurvey, STRAGGLER_MS, type Unconfirmed } from './lists.ts'
import { withoutBrokenLinks } from './unreached.ts'
import type { MemberList, Sides, Unreached } from './sides.ts'
import { type SeedAddresses, type Survey, survey } from './survey.ts'

/** For commands that survey on the side. Health checks run them, so a dead member must not hold them up for long. */
export const BRIEF_GRACE_MS = 400

/** Nor may they send a request to every member of a large cluster. */
export const BRIEF_LINK_WITNESSES = 8

/** Undefined if no seed has replied. Problems go to `errors`. */
export async function fetchSurvey(
  values: ObserverValues,
  operands: readonly string[],
  errors: Output,
  surroundings: Surroundings,
): Promise<Survey | undefined> {
  return (await prepareSurvey(values, operands, errors, surroundings))?.()
}

/** Finds the seeds once, for any number of surveys like {@link fetchSurvey}. Undefined if Node denies the network. */
export async function prepareSurvey(
  values: ObserverValues,
  operands: readonly string[],
  errors: Output,
  surroundings: Surroundings,
): Promise<((subject?: Subject) => Promise<Survey | undefined>) | undefined> {
  const report = (text: string): void => printWrapped(errors, [escaped(text)])
  const given = seedsOf(operands, values.discover).map(seedOf)
  const shared = sharedOf(values)
  const { cluster, discover, keys } = blaming(`--discover ${values.discover}`, () =>
    resolveOptions({ ...shared, discover: values.discover }),
  )
  if (reportNetDenial(errors)) return undefined
  const patienceMs = values.patience ?? PATIENCE_MS
  const discovered = discover === undefined ? [] : await discoveredSeeds(discover, shared, patienceMs)
  const seeds = await resolveAll([...given, ...discovered], surroundings, report)
  return async (subject) => {
    const found = await survey(seeds, { cluster, keys, patienceMs, surroundings }, subject)
    if (found.listed.length > 0) return found
    report(
      `No seed has replied. Give a healthy member as a seed, and check the firewalls on the way to it. ${silenceAdvice(shared)}`,
    )
    return undefined
  }
}

export interface Partitions {
  readonly sides: Sides
  readonly brokenLinks: readonly BrokenLink[]
  readonly unreached: readonly Unreached[]
  readonly elsewhere: Survey['elsewhere']
  readonly unconfirmed: readonly Unconfirmed[]
  /** The seeds' lists that came in time. */
  readonly compared: readonly MemberList[]
}

export async function fetchPartitions(
  seeds: readonly Address[],
  shared: Shared,
  patienceMs: number,
  surroundings: Surroundings,
): Promise<Partitions> {
  const { cluster, keys } = resolveOptions(shared)
  const lists = new ListSurvey({
    cluster,
    keys,
    patienceMs: Math.min(patienceMs, STRAGGLER_MS),
    onlyActiveKey: true,
    surroundings,
  })
  const ofSeeds = await lists.askSeeds(seeds)
  const graceMs = lists.allowForDistance(BRIEF_GRACE_MS)
  const isSeed = ({ name }: Claim): number => Number(ofSeeds.some(({ owner }) => owner.name === name))
  const witnesses = lists.membership().claims.toSorted((one, other) => isSeed(other) - isSeed(one))
  const options = { cluster, keys, surroundings, patienceMs: graceMs, linkWitnesses: BRIEF_LINK_WITNESSES }
  const [{ requests, hasSilentMember }] = await Promise.all([
    askForLinks(witnesses, options),
    lists.askOldest(graceMs).then(() => lists.askRemoved([], lists.allowForDistance(BRIEF_GRACE_MS))),
  ])
  await lists.checkReach(hasSilentMember)
  const { claims, sides, unreached } = lists.membership()
  const accounts = requests.map((request) => request.account(surroundings.now()))
  const brokenLinks = brokenLinksIn(accounts, claims)
  return {
    sides,
    brokenLinks,
    unreached: withoutBrokenLinks(unreached, brokenLinks),
    elsewhere: lists.elsewhere,
    unconfirmed: lists.unconfirmed,
    compared: ofSeeds,
  }
}

/** `report` is told of each seed that has no address. */
export async function resolveAll(
  seeds: readonly Seed[],
  resolver: Surroundings,
  report?: (problem: string) => void,
): Promise<SeedAddresses> {
  return Promise.all(
    seeds.map(async (seed) => {
      const addresses = await addressesOf(seed, resolver)
      if (typeof addresses !== 'string') return addresses
      report?.(`${withoutKeys(seed.text)}: ${addresses}`)
      return []
    }),
  )
}
