import type { Removal } from '../../protocol/members/roster.ts'
import { type Instant, saysEnded, saysHung } from '../../protocol/types.ts'
import type { Incident, RemovalCause } from './incident.ts'

/** What the history says of a removal. `self` is this member's name. */
export function describeRemoval(removal: Removal, self: string, now: Instant): Omit<Incident, 'atMs'> {
  const { claim, suspicion } = removal
  const cause = causeOf(removal)
  const wasAnnounced = cause === 'left' || cause === 'exited' || cause === 'hung'
  if (suspicion === undefined || wasAnnounced) return { name: claim.name, cause }
  const accusers = new Set([...suspicion.accusers, ...suspicion.refusedBy, ...(suspicion.ownProbeFailed ? [self] : [])])
  return { name: claim.name, cause, accusers: [...accusers], forMs: Math.max(0, Math.round(now - suspicion.since)) }
}

function causeOf({ reason, latest, suspicion }: Removal): RemovalCause {
  if (reason === 'displaced') return 'replaced'
  if (reason !== 'failed') return reason
  if (saysEnded(latest)) return saysHung(latest) ? 'hung' : 'exited'
  return suspicion?.wasRefused === true ? 'port-closed' : 'no-reply'
}
