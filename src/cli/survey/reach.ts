/**
 * Asks a member to ping peers on its list, as in an indirect probe (P6). A served list also has peers that its owner has only
 * heard of. The command cannot try them itself, since it may run outside the members' network.
 */
import { newRing } from '../../cluster/keys.ts'
import type { Claim, Message, Sequence } from '../../protocol/types.ts'
import type { Surroundings } from '../../runtime/surroundings.ts'
import { WireCodec } from '../../wire/codec.ts'
import { newSender } from '../targets.ts'
import { Exchange } from './exchange.ts'
import type { ListOptions } from './list-request.ts'
import type { MemberList } from './sides.ts'

const RETRY_MS = 100

/** At 20 % loss each way, a working link fails so many pings in a row once in 3,500 times. */
const NACKS_PROVE = 8

/** Under `wan`, the last of those nacks is sent after 2.3 s. */
const PATIENCE_MS = 3500

/** The replies may have three times the bytes of the request (A1). This pays for an ack and a nack with the longest names. */
const PADDED_NAME = 'reach'.padEnd(80, '-')

/** The targets for which the owner has reported only silence. One without a verdict is left out. */
export async function unreachedBy(
  { address: to }: MemberList,
  targets: readonly Claim[],
  { cluster, keys, surroundings }: ListOptions & { readonly surroundings: Surroundings },
): Promise<readonly Claim[]> {
  const ring = newRing({ cluster, keys, sealing: keys.length > 0 ? 'require' : 'accept' }, surroundings)
  const [codec, sender] = [new WireCodec({ cluster, ring }), newSender(PADDED_NAME)]
  const first = 1 + (surroundings.randomness('nonce').uint32() >>> 1)
  const open = new Map(targets.map((claim, index) => [(first + index) as Sequence, { claim, nacks: 0 }]))
  const exchange = new Exchange(to, surroundings)
  const receive = (bytes: Uint8Array): void => {
    const decoded = codec.decode(bytes)
    if (!decoded.ok) return
    const { message } = decoded.packet
    if (message.kind === 'ack') open.delete(message.sequence)
    const target = message.kind === 'nack' ? open.get(message.sequence) : undefined
    if (target !== undefined) target.nacks++
    if (open.values().every(({ nacks }) => nacks >= NACKS_PROVE)) exchange.end()
  }
  const send = (): void => {
    for (const [sequence, { claim }] of open) {
      const { name: target, instance: targetInstance, address } = claim
      const message: Message = { kind: 'ping-req', sequence, target, targetInstance, address }
      exchange.send(codec.encode({ sender, message, updates: [] }))
    }
    exchange.retryAfter(RETRY_MS, send)
  }
  const begin = (): void => {
    exchange.after('timeout', PATIENCE_MS, () => exchange.end())
    send()
  }
  await exchange.run(begin, receive)
  return [...open.values()].flatMap(({ claim, nacks }) => (nacks < NACKS_PROVE ? [] : claim))
}
