/**
 * The handshake that begins a list download or a repair. seed-rounds.ts and repair-schedule.ts decide when one is due.
 *
 * ```
 *   asked ── challenge ──► answered ──► its list is taken, one at a time, the quickest first
 *     │ ▲                      │
 *     └─┘ no answer: again     └── already joined: only if its digest says that there is something to mend
 *     └── its own hello comes back ──► self, until the next round, or until a challenge comes all the same
 * ```
 */
import type { Counters } from '../counters.ts'
import type { ReplyTimes } from '../detection/reply-times.ts'
import type { Outbox } from '../outbox.ts'
import type { Budget } from '../overload/budget.ts'
import type { PacketWriter } from '../packet-writer.ts'
import { hexDigits } from '../tools/random.ts'
import {
  type Address, addressText, type Claim, type Digest, type Instance, type Instant, later, type Life, type Message, type Nonce, type Purpose, sameAddress, type Update,
} from '../types.ts'
import { ComparisonClient } from './comparison-client.ts'
import { ListClient } from './list-client.ts'
import { RepairSchedule, type RepairScheduleParts } from './repair-schedule.ts'
import { SeedRounds, type SeedRoundsParts } from './seed-rounds.ts'
import type { Compared, Findings, Occasion, Page, Session, Source } from './session.ts'

type Challenge = Extract<Message, { kind: 'challenge' }>

/** The wait between two greetings of one silent address grows to at most this many times the first wait. */
const PATIENCE = 10

/** After so many rounds in which all seeds were this member alone, that is no accident. */
const ROUNDS_ALONE = 10

/** Request timeouts that a list may take while another source is ready; thousands of records take only a few. */
const LIST_PATIENCE = 20

/** A silent address is greeted this many times, unless it is a seed's and this member has not joined. Seeds have another round later. */
export const ATTEMPTS_ONCE_JOINED = 3

/** Milliseconds that a member back from an absence waits for a list: where all were absent together, nobody has a better one. */
export const RETURN_MS = 10_000

/** Without hairpin NAT, a hello to this member's advertised address does not come back. A predecessor there gets so long to reply. */
const OWN_ADDRESS_WAIT_MS = 1000

/** What has come of the handshake with a seed. One that has `replied` has yet to send its list. */
export type SeedStatus = 'silent' | 'replied' | 'self'

interface Greeting {
  readonly address: Address
  readonly purpose: Purpose
  readonly nonce: Nonce
  readonly begunAt: Instant
  state: 'asked' | 'answered' | 'self'
  attempts: number
  askAgainAt: Instant
  reply: Reply | undefined
  /** Who is asked, if it must be that member. */
  readonly member: string | undefined
  /** The list is wanted whether or not a repair is due. */
  readonly wanted: boolean
  /** An address that a seed stood for when it was looked up last; otherwise that of a member. */
  readonly ofSeed: boolean
}

interface Reply extends Pick<Challenge, 'cookie' | 'digest'> {
  readonly sender: string
  /** The instance that was listed under that name. */
  readonly listed: Instance | undefined
}

export interface GreetingParts extends SeedRoundsParts, RepairScheduleParts {
  readonly writer: PacketWriter
  readonly introductions: { readonly isActive: boolean }
  readonly budget: Budget
  readonly replyTimes: ReplyTimes
  readonly outbox: Outbox
  readonly counters: Counters
  /** This member asks for the list only to see it. */
  readonly observes: boolean
  /** Called when a whole list is in, or all that differs. */
  readonly mergeList: (findings: Findings, source: Source, occasion: Occasion, now: Instant) => void
}

