/** A dual-stack name also has addresses in a family that the cluster does not use. Commands do not complain about those. */
import type { RollcallError } from '../errors.ts'
import { canonicalIp } from '../net/ip.ts'
import { type Address, addressText } from '../protocol/types.ts'
import { familyOf, isLiteral } from '../runtime/own-address.ts'
import type { Seed } from '../runtime/seeds.ts'
import type { ListSurvey } from './survey/lists.ts'

type Hosts = readonly Pick<Address, 'host'>[]

/** Of the addresses of one seed, those in a family that has replied. All of them if none has. */
export function inUsedFamilies(addresses: readonly Address[], { outcomes }: ListSurvey): readonly Address[] {
  const replying = addresses.filter((address) => typeof outcomes.get(addressText(address)) === 'object')
  return addresses.filter(({ host }) => replying.length === 0 || hasFamilyOf(host, replying))
}

/** Whether a warning is about a failed send in a family that only a name has led to. False while no member is known. */
export function isAboutUnusedFamily(warning: RollcallError, members: Hosts, seeds: readonly Seed[]): boolean {
  const host = unsendableHost(warning)
  if (host === undefined || members.length === 0) return false
  return !hasFamilyOf(host, [...members, ...seeds.filter((seed) => isLiteral(seed.host))])
}

/** The destination, if the warning is about a failed send. */
export function unsendableHost({ code, cause }: RollcallError): string | undefined {
  const address = code === 'ROLLCALL_SEND' ? (cause as { readonly address?: string } | undefined)?.address : undefined
  return address === undefined ? undefined : canonicalIp(address)
}

function hasFamilyOf(host: string, others: Hosts): boolean {
  return others.some((other) => familyOf(other.host) === familyOf(host))
}
