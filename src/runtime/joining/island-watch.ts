/**
 * Notices that this member may be on an island: it has joined, but discovery keeps naming as many other hosts, which have never
 * replied. No member list shows that, since the two sides have never met (H8).
 */
import { type Address, addressText } from '../../protocol/types.ts'
import type { Surroundings } from '../surroundings.ts'
import type { Endpoint } from '../endpoint.ts'
import { familyOf } from '../own-address.ts'
import type { RuntimeOptions } from '../port.ts'
import type { Warnings } from '../warnings.ts'
import type { MemberAddresses } from './member-names.ts'
import type { SeedLookUps } from './seed-lookups.ts'
import { islandWarning } from './seed-report.ts'

/** A pod can be in DNS for a minute or more before its member starts, and after it ends, whatever the seed interval. */
const LEAST_SILENCE_MS = 120_000
const SILENT_INTERVALS = 4

interface IslandWatchParts {
  readonly options: RuntimeOptions
  readonly surroundings: Surroundings
  readonly warnings: Warnings
  readonly lookUps: Pick<SeedLookUps, 'addresses' | 'registered'>
}

export class IslandWatch {
  readonly #parts: IslandWatchParts
  /** Key: host; for how long it has been named without a reply. Bound: the addresses of the seeds. */
  #silentMs: ReadonlyMap<string, number> = new Map()
  #reviewedAt = 0
  #hasWarned = false

  constructor(parts: IslandWatchParts) {
    this.#parts = parts
  }

  /** Judges the seed round that has just ended. */
  review(endpoint: Endpoint, members: MemberAddresses): void {
    const { engine } = endpoint
    // A member that has neither joined nor founded a cluster has warned that no seed replies.
    if (this.#hasWarned || !(engine.hasPeers || engine.join.isSettled)) return
    const { options, surroundings, warnings } = this.#parts
    const { seedIntervalMs } = options.settings
    const now = surroundings.now()
    // No seed is contacted during a stall.
    const elapsedMs = Math.min(now - this.#reviewedAt, seedIntervalMs)
    const silent = this.#silentAddresses(endpoint, members)
    this.#reviewedAt = now
    this.#silentMs = new Map(silent.map(({ host }) => [host, (this.#silentMs.get(host) ?? -elapsedMs) + elapsedMs]))
    if (silent.length === 0) return

    const patienceMs = Math.max(LEAST_SILENCE_MS, SILENT_INTERVALS * seedIntervalMs)
    const overdue = silent.filter(({ host }) => (this.#silentMs.get(host) ?? 0) >= patienceMs)
    const listed = options.observe ? engine.peerAddresses : [engine.self.address, ...engine.peerAddresses]
    if (listed.length === 0 || !isAsLarge(overdue, listed)) return
    this.#hasWarned = true
    warnings.warn({ kind: 'island' }, () => islandWarning([...hostsOf(overdue)], listed.length, patienceMs))
  }

  /** The registered addresses of the hosts at which no member is or was, and nobody has replied. */
  #silentAddresses({ engine, transport }: Endpoint, members: MemberAddresses): readonly Address[] {
    const { lookUps } = this.#parts
    const registered = lookUps.registered(transport.bound)
    if (registered.every((address) => members.has(addressText(address)))) return []
    const replied = lookUps.addresses(transport.bound).filter((address) => engine.hasSeedReplied(address))
    const met = hostsOf([...replied, ...engine.addressesAt(hostsOf(registered))])
    return inOneFamily(registered, met).filter(({ host }) => !met.has(host))
  }
}

/**
 * Nothing tells which two addresses belong to one host, and members may listen in one family only. So only one family counts: that
 * in which more hosts have been met, or else fewer are named.
 */
function inOneFamily(addresses: readonly Address[], met: ReadonlySet<string>): readonly Address[] {
  const [best] = (['IPv4', 'IPv6'] as const)
    .map((family) => addresses.filter(({ host }) => familyOf(host) === family))
    .filter((family) => family.length > 0)
    .map((family) => ({ family, metHosts: hostsOf(family.filter(({ host }) => met.has(host))).size }))
    .sort((one, other) => other.metHosts - one.metHosts || one.family.length - other.family.length)
  return best?.family ?? []
}

/** In hosts and in addresses, since a host may run several members. */
function isAsLarge(side: readonly Address[], other: readonly Address[]): boolean {
  return hostsOf(side).size >= hostsOf(other).size && new Set(side.map(addressText)).size >= other.length
}

function hostsOf(addresses: readonly Address[]): ReadonlySet<string> {
  return new Set(addresses.map(({ host }) => host))
}