export class Greetings {
  readonly seeds: SeedRounds
  readonly repairs: RepairSchedule
  readonly #parts: GreetingParts
  /**
   * Key: address text. Bound: the addresses of the seeds, those asked after an absence, and members greeted for a repair: one
   * per gap between repairs, until it was greeted {@link ATTEMPTS_ONCE_JOINED} times.
   */
  #greetings = new Map<string, Greeting>()
  #session: Session | undefined
  /** The reply that began it. Pages count only from the same sender, as anybody who has read the nonce can repeat it. */
  #partner: Reply | undefined
  #backUntil: Instant | undefined
  /** Rounds in a row in which all seeds were this member, while it knew of nobody else. */
  #roundsAlone = 0
  /** In this round a seed was not this member: another answered, or nobody. */
  #isOtherSought = false
  /** From then on, a silent seed at this member's advertised address counts as this member. */
  #ownAddressAt: Instant | undefined

  constructor(parts: GreetingParts, now: Instant) {
    this.#parts = parts
    this.repairs = new RepairSchedule(parts, now)
    this.seeds = new SeedRounds(parts, this.repairs, now)
  }

  /** See `Join.isSettled`. */
  get isSettled(): boolean {
    return this.repairs.eagerSince !== undefined
  }

  /** Addresses being greeted, those of this member itself not counted. */
  get open(): number {
    return [...this.#greetings.values()].filter(({ state }) => state !== 'self').length
  }

  status(address: Address): SeedStatus {
    const state = this.#greetings.get(addressText(address))?.state
    if (state === 'self') return 'self'
    return state === 'answered' ? 'replied' : 'silent'
  }

  /** Greets what the seeds' names stand for now, and forgets what they stood for before. Greetings of members go on. */
  greet(addresses: readonly Address[], now: Instant, pending: readonly Address[] = []): void {
    const before = this.#greetings
    this.#greetings = new Map([...before].filter(([, { ofSeed }]) => !ofSeed))
    const hasList = this.isSettled && !this.isBack(now)
    for (const address of this.seeds.onLookup(addresses, pending, now, hasList)) {
      const key = addressText(address)
      const held = before.get(key)
      // Look-ups come in one by one: an address already being asked is not asked again for each of them.
      const isAsked = held?.state === 'asked' && now < held.askAgainAt
      const isOfThisRound = held !== undefined && held.begunAt >= this.seeds.beganAt
      if (held !== undefined && (held.state === 'self' ? isOfThisRound : !this.isSettled || isAsked)) {
        // Whoever is at a seed's address will do, for as long as a seed leads there.
        this.#greetings.set(key, { ...held, member: undefined, ofSeed: true })
        continue
      }
      const attempts = hasList && !this.seeds.isRetried(address) ? ATTEMPTS_ONCE_JOINED - 1 : 0
      this.#begin(address, hasList ? 'repair' : 'join', now, { wanted: this.isBack(now), ofSeed: true, attempts })
    }
    this.#recogniseOwnAddress(now)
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

  /** Whether a member that is no seed has been asked for its list. */
  get awaitsList(): boolean {
    return this.#greetings.values().some(({ ofSeed, purpose }) => !ofSeed && purpose === 'join')
  }

  /** True while this member knows of nobody else and all that its seeds stand for is itself. Asking them anew does not change that. */
  get isAlone(): boolean {
    return this.isSettled && this.#parts.members.peers.length === 0 && (this.#roundsAlone > 0 || (this.onlySelf && !this.#isOtherSought))
  }

  /**
   * After an absence: takes the whole list anew, from one of these members, or from a seed. Not from whoever else is at their addresses by
   * now: that may be another service.
   */
  comeBack(members: readonly Pick<Claim, 'name' | 'address'>[], now: Instant): void {
    this.#backUntil = later(now, RETURN_MS)
    this.#session = undefined
    for (const { name, address } of members) this.#begin(address, 'join', now, { wanted: true, ofSeed: false, member: name })
    this.seeds.advanceTo(now)
  }

  /** Greets whoever is there, once, and at most with so many bytes: each then learns where the other sees it. Returns how many it took. */
  greetOnce(address: Address, mostBytes: number, now: Instant): number {
    const bytes = this.#parts.writer.weigh({ kind: 'hello', nonce: '0'.repeat(16) as Nonce, purpose: 'repair', to: address })
    if (bytes > mostBytes) return 0
    this.#begin(address, 'repair', now, { wanted: false, ofSeed: false, attempts: ATTEMPTS_ONCE_JOINED - 1 })
    return bytes
  }

  /** Asks a member that is no seed for the first list. */
  askForList(address: Address, now: Instant): void {
    this.#begin(address, 'join', now, { wanted: true, ofSeed: false })
  }

  /** True while this member is back from an absence and no list is in yet: what it knows is stale. */
  isBack(now: Instant): boolean {
    return this.#backUntil !== undefined && now < this.#backUntil
  }

  /** The first list is in and the name is settled. */
  markSettled(now: Instant): void {
    this.repairs.onJoined(now)
    this.seeds.onJoined(now)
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
      this.seeds.onReply(greeting.address, undefined)
    }
  }

  /** False if no unanswered hello had that nonce. */
  challenged(message: Challenge, life: Life, now: Instant): boolean {
    const sender = life.name
    for (const greeting of this.#greetings.values()) {
      // Copies of its own hellos must not keep a newcomer from its seeds: an answer counts for more.
      if (greeting.nonce !== message.nonce || greeting.state === 'answered' || (greeting.member ?? sender) !== sender) continue
      greeting.state = 'answered'
      if (greeting.ofSeed) this.seeds.onReply(greeting.address, life)
      greeting.reply = { sender, listed: this.#parts.members.get(sender)?.shown?.instance, cookie: message.cookie, digest: message.digest }
      const isMended = greeting.purpose === 'repair' && this.#parts.members.agrees(message.digest)
      // Neither gossip nor probes go to a seed that is unknown or has left, so waiting would not repair anything.
      const isUnlistedSeed = greeting.ofSeed && (this.#parts.members.get(sender) === undefined || this.#parts.members.left.has(sender))
      const isDue = !this.#parts.introductions.isActive && this.repairs.isDue(message.digest, now)
      const wanted = !this.isSettled || ((greeting.wanted || isUnlistedSeed) && !isMended) || isDue || this.#offersLongerList(greeting)
      const overtakesRepair = !this.isSettled && greeting.purpose === 'join' && this.#session?.purpose === 'repair'
      if (wanted && (this.#session === undefined || overtakesRepair)) this.#converse(greeting, now)
      else if (this.isSettled && !this.isBack(now)) this.#forget(greeting.address)
      return true
    }
    return false
  }

  /** False if no session waits for that page. */
  page(message: Page | Compared, updates: readonly Update[], sender: string, now: Instant): boolean {
    const session = this.#session
    if (session === undefined || sender !== this.#partner?.sender || !session.take(message, updates, now)) return false
    if (!session.done) return true
    const { partner, purpose, findings } = session
    this.#session = undefined
    this.#forget(partner.address)
    // Other members that were asked for a list were asked in case this one did not give its own.
    for (const { ofSeed, state, address } of this.#greetings.values()) if (!ofSeed && state === 'answered') this.#forget(address)
    if (purpose === 'repair') this.#parts.counters.repairs++
    const occasion = purpose === 'join' && this.isBack(now) ? 'return' : purpose
    if (purpose === 'join') this.#backUntil = undefined
    this.repairs.restartGap(now)
    this.#parts.mergeList(findings, { name: sender, address: partner.address, roundTripMs: partner.answeredWithinMs ?? 0 }, occasion, now)
    if (purpose === 'repair') this.repairs.onRepaired(this.#partner.digest, now)
    const longer = this.#greetings.values().find((greeting) => this.#offersLongerList(greeting))
    if (longer !== undefined) this.#converse(longer, now)
    return true
  }

  /** A member's digest, heard in an ack: the member that pinged mends the difference. */
  compare(digest: Digest, from: Address, now: Instant): void {
    if (!this.repairs.isDue(digest, now) || !this.#mayRepair(now)) return
    this.repairs.restartGap(now)
    this.#begin(from, 'repair', now, { wanted: true, ofSeed: false })
  }

  /** Repairs with that member if its list differs, without waiting for anything to settle. */
  check(address: Address, now: Instant): void {
    this.#begin(address, 'repair', now, { wanted: true, ofSeed: false })
  }

  duties(now: Instant): void {
    this.#recogniseOwnAddress(now)
    this.seeds.checkOccupants(now)
    if (this.repairs.takeDue(now) && this.#mayRepair(now)) this.#repairBacklog(now)
    if (now >= this.#nextRoundAt && this.seeds.takeDue(now)) {
      this.#countAlone()
      this.#parts.outbox.tell({ type: 'seek-seeds' })
    }
    if (this.#greetings.size > 0) {
      for (const greeting of this.#greetings.values()) {
        if (greeting.state === 'asked' && now >= greeting.askAgainAt) this.#askAgain(greeting, now)
      }
    }
    const session = this.#session
    if (session === undefined) return
    const request = session.next(now)
    if (request === 'given-up' || this.#isOutpaced(session, now) || this.#isPartnerReplaced(session)) this.#giveUp(session, now)
    else if (request !== undefined) {
      this.#parts.budget.charge('handshake', now)
      this.#parts.writer.bare(session.partner.address, request)
    }
  }

  /** A round waits for the introductions. Until they end, all lists differ and a seed that has just started is busy. */
  get #nextRoundAt(): number {
    return this.#parts.introductions.isActive ? Infinity : this.seeds.nextAt
  }

  /** The first seed to reply may be starting itself, and know only a few members (R1). */
  #offersLongerList({ purpose, reply }: Greeting): boolean {
    return purpose === 'join' && reply !== undefined && reply.digest.count > 2 * this.#parts.members.size
  }

  /** The open handshake with a seed at this member's advertised address. */
  get #atOwnAddress(): Greeting | undefined {
    const own = this.#greetings.size === 0 ? undefined : this.#parts.members.get(this.#parts.members.self)
    const greeting = own && this.#greetings.get(addressText(own.claim.address))
    return greeting?.ofSeed === true && greeting.state === 'asked' ? greeting : undefined
  }

  /** A later reply from there still counts. */
  #recogniseOwnAddress(now: Instant): void {
    const greeting = this.#atOwnAddress
    if (greeting === undefined) return
    this.#ownAddressAt ??= later(now, OWN_ADDRESS_WAIT_MS)
    if (now >= this.#ownAddressAt) this.metSelf(greeting.nonce)
  }

  #mayRepair(now: Instant): boolean {
    // The lists differ until then, and the introductions make them equal at less cost.
    return this.#session === undefined && !this.#parts.introductions.isActive && this.#parts.budget.allows('handshake', now)
  }

  #repairBacklog(now: Instant): void {
    const partner = this.repairs.choosePartner()?.shown
    if (partner === undefined || this.#greetings.has(addressText(partner.address))) return
    this.#begin(partner.address, 'repair', now, { wanted: true, ofSeed: false, member: partner.name, attempts: ATTEMPTS_ONCE_JOINED - 1 })
  }

  #countAlone(): void {
    const isAlone = this.isSettled && this.onlySelf && !this.#isOtherSought && this.#parts.members.peers.length === 0
    this.#isOtherSought = false
    this.#roundsAlone = isAlone ? this.#roundsAlone + 1 : 0
    if (this.#roundsAlone === ROUNDS_ALONE) this.#parts.outbox.tell({ type: 'alone' })
  }

  earliest(): Instant | undefined {
    let earliest = Math.min(this.#nextRoundAt, this.repairs.nextAt)
    for (const greeting of this.#greetings.values()) if (greeting.state === 'asked') earliest = Math.min(earliest, greeting.askAgainAt)
    if (this.#ownAddressAt !== undefined && this.#atOwnAddress !== undefined) earliest = Math.min(earliest, this.#ownAddressAt)
    if (this.#session !== undefined) earliest = Math.min(earliest, this.#session.wakesAt)
    return earliest === Infinity ? undefined : (earliest as Instant)
  }

  #begin(address: Address, purpose: Purpose, now: Instant, { wanted, ofSeed, member, attempts = 0 }: Pick<Greeting, 'wanted' | 'ofSeed'> & Partial<Pick<Greeting, 'member' | 'attempts'>>): void {
    const [key, nonce] = [addressText(address), hexDigits(this.#parts.nonces) as Nonce]
    // This replaces any handshake with that address, and a repair would not end the join (R1).
    const isJoin = !this.isSettled && (this.seeds.has(address) || this.#greetings.get(key)?.purpose === 'join')
    const greeting: Greeting = {
      address, purpose: isJoin ? 'join' : purpose, nonce, begunAt: now, state: 'asked', attempts, askAgainAt: now, reply: undefined, member, wanted,
      ofSeed: ofSeed || this.seeds.has(address),
    }
    this.#greetings.set(key, greeting)
    this.#askAgain(greeting, now)
  }

  #askAgain(greeting: Greeting, now: Instant): void {
    const { writer, budget, replyTimes } = this.#parts
    if ((this.isSettled || !greeting.ofSeed) && greeting.attempts >= ATTEMPTS_ONCE_JOINED) {
      this.#forget(greeting.address)
      return
    }
    if (this.isSettled && !budget.take('handshake', now)) {
      greeting.askAgainAt = budget.readyAt('handshake', now)
      return
    }
    const waitMs = Math.max(replyTimes.requestTimeoutMs, this.#parts.settings.requestTimeoutMs * Math.min(PATIENCE, 1 << Math.min(greeting.attempts, 8)))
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
    return this.#greetings.values().some(({ state, address }) => state === 'answered' && !sameAddress(address, partner.address))
  }

  /** Its successor does not accept the cookie, and the retries would hold up other repairs. */
  #isPartnerReplaced({ purpose }: Session): boolean {
    const { sender, listed } = this.#partner as Reply
    return purpose === 'repair' && listed !== undefined && listed !== this.#parts.members.get(sender)?.shown?.instance
  }

  #forget(address: Address): void {
    const key = addressText(address)
    this.#isOtherSought ||= this.#greetings.get(key)?.ofSeed === true
    this.#greetings.delete(key)
  }

  /** A newcomer takes the whole list; a member that has one compares the two. */
  #converse({ address, purpose, nonce, reply, begunAt }: Greeting, now: Instant): void {
    if (reply === undefined) return
    this.#partner = reply
    const { members, replyTimes: settings } = this.#parts
    const partner = { address, nonce, cookie: reply.cookie, answeredWithinMs: now - begunAt }
    if (purpose === 'join') this.#session = new ListClient({ partner, settings, now })
    else this.#session = new ComparisonClient({ partner, settings, members, records: Math.max(reply.digest.count, members.digest(now).count), now })
  }

  /** The source fell silent or is too slow: it is greeted anew, and another that has answered gives the list. */
  #giveUp(failed: Session, now: Instant): void {
    const greeting = this.#greetings.get(addressText(failed.partner.address))
    this.#session = undefined
    this.#forget(failed.partner.address)
    if (this.isSettled && !this.isBack(now)) return
    // Unless it was a seed's address, and is not any more.
    if (greeting !== undefined) this.#begin(greeting.address, 'join', now, { ...greeting, attempts: 0, wanted: true })
    const other = this.#greetings.values().find((greeting) => greeting.state === 'answered')
    if (other !== undefined) this.#converse(other, now)
  }
}
