/**
 * When the seeds are contacted (H3 to H5). Rounds go on for as long as a member runs, so that groups that have forgotten each other,
 * or never met, become one cluster. The handshakes themselves are in greetings.ts.
 */
import type { Entry, MemberTable } from '../members/table.ts'
import { quietBeforeRepairMs } from '../settings/formulas.ts'
import type { Settings } from '../settings/settings.ts'
import { below, fraction, type Random, sample } from '../tools/random.ts'
import {
  type Address,
  addressText,
  type Claim,
  type Instant,
  later,
  type Life,
  sameAddress,
  type Update,
} from '../types.ts'

/** Request timeouts between the rounds of a member without peers. */
const ALONE_TIMEOUTS = 10

/** Seeds that start together may each have met different members, so a newcomer contacts them again after this time. */
const SECOND_ROUND_MS = 500

/** The same for a newcomer that is a seed itself. In a cold start no list is whole until the seeds have met. */
export const SEEDS_MEET_MS = 50

/** Between rounds while probes fail, or while other members may be behind a load balancer. */
const EARLY_ROUND_MS = 5000

/** While no seed replies, rounds back off to this share of the outage so far. */
const SILENCE_SHARE = 0.1

/** Per member and seed, so that a cluster of any size sends its silent seeds about 50 handshakes a second. */
const SILENT_MS_PER_HANDSHAKE = 25

/** Per round. Load balancers are few, and many silent seeds must not use up this member's sockets. */
const ANNOUNCED_TO_LIMIT = 4

/** For this long, an overloaded newcomer takes a silent seed to be starting too, and spares it the announcements. */
const SEED_START_MS = 2000

/** A seed that is falsely reported gone has refuted that by then. */
const REFUTED_WITHIN_MS = 500

/** With more seed addresses, the departure of one starts no round: whoever restarts there finds the others. */
const WATCHED_LIMIT = 16

/** Per round. A seed that is a member is probed anyway, and with a headless service every member is a seed. */
const MEMBER_SEEDS_LIMIT = 3

/** A known seed gets the handshakes of about so many members. Those of a whole cluster could bury it. */
const FEW_MEMBERS = 4

export interface SeedRoundsParts {
  readonly settings: Settings
  readonly members: MemberTable
  readonly budget: { readonly graceMs: number; readonly cpuWaitMs: number }
  readonly nonces: Random
  /** Sends this member's claim to that address, from so many fresh ports. */
  readonly announce: (to: Address, flows: number, now: Instant) => void
}

interface JoinState {
  /** When this member joined, or last expected a merge. Undefined before it has joined. */
  readonly eagerSince: Instant | undefined
}

interface Replier {
  readonly seed: Address
  readonly life: Life
  /** When the round of its reply began. */
  readonly repliedAt: Instant
  /** From its own list. An observer has none. */
  claim: Claim | undefined
}

/** A member that has replied at a seed address, advertises another one, and is not listed. */
export interface UnlistedSeed extends Pick<Replier, 'seed' | 'repliedAt'> {
  readonly claim: Claim
}

interface Silence {
  readonly since: Instant
  readonly retryAt: Instant
}

export class SeedRounds {
  readonly #parts: SeedRoundsParts
  readonly #join: JoinState
  #beganAt: Instant
  /** Undefined for a member without seeds. */
  #plannedAt: Instant | undefined
  /** Defined while a seed's reply is missing. */
  #silence: Silence | undefined
  /** The result of the latest lookup, as address texts. */
  #addresses: ReadonlySet<string> = new Set()
  /** Those of them at which anybody has replied. */
  readonly #replied = new Set<string>()
  /** The name that advertises a seed address, or has replied there. Key: address text. Bound: {@link WATCHED_LIMIT}. */
  readonly #occupants = new Map<string, string>()
  /** The member that has last replied at a seed address. Key: address text. Bound: the addresses. */
  readonly #repliers = new Map<string, Replier>()
  #hadLostSeed = false
  #hasFailedProbe = false
  /** How many seeds that are members this round contacts. */
  #memberSeeds = MEMBER_SEEDS_LIMIT
  #isSeed = false
  /** In this round. Bound: {@link ANNOUNCED_TO_LIMIT}. */
  readonly #announcedTo = new Set<string>()
  /** The members' addresses that this round contacts. Bound: {@link MEMBER_SEEDS_LIMIT}. */
  readonly #chosen = new Set<string>()

