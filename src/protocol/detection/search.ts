/**
 * Looks for more failures when several members fail together (P9), as in a partition or a lost zone.
 *
 * That defeats both the ring and the witnesses: nobody watches a member between two lost neighbours, and a lost witness confirms
 * nothing. So each member probes along the ring until it finds survivors, and stands in for witnesses that are suspects themselves.
 * These are ordinary probes, so no timeout gets shorter.
 */
import type { Suspicions } from '../members/suspicion.ts'
import type { Entry, MemberTable, Suspicion } from '../members/table.ts'
import type { Settings } from '../settings/settings.ts'
import { hashText } from '../tools/hash.ts'
import type { Instant } from '../types.ts'
import { isWitness } from './targets.ts'

/** Each step of a walk probes twice as many as the last, up to this. */
const LONGEST_STRIDE = 32

/** A walk ends once this share has acked. Fewer survivors could not share the search, as most of their gossip is lost. */
const SURVIVING_SHARE = 0.25

/** The shortest step, as a share of the probe interval. */
const STEP_SHARE = 0.1

/** Probe intervals between the starts of two walks. It bounds what false accusations can cause. */
const WALK_EVERY = 3

export interface SearchParts {
  readonly settings: Settings
  readonly members: MemberTable
  readonly suspicions: Pick<Suspicions, 'size' | 'refutedAt'>
  readonly replyTimes: { readonly peerMs: number }
}

/** Each returns false if the probe has to wait. */
export interface SearchProbes {
  probePeer(entry: Entry, now: Instant): boolean
  probeSuspect(entry: Entry, now: Instant): boolean
}

interface Walk {
  /** Bound: the peers that there were during the walk. */
  readonly probed: Set<string>
  readonly acked: Set<string>
  stride: number
  stepAt: number
}

export class Search {
  readonly #parts: SearchParts
  readonly #probes: SearchProbes
  readonly #witnessed = new WeakSet<Suspicion>()
  #walk: Walk | undefined
  #nextWalkAt = -Infinity
  #witnessAt = Infinity
  #heardAt = -Infinity

  constructor(parts: SearchParts, probes: SearchProbes) {
    this.#parts = parts
    this.#probes = probes
  }

  get nextAt(): number {
    return Math.min(this.#walk?.stepAt ?? Infinity, this.#witnessAt)
  }

  /** A suspicion has begun, and this member is in touch with some peer. */
  onSuspicion(now: Instant): void {
    const { suspicions, settings } = this.#parts
    // Refutations show loss, broken links or slow members, where more probes would only raise more false suspicions.
    if (suspicions.size < 2 || now - suspicions.refutedAt < WALK_EVERY * settings.probeIntervalMs) return
    this.#witnessAt = Math.min(this.#witnessAt, now + this.#stepMs)
    this.#heardAt = now
    this.#beginWalk(1, now)
    const walk = this.#walk
    if (walk !== undefined) walk.stepAt = Math.min(walk.stepAt, now + this.#gapMs(walk, now))
  }

  /** Neither the target of a probe nor its helpers have replied. */
  onSilence(now: Instant): void {
    this.#beginWalk(2, now)
  }

  onAck(name: string): void {
    const walk = this.#walk
    if (walk?.probed.has(name) && walk.acked.add(name).size >= SURVIVING_SHARE * walk.probed.size)
      this.#walk = undefined
  }

  duties(now: Instant): void {
    if (this.#walk !== undefined && now >= this.#walk.stepAt) this.#step(this.#walk, now)
    if (now >= this.#witnessAt) this.#witnessAt = this.#witness(now) ? Infinity : now + this.#stepMs
  }

  #beginWalk(stride: number, now: Instant): void {
    const { rules, probeIntervalMs } = this.#parts.settings
    if (this.#walk !== undefined || now < this.#nextWalkAt || !rules.asksMore) return
    this.#walk = { probed: new Set(), acked: new Set(), stride, stepAt: now }
    this.#nextWalkAt = now + WALK_EVERY * probeIntervalMs
  }

  #step(walk: Walk, now: Instant): void {
    const { members } = this.#parts
    let left = walk.stride
    walk.stride = Math.min(LONGEST_STRIDE, 2 * walk.stride)
    walk.stepAt = now + this.#gapMs(walk, now)
    for (const entry of members.list.around(hashText(members.self))) {
      if (entry.name === members.self || entry.verdict !== 'alive' || walk.probed.has(entry.name)) continue
      if (left-- === 0 || !this.#probes.probePeer(entry, now)) return
      walk.probed.add(entry.name)
    }
    this.#walk = undefined
  }

  /** Returns whether it has probed all suspects whose witness this member is by now. */
  #witness(now: Instant): boolean {
    const { members, settings } = this.#parts
    for (const entry of members.peers) {
      const { suspicion, claim } = entry
      if (suspicion?.ownProbeFailed !== false || claim.state !== 'suspect' || this.#witnessed.has(suspicion)) continue
      if (!isWitness(members, claim, settings.rules.witnesses)) continue
      if (!this.#probes.probeSuspect(entry, now)) return false
      this.#witnessed.add(suspicion)
    }
    return true
  }

  /** A member that hears nobody walks slowly: it is probably cut off, and would only suspect healthy peers. */
  #gapMs({ stride }: Walk, now: Instant): number {
    const { probeIntervalMs } = this.#parts.settings
    return stride < LONGEST_STRIDE && now - this.#heardAt < probeIntervalMs ? this.#stepMs : probeIntervalMs
  }

  get #stepMs(): number {
    return Math.max(STEP_SHARE * this.#parts.settings.probeIntervalMs, this.#parts.replyTimes.peerMs)
  }
}
