/** Compares the lists of several members. Merged by precedence alone, the sides of a partition would erase each other. */
import { escaped } from '../../characters.ts'
import { LATELY_FAILED_MS } from '../../protocol/counters.ts'
import { compareClaims, saysLiving } from '../../protocol/members/precedence.ts'
import { type Address, type Claim, startOf } from '../../protocol/types.ts'
import { counted, namesText } from '../text.ts'

export interface MemberList {
  readonly owner: Claim
  /** Where it replied, which can differ from the address that it advertises. */
  readonly address: Address
  readonly claims: readonly Claim[]
}

/** The names on each side of a partition, the largest side first. Empty if there is none. */
export type Sides = readonly (readonly string[])[]

export interface Membership {
  /** One for each name. A member lives if it does on any side. */
  readonly claims: readonly Claim[]
  readonly sides: Sides
}

/** The lists of members that the seeds have `removed` count only if they form a side of their own. */
export function compareLists(seeds: readonly MemberList[], removed: readonly MemberList[], nowMs: number): Membership {
  const groups = connected([...seeds, ...removed]).map((lists) => {
    const ofSeeds = lists.filter((list) => seeds.includes(list))
    return { hasSeed: ofSeeds.length > 0, claims: merged(ofSeeds.length > 0 ? ofSeeds : lists) }
  })
  const sides = groups.filter((group) => {
    const others = groups.flatMap((other) => (other === group ? [] : other.claims))
    return isSide(group.claims, others, nowMs)
  })
  const claims = groups.filter((group) => group.hasSeed || sides.includes(group)).flatMap((group) => group.claims)
  const names = sides.map((side) => side.claims.filter(saysLiving).map(({ name }) => name))
  return {
    claims: [...new Map([...newest(claims), ...newest(claims.filter(saysLiving))]).values()],
    sides: names.length > 1 ? sortedSides(names) : [],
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

function connected(lists: readonly MemberList[]): readonly (readonly MemberList[])[] {
  let groups: MemberList[][] = []
  for (const list of lists) {
    const linked = groups.filter((group) =>
      group.some((other) => listsAsLiving(list, other.owner) || listsAsLiving(other, list.owner)),
    )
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
