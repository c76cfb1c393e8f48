/**
 * An introduction is a ping with {@link PLAIN_DIGEST} whose first update is about its sender (G7). It promises that the
 * sender delivers this update to the other members too, so the recipient need not gossip it.
 */
import {
  type Claim,
  type Digest,
  type Life,
  type Message,
  type Packet,
  QUIET_LIMIT_MS,
  type Sequence,
} from '../types.ts'

/** No list has this digest. In a ping it asks for an ack without gossip, of which many acks at once would use up the sends. */
export const PLAIN_DIGEST: Digest = { sum: 1, count: 0, quietMs: 0 }

export function asksForPlainAck({ sum, count }: Digest): boolean {
  return sum === PLAIN_DIGEST.sum && count === PLAIN_DIGEST.count
}

export function plainPing({ name, instance }: Pick<Life, 'name' | 'instance'>, sequence: Sequence): Message {
  return { kind: 'ping', sequence, target: name, targetInstance: instance, digest: PLAIN_DIGEST }
}

/** Asks a helper to reach a silent peer. The helper also tells that peer what the sender has introduced (relays.ts). */
export function pingRequest(
  { name, instance, address }: Pick<Claim, 'name' | 'instance' | 'address'>,
  sequence: Sequence,
): Message {
  return { kind: 'ping-req', sequence, target: name, targetInstance: instance, address }
}

/** For a leave: its age field says how many peers are being told. See {@link peersMissed}. */
export function leaveDigest(peers: number): Digest {
  return { ...PLAIN_DIGEST, quietMs: Math.min(QUIET_LIMIT_MS, peers) }
}

/** How many of the recipient's peers a leaving sender does not know of, and so will not tell. */
export function peersMissed({ message, updates }: Packet, peers: number): number {
  const isLeave = message.kind === 'ping' && updates[0]?.claim.state === 'left'
  return isLeave ? Math.max(0, peers - message.digest.quietMs) : 0
}

export function isIntroduction({ sender, message, updates, isLate }: Packet): boolean {
  if (message.kind !== 'ping' || !asksForPlainAck(message.digest) || isLate === true) return false
  return updates[0]?.claim.name === sender.name && updates[0].claim.instance === sender.instance
}
