/** The responding side of anti-entropy: sends what a digest shows to be missing. */
import { TokenBucket } from '../../protocol/tools/bucket.ts'
import type { Address, Instance, Instant } from '../../protocol/types.ts'
import type { MessageOf } from '../../wire/body.ts'
import { type Kept, KEPT_MS, MISSED_AFTER_MS, withAge } from './kept.ts'
import type { Authors } from './authors.ts'
import type { SharedParts } from './parts.ts'

/** Datagrams a second, and at once, beyond the first of each response. */
export const REPAIRS_PER_SECOND = 300

/** How many broadcasts a member of 0.2 retains. */
const LEGACY_RETAINED = 4096

/** Milliseconds that a comparison may have been on its way: what was said right after its sender had joined must not count as earlier. */
const ON_THE_WAY_MS = 1000

/** Who says what it has heard. */
export interface Asker {
  readonly instance: Instance
  readonly from: Address
  /** How many it may be sent. */
  readonly bytes: number
  /** Where it is, if it is a member: what is longer goes there, as anybody can make up `from`. */
  readonly home: Address | undefined
}

type Response = MessageOf<'broadcast'>

export class Repairs {
  readonly #parts: SharedParts
  readonly #authors: Authors
  readonly #tokens: TokenBucket

  constructor(parts: SharedParts, authors: Authors, now: Instant) {
    this.#parts = parts
    this.#authors = authors
    this.#tokens = new TokenBucket(REPAIRS_PER_SECOND, REPAIRS_PER_SECOND, now)
  }

  respond(digest: MessageOf<'heard'>, { instance, from, home, bytes }: Asker, now: Instant): void {
    const { writer } = this.#parts
    const { pull } = digest
    // Only a member's validated address is exempt from the amplification limit.
    const [to, limit, credit] =
      pull !== undefined && home !== undefined ? [home, Infinity, pull.credit] : [from, bytes, 1]
    const empty: Response = {
      kind: 'broadcast',
      targetInstance: instance,
      items: [],
      hasMore: false,
      ...(pull && { isRepair: true }),
    }
    let response = empty
    let sent = 0
    for (const extend of this.#contents(digest, now)) {
      const extended = extend(response)
      if (extended !== undefined && writer.fits(extended, limit)) response = extended
      else if (++sent < credit && this.#tokens.take(now)) {
        writer.bare(to, response)
        response = extend(empty) as Response
      } else {
        response = { ...response, hasMore: true }
        break
      }
    }
    if (response !== empty && writer.fits(response, limit)) writer.bare(to, response)
  }

  /** Each thing to send, as a function that adds it to a datagram if that has a place for it. */
  *#contents(digest: MessageOf<'heard'>, now: Instant): Generator<(response: Response) => Response | undefined> {
    for (const instance of digest.pull?.wanted ?? []) {
      const author = this.#authors.claimOf(instance)
      if (author !== undefined)
        yield (response) => (response.author === undefined ? { ...response, author } : undefined)
    }
    for (const kept of this.#missing(digest, now))
      yield (response) => ({ ...response, items: [...response.items, withAge(kept, now)] })
  }

  #missing({ behind, through, lives, forMs, pull }: MessageOf<'heard'>, now: Instant): Iterable<Kept> {
    const listed = new Map(lives.map(({ instance, ranges }) => [instance, ranges]))
    const rangesOf = (instance: Instance): readonly number[] | undefined => {
      if (instance <= behind || instance > through) return undefined
      const ranges = listed.get(instance) ?? []
      return pull === undefined ? this.#withEvicted(instance, ranges) : ranges
    }
    const since = now - Math.min(KEPT_MS, forMs + ON_THE_WAY_MS)
    // No push is on its way to a paused member, so it gets the newest too.
    const until = now + (pull !== undefined && pull.pauseMs > 0 ? MISSED_AFTER_MS : 0)
    return this.#parts.kept.missing(rangesOf, ({ bornAt, mayBeYounger, toldFrom, jumpMs = Infinity }) => {
      // The asker skips for good what seems older than itself, so that is left to peers that know the age.
      if (mayBeYounger && bornAt < now - forMs) return false
      return bornAt > since && (toldFrom <= until || bornAt - jumpMs > since)
    })
  }

  /** 0.2 does not list what it has evicted. Sending that again would never end, and its real gaps would stay. */
  #withEvicted(instance: Instance, ranges: readonly number[]): readonly number[] {
    const { logs, size } = this.#parts.kept
    const [first] = ranges
    // It keeps an equal share of each author at least. Half of that allows for its being ahead of this member.
    const newestEvicted = logs.get(instance)?.items.at(-Math.ceil(LEGACY_RETAINED / 2 / logs.size))
    if (first === undefined || newestEvicted === undefined || size < LEGACY_RETAINED) return ranges
    return [0, Math.min(first, newestEvicted.said.number), ...ranges]
  }
}
