/**
 * The handshake that begins a list download or a repair. seed-rounds.ts and repair-schedule.ts decide when one is due.
 *
 * ```
 *   asked ── challenge ──► answered ──► its list is taken, one at a time; that of an unjoined seed only after seed-wait.ts
 *     │ ▲                      │
 *     └─┘ no answer: again     └── already joined: only if its digest says that there is something to mend
 *     └── its own hello comes back ──► self, until the next round, or until a challenge comes all the same
 * ```
 */
import type { Counters } from '../counters.ts'
import type { ReplyTimes } from '../detection/reply-times.ts'
import { saysLiving } from '../members/precedence.ts'
import { compareNames } from '../members/table.ts'
import type { Outbox } from '../outbox.ts'
import type { Budget } from '../overload/budget.ts'
import type { PacketWriter } from '../packet-writer.ts'
import { hexDigits } from '../tools/random.ts'
import {
  type Address, addressText, type Claim, type Digest, type Incarnation, type Instance, type Instant, later, type Life, type Nonce, type Purpose, sameAddress, type Sequence, type Update,
} from '../types.ts'
import { ComparisonClient } from './comparison-client.ts'
import { ListClient } from './list-client.ts'
import { RepairSchedule, type RepairScheduleParts } from './repair-schedule.ts'
import { SeedRounds, type SeedRoundsParts } from './seed-rounds.ts'
import { SeedWait, type SeedWaitParts } from './seed-wait.ts'
import { type Challenge, type Compared, type Findings, type Occasion, type Page, saysJoined, type Session, type Source } from './session.ts'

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

/** What has come of the handshake with a seed. One that has `replied` has yet to send its list. An `empty` one is an observer that lists nobody. */
export type SeedStatus = 'silent' | 'replied' | 'empty' | 'self'

interface Greeting {
  readonly address: Address
  readonly purpose: Purpose
  readonly nonce: Nonce
  readonly begunAt: Instant
  state: 'asked' | 'answered' | 'self'
  attempts: number
  askAgainAt: Instant
  reply: Reply | undefined
  /** Its reply offered an empty list. It stays `asked`, since that observer may find the members. */
  isEmpty: boolean
  /** How often a download from there was given up. */
  readonly failures: number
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
  readonly hasJoined: boolean
  /** The sender's. It begins at the wall clock, so the oldest process has the lowest. */
  readonly incarnation: Incarnation
  /** Since the first hello. */
  readonly tookMs: number
}

export interface GreetingParts extends SeedRoundsParts, RepairScheduleParts, SeedWaitParts {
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
  readonly #wait: SeedWait
  /**
   * Key: address text. Bound: the addresses of the seeds, those asked after an absence, and members greeted for a repair: one
   * per gap between repairs, until it was greeted {@link ATTEMPTS_ONCE_JOINED} times.
   */
  #greetings = new Map<string, Greeting>()
  #session: Session | undefined
  /** The reply that began it. Pages count only from the same sender, as anybody who has read the nonce can repeat it. */
  #partner: Reply | undefined
  /** The latest whole list came, or is coming, from a seed that has joined. */
  #hasJoinedSource = false
  #backUntil: Instant | undefined
  /** Rounds in a row in which all seeds were this member, while it knew of nobody else. */
  #roundsAlone = 0
  /** In this round a seed was not this member: another answered, or nobody. */
  #isOtherSought = false
  /** From then on, a silent seed at this member's advertised address counts as this member. */
  #ownAddressAt: Instant | undefined

  constructor(parts: GreetingParts, now: Instant) {
    this.#parts = parts
    this.#wait = new SeedWait(parts)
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
    const { state, isEmpty } = this.#greetings.get(addressText(address)) ?? {}
    if (state === 'self') return 'self'
    if (state === 'answered') return 'replied'
    return isEmpty ? 'empty' : 'silent'
  }

