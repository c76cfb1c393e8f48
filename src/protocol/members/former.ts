/** Gives a simulated member a past. Playing hundreds of failures would take longer than the scenario that needs them. */
import { withSample } from '../detection/round-trip.ts'
import { type Claim, type Instant, later } from '../types.ts'
import { onRemoved } from './reachability.ts'
import type { MemberTable } from './table.ts'

/** A member that was listed, answered probes, and failed. */
export interface FormerMember {
  /** Its last claim as a member. */
  readonly claim: Claim
  readonly failedAgoMs: number
}

/** Stores the tombstones that these failures would have left. The oldest must come first. */
export function rememberFormer(members: MemberTable, former: readonly FormerMember[], now: Instant): void {
  for (const { claim, failedAgoMs } of former) {
    const failedAt = later(now, -failedAgoMs)
    const failed: Claim = { ...claim, state: 'failed', metadata: undefined }
    const entry = members.hold({ claim: failed, accuser: undefined, refused: false }, failedAt)
    entry.shown = claim
    entry.roundTrip = withSample(undefined, 1)
    onRemoved(entry, failedAt)
    members.setVerdict(entry, 'gone')
  }
}
