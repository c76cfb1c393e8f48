/**
 * Whom to probe: in each round the next member in turn ({@link Rotation}) and now and then one that has failed earlier
 * ({@link goneToAsk}); and out of turn a suspect, if this member is one of its witnesses ({@link isWitness}).
 */
import { saysLiving } from '../members/precedence.ts'
import { onRetried } from '../members/reachability.ts'
import type { Entry, MemberTable } from '../members/table.ts'
import { hashText } from '../tools/hash.ts'
import { below, fraction, type Random, shuffle } from '../tools/random.ts'
import type { Instant, Life } from '../types.ts'

/** What every item of a rotation carries; only its rotation writes it. */
export interface Turn {
  /** Its index among all items, -1 outside the rotation. */
  rotationIndex: number
}

/** Gaps that are not worth a clean-up. */
const SPARE = 16

/**
 * Every member in turn, in an order shuffled anew each round.
 *
 * The promise: whoever else joins and leaves, a member that stays is probed again within 2n - 1 periods, n being the most members
 * there were in that time (worst case: first in one round, last in the next). SWIM (DSN 2002) section 4.3 inserts joiners at a
 * random position of the round. Under churn that alone breaks the promise, since each period's newcomer may be inserted in
 * front of one that waits. So a round never grows longer than the present list: newcomers beyond that wait for the next round.
 *
 * Both tables are plain arrays of the members' own entries: a map from name to position took 120 bytes for each member, a sixth
 * of a member's memory, and each turn touched three more objects.
 */
export class Rotation<Item extends Turn> {
  readonly #random: Random
  /**
   * In the order of joining; an item that was removed leaves a gap. Bound: twice the members not gone, self excluded, plus
   * `SPARE`.
   */
  #all: (Item | undefined)[] = []
  #size = 0
  /**
   * This round, those already probed first; an item removed before its turn leaves a gap. Bound: twice the most members of the
   * round.
   */
  #round: (Item | undefined)[] = []
  #next = 0
  /** Probes of this round so far. */
  #done = 0
  /** Items from `#next` on, gaps not counted. */
  #waiting = 0

  constructor(random: Random) {
    this.#random = random
  }

  get size(): number {
    return this.#size
  }

