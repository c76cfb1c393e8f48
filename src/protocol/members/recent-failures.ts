import { LATELY_FAILED_MS } from '../counters.ts'
import { addressText, type Instant } from '../types.ts'
import type { Entry, MemberTable } from './table.ts'

/**
 * The members that have failed lately, and have no successor at their address.
 *
 * A probe of a failed member finds its successor, and the member is then forgotten (N9). But one that announced its exit is
 * never probed, so the table is searched for a later occupant.
 */
export function recentFailures(members: MemberTable, now: Instant): readonly Entry[] {
  const failures = [...members.failedWithin(LATELY_FAILED_MS, now)]
  if (!failures.some(({ name }) => members.left.has(name))) return failures
  const occupiedUntil = new Map<string, number>()
  const note = (entry: Entry, until: number): void => {
    occupiedUntil.set(addressOf(entry), Math.max(until, occupiedUntil.get(addressOf(entry)) ?? -Infinity))
  }
  const self = members.get(members.self)
  if (self !== undefined) note(self, Infinity)
  for (const peer of members.peers) if (peer.isListed) note(peer, Infinity)
  for (const gone of [...members.failed.values(), ...members.left.values()])
    if (gone.listings > 0) note(gone, gone.heldSince)
  const hasSuccessor = (entry: Entry): boolean => (occupiedUntil.get(addressOf(entry)) ?? -Infinity) > entry.heldSince
  return failures.filter((entry) => !members.left.has(entry.name) || !hasSuccessor(entry))
}

function addressOf({ shown, claim }: Entry): string {
  return addressText((shown ?? claim).address)
}
