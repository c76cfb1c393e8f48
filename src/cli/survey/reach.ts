/**
 * Asks a member to ping peers on its list, as in an indirect probe (P6). A served list also has peers that its owner has only
 * heard of. The command cannot try them itself, since it may run outside the members' network.
 */
import { escaped } from '../../characters.ts'
import type { Cluster } from '../../cluster/cluster.ts'
import { newRing } from '../../cluster/keys.ts'
import type { Claim, Message, Sequence } from '../../protocol/types.ts'
import { stallTimer } from '../../runtime/stall-timer.ts'
import type { Surroundings, Timer } from '../../surroundings.ts'
import { WireCodec } from '../../wire/codec.ts'
import { newSender } from '../targets.ts'
import { namesText } from '../text.ts'
import { type BrokenLink, linkTexts } from './links.ts'
import type { ListOptions } from './list-request.ts'
import type { MemberList, Sides, Unreached } from './sides.ts'

const RETRY_MS = 100

/** At 20 % loss each way, a working link fails so many pings in a row once in 3,500 times. */
const NACKS_PROVE = 8

/** Under `wan`, the last of those nacks is sent after 2.3 s. */
const PATIENCE_MS = 3500

/** The replies may have three times the bytes of the request (A1). This pays for an ack and a nack with the longest names. */
const PADDED_NAME = 'reach'.padEnd(80, '-')

export const REACH_REMEDY =
  'run this again, since such a peer may have stalled or failed just now. If it lasts, check that UDP passes to that address. Behind NAT or published ports, set advertise.host and advertise.port on every member'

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
  let settle = (): void => {}
  const done = new Promise<void>((resolve) => {
    settle = () => {
      surroundings.handedOver()
      resolve()
    }
  })
  const datagram = (_: unknown, bytes: Uint8Array): void => {
    const decoded = codec.decode(bytes)
    if (!decoded.ok) return
    const { message } = decoded.packet
    if (message.kind === 'ack') open.delete(message.sequence)
    const target = message.kind === 'nack' ? open.get(message.sequence) : undefined
    if (target !== undefined) target.nacks++
    if ([...open.values()].every(({ nacks }) => nacks >= NACKS_PROVE)) settle()
  }
  const binding = { host: to.host.includes(':') ? '::' : '0.0.0.0', port: 0, unref: false }
  const transport = await surroundings.bind(binding, { datagram, trouble: settle }).catch(() => undefined)
  if (transport === undefined) return []

  let retry: Timer | undefined
  const send = (): void => {
    for (const [sequence, { claim }] of open) {
      const { name: target, instance: targetInstance, address } = claim
      const message: Message = { kind: 'ping-req', sequence, target, targetInstance, address }
      transport.send(to, codec.encode({ sender, message, updates: [] }))
    }
    retry = surroundings.timer(RETRY_MS, send, { unref: false })
  }
  const timeout = stallTimer(surroundings, PATIENCE_MS, settle, { unref: false })
  send()
  await done
  retry?.cancel()
  timeout.cancel()
  await transport.close()
  return [...open.values()].flatMap(({ claim, nacks }) => (nacks < NACKS_PROVE ? [] : claim))
}

/** A partial partition explains its own silent links, in both directions. */
export function withoutBrokenLinks(
  unreached: readonly Unreached[],
  links: readonly BrokenLink[],
): readonly Unreached[] {
  const isBroken = (from: string, to: string): boolean => links.some((link) => link.from === from && link.to === to)
  return unreached.filter(({ from, to }) => !isBroken(from, to) && !isBroken(to, from))
}

/** Those that an observer leaves out, because this machine reaches them only at a seed's address. Other sides are missing anyway. */
export function omittedBy(
  observer: Pick<Cluster, 'member'>,
  { elsewhere, sides = [] }: { readonly elsewhere: readonly string[]; readonly sides?: Sides | undefined },
): readonly string[] {
  return sides.length > 0 ? [] : elsewhere.filter((name) => observer.member(name) === undefined)
}

export function omittedLines(names: readonly string[]): readonly string[] {
  if (names.length === 0) return []
  return [`The list below lacks ${escaped(namesText(names))}, whose advertised address this machine cannot reach.`]
}

/** Such as `a and b cannot reach c (172.17.0.2:7390)`. */
export function unreachedTexts(unreached: readonly Unreached[]): readonly string[] {
  return linkTexts(unreached.map(({ from, to, address }) => ({ from, to: `${to} (${address})` })))
}

/** A paragraph, or nothing. */
export function unreachedLines(unreached: readonly Unreached[] = []): readonly string[] {
  if (unreached.length === 0) return []
  return [
    'Some members get no reply at the address that a peer advertises.',
    ...unreachedTexts(unreached).map((text) => `  ${text}`),
    `Remedy: ${REACH_REMEDY}.`,
  ]
}
