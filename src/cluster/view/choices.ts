/**
 * Choosing among the members of a list: who owns a key, who has run longest, whom to ask first. Pure functions, so that all members with
 * the same list choose the same. Lists can differ for a moment, and in a partition for longer: then two members may both think that a key
 * is theirs.
 */
import { callable, number, objectOf, optional, printed, problem, problemsOf, refused } from '../../input/checks.ts'
import { RollcallError } from '../../errors.ts'
import { naturalLogarithm } from '../../protocol/tools/arithmetic.ts'
import { hashText } from '../../protocol/tools/hash.ts'
import { firstWhere } from '../../protocol/tools/lists.ts'
import { UINT32_MAX } from '../../wire/limits.ts'
import type { Member } from './member.ts'
import { nameHashes } from './name-hashes.ts'

/** How the owners of a key are chosen: see {@link ownersOf}. */
export interface OwnersOptions<Each> {
  /** How many owners: the first one, and others that keep a copy. Default: 1. */
  readonly count?: number | undefined
  /** How much a member can take compared with others, for example its number of cores: 0 for nothing. Default: the same for all. */
  readonly weight?: ((member: Each) => number) | undefined
  /**
   * A member's failure domain, such as its rack. No zone gets another owner while one with fewer owners has a member to spare. The first
   * owner is the same as without zones. Members for which it returns `null` or `undefined` share one zone.
   */
  readonly zone?: ((member: Each) => string | number | null | undefined) | undefined
}

interface Candidate<Each> {
  readonly member: Each
  readonly rank: number
  /** Rises along the list of members, and decides between two of the same name. */
  readonly position: number
}

/** The best candidates of one zone. */
interface Shortlist<Each> {
  /** In order, at most `count`. */
  readonly candidates: Candidate<Each>[]
  /** Once it is full: the last one's rank, on the scale of hashes. */
  bar: number
}

const OPTIONS = objectOf({
  count: optional(number({ whole: true, atLeast: 0, atMost: UINT32_MAX })),
  weight: optional(callable),
  zone: optional(callable),
})

/**
 * The members that own a key, the first one first: fewer than `count` if there are fewer. Give it `cluster.members()`, this member
 * included. So an owner may be this member, which `ask()` reaches with `{ local: true }`.
 *
 * When a member joins, it takes keys from the others, and no other key moves. When it leaves, its keys go to all others alike, each to the
 * member that was second for it without `zone`. A suspect keeps its keys until it leaves. A member that is `leaving` has none,
 * unless no other can have them. (Rendezvous hashing: Thaler and Ravishankar, 1998.)
 *
 * A number or bigint is hashed as its decimal string, so `42`, `42n` and `'42'` have the same owners.
 *
 * Throws `ROLLCALL_OPTIONS` for any other type of key, for a number beyond the safe integers, if `count` or a weight is no number
 * from 0 on, and for a zone of another type.
 */
export function ownersOf<Each extends Pick<Member, 'name'>>(
  members: readonly Each[], key: string | number | bigint, options: OwnersOptions<Each> = {},
): readonly Each[] {
  if (typeof options === 'number') throw refused([`ownersOf() takes the number of owners as an option: write ownersOf(members, key, { count: ${printed(options)} })`])
  const problems = problemsOf(options, OPTIONS)
  if (problems.length > 0) throw refused(problems)
  // V8 reads a frozen array several times slower than it copies one.
  return rankedOwners([...members], hashText(keyText(key)), options, true)
}

function rankedOwners<Each extends Pick<Member, 'name'>>(members: readonly Each[], keyHash: number, options: OwnersOptions<Each>, skipsLeaving: boolean): readonly Each[] {
  const { count = 1, weight, zone } = options
  const hashes = nameHashes(members, keyHash)
  let hasSkipped = false
  const unzoned = newShortlist<Each>()
  // Zones do not affect the first owner.
  const zones = zone === undefined || count === 1 ? undefined : new Map<string, Shortlist<Each>>()
  let position = 0
  for (let index = 0; index < members.length; index++) {
    const member = members[index] as Each
    if (skipsLeaving && isLeaving(member)) {
      hasSkipped = true
      continue
    }
    const share = weight === undefined ? 1 : weight(member)
    if (!(share >= 0 && share < Infinity)) throw refused([problem(`weight(${member.name})`, 'must be a number, at least 0', share)])
    if (share === 0) continue
    const domain = zone && zoneText(zone(member), member.name)
    if (count === 0) continue
    const best = domain === undefined || zones === undefined ? unzoned : (zones.get(domain) ?? zones.getOrInsert(domain, newShortlist()))
    const hash = (hashes[index] as number) >>> 0
    // -ln(x) > 1 - x, by far more than rounding errors, so most members are ruled out without a logarithm or a division.
    if (UINT32_MAX - hash > best.bar * share) continue
    const draw = (hash + 1) / (UINT32_MAX + 2)
    // Exponentially distributed with the weight as its rate: the probability to be the first is the member's share of all weights.
    insert(best.candidates, { member, rank: -naturalLogarithm(draw) / share, position: position++ }, count)
    if (best.candidates.length === count) best.bar = (best.candidates[count - 1] as Candidate<Each>).rank * (UINT32_MAX + 1)
  }
  if (hasSkipped && position === 0) return rankedOwners(members, keyHash, options, false)
  const owners = zones === undefined ? unzoned.candidates : acrossZones([unzoned, ...zones.values()].map(({ candidates }) => candidates), count)
  return owners.map(({ member }) => member)
}