  constructor(parts: SeedRoundsParts, join: JoinState, now: Instant) {
    this.#parts = parts
    this.#join = join
    this.#beganAt = now
  }

  /** When the present round began. */
  get beganAt(): Instant {
    return this.#beganAt
  }

  get nextAt(): number {
    if (this.#plannedAt === undefined) return Infinity
    const isLeftAlone = this.#parts.members.peers.length === 0 && this.#hasJoined
    return Math.min(
      this.#plannedAt,
      isLeftAlone ? this.#beganAt + this.#aloneGapMs : Infinity,
      this.#hasFailedProbe ? this.#beganAt + EARLY_ROUND_MS : Infinity,
      this.#silence?.retryAt ?? Infinity,
    )
  }

  has(address: Address): boolean {
    return this.#addresses.has(addressText(address))
  }

  hasReplied(address: Address): boolean {
    return this.#replied.has(addressText(address))
  }

  /** The seed addresses at which a peer has replied that advertises another one, such as its address in the other family. */
  get aliases(): readonly string[] {
    return [...this.#repliers].flatMap(([key, { life }]) => {
      const { verdict, shown } = this.#parts.members.member(life) ?? {}
      return verdict === 'alive' && shown !== undefined && addressText(shown.address) !== key ? key : []
    })
  }

