/**
 * Gives the list: a stranger proves its address before it gets more than it sent, and this member needs no state for that.
 *
 * ```
 * A -> hello      nonce; padded, so that the answer is smaller
 * B -> challenge  nonce, cookie = keyed hash of (epoch, address, nonce), digest, whether B has joined
 * A -> want       nonce, cookie, after which name, credit in pages
 * B -> page       x credit: after which name, through which name, the claims between; `last` at the end
 * ```
 *
 * Behind the living come those that failed lately: so a newcomer knows whom the others miss, and people who look at a cluster from
 * outside learn it too.
 *
 * A member that already has a list asks cheaper questions with the cookie (comparison-server.ts).
 *
 * The list is ordered by hashed name (table.ts), so a page means the same whoever asks and whatever changes between two pages: a
 * member that stays throughout is on exactly one page.
 */
import { LATELY_FAILED_MS } from '../counters.ts'
import { saysLiving } from '../members/precedence.ts'
import type { MemberRules } from '../members/rules.ts'
import { bucketCount, type Entry, FINEST_BITS, type MemberTable } from '../members/table.ts'
import type { Outbox } from '../outbox.ts'
import type { PacketWriter } from '../packet-writer.ts'
import { TokenBucket } from '../tools/bucket.ts'
import { hashText } from '../tools/hash.ts'
import type { Address, Claim, Codec, Cookies, Digest, Instant, Life, Message } from '../types.ts'
import { ComparisonServer, type EncodeEntry } from './comparison-server.ts'
import { type Compare, type Page, REQUEST_ATTEMPTS, saysJoined, type Want } from './session.ts'

type Hello = Extract<Message, { kind: 'hello' }>

/**
 * Pages that a member gives in a second, to all askers together: about half of what 100 Mbit/s can carry. The cookie does not
 * limit this, as anybody that can receive gets one. An asker that is not served asks again, or asks another member.
 */
export const PAGES_PER_SECOND = 4000

/** Summing up this many records or buckets costs as much as a page. All are summed up, however few sums are asked for. */
export const SUMMED_PER_PAGE = 500

/** Requests that are remembered, so that a copy does not get what the first one got: as many as can be served in a minute. */
export const REQUESTS_REMEMBERED = 8192

/** No cookie is good for longer. */
const REMEMBERED_MS = 60_000

/**
 * What came of a request: it was served, its cookie is not valid, it was served often enough, or too much is asked of this member just
 * now.
 */
export type Service = 'given' | 'cookie' | 'repeated' | 'busy'

/** A page says after and through which name it goes; room for the longest name is kept free. */
const THROUGH_RESERVE = 98

const EMPTY_DIGEST: Digest = { sum: 0, count: 0, quietMs: 0 }

export interface ListServerParts {
  readonly members: MemberTable
  readonly codec: Codec
  readonly cookies: Cookies
  readonly writer: PacketWriter
  readonly outbox: Outbox
  readonly memberRules: Pick<MemberRules, 'self' | 'observes'>
  readonly join: { readonly hasJoined: boolean }
  readonly detector: { readonly conflict: { runningPredecessor(now: Instant): Claim | undefined } }
}

export class ListServer {
  readonly #parts: ListServerParts
  readonly #comparisons: ComparisonServer
  readonly #pages: TokenBucket
  readonly #requests = new ServedRequests()

  constructor(parts: ListServerParts, now: Instant) {
    this.#parts = parts
    this.#pages = new TokenBucket(PAGES_PER_SECOND, PAGES_PER_SECOND, now)
    this.#comparisons = new ComparisonServer(parts)
  }

  /** A leaving member without peers would give an empty list, which a joiner would take for a join. */
  get hasNoList(): boolean {
    const { members, memberRules } = this.#parts
    return members.peers.length === 0 && !saysLiving(memberRules.self)
  }

  hello({ nonce, purpose }: Hello, from: Address, now: Instant): void {
    const { cookies, members, memberRules, join, writer } = this.#parts
    const challenge = { kind: 'challenge', nonce, cookie: cookies.bake(from, nonce, now), digest: members.digest(now), seen: from } as const
    if (purpose === 'repair') return writer.bare(from, challenge)
    // An observer's digest still counts the members that it has removed by its own verdict.
    if (memberRules.observes && !members.peers.some(({ isListed }) => isListed)) return writer.bare(from, { ...challenge, digest: EMPTY_DIGEST })
    const { hasJoined } = join
    writer.bare(from, hasJoined === saysJoined(challenge) ? challenge : { ...challenge, hasJoined })
  }