  add(item: Item): void {
    if (item.rotationIndex !== -1) return
    item.rotationIndex = this.#all.push(item) - 1
    this.#size++
    if (this.#done + this.#waiting + 1 > this.#size) return
    // It would be the whole first round, and all members that have just joined would probe it at once.
    if (this.#round.length === 0 && this.#size > 1) return
    const slot = below(this.#random, this.#done + this.#waiting + 1)
    if (slot < this.#done) return
    if (this.#round.length >= 2 * this.#size) this.#tidy()
    this.#round.splice(this.#next + below(this.#random, this.#round.length - this.#next + 1), 0, item)
    this.#waiting++
  }

  /** Adds items that are not in it, to begin with the next round. */
  addAll(items: readonly Item[]): void {
    for (const item of items) item.rotationIndex = this.#all.push(item) - 1
    this.#size += items.length
  }

  remove(item: Item): void {
    if (item.rotationIndex === -1) return
    this.#all[item.rotationIndex] = undefined
    item.rotationIndex = -1
    this.#size--
    if (this.#all.length > 2 * this.#size + SPARE) this.#closeGaps()
    const waiting = this.#round.indexOf(item, this.#next)
    if (waiting === -1) return
    this.#round[waiting] = undefined
    this.#waiting--
  }

  /** The next member to probe; undefined if there is none. */
  next(): Item | undefined {
    if (this.#size === 0) return undefined
    for (;;) {
      if (this.#next >= this.#round.length) this.#beginRound()
      const item = this.#round[this.#next++]
      if (item === undefined) continue
      this.#waiting--
      this.#done++
      return item
    }
  }

  /**
   * Drops those already probed, and gaps: otherwise the round would grow for as long as members come and go between two probes.
   */
  #tidy(): void {
    this.#round = this.#round.slice(this.#next).filter((item) => item !== undefined)
    this.#next = 0
  }

  #beginRound(): void {
    this.#closeGaps()
    this.#round = shuffle(this.#random, [...this.#all])
    this.#next = 0
    this.#done = 0
    this.#waiting = this.#round.length
  }

  #closeGaps(): void {
    if (this.#all.length === this.#size) return
    this.#all = this.#all.filter((item) => item !== undefined)
    for (const [rotationIndex, item] of this.#all.entries()) if (item !== undefined) item.rotationIndex = rotationIndex
  }
}

/**
 * The witnesses of a suspicion: the few unsuspected members that follow the hash of that suspect and incarnation on the list, who ask the suspect
 * as soon as they hear of it. All members compute the same few without exchanging a word, and different ones for each suspicion. So
 * it is confirmed or refuted within one probe, by members that reach the suspect over other paths than its accuser.
 */
export function witnessesOf(members: MemberTable, suspect: Life, witnesses: number): readonly string[] {
  const found: string[] = []
  for (const { name, verdict } of members.list.around(hashText(suspect.name, suspect.incarnation))) {
    if (found.length >= witnesses) break
    if (name !== suspect.name && verdict === 'alive') found.push(name)
  }
  return found
}

/** Whether this member is one of that many. It takes as long however many members there are: anybody can accuse. */
export function isWitness(members: MemberTable, suspect: Life, witnesses: number): boolean {
  return witnessesOf(members, suspect, witnesses).includes(members.self)
}

/**
 * The whole cluster asks one more question a round for every 300 gone. With g gone, each of them is asked on average once in
 * g / (1 + g / 300) rounds: fewer than 300, however many are gone.
 */
export const GONE_PER_EXTRA_QUESTION = 300

/**
 * Partitions heal by themselves, however long they last: members that were found failed are asked now and then.
 *
 * ```
 *   A holds B as failed, B holds A as failed, and the network is whole again
 *   A -> ping(B), alive A 4, failed B 7    B: A is gone here; only what it says of itself and of B counts
 *   B -> gossip failed A 4, alive B 8      A: join B; refutes, and tells the member it heard it from
 *   A -> gossip alive A 5                  B: join A; from now on its word counts
 *   the next acks show that the lists differ; comparing them mends the rest
 * ```
 *
 * Each member asks one with a probability of (1 + gone / 300) / members a round, so the whole cluster asks 1 + gone / 300 a
 * round: the load does not grow with the number of members.
 *
 * One of which others say that it lives is asked whenever it is drawn: only its answer is missing (V2).
 *
 * One that has never answered this member is asked ever more rarely: when twice the time has passed that had when it was last asked. Others
 * may reach it, or somebody has made it up, and then somebody else is at its address.
 *
 * The failed member to ask in this round, if any. Those that left said so, and are not asked.
 */
export function goneToAsk(members: MemberTable, random: Random, now: Instant): Entry | undefined {
  const drawn = fraction(random)
  const gone = members.failed.size
  if (gone === 0) return undefined
  const entry = [...members.failed.values()][below(random, gone)] as Entry
  const { silentAt, heldSince, reachability: { retriedAt = heldSince } } = entry
  const backoffMs = Math.min(retriedAt - heldSince, saysLiving(entry.claim) ? LIVING_BACKOFF_MS : Infinity)
  if (silentAt !== undefined && now - retriedAt < backoffMs) return undefined
  return drawn * members.size < 1 + gone / GONE_PER_EXTRA_QUESTION || saysLiving(entry.claim) ? entry : undefined
}

/** The longest backoff for a peer that others report alive. Otherwise a repair would take as long as the outage before it. */
const LIVING_BACKOFF_MS = 10_000

/** Milliseconds after which one that left may be told so again. */
const TOLD_AGAIN_MS = 10_000

/**
 * One that left, to be told so again in this round, if any: each time after twice as long. Those that should have told it at once may have been
 * made up: somebody who joins under many names is chosen instead of real members. Then two sides would be apart for ever.
 */
export function leftToTell(members: MemberTable, random: Random, witnesses: number, now: Instant): Entry | undefined {
  if (members.left.size === 0) return undefined
  const entry = [...members.left.values()][below(random, members.left.size)] as Entry
  const { shown, heldSince, reachability: { retriedAt = heldSince } } = entry
  if (shown === undefined || now - heldSince < Math.max(TOLD_AGAIN_MS, 2 * (retriedAt - heldSince))) return undefined
  onRetried(entry, now)
  return fraction(random) * members.size < witnesses ? entry : undefined
}
