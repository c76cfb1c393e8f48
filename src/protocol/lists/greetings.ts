/**
 * Greets seeds until one of them gives the whole list, and keeps greeting them, so that two halves of a cluster that have
 * forgotten each other meet again. Repairs begin with the same greeting.
 *
 * ```
 *   asked ── challenge ──► answered ──► its list is taken, one at a time, the quickest first
 *     │ ▲                      │
 *     └─┘ no answer: again     └── already joined: only if its digest says that there is something to mend
 *     └── its own hello comes back ──► self, until the next round, or until a challenge comes all the same
 * ```
 *
 * A seed's address that no member advertises may lead to any of them: a floating one moves, and a balancer leads each flow elsewhere.
 * But while greetings come from the same port, they are one flow, and end at the same member, even if that is dead. So this
 * member also announces itself there in each round, from fresh ports. Whoever hears that asks it for a proof of life (V1), and so
 * two sides meet.
 */
import type { Counters } from '../counters.ts'
import type { GossipQueue } from '../gossip/queue.ts'
import type { Healing } from '../members/healing.ts'
import { type Entry, MANY_CHANGES, type MemberTable } from '../members/table.ts'
import type { Outbox } from '../outbox.ts'
import type { PacketWriter } from '../packet-writer.ts'
import { quietBeforeRepairMs } from '../settings/formulas.ts'
import type { Settings } from '../settings/settings.ts'
import { below, fraction, hexDigits, type Random, sample } from '../tools/random.ts'
import {
  type Address, addressText, type Claim, type Digest, type Instant, later, type Message, type Nonce, type Purpose, sameAddress, type Update,
} from '../types.ts'
import { ComparisonClient } from './comparison-client.ts'
import { ListClient } from './list-client.ts'
import type { Compared, Findings, Occasion, Page, Session, Source } from './session.ts'

type Challenge = Extract<Message, { kind: 'challenge' }>

/** The wait between two greetings of one silent address grows to at most this many times the first wait. */
const PATIENCE = 10

/**
 * Milliseconds after which a newcomer greets the seeds again. Seeds that start together may each have met different members, and
 * nothing else would connect the two sides. It greets them once more when the lists should have come to rest, and from then on
 * each `seedIntervalMs`.
 */
export const GREETED_AGAIN_MS = 500

/**
 * The same for a newcomer that others greet: a seed. Where all start together, each seed has a part of the members, and the lists are
 * whole only once the seeds have met: of 50 members after 0.16 s instead of 0.55.
 */
export const SEEDS_MEET_MS = 50

/** Milliseconds between two rounds of the seeds while members fall silent, or others may be behind a balancer. */
export const SOUGHT_AGAIN_MS = 5000

/** While no seed answers, the next round comes after this part of the time for which they have been silent, at most. */
const SILENCE_SHARE = 0.1

/**
 * And in a large cluster at most so many milliseconds later for each member and seed. So however many they are, seeds are greeted some 50 times in a
 * second, and one that is back is soon found.
 */
const SILENT_MS_PER_GREETING = 25

/** Addresses that this member announces itself to in one round: balancers are few, and many silent seeds must not use up its sockets. */
const ANNOUNCED_TO_LIMIT = 4

/** Milliseconds within which a member that is said to have gone has refuted that. Nobody greets the seeds for it earlier. */
const REFUTED_WITHIN_MS = 500

/** While the seeds stand for no more addresses than these, it is noticed when somebody there goes. Whoever starts at one of many finds the others. */
const WATCHED_LIMIT = 16

/** After so many rounds in which all seeds were this member alone, that is no accident. */
const ROUNDS_ALONE = 10

/** Request timeouts that a list may take while another source is ready; thousands of records take only a few. */
const LIST_PATIENCE = 20

/** A silent address is greeted this many times, unless it is a seed's and this member has not joined. Seeds have another round later. */
export const ATTEMPTS_ONCE_JOINED = 3

