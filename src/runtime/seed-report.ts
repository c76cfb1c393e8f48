/** What warnings and errors say about seeds. */
import { printed } from '../checks.ts'
import { RollcallError } from '../errors.ts'
import type { Greetings } from '../protocol/lists/greetings.ts'
import { type Address, addressText, type Claim, isLoopback } from '../protocol/types.ts'
import type { Transport } from '../surroundings.ts'
import { canSend } from './families.ts'
import { withNetAdvice } from './net-permission.ts'
import { type Family, familyOf, isLiteral } from './own-address.ts'
import { type Seed, SEED_ADDRESSES_LIMIT } from './seeds.ts'

type Bound = Transport['bound']
type Outcome = (address: Address) => string

export interface SeedResult {
  readonly seed: Seed
  /** The result of the last lookup; undefined before the first one and after a failure. */
  addresses: readonly Address[] | undefined
  /** How many addresses beyond the limit there were. */
  surplus: number
  failure: string | undefined
}

/** The most lines of a report, and the most items within a line. */
const LINES_LIMIT = 8
const ITEMS_LIMIT = 4

/**
 * One line per seed: its addresses, and what came of contacting them. Further lines say what to look for if a seed did not
 * answer; `shared` is what this member must have in common with it.
 */
export function seedReport(
  results: readonly SeedResult[],
  outcome: Outcome,
  bound: Bound | undefined,
  shared: string,
  isWindows: boolean,
): readonly string[] {
  const tried: Outcome = (address) =>
    bound === undefined || canSend(bound, address.host) ? outcome(address) : `not tried (${familyOf(address.host)})`
  const outcomesOf = ({ addresses = [] }: SeedResult): readonly string[] => [...new Set(addresses.map(tried))]
  const lines = abridged(
    results,
    LINES_LIMIT,
    (result) => seedLine(result, tried, bound),
    (result) => result.failure ?? outcomesOf(result).join(),
  )
  if (bound !== undefined) lines.push(...familyHint(bound, results))
  const isSilent = results.some((result) => outcomesOf(result).includes(SILENT))
  return isSilent ? [...lines, silenceHint(shared, isWindows), ...boundHint(bound, results)] : lines
}

function seedLine(result: SeedResult, outcome: Outcome, bound: Bound | undefined): string {
  const { seed, addresses, failure } = result
  if (failure !== undefined) return `${seed.text}: ${withNetAdvice(failure)}`
  if (addresses === undefined) return `${seed.text}: the DNS lookup has not finished`
  const [first] = addresses
  if (first === undefined) return `${seed.text}: has no address`
  if (bound !== undefined && isApart(addresses, bound)) return `${resolvedText(result)}: ${apartText(bound)}`
  const isAsWritten = addresses.length === 1 && addressText(first) === seed.text
  return `${seed.text}: ${isAsWritten ? outcome(first) : outcomesText(addresses, outcome)}`
}

/** `10.0.0.1:7390 no answer, 10.0.0.2:7390 has other keys` */
export function outcomesText(addresses: readonly Address[], outcome: Outcome): string {
  return abridged(addresses, ITEMS_LIMIT, (address) => `${addressText(address)} ${outcome(address)}`, outcome).join(
    ', ',
  )
}

/** The seed as it was written, followed by its addresses if it is a name. */
function resolvedText({ seed, addresses = [] }: SeedResult): string {
  if (isLiteral(seed.host) || addresses.length === 0) return seed.text
  return `${seed.text} at ${abridged(addresses, ITEMS_LIMIT, addressText).join(', ')}`
}

/** Describes at most `limit` items and counts the others. One of each kind comes first, so that many alike hide no exception. */
function abridged<Item>(
  items: readonly Item[],
  limit: number,
  describe: (item: Item) => string,
  kindOf: (item: Item) => string = () => '',
): string[] {
  if (items.length <= limit) return items.map(describe)
  const kinds = items.map(kindOf)
  const examples = [...new Set(kinds)].map((kind) => items[kinds.indexOf(kind)] as Item)
  const shown = [...new Set([...examples, ...items])].slice(0, limit)
  return [...shown.map(describe), `and ${items.length - shown.length} more`]
}

/** One for each kind of mistake among the seeds. */
export function* mistakeWarnings(seeds: readonly Seed[]): Generator<RollcallError> {
  for (const mistake of new Set(seeds.flatMap((seed) => seed.mistake ?? []))) {
    const [first, ...others] = new Set(seeds.filter((seed) => seed.mistake === mistake).map(({ text }) => text))
    const likewise = others.length === 0 ? '' : ` (like ${abridged(others, ITEMS_LIMIT, String).join(', ')})`
    yield new RollcallError(
      'ROLLCALL_OPTIONS',
      `the seed ${first}${likewise} is ignored, because it ${mistake.cause}; ${mistake.remedy}`,
    )
  }
}

