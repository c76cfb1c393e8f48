/**
 * Proof of life: a life of which this member hears is believed once it has answered at its address, whoever speaks of it. Until then
 * it is neither shown nor passed on. So news of a made-up life goes no further than to whom it was told. Only lists count without a
 * question, and what a member that is back from a partition says of the others behind it. The roster withholds those from the user.
 *
 * ```
 *   claim ──► asked ─── ack ───► taken in, and passed on
 *             │   ▲
 *             └───┘ silence: asked again, ever more rarely, if what was heard of it pays for the question
 * ```
 *
 * A question costs the bytes that it has, and only packets that speak of that life, or that it sends, pay for it. So nobody can
 * make members send more than they were sent, wherever made-up lives are said to be.
 */
import { compareClaims, saysLiving } from '../members/precedence.ts'
import { areLostTogether } from '../members/reachability.ts'
import type { Entry, MemberTable } from '../members/table.ts'
import type { Budget } from '../overload/budget.ts'
import type { PacketWriter } from '../packet-writer.ts'
import type { Settings } from '../settings/settings.ts'
import { Deadlines } from '../tools/deadlines.ts'
import { type Address, AMPLIFICATION, type Claim, type Codec, type Digest, type Instant, later, type Life, type Message, sameAddress, type Sequence, type Update } from '../types.ts'
import { isReplyTo, retryOf, type Sequences } from './sequences.ts'
import type { ReplyTimes } from './reply-times.ts'

/**
 * Lives that are asked at one time. Beyond that the first one is given up: if it is there, it has answered, or speaks again. Those of whom
 * others speak go first: one datagram can make up twenty of them, and a newcomer's answer may take a while.
 */
export const UNPROVEN_LIMIT = 1024

/** The first wait for an answer is at least this part of `requestTimeoutMs`, as a lost question should hold up a newcomer for a moment only. */
const FIRST_WAIT = 0.1

/**
 * Each wait is so many times the last one. Where a fifth of the packets is lost, some of the 10,000 pairs of 100 members need nine questions, and
 * doubled waits would be six seconds.
 */
const LONGER_BY = 1.5

/** The same where the newcomer is probably busy with the pings of all others. */
const BURIED_LONGER_BY = 4

/** But it is no more than this many times `requestTimeoutMs`. */
const PATIENCE = 10

/** What one packet pays for. */
export interface Allowance {
  /** Bytes that may still be sent to its source address in answer. */
  bytes: number
  /** Of these, bytes for questions to the lives that it speaks of: no more than it has itself. */
  questions: number
}

/** What a claim needs, and what becomes of it. */
export interface Terms {
  /** Its life must answer at that incarnation or above: it is further ahead than any clock. Default: false. */
  readonly isAhead?: boolean
  /** It is from a list that others have too: nobody need be told. Default: false. */
  readonly isKnownToOthers?: boolean
  /** The life itself says so. Default: false, others do. */
  readonly isItsWord?: boolean
  /** It says so in an introduction (G7). Default: false. */
  readonly isIntroduced?: boolean
  /** A counter-ping, or this member's own introduction, takes the place of a ping. Default: false. */
  readonly isPingedOtherwise?: boolean
  /** The allowance is for this claim alone, and pays for a second question in case the first is lost. Default: false, a packet's claims share it. */
  readonly isPaidAlone?: boolean
}

/** A life that has not answered yet. */
interface Unproven {
  readonly key: string
  /** The highest claim heard about it. */
  update: Update
  terms: Terms
  /** That holds whatever others say of it later. */
  isIntroduced: boolean
  /** See {@link ProofOfLife.oweClaim}. */
  isOwedClaim?: boolean
  /** See {@link ProofOfLife.onLeaveSent}. */
  isToldOfLeave?: boolean
  /** The latest claim that came from a member or a list, rather than from an unverified sender. */
  reported?: Claim
  /** What its latest packet says of others: that counts too once it has answered. Bound: what fits a packet. */
  others: readonly Update[]
  readonly sequence: Sequence
  /** Bytes of the question. */
  readonly price: number
  /** Bytes heard that no question has used up. */
  credit: number
  /** How often it was asked, and when first. */
  asked: number
  askedAt: Instant
  /** When it may be asked next, and how long that wait is. */
  askAt: Instant
  waitMs: number
  readonly until: Instant
}