/** Milliseconds that a member back from an absence waits for a list: where all were absent together, nobody has a better one. */
export const RETURN_MS = 10_000

/**
 * Milliseconds between two comparisons while gossip has a backlog, at least. Two halves of 75 agree after 0.6 s instead of 1.2, and after 1.7 s
 * instead of 3.3 where a fifth of the packets is lost.
 */
export const BACKLOG_REPAIR_GAP_MS = 300

/** Comparisons are this many times as frequent while a partition heals, since they replace most address validations then. */
const HEALING_SPEEDUP = 3

/** So many more follow when the backlog is over, for what gossip has missed. */
const REPAIRS_AFTER_BACKLOG = 3

interface Greeting {
  readonly address: Address
  readonly purpose: Purpose
  readonly nonce: Nonce
  readonly begunAt: Instant
  state: 'asked' | 'answered' | 'self'
  attempts: number
  askAgainAt: Instant
  cookie: Uint8Array | undefined
  /** Who has answered. */
  answerer: string | undefined
  /** Who is asked, if it must be that member. */
  readonly member: string | undefined
  /** The list is wanted whether or not a repair is due. */
  readonly wanted: boolean
  /** An address that a seed stood for when it was looked up last; otherwise that of a member. */
  readonly ofSeed: boolean
  /** Records in the list of the member greeted, once it has answered. */
  records: number
  /** Their sum. */
  sum: number
}

export interface GreetingParts {
  readonly settings: Settings
  readonly members: MemberTable
  readonly queue: GossipQueue
  readonly healing: Healing
  readonly writer: PacketWriter
  readonly outbox: Outbox
  readonly counters: Counters
  /** This member asks for the list only to see it. */
  readonly observes: boolean
  readonly nonces: Random
  /** Tells whoever is at that address of this member, so many times, each from a socket of its own. */
  readonly announce: (to: Address, flows: number, now: Instant) => void
  /** Called when a whole list is in, or all that differs. */
  readonly listed: (findings: Findings, source: Source, occasion: Occasion, now: Instant) => void
}

export class Greetings {
  readonly #parts: GreetingParts
  /**
   * Key: address text. Bound: the addresses of the seeds, those asked after an absence, and members greeted for a repair: one
   * per gap between repairs ({@link REPAIR_GAP_MS}), until it was greeted {@link ATTEMPTS_ONCE_JOINED} times.
   */
  #greetings = new Map<string, Greeting>()
  #session: Session | undefined
  /** The sum of its partner's list, and how many records that had. */
  #partnerList = { sum: 0, records: 0 }
  /** Its partner's name: who has read the number of a greeting may answer it too, as somebody whom it makes up. */
  #partnerName: string | undefined
  /** When this member joined, or was last told to repair like a newcomer; undefined before it has joined. */
  #eagerSince: Instant | undefined
  #backUntil: Instant | undefined
  #repairedAt: Instant
  /**
   * The sums of the two lists after the latest repairs, how many of them left both as they were, and by how many records the latest left them
   * apart.
   */
  #repaired = { own: 0, other: 0, inVain: 0, apart: 0 }
  /** When lists are next compared because of a backlog, and how many more times. */
  #backlog: { at: Instant; left: number } | undefined
  #seekAt: Instant | undefined
  /** When the seeds are greeted again unless one of them answers, and since when none has. */
  #silent: { readonly since: Instant; readonly seekAt: Instant } | undefined
  /** What the seeds stood for when they were greeted last, as address texts. */
  #seedAddresses: ReadonlySet<string> = new Set()
  /**
   * Who is there: whoever advertises that address, or has answered there. Key: address text; value: name. Bound: {@link WATCHED_LIMIT}.
   */
  readonly #atSeeds = new Map<string, string>()
  /** One of those has gone, and nobody has answered there since. */
  #isSeedMissed = false
  /** Newcomers greet this member. */
  #isSeed = false
  /** When the present round of the seeds began. */
  #soughtAt: Instant
  /** Where this member has announced itself in this round. Bound: {@link ANNOUNCED_TO_LIMIT}. */
  readonly #announcedTo = new Set<string>()
  /** Rounds in a row in which all seeds were this member, while it knew of nobody else. */
  #roundsAlone = 0
  /** In this round a seed was not this member: another answered, or nobody. */
  #isOtherSought = false