export function sourceWarning(failure: string): RollcallError {
  return new RollcallError(
    'ROLLCALL_OPTIONS',
    `the seeds function failed: ${failure}; its previous seeds are still used`,
  )
}

export function skippedEntryWarning(fault: string): RollcallError {
  return new RollcallError(
    'ROLLCALL_OPTIONS',
    `an entry from the seeds function is skipped: ${fault}; the other entries are used, so correct it or filter it out`,
  )
}

export function skippedTargetWarning({ text }: Seed, target: string): RollcallError {
  return new RollcallError(
    'ROLLCALL_ADDRESS',
    `the target ${printed(target)} of the seed ${text} is skipped, because it does not resolve; check its A and AAAA records`,
  )
}

/** All seeds lead to this member itself, time and again. */
export function aloneWarning(results: readonly SeedResult[]): RollcallError {
  const seeds = abridged(results, ITEMS_LIMIT, resolvedText).join('; ')
  const remedy = results.some(isUnexpectedlyLoopback)
    ? 'a name resolves to a loopback address, so check the hosts file and the DNS search domains, which a full name with a trailing dot bypasses'
    : 'list other members, or a DNS name that resolves to all of them (in Kubernetes a headless service), not "localhost" or a load balancer'
  return new RollcallError(
    'ROLLCALL_ADDRESS',
    `all seeds (${seeds}) lead only to this member itself, and it knows no other. That is normal for a single replica. Otherwise ${remedy}`,
  )
}

function isUnexpectedlyLoopback({ seed, addresses = [] }: SeedResult): boolean {
  const isMeant = isLiteral(seed.host) || /(?:^|\.)localhost\.?$/i.test(seed.host)
  return !isMeant && addresses.some(({ host }) => isLoopback(host))
}

export function unreachableSeedError({ name, address }: Claim): RollcallError {
  const message = `the seed ${JSON.stringify(name)} has sent its member list, but does not reply at the address that it advertises, ${addressText(address)}; check its options host and advertise`
  return new RollcallError('ROLLCALL_NO_SEED', message)
}

/** What the engine says of an address that was greeted in vain. */
const SILENT: ReturnType<Greetings['outcome']> = 'no answer'

/** Refusals after which nobody is there: a port may refuse once while its process starts. */
const REFUSALS_PROVE = 2

/** Why seeds do not answer, as far as that is found out while `start()` waits. */
export class SilentSeeds {
  /** Key: address text. Bound: the addresses of the seeds; {@link note} is called for no others. */
  readonly #findings = new Map<string, string>()
  /** Key: address text; how often it refused. Bound: the same. */
  readonly #refusals = new Map<string, number>()

  note(address: Address, finding: string): void {
    this.#findings.set(addressText(address), withNetAdvice(finding))
  }

  /** A connected socket was told that nothing listens there. */
  refused(address: Address): void {
    this.note(address, 'refuses: nothing listens at this port')
    this.#refusals.set(addressText(address), this.refusals(address) + 1)
  }

  refusals(address: Address): number {
    return this.#refusals.get(addressText(address)) ?? 0
  }

  /** Whether nobody is there. `told` is what the engine says of greeting it: somebody may have come since it refused. */
  isVacant(address: Address, told: string): boolean {
    return told === SILENT && this.refusals(address) >= REFUSALS_PROVE
  }

