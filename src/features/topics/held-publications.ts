import type { Instant } from '../../protocol/types.ts'
import { Packer } from '../shared/payload/packer.ts'
import { costOf } from '../shared/streams/channel.ts'

export interface Publication {
  readonly topic: string
  readonly frame: Uint8Array
  /** The cost of all messages up to and including this one. */
  readonly position: number
  /** By how much it may exceed the limit of a queue. Negative if it must leave room for the rest of its batch. */
  readonly slackBytes: number
  /** When the one before it on this topic was published. */
  readonly previousAt: Instant | undefined
}

/** The last link of a list is empty. */
interface Link {
  publication: Publication | undefined
  next: Link | undefined
}

/** Everything that has been published since one moment. */
export interface Held {
  readonly first: Link
  readonly bytesBefore: number
  /** Set if it is full: the position from which messages were added only for other peers. */
  endsAt?: number
}

/**
 * The messages for peers that have yet to report their subscriptions. They share one linked list, so that the memory
 * does not grow with the peers. A message is freed with the last {@link Held} that reaches it.
 */
export class HeldPublications {
  #last: Link = { publication: undefined, next: undefined }
  readonly #packer = new Packer()
  #bytes = 0

  fromNow(): Held {
    return { first: this.#last, bytesBefore: this.#bytes }
  }

  /** `held` is that of any peer that waits for it. */
  add(publication: Publication, held: Held): void {
    const last = this.#last
    last.publication = { ...publication, frame: this.#packer.store(publication.frame, this.bytesOf(held)) }
    this.#last = last.next = { publication: undefined, next: undefined }
    this.#bytes += costOf(publication.frame)
  }

  bytesOf({ bytesBefore }: Held): number {
    return this.#bytes - bytesBefore
  }
}

/** Oldest first. */
export function publicationsOf(held: Held | undefined): Publication[] {
  const publications: Publication[] = []
  const endsAt = held?.endsAt ?? Infinity
  for (let link = held?.first; link?.publication !== undefined && link.publication.position < endsAt; link = link.next)
    publications.push(link.publication)
  return publications
}