  constructor(parts: GreetingParts, now: Instant) {
    this.#parts = parts
    this.#repairedAt = now
    this.#soughtAt = now
  }

  get joined(): boolean {
    return this.#eagerSince !== undefined
  }

  /** Addresses being greeted, those of this member itself not counted. */
  get open(): number {
    return [...this.#greetings.values()].filter(({ state }) => state !== 'self').length
  }

  /** What came of greeting an address, for people. */
  outcome(address: Address): 'no answer' | 'replied, but its list did not arrive' | 'this member itself' {
    const state = this.#greetings.get(addressText(address))?.state
    if (state === 'self') return 'this member itself'
    return state === 'answered' ? 'replied, but its list did not arrive' : 'no answer'
  }

  /** From now on seeds are looked up and greeted, for as long as this member runs. */
  seekSeeds(now: Instant): void {
    this.#seekAt = now
  }

  /** Greets what the seeds' names stand for now, and forgets what they stood for before. Greetings of members go on. */
  greet(addresses: readonly Address[], now: Instant): void {
    const before = this.#greetings
    this.#greetings = new Map([...before].filter(([, { ofSeed }]) => !ofSeed))
    this.#seedAddresses = new Set(addresses.map(addressText))
    const hosts = new Set(addresses.map(({ host }) => host))
    const atSeeds = this.#parts.members.at(hosts)
    this.#watchSeeds(atSeeds)
    this.#announce(addresses, atSeeds, now)
    for (const address of addresses) {
      const key = addressText(address)
      const held = before.get(key)
      // Look-ups come in one by one: an address already being asked is not asked again for each of them.
      const isAsked = held?.state === 'asked' && now < held.askAgainAt
      const isOfThisRound = held !== undefined && held.begunAt >= this.#soughtAt
      if (held !== undefined && (held.state === 'self' ? isOfThisRound : !this.joined || isAsked)) {
        // Whoever is at a seed's address will do, for as long as a seed leads there.
        this.#greetings.set(key, { ...held, member: undefined, ofSeed: true })
        continue
      }
      this.#begin(address, this.joined && !this.isBack(now) ? 'repair' : 'join', now, { wanted: this.isBack(now), ofSeed: true })
    }
  }

  /** Not to where a member is, or was before it went: that address leads to nobody else. */
  #announce(addresses: readonly Address[], atSeeds: readonly Entry[], now: Instant): void {
    const held = new Set(atSeeds.map(({ shown, claim }) => addressText((shown ?? claim).address)))
    for (const address of addresses) {
      const key = addressText(address)
      if (held.has(key) || this.#announcedTo.has(key) || this.#announcedTo.size >= ANNOUNCED_TO_LIMIT) continue
      this.#announcedTo.add(key)
      // Where all did the same in each round, a balancer that takes its members in turn would lead each to the same one for ever.
      this.#parts.announce(address, 2 + below(this.#parts.nonces, 2), now)
    }
  }

  #watchSeeds(atSeeds: readonly Entry[]): void {
    for (const key of this.#atSeeds.keys()) if (!this.#seedAddresses.has(key)) this.#atSeeds.delete(key)
    if (this.#seedAddresses.size > WATCHED_LIMIT) return this.#atSeeds.clear()
    for (const { name, shown, verdict } of atSeeds) {
      const key = shown && addressText(shown.address)
      if (key !== undefined && verdict !== 'gone' && this.#seedAddresses.has(key)) this.#atSeeds.set(key, name)
    }
  }

  /** Somebody of that name has answered at a seed's address; undefined for this member itself. */
  #seedAnswered(address: Address, name: string | undefined): void {
    const key = addressText(address)
    if (name === undefined) this.#atSeeds.delete(key)
    else if (this.#seedAddresses.has(key) && this.#seedAddresses.size <= WATCHED_LIMIT) this.#atSeeds.set(key, name)
    if (!this.#missesSeed()) this.#silent = undefined
  }

  #missesSeed(): boolean {
    for (const name of this.#atSeeds.values()) if (this.#parts.members.get(name)?.verdict === 'gone') return true
    return false
  }

  /** True if all that the seeds stand for turned out to be this member. */
  get onlySelf(): boolean {
    let isSelf = false
    for (const { ofSeed, state } of this.#greetings.values()) {
      if (ofSeed && state !== 'self') return false
      isSelf ||= ofSeed
    }
    return isSelf
  }

  /** True while this member knows of nobody else and all that its seeds stand for is itself. Asking them anew does not change that. */
  get isAlone(): boolean {
    return this.joined && this.#parts.members.peers.length === 0 && (this.#roundsAlone > 0 || (this.onlySelf && !this.#isOtherSought))
  }

  /**
   * After an absence: takes the whole list anew, from one of these members, or from a seed. Not from whoever else is at their addresses by
   * now: that may be another service.
   */
  comeBack(members: readonly Pick<Claim, 'name' | 'address'>[], now: Instant): void {
    this.#backUntil = later(now, RETURN_MS)
    this.#session = undefined
    for (const { name, address } of members) this.#begin(address, 'join', now, { wanted: true, ofSeed: false, member: name })
    if (this.#seekAt !== undefined) this.#seekAt = now
  }

  /** Greets whoever is there, once, and at most with so many bytes: each then learns where the other sees it. Returns how many it took. */
  greetOnce(address: Address, mostBytes: number, now: Instant): number {
    const bytes = this.#parts.writer.weigh({ kind: 'hello', nonce: '0'.repeat(16) as Nonce, purpose: 'repair', to: address })
    if (bytes > mostBytes) return 0
    this.#begin(address, 'repair', now, { wanted: false, ofSeed: false, attempts: ATTEMPTS_ONCE_JOINED - 1 })
    return bytes
  }

  /** True while this member is back from an absence and no list is in yet: what it knows is stale. */
  isBack(now: Instant): boolean {
    return this.#backUntil !== undefined && now < this.#backUntil
  }

  /** The first list is in and the name is settled. */
  markJoined(now: Instant): void {
    this.#eagerSince = now
    this.#repairedAt = now
    if (this.#seekAt !== undefined) this.#seekAt = later(now, this.#isSeed ? SEEDS_MEET_MS : GREETED_AGAIN_MS)
  }

  /** A newcomer greets this member, so it is a seed. */
  greeted(now: Instant): void {
    if (this.#isSeed) return
    this.#isSeed = true
    if (this.#seekAt === undefined || this.#eagerSince === undefined || now - this.#eagerSince >= GREETED_AGAIN_MS) return
    this.#seekAt = Math.min(this.#seekAt, Math.max(now, this.#eagerSince + SEEDS_MEET_MS)) as Instant
  }

  /** This member's own hello came back: that seed is this member. */
  metSelf(nonce: Nonce): void {
    for (const greeting of this.#greetings.values()) {
      if (greeting.nonce !== nonce || greeting.state !== 'asked') continue
      if (!greeting.ofSeed) {
        this.#forget(greeting.address)
        continue
      }
      greeting.state = 'self'
      this.#seedAnswered(greeting.address, undefined)
    }
  }

  /** False if no unanswered hello had that nonce. */
  challenged(message: Challenge, sender: string, now: Instant): boolean {
    for (const greeting of this.#greetings.values()) {
      // Copies of its own hellos must not keep a newcomer from its seeds: an answer counts for more.
      if (greeting.nonce !== message.nonce || greeting.state === 'answered' || (greeting.member ?? sender) !== sender) continue
      greeting.state = 'answered'
      if (greeting.ofSeed) this.#seedAnswered(greeting.address, sender)
      greeting.cookie = message.cookie
      greeting.answerer = sender
      greeting.records = message.digest.count
      greeting.sum = message.digest.sum
      const isMended = greeting.purpose === 'repair' && this.#parts.members.agrees(message.digest)
      if (isMended && this.#backlog !== undefined) this.#parts.queue.dropRoutine()
      const wanted = !this.joined || (greeting.wanted && !isMended) || this.#repairIsDue(message.digest, now)
      if (wanted && this.#session === undefined) this.#converse(greeting, now)
      else if (this.joined && !this.isBack(now)) this.#forget(greeting.address)
      return true
    }
    return false
  }

  /** False if no session waits for that page. */
  page(message: Page | Compared, updates: readonly Update[], sender: string, now: Instant): boolean {
    const session = this.#session
    if (session === undefined || sender !== this.#partnerName || !session.take(message, updates, now)) return false
    if (!session.done) return true
    const { partner, purpose, findings } = session
    this.#session = undefined
    this.#forget(partner.address)
    // Other members that were asked for a list were asked in case this one did not give its own.
    for (const { ofSeed, state, address } of this.#greetings.values()) if (!ofSeed && state === 'answered') this.#forget(address)
    if (purpose === 'repair') this.#parts.counters.repairs++
    const occasion = purpose === 'join' && this.isBack(now) ? 'return' : purpose
    if (purpose === 'join') this.#backUntil = undefined
    this.#repairedAt = now
    this.#parts.listed(findings, { name: sender, address: partner.address }, occasion, now)
    if (purpose === 'repair') this.#noteRepair(now)
    return true
  }

  #noteRepair(now: Instant): void {
    const { sum: own, count } = this.#parts.members.digest(now)
    const { sum: other, records } = this.#partnerList
    const isSame = this.#repaired.own === own && this.#repaired.other === other
    this.#repaired = { own, other, inVain: isSame ? this.#repaired.inVain + 1 : 0, apart: Math.abs(count - records) }
  }

  /** From now on it repairs and greets seeds as eagerly as a newcomer. */
  repairEagerly(now: Instant): void {
    if (this.#eagerSince !== undefined) this.#eagerSince = now
  }

  /** The same, and it may begin at once. */
  repairSoon(now: Instant): void {
    this.repairEagerly(now)
    this.#repairedAt = later(now, -REPAIR_GAP_MS)
  }

  /** A member's digest, heard in an ack: the member that pinged mends the difference. */
  compare(digest: Digest, from: Address, now: Instant): void {
    if (this.#session !== undefined || !this.#repairIsDue(digest, now)) return
    this.#repairedAt = now
    this.#begin(from, 'repair', now, { wanted: true, ofSeed: false })
  }

  duties(now: Instant): void {
    this.#missSeeds(now)
    this.#repairBacklog(now)
    if (now >= this.#nextRoundAt) {
      this.#countAlone()
      this.#soughtAt = now
      this.#parts.outbox.tell({ type: 'seek-seeds' })
      this.#seekAt = later(now, this.#seedsRestMs(now))
      this.#silent = this.joined ? this.#untilAnswered(now) : undefined
      this.#announcedTo.clear()
    }
    if (this.#greetings.size > 0) {
      for (const greeting of this.#greetings.values()) {
        if (greeting.state === 'asked' && now >= greeting.askAgainAt) this.#askAgain(greeting, now)
      }
    }
    const session = this.#session
    if (session === undefined) return
    const request = session.next(now)
    if (request === 'given-up' || this.#isOutpaced(session, now)) this.#giveUp(session, now)
    else if (request !== undefined) this.#parts.writer.bare(session.partner.address, request)
  }

  /** One comparison brings what gossip has yet to tell in dozens of packets. Acks, which begin the others, come only once in an interval. */
  #repairBacklog(now: Instant): void {
    const { queue, members, nonces, settings, healing } = this.#parts
    const isHealing = healing.isActive(now)
    const hasBacklog = (queue.hasBacklog || isHealing) && this.joined
    if (!hasBacklog && this.#backlog === undefined) return
    const awaitsReturns = isHealing && members.failed.size > 0
    const nextAt = later(now, Math.max(BACKLOG_REPAIR_GAP_MS, settings.requestTimeoutMs) / (awaitsReturns ? HEALING_SPEEDUP : 1))
    const backlog = this.#backlog ??= { at: nextAt, left: 0 }
    if (hasBacklog) backlog.left = REPAIRS_AFTER_BACKLOG
    if (now < backlog.at) return
    backlog.at = nextAt
    if (--backlog.left === 0) this.#backlog = undefined
    if (this.#session !== undefined) return
    // Only a peer that has returned can vouch for the others behind the partition (V6).
    const partners = awaitsReturns ? members.peers.filter(({ reachability }) => reachability.lostAt !== undefined) : members.peers
    for (const { name, shown } of sample(nonces, partners, 1, ({ verdict }) => verdict === 'alive')) {
      const { address } = shown as Claim
      if (!this.#greetings.has(addressText(address))) this.#begin(address, 'repair', now, { wanted: true, ofSeed: false, member: name, attempts: ATTEMPTS_ONCE_JOINED - 1 })
    }
  }

  /** Anybody can say that a seed has left. One that is still there has refuted it before it is greeted, and then it is not. */
  #missSeeds(now: Instant): void {
    const isMissed = this.#missesSeed()
    if (isMissed === this.#isSeedMissed) return
    this.#isSeedMissed = isMissed
    this.#silent = isMissed ? this.#untilAnswered(now) : undefined
  }

  /** Members fall silent: the cluster may have moved to where only the seeds lead. */
  seekSoon(now: Instant): void {
    if (this.#seekAt === undefined || !this.joined) return
    this.#seekAt = Math.min(this.#seekAt, Math.max(now, this.#soughtAt + SOUGHT_AGAIN_MS)) as Instant
  }

  get #nextRoundAt(): number {
    if (this.#seekAt === undefined) return Infinity
    const isLeftAlone = this.joined && this.#parts.members.peers.length === 0
    return Math.min(this.#seekAt, isLeftAlone ? this.#soughtAt + this.#aloneRestMs : Infinity, this.#silent?.seekAt ?? Infinity)
  }

  /** Milliseconds between two rounds of a member that knows of nobody. */
  get #aloneRestMs(): number {
    return PATIENCE * this.#parts.settings.requestTimeoutMs
  }

  /**
   * Where all seeds start anew, they know nobody, and the others do not ask those that left, or do not know their new addresses. So seeds
   * are looked up again soon for as long as none answers, by each member at another time.
   */
  #untilAnswered(now: Instant): { readonly since: Instant; readonly seekAt: Instant } {
    const since = this.#silent?.since ?? now
    const greetings = this.#parts.members.size * Math.max(1, this.#seedAddresses.size)
    const mostMs = Math.max(this.#aloneRestMs, SILENCE_SHARE * (now - since), SILENT_MS_PER_GREETING * greetings)
    const leastMs = this.#silent === undefined ? Math.min(REFUTED_WITHIN_MS, mostMs / 2) : mostMs / 2
    return { since, seekAt: later(now, leastMs + (mostMs - leastMs) * fraction(this.#parts.nonces)) }
  }

  #countAlone(): void {
    const isAlone = this.joined && this.onlySelf && !this.#isOtherSought && this.#parts.members.peers.length === 0
    this.#isOtherSought = false
    this.#roundsAlone = isAlone ? this.#roundsAlone + 1 : 0
    if (this.#roundsAlone === ROUNDS_ALONE) this.#parts.outbox.tell({ type: 'alone' })
  }

  #seedsRestMs(now: Instant): number {
    const { settings, members } = this.#parts
    if (this.#eagerSince === undefined || members.peers.length === 0) return this.#aloneRestMs
    const sinceMs = now - this.#eagerSince
    if (sinceMs < GREETED_AGAIN_MS - SEEDS_MEET_MS) return GREETED_AGAIN_MS - sinceMs
    const quietMs = 2 * quietBeforeRepairMs(settings, members.size)
    if (sinceMs < quietMs) return quietMs
    // Behind a balancer chance decides whom it meets: a newcomer tries more often.
    const mayBeApart = this.#announcedTo.size > 0 && sinceMs < settings.seedIntervalMs
    return mayBeApart ? Math.min(SOUGHT_AGAIN_MS, settings.seedIntervalMs) : settings.seedIntervalMs
  }

  earliest(): Instant | undefined {
    let earliest = Math.min(this.#nextRoundAt, this.#backlog?.at ?? Infinity)
    for (const greeting of this.#greetings.values()) if (greeting.state === 'asked') earliest = Math.min(earliest, greeting.askAgainAt)
    if (this.#session !== undefined) earliest = Math.min(earliest, this.#session.wakesAt)
    return earliest === Infinity ? undefined : (earliest as Instant)
  }

  #repairIsDue(other: Digest, now: Instant): boolean {
    const { settings, members } = this.#parts
    if (members.agrees(other)) return false
    const [own, { inVain, ...repaired }] = [members.digest(now), this.#repaired]
    const state = {
      settings, members: members.size, eagerSince: this.#eagerSince ?? now, repairedAt: this.#repairedAt, changesFast: members.changesFast(now),
      inVain: repaired.own === own.sum && repaired.other === other.sum ? inVain : 0, apart: repaired.apart,
    }
    return repairIsDue(own, other, state, now)
  }

  #begin(address: Address, purpose: Purpose, now: Instant, { wanted, ofSeed, member, attempts = 0 }: Pick<Greeting, 'wanted' | 'ofSeed'> & Partial<Pick<Greeting, 'member' | 'attempts'>>): void {
    const [key, nonce] = [addressText(address), hexDigits(this.#parts.nonces) as Nonce]
    const greeting: Greeting = {
      address, purpose, nonce, begunAt: now, state: 'asked', attempts, askAgainAt: now, cookie: undefined, answerer: undefined, member, wanted,
      ofSeed: ofSeed || this.#seedAddresses.has(key), records: 0, sum: 0,
    }
    this.#greetings.set(key, greeting)
    this.#askAgain(greeting, now)
  }

  #askAgain(greeting: Greeting, now: Instant): void {
    const { settings, writer } = this.#parts
    if ((this.joined || !greeting.ofSeed) && greeting.attempts >= ATTEMPTS_ONCE_JOINED) {
      this.#forget(greeting.address)
      return
    }
    const waitMs = settings.requestTimeoutMs * Math.min(PATIENCE, 1 << Math.min(greeting.attempts, 8))
    greeting.attempts++
    greeting.askAgainAt = later(now, waitMs)
    const { address, nonce, purpose } = greeting
    const hello = { kind: 'hello', nonce, purpose: this.#parts.observes ? 'observe' : purpose, to: address } as const
    if (greeting.ofSeed) writer.bare(address, hello)
    else writer.limited(address, hello)
  }

  /** Its source gives the list too slowly, and another is ready to give it. */
  #isOutpaced({ startedAt, partner }: Session, now: Instant): boolean {
    if (now - startedAt < LIST_PATIENCE * this.#parts.settings.requestTimeoutMs) return false
    return [...this.#greetings.values()].some(({ state, address }) => state === 'answered' && !sameAddress(address, partner.address))
  }

  #forget(address: Address): void {
    const key = addressText(address)
    this.#isOtherSought ||= this.#greetings.get(key)?.ofSeed === true
    this.#greetings.delete(key)
  }

  /** A newcomer takes the whole list; a member that has one compares the two. */
  #converse({ address, purpose, nonce, cookie, answerer, records, sum, begunAt }: Greeting, now: Instant): void {
    if (cookie === undefined) return
    this.#partnerName = answerer
    const { settings, members } = this.#parts
    const partner = { address, nonce, cookie, answeredWithinMs: now - begunAt }
    this.#partnerList = { sum, records }
    if (purpose === 'join') this.#session = new ListClient({ partner, settings, now })
    else this.#session = new ComparisonClient({ partner, settings, members, records: Math.max(records, members.digest(now).count), now })
  }

  /** The source fell silent or is too slow: it is greeted anew, and another that has answered gives the list. */
  #giveUp(failed: Session, now: Instant): void {
    const greeting = this.#greetings.get(addressText(failed.partner.address))
    this.#session = undefined
    this.#forget(failed.partner.address)
    if (this.joined && !this.isBack(now)) return
    // Unless it was a seed's address, and is not any more.
    if (greeting !== undefined) this.#begin(greeting.address, 'join', now, { ...greeting, attempts: 0, wanted: true })
    const other = [...this.#greetings.values()].find((greeting) => greeting.state === 'answered')
    if (other !== undefined) this.#converse(other, now)
  }
}

/** Milliseconds for which a newcomer repairs eagerly. */
export const LATELY_MS = 10_000

/** The least milliseconds between two repairs by one member. */
export const REPAIR_GAP_MS = 1000

/**
 * The same for a newcomer. Where many start together, the list that one is given does not have all of the others yet. A second
 * list brings the rest, and should not have to wait a whole second.
 */
export const NEWCOMER_REPAIR_GAP_MS: number = SEEDS_MEET_MS

/** A twentieth of a second doubled so often is longer than any interval. */
const MOST_DOUBLINGS = 24

export interface RepairState {
  readonly settings: Settings
  readonly members: number
  /** When this member joined, or was last told to repair like a newcomer. */
  readonly eagerSince: Instant
  readonly repairedAt: Instant
  /** Repairs in a row after which the two lists were what they are now. */
  readonly inVain: number
  /** By how many records the last repair left two lists apart: one of the two may not take what the other has. */
  readonly apart: number
  readonly changesFast: boolean
}

/**
 * When a difference between two lists is mended. Differing digests alone mean little, as some news is nearly always spreading.
 *
 * | the digests differ and                          | because                                                     |
 * |-------------------------------------------------|-------------------------------------------------------------|
 * | both lists have rested for the quiet time       | no gossip is still spreading that could mend it             |
 * | the last repair is longer ago than the interval | a cluster that never rests must mend its differences too    |
 * | this member joined lately                       | its list came while the cluster changed, maybe at its start |
 * | more than 16 of the list's changes are fresh    | a wave of joins or failures: gossip may have missed some    |
 * | one list is longer by more than 16 than the last repair left it | such a wave has passed by one of the two    |
 *
 * Between two repairs by one member at least {@link REPAIR_GAP_MS} pass, by a newcomer {@link NEWCOMER_REPAIR_GAP_MS}. If the lists
 * are the same as they were after the last repair, it mended nothing, and the time doubles with each that is in vain, up to the
 * interval: one of the two may not take what the other has (option `allow`).
 *
 * Whether the difference is mended now. Only for lists whose digests differ.
 */
export function repairIsDue(own: Digest, other: Digest, state: RepairState, now: Instant): boolean {
  const sinceRepair = now - state.repairedAt
  const isNewcomer = now - state.eagerSince < LATELY_MS
  const gapMs = isNewcomer ? NEWCOMER_REPAIR_GAP_MS : REPAIR_GAP_MS
  if (sinceRepair < Math.min(state.settings.repairIntervalMs, gapMs * (1 << Math.min(state.inVain, MOST_DOUBLINGS)))) return false
  const quietMs = quietBeforeRepairMs(state.settings, state.members)
  if (own.quietMs >= quietMs && other.quietMs >= quietMs) return true
  const isFarApart = Math.abs(own.count - other.count) > state.apart + MANY_CHANGES
  return sinceRepair >= state.settings.repairIntervalMs || isNewcomer || state.changesFast || isFarApart
}
