import { RollcallError } from '../errors.ts'
import { addressText, type Claim } from '../protocol/types.ts'
import type { Audience } from './joining/seed-report.ts'

const NAMED_LIMIT = 16

export function brokenLinksWarning(self: Claim, peers: readonly Claim[], { isCommand }: Audience): RollcallError {
  const named = peers.map(({ name, address }) => `${JSON.stringify(name)} at ${addressText(address)}`).toSorted()
  const more = named.length > NAMED_LIMIT ? ` and ${named.length - NAMED_LIMIT} more` : ''
  const subject = isCommand ? 'This machine' : JSON.stringify(self.name)
  return new RollcallError(
    'ROLLCALL_SEND',
    `${subject} has no direct link to ${named.slice(0, NAMED_LIMIT).join(', ')}${more}, ` +
      'which other members still reach. This is a partial partition: such a peer stays listed with `indirect: true`, ' +
      "but your service's own connections to it may fail. Check the firewalls and routes between these hosts, " +
      'and that the members have the same keys. ' +
      `Further peers may be affected${isCommand ? '' : ': stats().indirect counts them'}`,
  )
}