  /** What came of greeting an address: what the engine told, or more if there was no answer. */
  outcome(address: Address, told: string): string {
    return told === SILENT ? (this.#findings.get(addressText(address)) ?? told) : told
  }
}

/** What of this member must be the same at all others: `cluster "default", key 3f9a0b1c`. */
export function sharedText(cluster: string, fingerprints: readonly string[]): string {
  return `cluster ${JSON.stringify(cluster)}, ${fingerprints.length === 0 ? 'no key' : `key ${fingerprints.join(' and ')}`}`
}

/** The commands replace this with the names of their flags. */
export const SHARED_OPTIONS_REMEDY = 'give this member the same options cluster and keys as the seed'

/** A member drops what does not belong to its cluster without an answer, so only the seed can say why. */
function silenceHint(shared: string, isWindows: boolean): string {
  const closedPort = isWindows ? ' (Windows does not report a closed port)' : ''
  return `where there is no answer, no member runs there yet${closedPort}, the address is wrong, UDP is blocked, or the seed refuses this member (${shared}): ${SHARED_OPTIONS_REMEDY}, and check the seed's own warnings`
}

/** The command that asks silent seeds what has arrived from this member, which advertises `own`. */
export function whyHint(
  own: Address,
  bound: Bound,
  addresses: readonly Address[],
  outcome: Outcome,
): readonly string[] {
  const seeds = addresses.filter((address) => outcome(address) === SILENT).slice(0, ITEMS_LIMIT)
  const [first] = seeds
  if (first === undefined) return []
  const operands = [sourceAddress(own, bound, first), ...seeds].map(shellWord).join(' ')
  // This member's own cluster name and key may be the fault, so they are not filled in.
  return [
    `to find out which, run this with the seed's cluster name and key, if any, in ROLLCALL_CLUSTER and ROLLCALL_KEY: npx rollcall why ${operands}`,
  ]
}

/** Where a seed sees this member's datagrams come from. Over loopback, that is not the advertised address. */
function sourceAddress(own: Address, bound: Bound, seed: Address): Address {
  if (!isLoopback(seed.host)) return own
  const loopback = familyOf(seed.host) === 'IPv4' ? '127.0.0.1' : '::1'
  return { host: isWildcard(bound) ? loopback : bound.host, port: bound.port }
}

/** Shells take the brackets of an IPv6 address for a pattern. */
function shellWord(address: Address): string {
  return familyOf(address.host) === 'IPv4' ? addressText(address) : `"${addressText(address)}"`
}

function isWildcard({ host }: Bound): boolean {
  return host === '0.0.0.0' || host === '::'
}

/** For seeds with both families, of which this member has tried one. */
function familyHint(bound: Bound, results: readonly SeedResult[]): readonly string[] {
  const isPartlyTried = results.some(
    ({ addresses = [] }) => !isApart(addresses, bound) && addresses.some(({ host }) => !canSend(bound, host)),
  )
  if (!isPartlyTried) return []
  return [
    `this member is bound to an ${familyOf(bound.host)} address, so it cannot reach a seed that listens on ${otherFamily(bound)} only: ${familyRemedy(bound)}`,
  ]
}

/** Not where all is on one machine. */
function boundHint(bound: Bound | undefined, results: readonly SeedResult[]): readonly string[] {
  if (bound === undefined || isWildcard(bound)) return []
  const isAbroad = results.some(({ addresses }) =>
    addresses?.some(({ host }) => host !== bound.host && !isLoopback(host)),
  )
  return isAbroad
    ? [
        `this member is bound to ${bound.host} only: if the seeds cannot reply to that address, leave out the option host`,
      ]
    : []
}

/** True if this member advertises a loopback address while a seed is on another machine, which would find itself at it. */
export function tellsLoopbackAbroad(own: Address, seeds: readonly Address[]): boolean {
  return isLoopback(own.host) && seeds.some((seed) => !isLoopback(seed.host))
}

export function crowdedWarning({ text }: Seed, surplus: number): RollcallError {
  const message = `the seed ${text} has ${SEED_ADDRESSES_LIMIT + surplus} addresses; only the first ${SEED_ADDRESSES_LIMIT} are contacted`
  return new RollcallError('ROLLCALL_LIMIT', message)
}

/** Whether there are addresses, and none that a socket bound there can send to. */
export function isApart(addresses: readonly Address[], bound: Bound): boolean {
  return addresses.length > 0 && !addresses.some(({ host }) => canSend(bound, host))
}

function otherFamily(bound: Bound): Family {
  return familyOf(bound.host) === 'IPv4' ? 'IPv6' : 'IPv4'
}

function apartText(bound: Bound): string {
  return `has ${otherFamily(bound)} addresses only, and this member is bound to an ${familyOf(bound.host)} address`
}

/** A member on loopback is not told to listen on every interface. */
function familyRemedy(bound: Bound): string {
  return isLoopback(bound.host)
    ? 'give all members on this machine the same host, "127.0.0.1" or "::1"'
    : 'set host to "::" for both'
}

export function apartWarning(result: SeedResult, bound: Bound): RollcallError {
  return new RollcallError(
    'ROLLCALL_ADDRESS',
    `the seed ${resolvedText(result)} ${apartText(bound)}, ${addressText(bound)}; ${familyRemedy(bound)}`,
  )
}

export function loopbackWarning(own: Address): RollcallError {
  const message = `this member advertises the loopback address ${addressText(own)}, which other machines cannot reach; set advertise.host`
  return new RollcallError('ROLLCALL_ADDRESS', message)
}
