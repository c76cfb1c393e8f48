/** Collects the keys of all members. Every seed is asked, since members without a common key form separate clusters. */
import { compareClaims, saysLiving } from '../../protocol/members/precedence.ts'
import { addressText, type Claim, saysHung } from '../../protocol/types.ts'
import { familyOf } from '../../runtime/own-address.ts'
import type { Seed } from '../../runtime/seeds.ts'
import { parseKeyReport } from '../../wire/key-report.ts'
import type { Sealing } from '../../wire/key-ring.ts'
import { addressesOf } from '../targets.ts'
import { type ListOptions, ListRequest } from './list-request.ts'

export interface MemberKeys {
  readonly name: string
  readonly address: string
  readonly state: 'alive' | 'suspect' | 'failed'
  /** It runs 0.2. */
  readonly legacy: boolean
  /** The active key's first. Null if unknown. */
  readonly fingerprints: readonly string[] | null
  readonly sealing: Sealing | null
}

export interface Survey {
  /** Sorted by name. Empty if no seed replied. */
  readonly members: readonly MemberKeys[]
  /** Seeds that did not reply. */
  readonly silentSeeds: readonly string[]
}

export async function survey(seeds: readonly Seed[], options: ListOptions): Promise<Survey> {
  const replies = await Promise.all(seeds.map((seed) => askSeed(seed, options)))
  const newest = new Map<string, Claim>()
  for (const claim of replies.flatMap(({ claims }) => claims)) {
    const held = newest.get(claim.name)
    if (held === undefined || compareClaims(claim, held) > 0) newest.set(claim.name, claim)
  }
  // A process that announced its exit cannot return with old keys. Any other may only be paused or partitioned.
  const members = [...newest.values()].filter((claim) => claim.state !== 'left' || saysHung(claim)).map(memberKeys)
  return {
    members: members.toSorted((one, other) => (one.name < other.name ? -1 : 1)),
    silentSeeds: replies.flatMap(({ silent }) => silent),
  }
}

async function askSeed(
  seed: Seed,
  options: ListOptions,
): Promise<{ readonly claims: readonly Claim[]; readonly silent: readonly string[] }> {
  const addresses = await addressesOf(seed)
  if (typeof addresses === 'string') return { claims: [], silent: [seed.text] }
  const replies = await Promise.all(
    addresses.map(async (address) => ({ address, list: await new ListRequest(address, options).run() })),
  )
  // A dual-stack name also has addresses in a family that the cluster does not use.
  const families = new Set(
    replies.filter(({ list }) => typeof list !== 'string').map(({ address }) => familyOf(address.host)),
  )
  const silent = replies.filter(
    ({ address, list }) => list === 'silent' && (families.size === 0 || families.has(familyOf(address.host))),
  )
  return {
    claims: replies.flatMap(({ list }) => (typeof list === 'string' ? [] : list)),
    silent: silent.map(({ address }) => addressText(address)),
  }
}

function memberKeys(claim: Claim): MemberKeys {
  const legacy = saysLiving(claim) && (claim.features ?? 0) === 0
  const report = saysLiving(claim) && !legacy ? parseKeyReport(claim.keyReport) : undefined
  return {
    name: claim.name,
    address: addressText(claim.address),
    state: claim.state === 'left' ? 'failed' : claim.state,
    legacy,
    fingerprints: report?.fingerprints ?? null,
    sealing: report?.sealing ?? null,
  }
}
