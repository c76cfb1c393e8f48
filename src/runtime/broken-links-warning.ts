import { RollcallError } from '../errors.ts'
import { addressText, type Claim } from '../protocol/types.ts'
import type { Audience } from './joining/seed-report.ts'

const NAMED_LIMIT = 16

interface BrokenLinks {
  readonly peers: readonly Claim[]
  /** One of them that replies to the main port, but not to a fresh one. */
  readonly halfOpen: Claim | undefined
}

export function brokenLinksWarning(
  self: Claim,
  { peers, halfOpen }: BrokenLinks,
  { isCommand }: Audience,
): RollcallError {
  const named = peers.map(({ name, address }) => `${JSON.stringify(name)} at ${addressText(address)}`).toSorted()
  const more = named.length > NAMED_LIMIT ? ` and ${named.length - NAMED_LIMIT} more` : ''
  const subject = isCommand ? 'This machine' : JSON.stringify(self.name)
  return new RollcallError(
    'ROLLCALL_SEND',
    `${subject} has no direct link to ${named.slice(0, NAMED_LIMIT).join(', ')}${more}, ` +
      'which other members still reach. This is a partial partition: such a peer stays listed with `indirect: true`, ' +
      "but your service's own connections to it may fail. Check the firewalls and routes between these hosts, " +
      'and that the members have the same keys. ' +
      (halfOpen === undefined ? '' : onePortAdvice(halfOpen)) +
      `Further peers may be affected${isCommand ? '' : ': stats().indirect counts them'}`,
  )
}

/** Such a rule drops the replies to fresh ports, and so looks like a stateful one that admits no new flow (P15). */
function onePortAdvice({ address }: Claim): string {
  return `A rule that passes only UDP port ${address.port} gets healthy peers marked too, so allow replies to ephemeral ports. `
}
