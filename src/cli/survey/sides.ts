/** Compares the lists of several members. Merged by precedence alone, the sides of a partition would erase each other. */
import { escaped } from '../../input/characters.ts'
import { LATELY_FAILED_MS } from '../../protocol/counters.ts'
import { compareClaims, saysLiving } from '../../protocol/members/precedence.ts'
import { type Address, addressText, type Claim, type Instance, startOf } from '../../protocol/types.ts'
import { counted, namesText } from '../text.ts'

export interface MemberList {
  readonly owner: Claim
  /** Where it replied, which can differ from the address that it advertises. */
  readonly address: Address
  readonly claims: readonly Claim[]
}

/** The names on each side of a partition, the largest side first. Empty if there is none. */
export type Sides = readonly (readonly string[])[]

/** `to` is on the list that `from` serves, but does not answer its pings at `address`. */
export interface Unreached {
  readonly from: string
  readonly to: string
  readonly address: string
}

/** The peers that a list's owner does not reach. Key: the owner's instance. */
export type Silences = ReadonlyMap<Instance, readonly Claim[]>

export interface Membership {
  /** One for each name. A member lives if it does on any side. */
  readonly claims: readonly Claim[]
  readonly sides: Sides
  /** Sorted by name. A suspect is expected to be silent, and is left out. */
  readonly unreached: readonly Unreached[]
}

/** The lists of members that the seeds have `removed` count only if they form a side of their own. */
export function compareLists(
  seeds: readonly MemberList[],
  removed: readonly MemberList[],
  nowMs: number,
  silences: Silences = new Map(),
): Membership {
  const reaches: Reaches = (list, claim) =>
    listsAsLiving(list, claim) &&
    !silences.get(list.owner.instance)?.some(({ instance }) => instance === claim.instance)
  const groups = connected([...seeds, ...removed], reaches).map((lists) => {
    const ofSeeds = lists.filter((list) => seeds.includes(list))
    const claims = merged(ofSeeds.length > 0 ? ofSeeds : lists)
    const own = claims.filter((claim) => !saysLiving(claim) || lists.some((list) => reaches(list, claim)))
    return { hasSeed: ofSeeds.length > 0, claims, own }
  })
  const sides = groups.filter((group) => {
    const others = groups.flatMap((other) => (other === group ? [] : other.claims))
    return isSide(group.own, others, nowMs)
  })
  const claims = groups.filter((group) => group.hasSeed || sides.includes(group)).flatMap((group) => group.claims)
  const names = sides.map((side) => side.own.filter(saysLiving).map(({ name }) => name))
  return {
    claims: [...new Map([...newest(claims), ...newest(claims.filter(saysLiving))]).values()],
    sides: names.length > 1 ? sortedSides(names) : [],
    unreached: unreachedIn([...seeds, ...removed], silences),
  }
}

export function sortedSides(sides: Sides): Sides {
  return sides
    .map((side) => side.toSorted())
    .sort((one, other) => other.length - one.length || (one.join() < other.join() ? -1 : 1))
}

/** Whether both are on a side, and not on the same one. */
export function areApart(sides: Sides, one: string, other: string): boolean {
  const [first, second] = [one, other].map((name) => sides.find((side) => side.includes(name)))
  return first !== undefined && second !== undefined && first !== second
}

export function listsAsLiving({ claims }: MemberList, { instance }: Claim): boolean {
  return claims.some((claim) => claim.instance === instance && saysLiving(claim))
}

/** What every command prints first. */
export function splitLines(sides: Sides): readonly string[] {
  if (sides.length === 0) return []
  return [
    `The cluster is split: a partition separates ${sides.length} sides, which all keep running.`,
    ...sides.map((side) => `  ${counted(side.length, 'member')}: ${escaped(namesText(side))}`),
  ]
}

export function sidesText(sides: Sides): string {
  return sides.map((side) => namesText(side)).join(' | ')
}

/** Whether that member lives on the list, and is not known to be silent to its owner. */
type Reaches = (list: MemberList, claim: Claim) => boolean

function unreachedIn(lists: readonly MemberList[], silences: Silences): readonly Unreached[] {
  const byName = (one: Claim, other: Claim): number => (one.name < other.name ? -1 : 1)
  const owners = [...new Map(lists.map(({ owner }) => [owner.instance, owner])).values()]
  return owners.sort(byName).flatMap(({ name: from, instance }) => {
    const peers = (silences.get(instance) ?? []).filter(({ state }) => state === 'alive').sort(byName)
    return peers.map(({ name, address }) => ({ from, to: name, address: addressText(address) }))
  })
}

function connected(lists: readonly MemberList[], reaches: Reaches): readonly (readonly MemberList[])[] {
  // Over a broken link, two members still list each other if both reach a third.
  const isLinked = (one: MemberList, other: MemberList): boolean =>
    reaches(one, other.owner) ||
    (listsAsLiving(one, other.owner) && one.claims.some((third) => reaches(one, third) && reaches(other, third)))
  let groups: MemberList[][] = []
  for (const list of lists) {
    const linked = groups.filter((group) => group.some((other) => isLinked(list, other) || isLinked(other, list)))
    groups = [...groups.filter((group) => !linked.includes(group)), [...linked.flat(), list]]
  }
  return groups
}

/** While a partition forms or heals, the sides are still connected. So removals by a removed member do not count. */
function merged(lists: readonly MemberList[]): readonly Claim[] {
  const all = newest(lists.flatMap(({ claims }) => claims))
  const isCredible = (claim: Claim, { owner }: MemberList): boolean =>
    saysLiving(claim) || saysLiving(all.get(owner.name) ?? owner)
  const credible = newest(lists.flatMap((list) => list.claims.filter((claim) => isCredible(claim, list))))
  return [...new Map([...all, ...credible]).values()]
}

/** A member that is alone may not have joined yet. A removal shows that it had, but lists have only the recent ones. */
function isSide(claims: readonly Claim[], others: readonly Claim[], nowMs: number): boolean {
  const [first, second] = claims.filter(saysLiving)
  if (first === undefined) return false
  if (second !== undefined || nowMs - startOf(first) > LATELY_FAILED_MS) return true
  return claims.some(({ instance }) => others.some((other) => other.instance === instance))
}

function newest(claims: readonly Claim[]): ReadonlyMap<string, Claim> {
  const byName = new Map<string, Claim>()
  for (const claim of claims) {
    const held = byName.get(claim.name)
    if (held === undefined || compareClaims(claim, held) > 0) byName.set(claim.name, claim)
  }
  return byName
}
