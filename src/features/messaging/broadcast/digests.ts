/**
 * The asking side of anti-entropy: a digest to a random peer each second, and pulls while this member is behind. One pull
 * is outstanding at a time, so a catch-up runs no faster than this member reads.
 */
import type { Task } from '../../../protocol/schedule.ts'
import { type Address, type Instance, type Instant, later, type Message } from '../../../protocol/types.ts'
import type { MessageOf } from '../../../wire/body.ts'
import { type Heard, PULL_CREDIT } from './codec.ts'
import { type Kept, KEPT_MS } from './kept.ts'
import type { Authors } from './authors.ts'
import { type Overload, SLOW_ITERATION_MS } from './overload.ts'
import type { SharedParts } from './parts.ts'

/** Milliseconds between two comparisons. */
export const COMPARED_EACH_MS = 1000

/** Ranges of one author that count in a digest: the lowest, as repairs come in order. */
export const RANGES_PULLED = 32

/** The least time between two pulls. With the periodic digests, this stays within their budget. */
const PULL_GAP_MS = 12

/** A pull without a sequel is repeated after this long, to another peer; this often if nothing comes of it. */
const PULL_RETRY_MS = 100
const PULL_RETRIES = 3

/** Before and behind all instances. */
const FIRST = '0'.repeat(16) as Instance
const LAST = 'f'.repeat(16) as Instance

interface DigestParts extends SharedParts {
  readonly authors: Authors
  readonly overload: Overload
}

export class Digests implements Task {
  readonly #parts: DigestParts
  #comparisonAt: Instant
  #pullAt: Instant | undefined
  #pulledAt = -Infinity
  #retriesLeft = 0
  #isDeferred = false
  /** The peer that has more, if one is known. */
  #source: Address | undefined
  /** Datagrams that were asked for and have not come. */
  #credit = 0
  /** Whether anything new has come since the last pull. */
  #hasProgress = false
  /** The authors that the last digest covered; many take several datagrams. */
  #page = { behind: FIRST, through: LAST }

  constructor(parts: DigestParts, now: Instant) {
    this.#parts = parts
    this.#comparisonAt = now
  }

  /** Whether a response is expected. Each call uses up one. */
  takeCredit(): boolean {
    if (this.#credit === 0) return false
    this.#credit--
    return true
  }

  /** That peer has something that this member lacks. */
  onBehind(source: Address, now: Instant): void {
    if (this.#pullAt === undefined) this.#pullFrom(source, now)
  }

  onResponse({ items, hasMore }: MessageOf<'broadcast'>, source: Address, hasNews: boolean, now: Instant): void {
    this.#hasProgress ||= hasNews
    if (hasNews && (hasMore || this.#pullAt !== undefined)) this.#retriesLeft = PULL_RETRIES
    // After nothing but duplicates, the same digest would only get them again.
    if (hasMore && (this.#hasProgress || items.length === 0)) this.#pullFrom(source, now)
  }

  earliest(): Instant | undefined {
    return this.#compares ? (Math.min(this.#comparisonAt, this.#pullAt ?? Infinity) as Instant) : this.#pullAt
  }

  duties(now: Instant): void {
    if (this.#parts.overload.pausedMs(now) > 0) this.#pullAt ??= now
    if (this.#pullAt !== undefined && now >= this.#pullAt) {
      // Node fires late timers before it reads sockets, so the response may be waiting there.
      this.#isDeferred = !this.#isDeferred && this.#source === undefined && now - this.#pullAt >= SLOW_ITERATION_MS
      if (this.#isDeferred) this.#pullAt = later(now, 1)
      else this.#pull(now)
    }
    if (!this.#compares || now < this.#comparisonAt) return
    this.#comparisonAt = later(now, COMPARED_EACH_MS)
    this.#send(undefined, { opens: true }, now)
  }

  /** Nobody can know what an observer lacks, so it asks all the time. */
  get #compares(): boolean {
    return this.#parts.kept.size > 0 || this.#parts.observes
  }

  #pullFrom(source: Address, now: Instant): void {
    this.#source = source
    this.#pullAt = (this.#pulledAt + PULL_GAP_MS) as Instant
    if (now >= this.#pullAt) this.#pull(now)
  }

  #pull(now: Instant): void {
    this.#send(this.#source, { opens: false }, now)
    this.#source = undefined
    this.#pulledAt = now
    this.#hasProgress = false
    this.#isDeferred = false
    const goesOn = this.#retriesLeft-- > 0 || this.#parts.overload.pausedMs(now) > 0
    this.#pullAt = goesOn ? later(now, PULL_RETRY_MS) : undefined
  }

  /** Sends the source the same page again, or else the next peer the next page. */
  #send(source: Address | undefined, { opens }: { readonly opens: boolean }, now: Instant): void {
    const { authors, comparing, kept, overload, ring, speakers, writer } = this.#parts
    const to = source ?? ring.take(1)[0]?.shown?.address
    if (to === undefined || !comparing.take(now)) return
    const next = this.#page.through === LAST ? FIRST : this.#page.through
    const behind = source === undefined ? next : this.#page.behind
    const forMs = Math.min(KEPT_MS, Math.ceil(this.#parts.absences.ageMs(now)))
    const pull = {
      credit: opens ? 1 : PULL_CREDIT,
      pauseMs: overload.pausedMs(now),
      wanted: authors.takeWanted(PULL_CREDIT / 2),
    }
    const lives: Heard[] = []
    const message = (through: Instance): Message => ({ kind: 'heard', forMs, behind, through, lives, opens, pull })
    let through = LAST
    for (const [instance, { items, hasEvicted }] of kept.logsAfter(behind)) {
      // Peers may still have what was evicted here.
      const lowest = hasEvicted ? 0 : (items[0] as Kept).said.number
      lives.push({
        instance,
        ranges:
          speakers
            .get(instance)
            ?.heard.from(lowest)
            .slice(0, 2 * RANGES_PULLED) ?? [],
      })
      if (writer.fits(message(LAST))) continue
      lives.pop()
      through = lives.at(-1)?.instance ?? LAST
      break
    }
    this.#page = { behind, through }
    this.#credit = Math.min(this.#credit + pull.credit, 2 * PULL_CREDIT)
    writer.bare(to, message(through))
  }
}
