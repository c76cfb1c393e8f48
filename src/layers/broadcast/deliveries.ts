/** Runs the service's handlers for the broadcasts of admitted senders, in the inbox's time slices. */
import type { ClientContext } from '../../client/client.ts'
import { Early } from '../../client/early.ts'
import type { Member } from '../../client/member.ts'
import type { MemberEvent } from '../../client/view.ts'
import type { PeerEvent } from '../../protocol/outbox.ts'
import { BoundedMap } from '../../protocol/tools/bounded-map.ts'
import { Queue } from '../../protocol/tools/queue.ts'
import type { Claim } from '../../protocol/types.ts'
import { costOf } from './kept.ts'
import type { Author, Delivery, BroadcastCommand } from './commands.ts'

/** Memory for broadcasts that wait for slow handlers. Gossip has no backpressure, so any more are dropped. */
export const UNHANDLED_BYTES: number = 32 * 1024 * 1024

/** Unlisted senders whose admission is remembered. Beyond that, `admit` is asked again. */
const ADMISSIONS_LIMIT = 1024

/** All broadcasts share one turn in the inbox. No member has this name, so no stream is paused for them. */
const INBOX_NAME = ''

export interface DeliveryParts<M> extends ClientContext<M, BroadcastCommand> {
  /** The member, if it is listed or has recently departed. */
  readonly memberOf: (author: Author) => Member<M> | undefined
  /** A broadcast was dropped because its sender is not admitted. */
  readonly onHidden: (name: string) => void
  /** Runs the service's handlers within the call. */
  readonly deliver: (delivery: Delivery, from: Member<M>) => void
}

type Queued<M> = readonly [Delivery, Member<M>]

export class Deliveries<M> {
  readonly #parts: DeliveryParts<M>
  readonly #onOverflow: () => void
  /** From hidden members, which an update of their metadata may yet admit. */
  readonly #hidden: Early<Delivery>
  /** From senders that are not listed, but that a peer has reported as running. Without a `join` in time, they are shown as gone. */
  readonly #joining: Early<Queued<M>>
  /** Key: instance, oldest first; undefined if refused. */
  readonly #admissions = new BoundedMap<string, Member<M> | undefined>(ADMISSIONS_LIMIT)
  /** Requests go first, because their callers wait. Bound of both: {@link UNHANDLED_BYTES}. */
  readonly #requests = new Queue<Queued<M>>()
  readonly #broadcasts = new Queue<Queued<M>>()
  #bytes = 0
  #hasEnded = false

  constructor(parts: DeliveryParts<M>, onOverflow: () => void) {
    this.#onOverflow = onOverflow
    this.#parts = parts
    this.#hidden = new Early(parts.surroundings, ({ from }) => parts.onHidden(from.name))
    this.#joining = new Early(parts.surroundings, (queued) => this.#enqueue(queued))
  }

  get size(): number {
    return this.#requests.size + this.#broadcasts.size
  }

  add(delivery: Delivery): void {
    const { unlisted, data } = delivery
    const known = this.#parts.memberOf(delivery.from)
    const from = known ?? (unlisted && this.#admitted(unlisted.claim))
    if (from === undefined) this.#hidden.add(delivery, data.length)
    else if (known === undefined && unlisted?.hasDeparted === false && !this.#parts.lifecycle.isLeaveCalled)
      this.#joining.add([delivery, from], data.length)
    else this.#enqueue([delivery, from])
  }

  onPeer({ type, claim: { instance } }: PeerEvent, shown: MemberEvent<M> | undefined): void {
    if (type === 'leave' && shown === undefined) this.#admissions.set(instance, undefined)
    if (shown?.type !== 'join') return
    this.#admissions.delete(instance)
    this.release(instance)
    for (const delivery of this.#hidden.all(({ from }) => from.instance === instance)) this.add(delivery)
  }

  /** That sender has joined or ended, so its broadcasts wait no longer. */
  release(instance: string): void {
    for (const queued of this.#joining.all(([{ from }]) => from.instance === instance)) this.#enqueue(queued)
  }

  /** This member will not stay for any join. Handlers must not run within leave(). */
  onLeave(): void {
    if (this.#joining.isEmpty) return
    this.#parts.surroundings.handedOver()
    void Promise.resolve().then(() => this.#joining.end())
  }

  /** Returns how many deliveries it has dropped. */
  end(): number {
    this.#hasEnded = true
    this.#hidden.end()
    this.#joining.end()
    return this.#requests.drain().length + this.#broadcasts.drain().length
  }

  readonly #deliverNext = (): void => {
    const [delivery, from] = (this.#requests.size > 0 ? this.#requests : this.#broadcasts).shift() as Queued<M>
    this.#bytes -= costOf(delivery)
    this.#parts.deliver(delivery, this.#parts.view.sender(this.#parts.memberOf(delivery.from) ?? from))
  }

  #enqueue(queued: Queued<M>): void {
    const [delivery] = queued
    if (this.#bytes + costOf(delivery) > UNHANDLED_BYTES) return this.#onOverflow()
    const queue = delivery.how === 'ask' ? this.#requests : this.#broadcasts
    queue.push(queued)
    this.#bytes += costOf(delivery)
    if (!this.#hasEnded) this.#parts.inbox.push(INBOX_NAME, this.#deliverNext)
  }

  #admitted(claim: Claim): Member<M> | undefined {
    const { instance } = claim
    if (!this.#admissions.has(instance)) this.#admissions.set(instance, this.#parts.view.unlisted(claim))
    return this.#admissions.get(instance)
  }
}