/** A life has answered. */
export interface Proof {
  /** What counts from now on: the claim about it, and what it said of others. */
  readonly updates: readonly [Update, ...Update[]]
  /** When it was first asked. */
  readonly askedAt: Instant
  /** See {@link Terms}. */
  readonly isKnownToOthers: boolean
  readonly isIntroduced: boolean
  /** How long it took to answer; undefined if the ack is late, which may show a busy newcomer rather than the path. */
  readonly tookMs: number | undefined
  /** See {@link ProofOfLife.oweClaim}. */
  readonly isOwedClaim?: boolean
  /** The acked packet had this member's `left` claim. */
  readonly knowsOfLeave?: boolean
}

export interface ProofOfLifeParts {
  readonly settings: Settings
  readonly members: MemberTable
  readonly sequences: Sequences
  readonly writer: PacketWriter
  readonly budget: Budget
  readonly replyTimes: ReplyTimes
}

export class ProofOfLife {
  readonly #parts: ProofOfLifeParts
  /** Key: {@link keyOf} the life, as anybody can make up others of its name. Bound: {@link UNPROVEN_LIMIT}. */
  readonly #unproven = new Map<string, Unproven>()
  /** Keys of those of whom only others speak, the first one first. Bound: the same. */
  readonly #rumoured = new Set<string>()
  /** When each is to be asked again or forgotten. Key and bound: the same. */
  readonly #wakes = new Deadlines<string>()
  /** When one of them last sent its own claim. */
  #claimedAt = -Infinity

  constructor(parts: ProofOfLifeParts) {
    this.#parts = parts
  }

  /** How many lives have not answered yet. */
  get size(): number {
    return this.#unproven.size
  }

  /** Until when to expect the ack of the latest instance that sent its own claim. It may list this member already. */
  get ackExpectedUntil(): number {
    return this.size === 0 ? -Infinity : this.#claimedAt + this.#parts.replyTimes.requestTimeoutMs
  }