  /** A name that is listed with another instance is a name conflict, and a member that has left may reply for a while. */
  get unlisted(): readonly UnlistedSeed[] {
    return [...this.#repliers.values()].flatMap(({ seed, life, repliedAt, claim: sent }) => {
      const entry = this.#parts.members.get(life.name)
      const claim = entry?.claim.instance === life.instance ? entry.claim : sent
      if (claim === undefined || claim.state === 'left' || entry?.isListed === true) return []
      return sameAddress(claim.address, seed) ? [] : { seed, claim, repliedAt }
    })
  }

  /** Whether a silent seed gets more than one handshake in a round. A known one may be silent because so many contact it. */
  isRetried(address: Address): boolean {
    return this.#parts.members.peers.length <= FEW_MEMBERS || !this.#occupants.has(addressText(address))
  }

  start(now: Instant): void {
    this.#plannedAt = now
  }

  /** The next round begins then at the latest. */
  advanceTo(at: number): void {
    if (this.#plannedAt !== undefined && at < this.#plannedAt) this.#plannedAt = at as Instant
  }

  /** Begins a round if one is due, and returns whether it did. */
  takeDue(now: Instant): boolean {
    if (now < this.nextAt) return false
    this.#beganAt = now
    this.#memberSeeds = this.#includesMembers(now) ? MEMBER_SEEDS_LIMIT : 0
    this.#hasFailedProbe = false
    this.#plannedAt = later(now, this.#gapMs(now))
    this.#silence = this.#hasJoined ? this.#nextSilence(now) : undefined
    this.#announcedTo.clear()
    this.#chosen.clear()
    return true
  }

  /** Brings the next round forward while the member at a seed address is gone. */
  checkOccupants(now: Instant): void {
    const hasLostSeed = this.#hasLostSeed()
    if (hasLostSeed === this.#hadLostSeed) return
    this.#hadLostSeed = hasLostSeed
    this.#silence = hasLostSeed ? this.#nextSilence(now) : undefined
  }

  /** Returns the addresses to contact. Without a current list, that is all but the `pending` ones. */
  onLookup(
    addresses: readonly Address[],
    pending: readonly Address[],
    now: Instant,
    hasList: boolean,
  ): readonly Address[] {
    this.#addresses = new Set([...addresses, ...pending].map(addressText))
    for (const key of this.#replied) if (!this.#addresses.has(key)) this.#replied.delete(key)
    for (const key of this.#repliers.keys()) if (!this.#addresses.has(key)) this.#repliers.delete(key)
    const entries = this.#parts.members.at(new Set(addresses.map(({ host }) => host)))
    this.#watch(entries)
    // A lost seed that a failed or empty lookup has dropped is not back, so the early rounds go on until some seed replies.
    this.#hadLostSeed &&= this.#hasLostSeed()
    // A few such addresses may be load balancers. More are second addresses of the members, and are sampled like their own.
    const { aliases } = this
    const seconds = aliases.length > ANNOUNCED_TO_LIMIT ? aliases : []
    const wanted = hasList ? this.#withFewMembers(addresses, entries, seconds) : addresses
    this.#announce(wanted, entries, now)
    if (this.#parts.budget.cpuWaitMs === 0 || wanted.length < 2) return wanted
    // The budget may not last for a whole round, so each begins elsewhere.
    const first = below(this.#parts.nonces, wanted.length)
    return [...wanted.slice(first), ...wanted.slice(0, first)]
  }

  /** `sender` is undefined if that seed is this member. */
  onReply(address: Address, sender: Life | undefined): void {
    const key = addressText(address)
    const name = sender?.name
    if (this.#addresses.has(key)) this.#replied.add(key)
    if (this.#addresses.has(key) && sender !== undefined) {
      const known = this.#repliers.get(key)
      const claim = known?.life.instance === sender.instance ? known.claim : undefined
      this.#repliers.set(key, { seed: address, life: sender, repliedAt: this.#beganAt, claim })
    }
    if (name === undefined) this.#occupants.delete(key)
    else if (this.#addresses.has(key) && this.#addresses.size <= WATCHED_LIMIT) this.#occupants.set(key, name)
    if (!this.#hasLostSeed()) this.#silence = undefined
  }

  /** The member at that address has sent these records of its list. */
  onList(address: Address, updates: readonly Update[]): void {
    const replier = this.#repliers.get(addressText(address))
    if (replier === undefined) return
    replier.claim = updates.find(({ claim }) => claim.instance === replier.life.instance)?.claim ?? replier.claim
  }

  onJoined(now: Instant): void {
    if (this.#plannedAt !== undefined) this.#plannedAt = later(now, this.#isSeed ? SEEDS_MEET_MS : SECOND_ROUND_MS)
  }

  /** A newcomer has contacted this member, which is therefore a seed. */
  onNewcomer(now: Instant): void {
    if (this.#isSeed) return
    this.#isSeed = true
    const { eagerSince = -Infinity } = this.#join
    if (now - eagerSince < SECOND_ROUND_MS) this.advanceTo(Math.max(now, eagerSince + SEEDS_MEET_MS))
  }

  /** The cluster may have moved to where only the seeds lead. */
  onProbeFailed(): void {
    this.#hasFailedProbe = this.#hasJoined
  }

  get #hasJoined(): boolean {
    return this.#join.eagerSince !== undefined
  }

  get #aloneGapMs(): number {
    return ALONE_TIMEOUTS * this.#parts.settings.requestTimeoutMs
  }

  #gapMs(now: Instant): number {
    const { settings, members } = this.#parts
    const { eagerSince } = this.#join
    if (eagerSince === undefined || members.peers.length === 0) return this.#aloneGapMs
    const sinceMs = now - eagerSince
    if (sinceMs < SECOND_ROUND_MS - SEEDS_MEET_MS) return SECOND_ROUND_MS - sinceMs
    const quietMs = 2 * quietBeforeRepairMs(settings, members.size)
    if (sinceMs < quietMs) return quietMs
    // Behind a load balancer chance decides whom it meets, so a newcomer tries more often.
    const mayBeApart = this.#announcedTo.size > 0 && sinceMs < settings.seedIntervalMs
    return mayBeApart ? Math.min(EARLY_ROUND_MS, settings.seedIntervalMs) : settings.seedIntervalMs
  }

  /** Restarted seeds know nobody, and nobody probes a member that left. So silent seeds are retried soon, with jitter. */
  #nextSilence(now: Instant): Silence {
    const since = this.#silence?.since ?? now
    const handshakes = this.#parts.members.size * Math.max(1, this.#addresses.size)
    const mostMs = Math.max(
      this.#aloneGapMs,
      SILENCE_SHARE * (now - since),
      (SILENT_MS_PER_HANDSHAKE + this.#parts.budget.graceMs) * handshakes,
    )
    const leastMs = this.#silence === undefined ? Math.min(REFUTED_WITHIN_MS, mostMs / 2) : mostMs / 2
    return { since, retryAt: later(now, leastMs + (mostMs - leastMs) * fraction(this.#parts.nonces)) }
  }

  /** An early round only looks for members that are missing. Newcomers always compare, since a cold start leaves lists incomplete. */
  #includesMembers(now: Instant): boolean {
    const { members, nonces } = this.#parts
    if (now < (this.#plannedAt as Instant)) return false
    const isNew = now - (this.#join.eagerSince ?? now) < 2 * SECOND_ROUND_MS
    return isNew || members.peers.length <= FEW_MEMBERS || fraction(nonces) * members.peers.length < FEW_MEMBERS
  }

  #withFewMembers(
    addresses: readonly Address[],
    entries: readonly Entry[],
    seconds: readonly string[],
  ): readonly Address[] {
    // After a refusal, another process may have the address.
    const listed = entries.flatMap(({ shown, verdict, suspicion }) =>
      shown && verdict !== 'gone' && !suspicion?.wasRefused && this.has(shown.address)
        ? addressText(shown.address)
        : [],
    )
    listed.push(...seconds)
    const limit = this.#memberSeeds
    if (listed.length <= limit) return addresses
    for (const key of sample(this.#parts.nonces, listed, limit - this.#chosen.size, () => true)) this.#chosen.add(key)
    if (!this.#hasLostSeed()) this.#silence = undefined
    const skipped = new Set(listed.filter((key) => !this.#chosen.has(key)))
    return addresses.filter((address) => !skipped.has(addressText(address)))
  }

  #hasLostSeed(): boolean {
    for (const name of this.#occupants.values()) if (this.#parts.members.get(name)?.verdict === 'gone') return true
    return false
  }

  #watch(entries: readonly Entry[]): void {
    for (const key of this.#occupants.keys()) if (!this.#addresses.has(key)) this.#occupants.delete(key)
    if (this.#addresses.size > WATCHED_LIMIT) return this.#occupants.clear()
    for (const { name, shown, verdict } of entries) {
      if (shown !== undefined && verdict !== 'gone' && this.has(shown.address))
        this.#occupants.set(addressText(shown.address), name)
    }
  }

  /**
   * An address that no member advertises may be a load balancer, which pins all handshakes from one port to one backend, even a dead
   * one. Announcements from fresh ports reach other backends, which then validate this member.
   */
  #announce(addresses: readonly Address[], entries: readonly Entry[], now: Instant): void {
    const advertised = new Set(entries.map(({ shown, claim }) => addressText((shown ?? claim).address)))
    const isNew = now - (this.#join.eagerSince ?? -Infinity) < SEED_START_MS
    const sparesSilent = isNew && this.#parts.budget.cpuWaitMs > 0
    for (const address of addresses) {
      const key = addressText(address)
      if (advertised.has(key) || this.#announcedTo.has(key) || this.#announcedTo.size >= ANNOUNCED_TO_LIMIT) continue
      this.#announcedTo.add(key)
      if (sparesSilent && !this.#replied.has(key)) continue
      // With a fixed number, a round-robin balancer could lead each member to the same backend for ever.
      this.#parts.announce(address, 2 + below(this.#parts.nonces, 2), now)
    }
  }
}
