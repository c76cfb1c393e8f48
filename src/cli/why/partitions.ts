/** Finds partitions in the members' histories: times at which running members had removed each other. */
import { GOSSIP_MS, groupedBy } from '../survey/observation.ts'
import { areApart, type Sides, sortedSides } from '../survey/sides.ts'
import { type Departure, endOf, isDuring } from './departures.ts'

export interface Partition {
  /** Of a healed one, only the members that removed somebody or were removed. */
  readonly sides: Sides
  readonly departures: readonly Departure[]
}

/** The departures come newest first. `present` has the sides that the lists show now. */
export function partitionsOf(departures: readonly Departure[], present: Sides): readonly Partition[] {
  const unreached = departures.filter(
    ({ seen, process, stalled }) =>
      (seen === 'no-reply' || seen === 'port-closed') && process === 'survived' && stalled !== 'yes',
  )
  const lasting = unreached.filter(({ name, byPeers }) =>
    byPeers.some(({ seenBy, returned }) => returned === undefined && areApart(present, name, seenBy)),
  )
  const past = unreached.filter((each) => !lasting.includes(each))
  const periods = overlapping(past.filter((one) => past.some((other) => areMutual(one, other))))
  // Most members were not asked, so their removals are not known to be mutual.
  const periodOf = (one: Departure): readonly Departure[] | undefined =>
    periods.find((period) => period.includes(one)) ??
    periods.find((period) => period.some((other) => overlap(one, other) && isDuring(other, one.ageMs)))
  const healed = groupedBy(past, periodOf).map((group) => ({ sides: sidesOf(group), departures: group }))
  return lasting.length > 0 ? [{ sides: present, departures: lasting }, ...healed] : healed
}

function overlap(one: Departure, other: Departure): boolean {
  return Math.min(one.ageMs, other.ageMs) + GOSSIP_MS >= Math.max(endOf(one), endOf(other))
}

function areMutual(one: Departure, other: Departure): boolean {
  const wasRemovedBy = ({ byPeers }: Departure, { name }: Departure): boolean =>
    byPeers.some(({ seenBy }) => seenBy === name)
  return overlap(one, other) && wasRemovedBy(one, other) && wasRemovedBy(other, one)
}

function overlapping(departures: readonly Departure[]): readonly (readonly Departure[])[] {
  const periods: Departure[][] = []
  for (const departure of departures.toReversed()) {
    const period = periods.at(-1)
    if (period?.some((other) => overlap(departure, other))) period.push(departure)
    else periods.push([departure])
  }
  return periods
}

/** Puts each member on the first side with which it has no removal. Witnesses come first, since most is known of them. */
function sidesOf(departures: readonly Departure[]): Sides {
  const removals = departures.flatMap(({ byPeers }) => byPeers)
  const byWitness = groupedBy(removals, ({ seenBy }) => seenBy).toSorted((one, other) => other.length - one.length)
  const removedBy = new Map(byWitness.map((group) => [group[0].seenBy, new Set(group.map(({ name }) => name))]))
  const hasRemoved = (one: string, other: string): boolean => removedBy.get(one)?.has(other) === true
  const sides: string[][] = []
  for (const name of new Set([...removedBy.keys(), ...departures.map((each) => each.name)])) {
    const side = sides.find((names) => !names.some((other) => hasRemoved(name, other) || hasRemoved(other, name)))
    if (side === undefined) sides.push([name])
    else side.push(name)
  }
  return sortedSides(sides)
}
