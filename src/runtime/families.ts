/** Chooses among the addresses of a host name that has both IPv4 and IPv6, as `localhost` has on most machines. */
import { type Address, isLoopback } from '../protocol/types.ts'
import type { Transport } from './surroundings.ts'
import { type Family, familyOf, isLiteral } from './own-address.ts'

type Addresses = readonly [string, ...string[]]

/** The options besides `host` that can name an IP address. */
interface HostOptions {
  readonly seeds: readonly { readonly host: string }[] | 'dynamic'
  readonly advertise: { readonly host: string | undefined }
}

/** An IPv4 address in IPv6 notation. */
const MAPPED = /^[0:]+:ffff:/i

/** A socket sends within its own family, unless it is bound to `::` or has a socket of the other family beside it. */
export function canSend({ host, ipv6Host }: Transport['bound'], to: string): boolean {
  return host === '::' || ipv6Host !== undefined || host.includes(':') === to.includes(':')
}

/**
 * A loopback name means IPv4, which members with the default `host` can reach, unless the options spell out an IPv6 address.
 * Any other name means its first address: the members on other machines have made the same choice.
 */
export function preferredAddress(addresses: Addresses, options: HostOptions): string {
  if (!addresses.every(isLoopback)) return addresses[0]
  const literal = literalFamilies(options)
  return firstOf(addresses, literal.includes('IPv6') ? literal : ['IPv4'])
}

/** The address of `advertise.host` at which a socket bound there receives. */
export function advertisedAddress(addresses: Addresses, bound: Transport['bound'], options: HostOptions): string {
  const isDualStack = bound.host === '::' && bound.ipv6Only !== true
  return isDualStack ? preferredAddress(addresses, options) : firstOf(addresses, [familyOf(bound.host)])
}

/** Takes the two families in turn, each in its own order. Resolvers and registries list all of one family first. */
export function alternating<Entry>(entries: readonly Entry[], isIpv6: (entry: Entry) => boolean): readonly Entry[] {
  let [ipv4, ipv6] = [0, 0]
  return entries
    .map((entry) => ({ entry, rank: isIpv6(entry) ? ipv6++ : ipv4++ }))
    .sort((one, other) => one.rank - other.rank)
    .map(({ entry }) => entry)
}

/** Cuts a list to `limit` addresses without losing a family. */
export function firstOfBoth(addresses: readonly Address[], limit: number): readonly Address[] {
  if (addresses.length <= limit) return addresses
  return alternating(addresses, ({ host }) => familyOf(host) === 'IPv6').slice(0, limit)
}

/** Leaves out `::1` at each port that is also listed with an IPv4 loopback address. */
export function withoutIpv6Twins(addresses: readonly Address[]): readonly Address[] {
  const ports = new Set(addresses.filter(({ host }) => isLoopback(host) && host !== '::1').map(({ port }) => port))
  return addresses.filter(({ host, port }) => host !== '::1' || !ports.has(port))
}

function firstOf(addresses: Addresses, families: readonly Family[]): string {
  return addresses.find((address) => families.includes(familyOf(address))) ?? addresses[0]
}

function literalFamilies({ seeds, advertise }: HostOptions): readonly Family[] {
  const hosts = [advertise.host ?? '', ...(seeds === 'dynamic' ? [] : seeds.map(({ host }) => host))]
  return hosts.flatMap((host) => literalFamily(host) ?? [])
}

/** Undefined for a name. */
export function literalFamily(host: string): Family | undefined {
  if (!isLiteral(host)) return undefined
  return MAPPED.test(host) ? 'IPv4' : familyOf(host)
}
