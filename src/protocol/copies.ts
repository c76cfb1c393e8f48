/**
 * Processes that were restored from one checkpoint share a name and an instance ID. This tells their packets from a
 * member's own, which come back through seeds. The source address says nothing, since NAT and load balancers change it.
 */
import { type Address, type Claim, type Life, type Packet, sameAddress, startOf } from './types.ts'

/** Whether a sender with this member's instance ID has an incarnation that this process never had. */
export function hasForeignIncarnation({ incarnation }: Life, self: Claim): boolean {
  return incarnation < startOf(self) || incarnation > self.incarnation
}

/** If a copy sent this packet with the member's own instance ID, the claim that shows the two to be different (N6). */
export function claimOfCopy({ sender, message, updates }: Packet, from: Address, self: Claim): Claim | undefined {
  if (sender.name !== self.name) return undefined
  if (message.kind === 'hello') {
    return hasForeignIncarnation(sender, self) ? { ...self, first: sender.incarnation, address: from } : undefined
  }
  return updates.find(({ claim }) => areCopies(claim, self))?.claim
}

/** Copies that started in the same millisecond differ only in the addresses that they announce. */
export function areCopies(one: Claim, other: Claim): boolean {
  const isSameIncarnation =
    one.name === other.name && one.instance === other.instance && one.incarnation === other.incarnation
  return (
    isSameIncarnation && one.state === 'alive' && other.state === 'alive' && !sameAddress(one.address, other.address)
  )
}
