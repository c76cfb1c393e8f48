/**
 * Gives each broadcast its sender. An author can come and go unseen, so members remember the claims of recent authors
 * and hand them out on request. A broadcast waits here until its author is known.
 */
import type { PeerEvent } from '../../../protocol/outbox.ts'
import { BoundedMap } from '../../../protocol/tools/bounded-map.ts'
import { shareOf } from '../../../protocol/tools/memory.ts'
import type { Claim, Instance, Instant } from '../../../protocol/types.ts'
import type { AuthorClaim, Broadcast } from './codec.ts'
import { costOf, KEPT_MS } from './kept.ts'
import type { Author, Delivery } from './commands.ts'
import type { SharedParts } from './parts.ts'

/** Claims of recent authors and departed members. Beyond that the least recently used is forgotten. */
export const AUTHORS_LIMIT = 8192

export class Authors {
  readonly #parts: SharedParts
  /** Least recently used first. */
  readonly #known = new BoundedMap<Instance, AuthorClaim & { readonly at: Instant }>(AUTHORS_LIMIT)
  /** In the order in which to ask for them. Bound: a share of the memory budget. */
  readonly #held = new Map<Instance, { readonly since: Instant; readonly items: Broadcast[] }>()
  /** Unlisted authors whose broadcasts the client holds for their `join`. Bound: the known ones. */
  readonly #joining = new Set<Instance>()
  #heldBytes = 0
  #heldCount = 0

  constructor(parts: SharedParts) {
    this.#parts = parts
  }

  get heldCount(): number {
    return this.#heldCount
  }

  has({ name, instance }: Author): boolean {
    return this.#known.has(instance) || this.#parts.members.get(name)?.shown?.instance === instance
  }

  /** For a peer that asks. */
  claimOf(instance: Instance): AuthorClaim | undefined {
    const known = this.#known.get(instance)
    if (known?.claim.metadata === undefined) return undefined
    return { claim: { ...known.claim, state: 'alive' }, hasDeparted: this.#hasDeparted(known) }
  }

  /** The next unknown authors to ask for; they take turns. */
  takeWanted(count: number): readonly Instance[] {
    return [...this.#held].slice(0, count).map(([instance, held]) => {
      this.#held.delete(instance)
      this.#held.set(instance, held)
      return instance
    })
  }

  remember(claim: Claim, now: Instant, hasDeparted: boolean = false): void {
    this.#known.delete(claim.instance)
    this.#known.set(claim.instance, { claim, hasDeparted, at: now })
  }

  /** Hands the broadcast to the client, now or once its author is known. */
  deliver(item: Broadcast, now: Instant): void {
    const { accepts, emit, members, watch } = this.#parts
    const { name, instance, number, asks, data } = item
    const entry = members.get(name)
    const isListed = members.member(item) !== undefined
    const author =
      entry?.shown?.instance === instance ? { claim: entry.shown, hasDeparted: false } : this.#known.get(instance)
    if (author?.claim.name !== name) return this.#hold(item, now)
    const [{ claim }, hasDeparted] = [author, this.#hasDeparted(author)]
    this.remember(claim, now, hasDeparted)
    if (!isListed && accepts?.(claim) === false) return
    watch?.told(instance, number)
    const delivery: Delivery = {
      type: 'message',
      from: { name, instance },
      how: asks ? 'ask' : 'broadcast',
      number,
      data,
    }
    if (!isListed && !hasDeparted) this.#joining.add(instance)
    emit(isListed ? delivery : { ...delivery, unlisted: { claim, hasDeparted } })
  }

  /** Ignored unless broadcasts wait for that author. */
  identify({ claim, hasDeparted }: AuthorClaim, now: Instant): boolean {
    if (!this.#held.has(claim.instance)) return false
    this.remember(claim, now, hasDeparted)
    for (const item of this.#release(claim.instance)) if (item.name === claim.name) this.deliver(item, now)
    return true
  }

  onPeer({ type, claim }: PeerEvent, now: Instant): void {
    if (type === 'leave') this.remember(claim, now, true)
    else this.identify({ claim, hasDeparted: false }, now)
  }

  /** The member table reports no changes of unlisted members, so it is polled. */
  reportDepartures(): void {
    for (const instance of this.#joining) {
      const author = this.#known.get(instance)
      if (author === undefined || this.#parts.members.member(author.claim) !== undefined) this.#joining.delete(instance)
      else if (this.#hasDeparted(author)) {
        this.#joining.delete(instance)
        this.#parts.emit({ type: 'departed', instance })
      }
    }
  }

  expire(now: Instant): void {
    for (const [instance, { at }] of this.#known) {
      if (now - at < KEPT_MS) break
      this.#known.delete(instance)
    }
    for (const [instance, { since }] of this.#held) {
      if (now - since >= KEPT_MS) this.#parts.losses.add('unidentified', this.#release(instance).length)
    }
  }

  /** An author that is not listed may also be about to join. */
  #hasDeparted({ claim: { name, instance }, hasDeparted }: AuthorClaim): boolean {
    const entry = this.#parts.members.get(name)
    return entry?.claim.instance === instance ? entry.verdict === 'gone' : hasDeparted
  }

  #hold(item: Broadcast, now: Instant): void {
    if (this.#heldBytes + costOf(item) > shareOf(this.#parts.memory, 'waitingBroadcasts'))
      return this.#parts.losses.add('unidentified', 1)
    this.#held.getOrInsert(item.instance, { since: now, items: [] }).items.push(item)
    this.#heldBytes += costOf(item)
    this.#heldCount++
  }

  #release(instance: Instance): readonly Broadcast[] {
    const items = this.#held.get(instance)?.items ?? []
    this.#held.delete(instance)
    for (const item of items) this.#heldBytes -= costOf(item)
    this.#heldCount -= items.length
    return items
  }
}
