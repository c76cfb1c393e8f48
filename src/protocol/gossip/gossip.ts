/**
 * Spreads news between the pings. There is no tick: a member with nothing to tell sends nothing, and one with fresh news
 * begins within {@link FRESH_WITHIN_MS}. While updates have sends left, a round goes to the next few members each `gossipSpacingMs`.
 * Every packet takes a token, so no number of joins, leaves and failures causes a flood.
 *
 * Answers to stale claims take tokens from the same bucket: `B -> (alive 4) A`, A holds 7: `A -> gossip (alive 7) B`, to B alone.
 * While tokens are scarce, rounds and answers take them in turn, so that neither endless news nor a flood of stale claims holds up
 * the other.
 */
import type { Entry, MemberTable } from '../members/table.ts'
import type { Budget } from '../overload/budget.ts'
import type { PacketWriter } from '../packet-writer.ts'
import type { Settings } from '../settings/settings.ts'
import { TokenBucket } from '../tools/bucket.ts'
import { below, fraction, type Random, shuffle } from '../tools/random.ts'
import { type Address, addressText, type Claim, type Instant, later } from '../types.ts'
import type { GossipQueue } from './queue.ts'

/** News waits this long at most before the first round, in milliseconds, so that what comes in together goes out together. */
export const FRESH_WITHIN_MS = 5

/**
 * Of packets that are not full and bring only what can wait (see `Handling.isPatient`), so large a part of `gossipPerSecond` leaves in the
 * long run. While 200 members were in halves, most packets brought five updates or fewer.
 */
export const UNFILLED_SHARE = 0.25

/** Addresses that may wait for an answer at one time. One left out is no loss: comparing digests finds the difference later. */
export const ANSWER_LIMIT = 256

/** Names that may wait to be told to one address; those left out are found likewise. */
export const ANSWER_NAMES_LIMIT = 1024

/** Milliseconds for which somebody may wait to be told what is said of it while there is other news. */
const PATIENCE_MS = 1000

/** While no more updates than these are queued, nobody waits for them: a lie about one member should not last for as long as it spreads. */
const LITTLE_NEWS = 16

interface Answer {
  readonly to: Address
  /** The member that it is for, if somebody else may be there by now. */
  target: string | undefined
  /** Key: name. Bound: {@link ANSWER_NAMES_LIMIT}. */
  readonly names: Set<string>
  /** Those of `names` that only {@link Gossip.push} has added. They are sent last. */
  readonly pushed: Set<string>
}

export interface GossipParts {
  readonly settings: Settings
  readonly members: MemberTable
  readonly queue: GossipQueue
  readonly writer: PacketWriter
  readonly budget: Budget
  readonly random: Random
}

export class Gossip {
  readonly #parts: GossipParts
  readonly #tokens: TokenBucket
  /** For packets that could wait: see {@link UNFILLED_SHARE}. */
  readonly #unfilled: TokenBucket
  /** The latest packet was full, and something was left for the next. */
  #isFilling = false
  readonly #ring: GossipRing
  /** Key: address text, longest waiting first. Bound: {@link ANSWER_LIMIT}. */
  readonly #answers = new Map<string, Answer>()
  /** The same for those told what is said of them: see {@link Gossip.tellItself}. */
  readonly #patientAnswers = new Map<string, Answer>()
  /** Until when the first of those waits while there is news. */
  #patientUntil: Instant
  /** The latest answer was one of those. */
  #wasPatient = false
  #nextRound: Instant | undefined
  /** The latest packet was an answer. */
  #answeredLast = false
  /** The next round carries this member's refutation, and does not wait for the budget. */
  #isRefuting = false

  constructor(parts: GossipParts, now: Instant) {
    const { settings, members, random } = parts
    this.#parts = parts
    this.#patientUntil = now
    this.#ring = new GossipRing(members, random)
    this.#tokens = new TokenBucket(settings.gossipPerSecond, settings.gossipBurst, now)
    this.#unfilled = new TokenBucket(UNFILLED_SHARE * settings.gossipPerSecond, settings.gossipBurst, now)
  }

