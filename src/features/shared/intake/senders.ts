/** Who has sent a message: a listed member, a departed one, one that was never listed, or a hidden one. */
import type { PeerEvent } from '../../../protocol/outbox.ts'
import { BoundedMap } from '../../../protocol/tools/bounded-map.ts'
import type { Claim, Life } from '../../../protocol/types.ts'
import type { Member } from '../../../cluster/view/member.ts'
import type { MemberEvent, View } from '../../../cluster/view/view.ts'

export type Sender = Pick<Life, 'name' | 'instance'>

/** Departed members whose messages may still be in transit. */
const DEPARTED_LIMIT = 4096

/** Unlisted senders whose admission is remembered. Beyond that, `admit` is asked again. */
const ADMISSIONS_LIMIT = 1024

export class Senders<M> {
  readonly #view: View<M>
  /** Key: an instance that is no longer listed, longest gone first. Undefined for a hidden member. */
  readonly #departed = new BoundedMap<string, Member<M> | undefined>(DEPARTED_LIMIT)
  /** Key: an instance that has had no `join`. Undefined if it is refused. */
  readonly #admissions = new BoundedMap<string, Member<M> | undefined>(ADMISSIONS_LIMIT)

  constructor(view: View<M>) {
    this.#view = view
  }

  /** The member, if it is listed or has recently departed. */
  find({ name, instance }: Pick<Member, 'name' | 'instance'>): Member<M> | undefined {
    const member = this.#view.current(name)
    return member?.instance === instance ? member : this.#departed.get(instance)
  }

  /** A sender as a handler gets it. It may have changed or left while its message waited. */
  asOfNow(sender: Member<M>): Member<M> {
    return this.#view.sender(this.find(sender) ?? sender)
  }

  /** Whether it has had its `leave`, or has ended without a `join`. A renewed instance goes on under another ID. */
  isGone({ instance }: Sender): boolean {
    const state = this.#departed.get(instance)?.state
    return state !== undefined && state !== 'alive' && state !== 'suspect'
  }

  /** A sender that may yet join, unless it is refused. */
  admit(claim: Claim): Member<M> | undefined {
    const { instance } = claim
    if (this.#departed.has(instance)) return this.#departed.get(instance)
    if (!this.#admissions.has(instance)) this.#admissions.set(instance, this.#view.unlisted(claim))
    return this.#admissions.get(instance)
  }

  /** Messages follow from a member that has ended without a `join`. */
  onUnlisted(claim: Claim): void {
    this.#departed.set(claim.instance, this.#view.unlisted(claim))
  }

  /** Returns whether a departed instance has come back. */
  onPeer({ type, claim: { instance } }: PeerEvent, shown: MemberEvent<M> | undefined): boolean {
    if (type === 'leave') this.#departed.set(instance, shown?.member)
    if (shown?.type === 'leave') this.#departed.set(shown.member.instance, shown.member)
    if (shown?.type === 'update' && shown.previous.instance !== shown.member.instance)
      this.#departed.set(shown.previous.instance, shown.previous)
    if (shown?.type === 'join') this.#admissions.delete(instance)
    return type === 'join' && this.#departed.delete(instance)
  }
}
