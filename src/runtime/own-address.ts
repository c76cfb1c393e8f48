/**
 * The address that this member advertises. It is a guess at first, unless the user has set it; then others say where they see this
 * member, and it takes the one of its machine's own addresses that works. One that is not its machine's is never taken, as it may
 * be a router's or a balancer's: it only tells by which family others see this member.
 */
import { BlockList, isIP, isIPv4 } from 'node:net'
import { RollcallError } from '../errors.ts'
import { type Address, addressText } from '../protocol/types.ts'
import type { Surroundings } from './surroundings.ts'

/** What others say: see `EngineEvent`. */
interface Seen {
  readonly address: Address
  readonly works: boolean | 'for most' | undefined
  readonly unreachedFrom?: Address | undefined
}

/**
 * What to advertise from now on; undefined if that stays as it is.
 *
 * | the present address             | another own one, at which others see this member, takes its place  |
 * |---------------------------------|--------------------------------------------------------------------|
 * | is no longer the machine's      | at once                                                            |
 * | works                           | only an IPv4 one in place of an IPv6 one: sockets for IPv4 cannot send to IPv6, those for IPv6 can send to both |
 * | is not known to work yet        | the same, and any other of the same family                         |
 * | does not work for who says this | any                                                                |
 *
 * A member that has IPv6 alone asks at an IPv4 address in vain, and one that has IPv4 alone at an IPv6 one. `askedInVain` has the families
 * for which that has happened. Once it has for IPv4, being seen there is no reason to return to it; once it has for IPv6 too, IPv4 stays as
 * long as it works for most. Otherwise a single member with IPv6 alone made all others advertise the one and the other each second, for ever.
 *
 * Where they see it at an address of something between them, which says nothing about this machine's own, the next one of that
 * family takes the place of what cannot work: one that is no longer the machine's, does not work for most, or is an IPv6 one. In place of one
 * that works for most, it takes the one that looks most like the address of who has asked in vain.
 *
 * Whoever says where it sees this member may lie, or be the only one who reaches it there: so no address is the last.
 */
export function betterAddress(
  own: Address, { address: seen, works, unreachedFrom }: Seen, askedInVain: ReadonlySet<Family>, surroundings: Pick<Surroundings, 'owns' | 'advertisable'>,
): Address | undefined {
  const isSeenThere = surroundings.owns(seen.host)
  const asker = works === 'for most' ? unreachedFrom?.host : undefined
  const host = isSeenThere ? seen.host : guess(own.host, surroundings.advertisable(isIPv4(seen.host) ? '0.0.0.0' : '::'), asker)
  if (host === own.host || !surroundings.owns(host)) return undefined
  const isOfOther = familyOf(host) !== familyOf(own.host)
  const reachesMore = isOfOther && isIPv4(host) && !askedInVain.has('IPv4')
  const reachesFewer = isOfOther && !isIPv4(host) && askedInVain.has('IPv6')
  const stays = surroundings.owns(own.host) && !reachesMore &&
    (works === true || (works !== false && !isSeenThere && asker === undefined) || (works === undefined && isOfOther) || (works === 'for most' && reachesFewer))
  return stays ? undefined : { host, port: own.port }
}

/** Milliseconds for which an address that works for most is kept at first, though it does not for somebody. */
const FIRST_REST_MS = 10_000

/**
 * Where some members reach this one at one address alone, and some at another alone, none is right. So each change in favour of a few
 * is followed by a rest twice as long as the last one. Without that there were a hundred changes a minute, for ever.
 */
export class AddressRest {
  #until = -Infinity
  #restMs = FIRST_REST_MS

  /** If so, the next rest begins. */
  isOver(nowMs: number): boolean {
    if (nowMs < this.#until) return false
    this.#until = nowMs + this.#restMs
    this.#restMs *= 2
    return true
  }
}

export type Family = 'IPv4' | 'IPv6'

/** Whether the host is written as an IP address, not as a name. */
export function isLiteral(host: string): boolean {
  return isIP(host) !== 0
}

export function familyOf(host: string): Family {
  return isIPv4(host) ? 'IPv4' : 'IPv6'
}

/**
 * What to advertise in place of an address that the machine no longer has, or of the loopback one; undefined if that is right or there is no
 * other. A member whose seeds lead to nobody else hears from nobody where it is seen.
 */
export function presentAddress(own: Address, bound: Address, surroundings: Pick<Surroundings, 'owns' | 'advertisable'>): Address | undefined {
  if (surroundings.owns(own.host)) return undefined
  const host = surroundings.advertisable(bound.host)[0] as string
  return surroundings.owns(host) ? { host, port: own.port } : undefined
}

/** Of those that begin most like the asker's address, the next in turn: the first after the last, or after one that is not among them. */
function guess(present: string, hosts: readonly string[], asker = ''): string {
  const parts = asker.split(/[.:]/)
  const likeness = (host: string): number => [...host.split(/[.:]/), 'end'].findIndex((part, index) => part !== parts[index])
  const most = Math.max(...hosts.map(likeness))
  const nearest = hosts.filter((host) => likeness(host) === most)
  return nearest[(nearest.indexOf(present) + 1) % nearest.length] as string
}

/**
 * Others answer this member, but none of them has reached it where it says it is. `isHeldBack`: they see it at an address of its machine, which
 * its options do not let it take.
 */
export function unreachedError(own: Address, seen: Address | undefined, isHeldBack: boolean): RollcallError {
  const isElsewhere = seen !== undefined && seen.host !== own.host
  const where = isElsewhere ? `; they see it at ${isHeldBack ? seen.host : addressText(seen)}` : ''
  const todo = isElsewhere && isHeldBack
    ? 'set advertise.host and host to that address, or leave out the options, so that it finds its address by itself'
    : 'set advertise.host and advertise.port to an address that they can reach, and allow inbound UDP there'
  return new RollcallError('ROLLCALL_ADDRESS', `no other member has reached this one at ${addressText(own)}, which it advertises${where}: ${todo}`)
}

/** IPv4 that is not routed on the Internet: private and shared networks, this machine, links, examples, multicast (RFC 6890). */
const UNROUTED = listOf('ipv4', [
  ['0.0.0.0', 8], ['10.0.0.0', 8], ['100.64.0.0', 10], ['127.0.0.0', 8], ['169.254.0.0', 16], ['172.16.0.0', 12], ['192.0.0.0', 24],
  ['192.0.2.0', 24], ['192.168.0.0', 16], ['198.18.0.0', 15], ['198.51.100.0', 24], ['203.0.113.0', 24], ['224.0.0.0', 3],
])

/** All of IPv6 that is routed so far, but for the examples within it. */
const [ROUTED, EXAMPLES] = [listOf('ipv6', [['2000::', 3]]), listOf('ipv6', [['2001:db8::', 32]])]

function listOf(family: 'ipv4' | 'ipv6', blocks: readonly (readonly [string, number])[]): BlockList {
  const list = new BlockList()
  for (const [address, bits] of blocks) list.addSubnet(address, bits, family)
  return list
}

/** Whether anybody on the Internet can send there, unless a firewall forbids it. */
export function isPublic({ host }: Address): boolean {
  return isIPv4(host) ? !UNROUTED.check(host, 'ipv4') : ROUTED.check(host, 'ipv6') && !EXAMPLES.check(host, 'ipv6')
}

/** A member without keys believes whoever can send to it. */
export function publicError(own: Address): RollcallError {
  return new RollcallError('ROLLCALL_KEY', `this member has no keys, and its address ${addressText(own)} is public, so anybody may be able to join or forge messages: give all members the same keys`)
}
