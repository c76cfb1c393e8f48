import type { Gossip } from '../gossip/gossip.ts'
import type { MemberRules } from '../members/rules.ts'
import type { Suspicions } from '../members/suspicion.ts'
import type { Entry, MemberTable } from '../members/table.ts'
import type { Settings } from '../settings/settings.ts'
import type { Instant } from '../types.ts'
import { witnessesOf } from './targets.ts'

export interface AccusationParts {
  readonly settings: Settings
  readonly members: MemberTable
  readonly memberRules: MemberRules
  readonly suspicions: Suspicions
  readonly gossip: Pick<Gossip, 'answer'>
}

/**
 * Suspects a peer on this member's own evidence. Returns whether that begins the suspicion.
 * `isTold` is false if this member may be isolated, and so keeps a new suspicion to itself.
 *
 * A confirmation goes directly to those who may declare the failure (S3, S7). As gossip, it would be most of the
 * traffic in a partition.
 */
export function suspectAndTell(
  { memberRules, members, suspicions, settings, gossip }: AccusationParts,
  entry: Entry,
  { isRefused, isTold }: { readonly isRefused: boolean; readonly isTold: boolean },
  now: Instant,
): boolean {
  const outcome = memberRules.suspect(entry, isRefused, now, { isTold })
  if (outcome !== 'confirmed') return outcome === 'began'
  const witnesses = witnessesOf(members, entry.claim, settings.rules.witnesses)
  for (const name of new Set([...(entry.suspicion?.accusers ?? []), ...witnesses])) {
    const peer = members.get(name)
    // In a partition half of them are on the other side, and each packet takes a token from gossip.
    if (peer?.shown !== undefined && (peer.verdict === 'alive' || !suspicions.areMany))
      gossip.answer(peer.shown.address, entry.name, name)
  }
  return false
}
