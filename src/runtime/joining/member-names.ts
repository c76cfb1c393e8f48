/**
 * Keeps the DNS queries of a seed round from growing with the cluster. A name that leads to a running member has nothing new to
 * offer, so only a few such names are looked up in each round. Any other is, such as that of a member that has moved.
 */
import { type Address, addressText } from '../../protocol/types.ts'
import type { KnownTargets } from '../surroundings.ts'
import type { Seed } from '../seeds.ts'

/** See `Engine.memberAddresses`. */
export type MemberAddresses = ReadonlySet<string>

const REFRESHED_PER_ROUND = 3

/** One in each family. A name with more is that of a service, which may have gained others. */
const ADDRESSES_OF_ONE_HOST = 2

/** The names whose last result stands in this round. `names` begins with the one that was looked up longest ago. */
export function reusable<Name>(
  names: readonly Name[],
  addressesOf: (name: Name) => readonly Address[],
  members: MemberAddresses,
): ReadonlySet<Name> {
  if (names.length <= REFRESHED_PER_ROUND) return new Set()
  const leadsToMember = (name: Name): boolean => {
    const addresses = addressesOf(name)
    const isOneHost = new Set(addresses.map(({ host }) => host)).size <= ADDRESSES_OF_ONE_HOST
    return isOneHost && addresses.some((address) => members.has(addressText(address)))
  }
  return new Set(names.filter(leadsToMember).slice(REFRESHED_PER_ROUND))
}

export class SrvTargets implements KnownTargets {
  readonly #seed: Seed
  readonly #members: () => MemberAddresses
  /** Key: target, in the order of the lookups. Bound: the records of one DNS answer. */
  readonly #hosts = new Map<string, readonly string[]>()

  constructor(seed: Seed, members: () => MemberAddresses) {
    this.#seed = seed
    this.#members = members
  }

  recall(records: Parameters<KnownTargets['recall']>[0]): ReadonlyMap<string, readonly string[]> {
    const addresses = new Map<string, readonly Address[]>()
    for (const { name, port } of records) {
      const contacted = this.#seed.overridesPort ? this.#seed.port : port
      const more = (this.#hosts.get(name) ?? []).map((host) => ({ host, port: contacted }))
      addresses.set(name, [...(addresses.get(name) ?? []), ...more])
    }
    const spared = reusable([...this.#hosts.keys()], (target) => addresses.get(target) ?? [], this.#members())
    for (const target of this.#hosts.keys()) if (!spared.has(target)) this.#hosts.delete(target)
    return this.#hosts
  }

  remember(target: string, hosts: readonly string[]): void {
    this.#hosts.set(target, hosts)
  }
}