function isLeaving(member: object): boolean {
  return (member as Pick<Member, 'leaving'>).leaving === true
}

function newShortlist<Each>(): Shortlist<Each> {
  return { candidates: [], bar: Infinity }
}

/** Keeps `best` in order and at most `limit` long. */
function insert<Each extends Pick<Member, 'name'>>(best: Candidate<Each>[], candidate: Candidate<Each>, limit: number): void {
  const at = firstWhere(best, (other) => precedes(candidate, other))
  for (let to = Math.min(best.length, limit - 1); to > at; to--) best[to] = best[to - 1] as Candidate<Each>
  if (at < limit) best[at] = candidate
}

function precedes<Each extends Pick<Member, 'name'>>(one: Candidate<Each>, other: Candidate<Each>): boolean {
  if (one.rank !== other.rank) return one.rank < other.rank
  return one.member.name === other.member.name ? one.position < other.position : one.member.name < other.member.name
}

/** The best of each zone, then the second best of each, and so on. */
function acrossZones<Each extends Pick<Member, 'name'>>(zones: readonly (readonly Candidate<Each>[])[], count: number): Candidate<Each>[] {
  const owners: Candidate<Each>[] = []
  for (let depth = 0, remaining = zones; owners.length < count && remaining.length > 0; depth++) {
    remaining = remaining.filter((best) => depth < best.length)
    const round: Candidate<Each>[] = []
    for (const best of remaining) insert(round, best[depth] as Candidate<Each>, count - owners.length)
    for (const candidate of round) owners.push(candidate)
  }
  return owners
}

function zoneText(zone: unknown, name: string): string | undefined {
  if (zone === undefined || zone === null) return undefined
  if (typeof zone === 'string' || typeof zone === 'number') return String(zone)
  throw refused([problem(`zone(${name})`, 'must be a string, a number, null or undefined', zone)])
}

function keyText(key: unknown): string {
  if (typeof key === 'string' || typeof key === 'bigint') return String(key)
  if (typeof key === 'number' && Math.abs(key) <= Number.MAX_SAFE_INTEGER) return String(key)
  const must = Number.isFinite(key) ? 'may have lost digits as a number, so pass it as a string or a bigint' : 'must be a string, a finite number or a bigint'
  throw new RollcallError('ROLLCALL_OPTIONS', problem('the key of ownersOf()', must, key))
}

/**
 * The member with the earliest `startedAtMs`, or `undefined` for an empty list. It compares the members' own clocks, so
 * a new member with a lagging clock takes over. A member that is `leaving` is skipped, unless all are.
 *
 * It is not a lock: members can choose differently during a partition, for `convergenceMs` afterwards, and after the
 * seeds restart. Use it for work that two members may do at once, and `Cluster.lease` otherwise.
 */
export function oldestOf<Each extends Pick<Member, 'name' | 'startedAtMs'>>(members: readonly Each[]): Each | undefined {
  let oldest = members[0]
  for (let index = 1; oldest !== undefined && index < members.length; index++) {
    const member = members[index] as Each
    const isOlder = member.startedAtMs === oldest.startedAtMs ? member.name < oldest.name : member.startedAtMs < oldest.startedAtMs
    if (isLeaving(member) === isLeaving(oldest) ? isOlder : isLeaving(oldest)) oldest = member
  }
  return oldest
}

/** The same members in the order in which to try them: responsive ones, then busy ones, then `indirect` ones, then suspects, then `leaving` ones. */
export function suspectsLast<Each extends Pick<Member, 'state' | 'busy'>>(members: readonly Each[]): readonly Each[] {
  return members.toSorted((one, other) => Number(isLeaving(one)) - Number(isLeaving(other)) || suspicionRank(one) - suspicionRank(other))
}

export const SUSPICION_RANKS = 4

/** A staying member's place in {@link suspectsLast}, from 0 to below {@link SUSPICION_RANKS}. */
export function suspicionRank({ state, busy, indirect }: Pick<Member, 'state' | 'busy' | 'indirect'>): number {
  return state === 'suspect' ? 3 : indirect === true ? 2 : Number(busy === true)
}