  /** Greets what the seeds' names stand for now, and forgets what they stood for before. Greetings of members go on. */
  greet(addresses: readonly Address[], now: Instant, pending: readonly Address[] = [], expectsMore: boolean = false): void {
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
    this.#wait.expectsSeeds = expectsMore
    this.#reviewWait(now)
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
    this.#wait.end()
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
      if (greeting.ofSeed) this.seeds.onReply(greeting.address, life)
      greeting.isEmpty = greeting.purpose === 'join' && message.digest.count === 0
      if (greeting.isEmpty) {
        this.#reviewWait(now)
        return true
      }
      greeting.state = 'answered'
      const listed = this.#parts.members.get(sender)?.shown?.instance
      greeting.reply = { sender, listed, cookie: message.cookie, digest: message.digest, hasJoined: saysJoined(message), incarnation: life.incarnation, tookMs: now - greeting.begunAt }
      if (!this.isSettled && greeting.purpose === 'join') {
        this.#onFirstListOffered(greeting, now)
        return true
      }
      const isMended = greeting.purpose === 'repair' && this.#parts.members.agrees(message.digest)
      // Neither gossip nor probes go to a seed that is unknown or has left, so waiting would not repair anything.
      const isUnlistedSeed = greeting.ofSeed && (this.#parts.members.get(sender) === undefined || this.#parts.members.left.has(sender))
      const isDue = !this.#parts.introductions.isActive && this.repairs.isDue(message.digest, now)
      const wanted = !this.isSettled || ((greeting.wanted || isUnlistedSeed) && !isMended) || isDue || this.#offersLongerList(greeting)
      if (wanted && this.#session === undefined) this.#converse(greeting, now)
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
    if (purpose === 'join' && !findings.updates.some(({ claim }) => saysLiving(claim))) {
      this.#onEmptyList(session, now)
      return true
    }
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

  setUrgent(isUrgent: boolean, now: Instant): void {
    this.#wait.isUrgent = isUrgent
    this.#reviewWait(now)
  }

  /** A port has refused a connected send. False if that was no check of a seed. */
  refused(check: Sequence, now: Instant): boolean {
    if (!this.#wait.onRefusal(check)) return false
    this.#reviewWait(now)
    return true
  }

  hasVerdictsDue(now: Instant): boolean {
    return now >= this.#wait.deadline
  }

  /** Gives up on the seeds that were silent at `due`. A starting process stalls often, so the socket must have been drained since (W1). */
  judge(due: Instant, now: Instant): void {
    if (this.hasVerdictsDue(due)) this.#endWait(now)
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
    this.#reviewWait(now)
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

  /** A joined seed's list is taken at once, and takes precedence over an unjoined seed's (R1). Both do over a repair. */
  #onFirstListOffered(greeting: Greeting, now: Instant): void {
    const { hasJoined } = greeting.reply as Reply
    if (hasJoined) this.#wait.end()
    else this.#wait.begin(now)
    if (this.#wait.isWaiting) return this.#reviewWait(now)
    const isBusy = this.#session?.purpose === 'join'
    const isTaken = isBusy ? hasJoined && !this.#hasJoinedSource && greeting.failures === 0 : hasJoined || !this.#hasJoinedSource
    if (isTaken) this.#converse(greeting, now)
  }

  /** Ends the wait for a joined seed if no seed is left that could be one. */
  #reviewWait(now: Instant): void {
    if (!this.#wait.isWaiting) return
    const silent = [...this.#greetings.values()].filter(({ ofSeed, state, isEmpty }) => ofSeed && state === 'asked' && !isEmpty)
    if (!this.#wait.awaits(silent)) return this.#endWait(now)
    for (const greeting of this.#wait.checkPorts(silent, now)) this.#sayHello(greeting)
  }

  #endWait(now: Instant): void {
    this.#wait.end()
    this.#askBestSource(now)
  }

  #askBestSource(now: Instant): void {
    if (this.#wait.isWaiting) return
    const replied = [...this.#greetings.values()].filter(({ state, purpose }) => state === 'answered' && (this.isSettled || purpose === 'join'))
    const [best] = replied.toSorted(compareSources)
    if (best !== undefined) this.#converse(best, now)
  }

  /** An observer has lost its last member since it replied. */
  #onEmptyList({ partner }: Session, now: Instant): void {
    const greeting = this.#greetings.get(addressText(partner.address))
    if (greeting !== undefined) Object.assign(greeting, { state: 'asked', reply: undefined, isEmpty: true } satisfies Partial<Greeting>)
    this.#session = undefined
    this.#hasJoinedSource = false
    if (!this.isSettled || this.isBack(now)) this.#askBestSource(now)
  }

  /** The first list may be that of a seed which knew only a few members (R1). */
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
    let earliest = Math.min(this.#nextRoundAt, this.repairs.nextAt, this.#wait.nextAt)
    for (const greeting of this.#greetings.values()) if (greeting.state === 'asked') earliest = Math.min(earliest, greeting.askAgainAt)
    if (this.#ownAddressAt !== undefined && this.#atOwnAddress !== undefined) earliest = Math.min(earliest, this.#ownAddressAt)
    if (this.#session !== undefined) earliest = Math.min(earliest, this.#session.wakesAt)
    return earliest === Infinity ? undefined : (earliest as Instant)
  }

  #begin(address: Address, purpose: Purpose, now: Instant, { wanted, ofSeed, member, attempts = 0, failures = 0 }: Pick<Greeting, 'wanted' | 'ofSeed'> & Partial<Pick<Greeting, 'member' | 'attempts' | 'failures'>>): void {
    const [key, nonce] = [addressText(address), hexDigits(this.#parts.nonces) as Nonce]
    // This replaces any handshake with that address, and a repair would not end the join (R1).
    const isJoin = !this.isSettled && (this.seeds.has(address) || this.#greetings.get(key)?.purpose === 'join')
    const greeting: Greeting = {
      address, purpose: isJoin ? 'join' : purpose, nonce, begunAt: now, state: 'asked', attempts, askAgainAt: now, reply: undefined, isEmpty: false, failures, member, wanted,
      ofSeed: ofSeed || this.seeds.has(address),
    }
    this.#greetings.set(key, greeting)
    this.#askAgain(greeting, now)
  }

  #askAgain(greeting: Greeting, now: Instant): void {
    const { budget, replyTimes } = this.#parts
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
    this.#sayHello(greeting)
  }

  #sayHello({ address, nonce, purpose, ofSeed }: Greeting): void {
    const hello = { kind: 'hello', nonce, purpose: this.#parts.observes ? 'observe' : purpose, to: address } as const
    if (ofSeed) this.#parts.writer.bare(address, hello)
    else this.#parts.writer.limited(address, hello)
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
  #converse({ address, purpose, nonce, reply }: Greeting, now: Instant): void {
    if (reply === undefined) return
    this.#partner = reply
    if (purpose === 'join') this.#hasJoinedSource = reply.hasJoined
    const { members, replyTimes: settings } = this.#parts
    const partner = { address, nonce, cookie: reply.cookie, answeredWithinMs: reply.tookMs }
    if (purpose === 'join') this.#session = new ListClient({ partner, settings, now })
    else this.#session = new ComparisonClient({ partner, settings, members, records: Math.max(reply.digest.count, members.digest(now).count), now })
  }

  /** The source fell silent or is too slow: it is greeted anew, and another that has answered gives the list. */
  #giveUp(failed: Session, now: Instant): void {
    const greeting = this.#greetings.get(addressText(failed.partner.address))
    this.#session = undefined
    this.#forget(failed.partner.address)
    if (failed.purpose === 'join') this.#hasJoinedSource = false
    if (this.isSettled && !this.isBack(now)) return
    // Unless it was a seed's address, and is not any more.
    if (greeting !== undefined) this.#begin(greeting.address, 'join', now, { ...greeting, attempts: 0, failures: greeting.failures + 1, wanted: true })
    this.#askBestSource(now)
  }
}

/**
 * Sources that fail take turns. A joined one comes first, then the longest list, then the oldest process, which may have been
 * running alone. Names break ties, so that a cold start forms one group.
 */
function compareSources(first: Greeting, second: Greeting): number {
  const [one, other] = [first.reply as Reply, second.reply as Reply]
  return first.failures - second.failures || Number(other.hasJoined) - Number(one.hasJoined) || other.digest.count - one.digest.count
    || one.incarnation - other.incarnation || compareNames(one.sender, other.sender)
}