  /** Soon tells one address the claim that is held about a name. `target` is the recipient, unless it has just sent from there. */
  answer(to: Address, name: string, target?: string): void {
    tell(this.#answers, to, name, target)
  }

  /** Like {@link answer}, for the many records in which two lists differ. These may take minutes, so answers overtake them. */
  push(to: Address, name: string, target?: string): void {
    tell(this.#answers, to, name, target, true)
  }

  /**
   * Soon tells a member, where it was, what is held about it. That counts only if it is still there. This member also says that it is there
   * itself: the other may hold it as gone, and then that pays for its answer, which can be long. It waits while there is news, for up
   * to {@link PATIENCE_MS}: where a hundred of 120 leave at once, the others would tell each that it has, and hear of the rest 150 ms later.
   */
  tellItself(name: string, at: Address, now: Instant): void {
    if (this.#patientAnswers.size === 0) this.#patientUntil = later(now, PATIENCE_MS)
    for (const told of [name, this.#parts.members.self]) tell(this.#patientAnswers, at, told, name)
  }

  onRefuted(): void {
    this.#isRefuting = true
  }

  /** For a packet of gossip that another part sends; false if it has to be left out. */
  takeToken(now: Instant): boolean {
    return this.#tokens.readyAt(now) <= now && this.#parts.budget.take('gossip', now) && this.#tokens.take(now)
  }

  duties(now: Instant): void {
    if (this.earliest(now) === undefined) return
    if (!this.#answeredLast && this.#roundIsDue(now)) this.#sendAnswers(this.#answers, 1, now)
    if (this.#roundIsDue(now)) this.#round(now)
    const isPatienceOver = this.#isNewsLittle || now >= this.#patientUntil
    // Each second one, or a flood of stale claims would hold them up for as long as it lasts.
    if (isPatienceOver && !this.#wasPatient) this.#wasPatient = this.#sendAnswers(this.#patientAnswers, 1, now)
    if (this.#sendAnswers(this.#answers, Infinity, now)) this.#wasPatient = false
    if (isPatienceOver) this.#sendAnswers(this.#patientAnswers, Infinity, now)
  }

  earliest(now: Instant): Instant | undefined {
    this.#schedule(now)
    if (this.#nextRound === undefined && this.#answers.size + this.#patientAnswers.size === 0) return undefined
    const tokenAt = this.#tokens.readyAt(now)
    const readyAt = Math.max(tokenAt, this.#parts.budget.readyAt('gossip', now))
    for (const answer of this.#answers.values()) if (readyAt === tokenAt || this.#refutes(answer)) return tokenAt
    const roundAt = this.#nextRound === undefined ? Infinity : Math.max(this.#nextRound, this.#roundReadyAt(now))
    const patientAt = this.#patientAnswers.size === 0 ? Infinity : Math.max(readyAt, this.#isNewsLittle ? now : this.#patientUntil)
    return Math.min(roundAt, patientAt, this.#answers.size > 0 ? readyAt : Infinity) as Instant
  }

  /** Whether it corrects what its recipient has just sent about this member. */
  #refutes({ names, target }: Answer): boolean {
    return target === undefined && names.has(this.#parts.members.self)
  }

  get #isNewsLittle(): boolean {
    return this.#parts.queue.size <= LITTLE_NEWS
  }

  #roundReadyAt(now: Instant): Instant {
    const readyAt = Math.max(this.#tokens.readyAt(now), this.#isRefuting ? now : this.#parts.budget.readyAt('gossip', now)) as Instant
    return this.#isFast ? readyAt : (Math.max(readyAt, this.#unfilled.readyAt(now)) as Instant)
  }

  /** Nothing is won by waiting for more. */
  get #isFast(): boolean {
    return this.#isFilling || !this.#parts.queue.isPatient
  }

  #roundIsDue(now: Instant): boolean {
    return this.#nextRound !== undefined && now >= this.#nextRound && this.#roundReadyAt(now) <= now
  }

  #schedule(now: Instant): void {
    const { queue, random } = this.#parts
    if (queue.size === 0) this.#nextRound = undefined
    else this.#nextRound ??= later(now, fraction(random) * FRESH_WITHIN_MS)
  }

  #round(now: Instant): void {
    const { settings, members, queue, writer, budget } = this.#parts
    this.#answeredLast = false
    this.#isRefuting = false
    if (members.peers.length === 0) queue.flush()
    // No more than there are tokens for: a member taken from the ring but not told would wait until the ring comes round again.
    const count = this.#tokens.count(settings.gossipFanOut, now)
    for (const peer of this.#ring.take(this.#isFast ? count : this.#unfilled.count(count, now))) {
      if (queue.size === 0 || !this.#tokens.take(now)) break
      budget.charge('gossip', now)
      writer.withGossip((peer.shown as Claim).address, { kind: 'gossip', target: peer.name }, now)
      this.#isFilling = queue.hasMore
      if (!this.#isFilling) this.#unfilled.take(now)
    }
    this.#nextRound = queue.size === 0 ? undefined : later(now, this.#spacingMs(now))
  }

  /** While full packets wait for tokens, a round waits for all of its own: as many packets leave, for a third of the wake-ups. */
  #spacingMs(now: Instant): number {
    const { gossipSpacingMs, gossipFanOut, gossipPerSecond, gossipBurst } = this.#parts.settings
    const isHeldUp = this.#isFilling && this.#answers.size === 0 && this.#tokens.readyAt(now) > now
    return isHeldUp ? Math.max(gossipSpacingMs, 1000 * Math.min(gossipFanOut, gossipBurst - 1) / gossipPerSecond) : gossipSpacingMs
  }

  /** Returns whether there was one to send, and a token for it. */
  #sendAnswers(answers: Map<string, Answer>, most: number, now: Instant): boolean {
    let sent = 0
    for (const [key, answer] of answers) {
      if (sent === most || this.#tokens.readyAt(now) > now) break
      if (!(this.#refutes(answer) ? this.#tokens.take(now) : this.takeToken(now))) continue
      this.#sendAnswer(answers, key, answer)
      this.#answeredLast = true
      sent++
    }
    return sent > 0
  }

  /** One packet per address and token. What does not fit waits for another token, behind the other addresses. */
  #sendAnswer(answers: Map<string, Answer>, key: string, answer: Answer): void {
    const entries: Entry[] = []
    const urgent = answer.names.difference(answer.pushed)
    for (const name of [...urgent, ...answer.pushed]) {
      const entry = this.#parts.members.get(name)
      if (entry !== undefined) entries.push(entry)
    }
    answers.delete(key)
    const told = this.#parts.writer.entries(answer.to, { kind: 'gossip', target: answer.target }, entries, 1)
    if (told === 0 || told === entries.length) return
    const rest = entries.slice(told).map((entry) => entry.name)
    answers.set(key, { ...answer, names: new Set(rest), pushed: new Set(rest.filter((name) => answer.pushed.has(name))) })
  }
}

function tell(answers: Map<string, Answer>, to: Address, name: string, target: string | undefined, isPush = false): void {
  const key = addressText(to)
  if (!answers.has(key) && answers.size >= ANSWER_LIMIT) return
  const answer = answers.getOrInsertComputed(key, () => ({ to, target, names: new Set(), pushed: new Set() }))
  answer.target ??= target
  if (!isPush) answer.pushed.delete(name)
  if (answer.names.has(name) || answer.names.size >= ANSWER_NAMES_LIMIT) return
  answer.names.add(name)
  if (isPush) answer.pushed.add(name)
}

/**
 * Whom gossip goes to: all members in turn, shuffled anew each time round. If each target were drawn afresh, a member might
 * tell one twice and another never. Going round, it sends each update to different members, as long as there are enough.
 * With ceil(1.5 ln 65) + 5 = 12 sends among 64 members this makes it four times less likely that an update misses somebody.
 */
export class GossipRing {
  readonly #members: Pick<MemberTable, 'peers'>
  readonly #random: Random
  /** The members of this round; one that is gone since is skipped. Bound: the members that there were during the round. */
  #ring: Entry[] = []
  #next = 0
  /** How many peers there were at the last look. */
  #known = 0

  constructor(members: Pick<MemberTable, 'peers'>, random: Random) {
    this.#members = members
    this.#random = random
  }

  /**
   * The next `count` different members; fewer if there are fewer. Suspects only if all are: in a partition into halves, every other send
   * would be in vain, and some members would hear neither of a suspicion nor of its end.
   */
  take(count: number): readonly Entry[] {
    this.#merge()
    const { length } = this.#members.peers
    const taken = new Set<Entry>()
    const suspects = new Set<Entry>()
    // Within twice as many, each comes at least once.
    for (let left = 2 * length; left > 0 && taken.size < Math.min(count, length - suspects.size); left--) {
      const entry = this.#following()
      if (entry.verdict === 'alive') taken.add(entry)
      else suspects.add(entry)
    }
    return taken.size > 0 ? [...taken] : [...suspects].slice(0, count)
  }

  #following(): Entry {
    for (;;) {
      if (this.#next >= this.#ring.length) {
        this.#ring = shuffle(this.#random, [...this.#members.peers])
        this.#next = 0
        this.#known = this.#members.peers.length
      }
      const entry = this.#ring[this.#next++] as Entry
      if (entry.verdict !== 'gone') return entry
    }
  }

  /**
   * Newcomers get a random place in what is left of the round: otherwise, while many join at once, all news would go to those
   * that came first. They are at the end of the peers; one that took the index of a peer gone meanwhile waits for the next round.
   */
  #merge(): void {
    const { peers } = this.#members
    for (let index = this.#known; index < peers.length; index++) {
      const place = this.#next + below(this.#random, this.#ring.length - this.#next + 1)
      this.#ring.splice(place, 0, peers[index] as Entry)
    }
    this.#known = peers.length
  }
}