  compare(message: Compare, from: Address, now: Instant): Service {
    if (!this.#parts.cookies.holds(message.cookie, from, message.nonce, now)) return 'cookie'
    if (this.#pages.readyAt(now) > now) return 'busy'
    const { nonce, wanted } = message
    if (wanted.what === 'sums' && wanted.bits > FINEST_BITS) return 'busy'
    const credit = this.#requests.credit(`${nonce} ${hashText(JSON.stringify(wanted))}`, message.credit, now)
    if (credit === 0) return 'repeated'
    const summed = wanted.what === 'sums' ? this.#parts.members.digest(now).count + bucketCount(wanted.bits) : 0
    for (let cost = Math.floor(summed / SUMMED_PER_PAGE); cost > 0; cost--) if (!this.#pages.take(now)) return 'busy'
    this.#comparisons.answer({ ...message, credit }, from, this.#encoder(now), () => this.#pages.take(now))
    return 'given'
  }

  want(message: Want, asker: Life, from: Address, now: Instant): Service {
    if (!this.#parts.cookies.holds(message.cookie, from, message.nonce, now)) return 'cookie'
    if (this.#pages.readyAt(now) > now) return 'busy'
    let after = message.after
    let credit = this.#requests.credit(`${message.nonce} after ${after}`, message.credit, now)
    if (credit === 0) return 'repeated'
    let waiting = after === '' ? this.#onAskersName(asker) : []
    const rest = this.#records(message, asker, now)
    const encode = this.#encoder(now)
    for (; credit > 0 && this.#pages.take(now); credit--) {
      const page = this.#fill(message, after, waiting, rest, encode)
      waiting = page.over
      // The asker's own tombstone can leave no room for the largest record. The asker would refuse a page that does not advance,
      // so the tombstone is left out: whoever hears the asker below it will answer.
      if (!page.message.last && page.message.through === after) continue
      this.#parts.outbox.send(from, page.packet)
      if (page.message.last) return 'given'
      after = page.message.through
    }
    return 'given'
  }

  /**
   * A waiting successor serves its predecessor's claim. The asker would spread its own, and so replace a running member (N4).
   * An observer's verdicts change no claim, so it serves a living one only if it lists that member (R7).
   */
  #encoder(now: Instant): EncodeEntry {
    const { codec, detector, memberRules } = this.#parts
    const claim = detector.conflict.runningPredecessor(now)
    return (entry) => {
      if (memberRules.observes && !entry.isListed && saysLiving(entry.claim)) return undefined
      return codec.encodeUpdate(entry.name === claim?.name ? { claim, accuser: undefined, refused: false } : entry)
    }
  }

  /** An asker whose name is held as gone must hear of it, or it would speak below its own tombstone for ever. */
  #onAskersName(asker: Life): Entry[] {
    const held = this.#parts.members.get(asker.name)
    return held === undefined || saysLiving(held.claim) ? [] : [held]
  }

  /** The living behind `after`, and then those that failed lately: as many as fit one page, the last first. */
  *#records({ nonce, after }: Want, asker: Life, now: Instant): Generator<Entry> {
    const { codec, members, memberRules } = this.#parts
    yield* members.list.after(after)
    let room = codec.roomFor(memberRules.self, { kind: 'page', nonce, after: '', through: '', last: true }) - 2 * THROUGH_RESERVE
    for (const entry of members.failedWithin(LATELY_FAILED_MS, now)) {
      // Where this member alone found out, the claim still says that it lives.
      if (saysLiving(entry.claim) || entry.name === asker.name) continue
      room -= codec.encodeUpdate(entry).length
      if (room < 0) return
      yield entry
    }
  }

  #fill(want: Want, after: string, first: readonly Entry[], rest: Iterator<Entry>, encode: EncodeEntry): FilledPage {
    const { codec, memberRules } = this.#parts
    const sender = memberRules.self
    const empty: Page = { kind: 'page', nonce: want.nonce, after, through: after, last: false }
    let room = codec.roomFor(sender, { ...empty, through: '' }) - THROUGH_RESERVE
    const updates: Uint8Array[] = []
    let through = after
    const queued = [...first]
    for (;;) {
      const next = queued.shift() ?? (rest.next().value as Entry | undefined)
      if (next === undefined) break
      const bytes = encode(next)
      if (bytes === undefined) continue
      if (bytes.length > room) {
        const message: Page = { ...empty, through }
        return { message, packet: { sender, message, updates }, over: [next, ...queued] }
      }
      room -= bytes.length
      updates.push(bytes)
      if (saysLiving(next.claim)) through = next.name
    }
    const message: Page = { ...empty, through, last: true }
    return { message, packet: { sender, message, updates }, over: [] }
  }
}

/**
 * The requests that were served lately. An asker that misses pages asks again, for half as many each time (`Pace`). No request gets
 * more than that, so copies of it bring its sender hardly more pages than it wanted.
 */
class ServedRequests {
  /** Key: what was asked for, hashed where it may be long, and by which nonce; value: how many pages it may still have. Bound: {@link REQUESTS_REMEMBERED}, oldest first. */
  readonly #left = new Map<string, number>()
  #lastAt = -Infinity

  /** How many of the `wanted` pages it may have; 0 if it has had them. */
  credit(request: string, wanted: number, now: Instant): number {
    if (now - this.#lastAt > REMEMBERED_MS) this.#left.clear()
    this.#lastAt = now
    const left = this.#left.get(request) ?? 2 * wanted + REQUEST_ATTEMPTS
    const granted = Math.min(wanted, left)
    this.#left.delete(request)
    this.#left.set(request, left - granted)
    if (this.#left.size > REQUESTS_REMEMBERED) this.#left.delete(this.#left.keys().next().value as string)
    return granted
  }
}

interface FilledPage {
  readonly message: Page
  readonly packet: { readonly sender: Claim; readonly message: Page; readonly updates: readonly Uint8Array[] }
  /** What did not fit and opens the next page. */
  readonly over: Entry[]
}