  /**
   * Whether the claim would bring a life onto the list, or to another address; or it `isAhead` of this member's clock, so that only
   * that life itself can confirm it. `held` is what is held of its name.
   */
  isWanted(claim: Claim, held: Entry | undefined, isAhead = false): boolean {
    if (claim.name === this.#parts.members.self || !saysLiving(claim)) return false
    if (held === undefined) return true
    if (compareClaims(claim, held.claim) <= 0) return false
    const { shown, verdict } = held
    return isAhead || verdict === 'gone' || shown?.instance !== claim.instance || !sameAddress(shown.address, claim.address)
  }

  /**
   * Whether that member's word is enough to bring a life back to where it was: the two were found failed at about the same time, so one
   * partition may have hidden both. But only once, unless the life has answered here since.
   */
  isBelieved({ state, instance, address }: Claim, held: Entry | undefined, teller: Entry): boolean {
    if (held?.reachability.lostAt === undefined || teller.reachability.lostAt === undefined) return false
    const { verdict, claim, shown, returns, roundTrip } = held
    const isBack = state === 'alive' && verdict === 'gone' && claim.state === 'failed' && shown?.instance === instance && sameAddress(shown.address, address)
    const isLostTogether = areLostTogether(held.reachability.lostAt, teller.reachability.lostAt, this.#parts.settings)
    return isBack && isLostTogether && (returns === 0 || roundTrip !== undefined)
  }

  /** Asks the life that the claim is about, as soon as what was heard of it pays for that. */
  ask(update: Update, allowance: Allowance, now: Instant, terms: Terms = {}): void {
    const key = keyOf(update.claim)
    const held = this.#unproven.get(key)
    const isSame = held !== undefined && sameAddress(held.update.claim.address, update.claim.address)
    if (isSame && compareClaims(update.claim, held.update.claim) < 0) return
    // Where it is said to be elsewhere the last word counts, not the highest: anybody can make up a high one, at an address where nobody answers.
    const unproven = isSame ? held : this.#begin(key, update, terms, now)
    unproven.update = update
    unproven.terms = terms
    unproven.isIntroduced ||= terms.isIntroduced === true
    if (terms.isPingedOtherwise) {
      if (unproven.asked++ === 0) unproven.askedAt = now
      unproven.askAt = later(now, Math.max(unproven.waitMs, this.#parts.replyTimes.introducedMs))
    }
    if (terms.isItsWord) this.#claimedAt = now
    if (terms.isPaidAlone) unproven.reported = update.claim
    this.#unproven.set(key, unproven)
    if (terms.isItsWord) this.#rumoured.delete(key)
    else if (held === undefined) this.#rumoured.add(key)
    pay(unproven, allowance, (terms.isPaidAlone ? 2 : 1) * unproven.price)
    this.#goOn(unproven, now)
    if (this.#unproven.size > UNPROVEN_LIMIT) this.#forget((this.#rumoured.keys().next().value ?? this.#unproven.keys().next().value) as string)
  }

  /**
   * A stranger speaks, of `others` too. If it is a life that is being asked, the rest of its packet pays for more questions to it,
   * and the others need not be asked. False if it is not.
   */
  heardFrom(sender: Life, others: readonly Update[], allowance: Allowance, now: Instant): boolean {
    const unproven = this.#find(sender)
    if (unproven === undefined) return false
    if (others.length > 0) unproven.others = others
    pay(unproven, allowance, Infinity)
    this.#goOn(unproven, now)
    return true
  }

  /** An instance from a list has not acked the introductions since `askedAt`. They count as its pings. */
  markSilent(update: Update, askedAt: Instant, now: Instant): void {
    this.ask(update, { bytes: 0, questions: 0 }, now, { isKnownToOthers: true, isPaidAlone: true })
    const unproven = this.#find(update.claim)
    if (unproven !== undefined && unproven.asked++ === 0) unproven.askedAt = askedAt
  }

  /** What this ack proves; undefined if no question waits for it. */
  answered(sequence: Sequence, answerer: Life, now: Instant): Proof | undefined {
    const unproven = this.#find(answerer)
    if (unproven === undefined || !isReplyTo(unproven.sequence, sequence)) return undefined
    const { askedAt } = unproven
    const tookMs = sequence === unproven.sequence ? now - askedAt : undefined
    if (tookMs !== undefined) this.#parts.replyTimes.onValidation(tookMs)
    else this.#parts.replyTimes.onLoss()
    this.#parts.budget.refund('validation', now)
    const isPrompt = now - askedAt <= promptMs(this.#parts.settings)
    const proof = this.#prove(unproven, answerer, askedAt, isPrompt ? tookMs : undefined)
    return proof && unproven.isToldOfLeave && sequence === unproven.sequence ? { ...proof, knowsOfLeave: true } : proof
  }

  /** The same for the ack to an introduction that was sent to that address. */
  confirm(answerer: Life, address: Address, askedAt: Instant): Proof | undefined {
    const unproven = this.#find(answerer)
    return unproven && sameAddress(unproven.update.claim.address, address) ? this.#prove(unproven, answerer, askedAt, undefined) : undefined
  }

  /** The number for that instance to ack, if it has just introduced itself from the address that it claims. */
  counterPing(life: Life): Sequence | undefined {
    const unproven = this.#find(life)
    if (unproven?.terms.isPingedOtherwise !== true) return undefined
    return unproven.asked === 1 ? unproven.sequence : retryOf(unproven.sequence)
  }

  /** That instance needs this member's claim, which is too long to send to an unvalidated address (A1). */
  oweClaim(life: Life): void {
    const unproven = this.#find(life)
    if (unproven !== undefined) unproven.isOwedClaim = true
  }

  /** This member's `left` claim has gone with a counter-ping. Only the first counts, since later ones share their number with plain pings. */
  onLeaveSent(life: Life): void {
    const unproven = this.#find(life)
    if (unproven?.asked === 1) unproven.isToldOfLeave = true
  }

  isIntroduced(life: Life): boolean {
    return this.#find(life)?.isIntroduced === true
  }

  /** Whether this life was asked where it says it is, and has not answered in time. */
  isSilent(life: Life, now: Instant): boolean {
    const unproven = this.#find(life)
    return unproven !== undefined && unproven.asked > 0 && now - unproven.askedAt >= this.#parts.settings.requestTimeoutMs + this.#parts.budget.graceMs
  }

  /** What members report of an instance that has not answered here yet. */
  reported(life: Life): Claim | undefined {
    return this.#find(life)?.reported
  }

  duties(now: Instant): void {
    while (this.#unproven.size > 0 && this.#parts.budget.allows('validation', now)) {
      const key = this.#wakes.takeDue(now)
      if (key === undefined) return
      const unproven = this.#unproven.get(key) as Unproven
      // Members may have told of it meanwhile.
      const { update: { claim }, terms, until } = unproven
      if (now < until && this.isWanted(claim, this.#parts.members.get(claim.name), terms.isAhead)) this.#goOn(unproven, now)
      else this.#forget(key)
    }
  }

  earliest(now: Instant): Instant | undefined {
    const dueAt = this.#wakes.earliest()
    return dueAt === undefined ? undefined : (Math.max(dueAt, this.#parts.budget.readyAt('validation', now)) as Instant)
  }

  /** Asked for each ping and ack, and mostly nobody is unproven: no key is made then. */
  #find(life: Life): Unproven | undefined {
    return this.#unproven.size === 0 ? undefined : this.#unproven.get(keyOf(life))
  }

  #prove(unproven: Unproven, answerer: Life, askedAt: Instant, tookMs: number | undefined): Proof | undefined {
    const { key, update, terms: { isAhead, isKnownToOthers = false }, others, isIntroduced, isOwedClaim = false } = unproven
    this.#forget(key)
    if (isAhead && answerer.incarnation < update.claim.incarnation) return undefined
    return { updates: [update, ...others], askedAt, isKnownToOthers, isIntroduced, isOwedClaim, tookMs }
  }

  #begin(key: string, update: Update, terms: Terms, now: Instant): Unproven {
    const { sequences, settings, writer, members } = this.#parts
    const sequence = sequences.next()
    const price = writer.weigh(questionTo(update.claim, sequence, members.digest(now)))
    const until = later(now, settings.updateLifetimeMs)
    const waitMs = FIRST_WAIT * settings.requestTimeoutMs
    return { key, update, terms, others: [], sequence, price, credit: 0, asked: 0, askedAt: now, isIntroduced: false, askAt: now, waitMs, until }
  }

  /** Asks if it is time and paid for. */
  #goOn(unproven: Unproven, now: Instant): void {
    const { update: { claim }, sequence, price } = unproven
    const { settings, members, writer, budget, replyTimes } = this.#parts
    // That is a reply, like an ack: the newcomer's `start()` waits for it.
    const isAwaited = unproven.asked === 0 && unproven.terms.isItsWord === true
    if (now >= unproven.askAt && unproven.credit >= price && (budget.take('validation', now) || isAwaited)) {
      unproven.credit -= price
      const isFirst = unproven.asked++ === 0
      if (isFirst) unproven.askedAt = now
      else unproven.waitMs *= replyTimes.newcomerMayBeBehind ? BURIED_LONGER_BY : LONGER_BY
      unproven.waitMs = Math.max(replyTimes.newcomerMs, Math.min(unproven.waitMs, PATIENCE * settings.requestTimeoutMs))
      unproven.askAt = later(now, unproven.waitMs)
      writer.limited(claim.address, questionTo(claim, isFirst ? sequence : retryOf(sequence), members.digest(now)))
    }
    this.#wakes.set(unproven.key, unproven.credit >= price ? unproven.askAt : unproven.until)
  }

  #forget(key: string): void {
    this.#unproven.delete(key)
    this.#rumoured.delete(key)
    this.#wakes.delete(key)
  }
}

/** What a member's report of another pays for (V3). */
export function allowanceOf(update: Update, codec: Codec): Allowance {
  const bytes = AMPLIFICATION * codec.encodeUpdate(update).length
  return { bytes, questions: bytes }
}

/** An ack within this time is a sample of the path's round trip. */
export function promptMs({ requestTimeoutMs }: Settings): number {
  return FIRST_WAIT * requestTimeoutMs
}

function questionTo({ name, instance }: Life, sequence: Sequence, digest: Digest): Message {
  return { kind: 'ping', sequence, target: name, targetInstance: instance, digest }
}

function keyOf({ name, instance }: Life): string {
  return `${instance} ${name}`
}

function pay(unproven: Unproven, allowance: Allowance, most: number): void {
  const paid = Math.max(0, Math.min(most, allowance.questions, allowance.bytes))
  allowance.questions -= paid
  allowance.bytes -= paid
  unproven.credit += paid
}
