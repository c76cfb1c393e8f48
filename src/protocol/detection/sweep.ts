/**
 * Bounds the time that a partition takes to heal, however many tombstones there are (H7).
 *
 * Random probes of failed members (targets.ts) are mostly spent on the dead once a cluster has a history. But one probe across the
 * partition is enough, and seniority tells where to aim it. Take the oldest running member of each side. The younger of the two
 * found the other on its list when it joined. So it is enough that the oldest member of a side probes, in turn, the failed members
 * that were there before it. Their number is at most the cluster's size at that time, and no earlier or later churn adds to it.
 */
import { isOlder } from '../members/precedence.ts'
import { KNOWN_AFTER } from '../members/rules.ts'
import type { Entry, MemberTable } from '../members/table.ts'
import type { Settings } from '../settings/settings.ts'
import { type Claim, type Instant, sameAddress } from '../types.ts'

/** Probe intervals within which each target is probed again. It leaves more than half of `convergenceMs` for the merge. */
const SWEEP_INTERVALS = 12

/** With more targets than this allows, a sweep takes longer. */
const MAX_PROBES_PER_INTERVAL = 10

/** The latest failures are targets too, in case the other side does not sweep: it does not list an observer. */
const LATEST_FAILURES = 3

export interface SweepParts {
  readonly settings: Settings
  readonly members: MemberTable
  readonly memberRules: { readonly self: Claim }
  readonly health: { readonly factor: number }
}

export class Sweep {
  readonly #parts: SweepParts
  /** The peers that this member found when it joined, whatever their clocks say. Bound: the members at that time. */
  #firstPeers: readonly Claim[] = []
  /** Members that start together take a moment to meet. */
  #joiningUntil = Infinity

  constructor(parts: SweepParts) {
    this.#parts = parts
  }

  /** The failed members to probe in this round. Call it once in every round. */
  nextTargets(now: Instant): readonly Entry[] {
    const { members, settings, health } = this.#parts
    if (now < this.#joiningUntil) this.#noteFirstPeers(now)
    if (members.failed.size === 0 || this.#hasSenior()) return []
    // Poor local health makes rounds longer, so this takes all that would be overdue by the next one.
    const dueBefore = now - (SWEEP_INTERVALS - health.factor) * settings.probeIntervalMs
    const due = (entries: readonly Entry[]): Entry[] =>
      entries.filter((entry) => probedAt(entry) < dueBefore).toSorted((a, b) => probedAt(a) - probedAt(b))
    const targets = new Set([...due(this.#failedFirstPeers()), ...due(this.#otherTargets())])
    return [...targets].slice(0, MAX_PROBES_PER_INTERVAL * health.factor)
  }

  #noteFirstPeers(now: Instant): void {
    const { members, settings } = this.#parts
    if (members.peers.length <= this.#firstPeers.length) return
    this.#firstPeers = members.peers.map(({ shown }) => shown as Claim)
    this.#joiningUntil = Math.min(this.#joiningUntil, now + KNOWN_AFTER * settings.probeIntervalMs)
  }

  /** Only a first peer counts. A newcomer with a lagging clock also looks older, but does not know the other side. */
  #hasSenior(): boolean {
    const { members, memberRules } = this.#parts
    return this.#firstPeers.some((peer) => isOlder(peer, memberRules.self) && members.member(peer)?.verdict === 'alive')
  }

  /** These need not have replied: a member that is cut off soon after joining a large cluster has probed only a few. */
  #failedFirstPeers(): readonly Entry[] {
    return this.#firstPeers.flatMap(({ name, instance, address }) => {
      const entry = this.#parts.members.failed.get(name)
      return entry?.shown?.instance === instance && sameAddress(entry.shown.address, address) ? [entry] : []
    })
  }

  /** Older members that it met later, as when two groups merged, and the latest failures. Those that never replied may be forged. */
  #otherTargets(): readonly Entry[] {
    const { members, memberRules } = this.#parts
    const replied = [...members.failed.values()].filter(({ silentAt }) => silentAt === undefined)
    const firstLatest = replied.length - LATEST_FAILURES
    return replied.filter(({ shown }, index) => index >= firstLatest || isOlder(shown as Claim, memberRules.self))
  }
}

function probedAt({ heldSince, reachability }: Entry): Instant {
  return reachability.retriedAt ?? heldSince
}
