/** The responding side of anti-entropy: sends what a digest shows to be missing. */
import { TokenBucket } from '../../../protocol/tools/bucket.ts'
import type { Address, Instance, Instant } from '../../../protocol/types.ts'
import type { MessageOf } from '../../../wire/body.ts'
import { type Kept, KEPT_MS, MISSED_AFTER_MS, withAge } from './kept.ts'
import type { Authors } from './authors.ts'
import type { Pull } from './codec.ts'
import type { SharedParts } from './parts.ts'

/** Datagrams a second, and at once, beyond the first of each response. */
export const REPAIRS_PER_SECOND = 300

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

type Request = MessageOf<'heard'> & { readonly pull: Pull }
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

  respond(digest: Request, { instance, from, home, bytes }: Asker, now: Instant): void {
    const { writer } = this.#parts
    // Only a member's validated address is exempt from the amplification limit.
    const [to, limit, credit] = home !== undefined ? [home, Infinity, digest.pull.credit] : [from, bytes, 1]
    const empty: Response = { kind: 'broadcast', targetInstance: instance, items: [], hasMore: false, isRepair: true }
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
  *#contents(digest: Request, now: Instant): Generator<(response: Response) => Response | undefined> {
    for (const instance of digest.pull.wanted) {
      const author = this.#authors.claimOf(instance)
      if (author !== undefined)
        yield (response) => (response.author === undefined ? { ...response, author } : undefined)
    }
    for (const kept of this.#missing(digest, now))
      yield (response) => ({ ...response, items: [...response.items, withAge(kept, now)] })
  }

  #missing({ behind, through, lives, forMs, pull }: Request, now: Instant): Iterable<Kept> {
    const listed = new Map(lives.map(({ instance, ranges }) => [instance, ranges]))
    const rangesOf = (instance: Instance): readonly number[] | undefined =>
      instance <= behind || instance > through ? undefined : (listed.get(instance) ?? [])
    const since = now - Math.min(KEPT_MS, forMs + ON_THE_WAY_MS)
    // No push is on its way to a paused member, so it gets the newest too.
    const until = now + (pull.pauseMs > 0 ? MISSED_AFTER_MS : 0)
    return this.#parts.kept.missing(rangesOf, ({ bornAt, mayBeYounger, toldFrom, jumpMs = Infinity }) => {
      // The asker skips for good what seems older than itself, so that is left to peers that know the age.
      if (mayBeYounger && bornAt < now - forMs) return false
      return bornAt > since && (toldFrom <= until || bornAt - jumpMs > since)
    })
  }
}
