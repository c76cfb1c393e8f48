/** When anti-entropy runs (R4, R8). The exchange itself is in greetings.ts and comparison-client.ts. */
import type { GossipQueue } from '../gossip/queue.ts'
import { type Entry, MANY_CHANGES, type MemberTable } from '../members/table.ts'
import { quietBeforeRepairMs } from '../settings/formulas.ts'
import type { Settings } from '../settings/settings.ts'
import { type Random, sample } from '../tools/random.ts'
import { type Digest, type Instant, later } from '../types.ts'
import { SEEDS_MEET_MS } from './seed-rounds.ts'

/** For this long a newcomer repairs eagerly, since members that start together get incomplete lists. */
const EAGER_MS = 10_000

/** The least time between two repairs: usually, for a newcomer, and while gossip has a backlog. */
const REPAIR_GAP_MS = 1000
const EAGER_REPAIR_GAP_MS = SEEDS_MEET_MS
export const BACKLOG_REPAIR_GAP_MS = 300

/** Enough to take the shortest gap beyond any interval. */
const MOST_DOUBLINGS = 24

export interface RepairScheduleParts {
  readonly settings: Settings
  readonly members: MemberTable
  readonly queue: GossipQueue
  readonly nonces: Random
}

export class RepairSchedule {
  readonly #parts: RepairScheduleParts
  #eagerSince: Instant | undefined
  #joinedAt = -Infinity
  #repairedAt: Instant
  /** The sums of both lists after the latest repair. For the rest see {@link RepairState}. */
  #outcome = { own: 0, other: 0, fruitless: 0, apart: 0 }
  #backlogRepairAt: Instant | undefined

  constructor(parts: RepairScheduleParts, now: Instant) {
    this.#parts = parts
    this.#repairedAt = now
  }

  /** When this member joined, or last expected a merge. Undefined before it has joined. */
  get eagerSince(): Instant | undefined {
    return this.#eagerSince
  }

  /** When a backlog next calls for a repair. */
  get nextAt(): number {
    return this.#backlogRepairAt ?? Infinity
  }

  /** Whether this member may lack peers that joined at the same time, and they it. */
  isNewcomer(now: Instant): boolean {
    return now - this.#joinedAt < EAGER_MS
  }

  onJoined(now: Instant): void {
    this.#joinedAt = now
    this.#eagerSince = now
    this.#repairedAt = now
  }

  /** From now on this member repairs, and contacts its seeds, as eagerly as a newcomer. */
  expectMerge(now: Instant): void {
    if (this.#eagerSince !== undefined) this.#eagerSince = now
  }

  /** The same, and the next repair may begin at once. */
  markStale(now: Instant): void {
    this.expectMerge(now)
    this.#repairedAt = later(now, -REPAIR_GAP_MS)
  }

  /** The gap to the next repair counts from now. */
  restartGap(now: Instant): void {
    this.#repairedAt = now
  }

  /** `other` is the partner's digest from before the repair. */
  onRepaired(other: Digest, now: Instant): void {
    const own = this.#parts.members.digest(now)
    const fruitless = this.#isUnchanged(own, other) ? this.#outcome.fruitless + 1 : 0
    this.#outcome = { own: own.sum, other: other.sum, fruitless, apart: Math.abs(own.count - other.count) }
  }

  /** Whether a peer's digest calls for a repair now. */
  isDue(other: Digest, now: Instant): boolean {
    const { settings, members } = this.#parts
    if (members.agrees(other)) return false
    const own = members.digest(now)
    const state: RepairState = {
      settings,
      members: members.size,
      eagerSince: this.#eagerSince ?? now,
      repairedAt: this.#repairedAt,
      changesFast: members.changesFast(now),
      fruitless: this.#isUnchanged(own, other) ? this.#outcome.fruitless : 0,
      apart: this.#outcome.apart,
    }
    return repairIsDue(own, other, state, now)
  }

  /** Whether a backlog calls for a repair now. One repair carries what gossip needs dozens of packets for. */
  takeDue(now: Instant): boolean {
    const { queue, settings } = this.#parts
    const isDue = now >= this.nextAt
    if (isDue) this.#backlogRepairAt = undefined
    if (queue.hasBacklog && this.#eagerSince !== undefined)
      this.#backlogRepairAt ??= later(now, Math.max(BACKLOG_REPAIR_GAP_MS, settings.requestTimeoutMs))
    return isDue
  }

  /** The partner for such a repair. */
  choosePartner(): Entry | undefined {
    const { members, nonces } = this.#parts
    return sample(nonces, members.peers, 1, ({ verdict }) => verdict === 'alive')[0]
  }

  #isUnchanged(own: Digest, other: Digest): boolean {
    return this.#outcome.own === own.sum && this.#outcome.other === other.sum
  }
}

export interface RepairState {
  readonly settings: Settings
  readonly members: number
  readonly eagerSince: Instant
  readonly repairedAt: Instant
  /** Consecutive repairs that left both lists as they are now. */
  readonly fruitless: number
  /** By how many records the last repair left the lists apart. */
  readonly apart: number
  readonly changesFast: boolean
}

/**
 * Whether two lists with different digests are repaired now. The difference alone means little, as some update is nearly always
 * spreading; R4 gives the reason for each condition. Fruitless repairs back off, since `allow` can make a difference permanent.
 */
export function repairIsDue(own: Digest, other: Digest, state: RepairState, now: Instant): boolean {
  const { settings } = state
  const sinceRepairMs = now - state.repairedAt
  const isEager = now - state.eagerSince < EAGER_MS
  const gapMs = (isEager ? EAGER_REPAIR_GAP_MS : REPAIR_GAP_MS) * (1 << Math.min(state.fruitless, MOST_DOUBLINGS))
  if (sinceRepairMs >= settings.repairIntervalMs) return true
  if (sinceRepairMs < gapMs) return false
  const areStable = Math.min(own.quietMs, other.quietMs) >= quietBeforeRepairMs(settings, state.members)
  const areFarApart = Math.abs(own.count - other.count) > state.apart + MANY_CHANGES
  return areStable || isEager || state.changesFast || areFarApart
}
