/**
 * The users of tasks that a peer has named, and that this member has yet to list. Of two newcomers with a peer in
 * common, the later one to greet that peer waits here until it can ask the other.
 */
import type { LayerContext } from '../../../protocol/layer.ts'
import { isGracefulLeave, type PeerEvent } from '../../../protocol/outbox.ts'
import type { Task } from '../../../protocol/schedule.ts'
import { BoundedMap } from '../../../protocol/tools/bounded-map.ts'
import { Deadlines } from '../../../protocol/tools/deadlines.ts'
import { type Instance, type Instant, later } from '../../../protocol/types.ts'
import type { TasksEvent } from './commands.ts'

/** For how long the answer of a peer that has left still counts. It can no longer say that a stranger has gone. */
const LAST_ANSWER_MS = 5000

const REMOVED_LIMIT = 1024

export class Strangers implements Task {
  readonly #context: LayerContext<TasksEvent>
  readonly #onMet: (peer: string) => void
  /** Key: a peer. Value: its strangers, or undefined until it has answered. Bound: the members and the tombstones. */
  readonly #named = new Map<string, Set<Instance> | undefined>()
  readonly #expiries = new Deadlines<string>()
  /** A removal allows a second copy, so these are not awaited. */
  readonly #removed = new BoundedMap<Instance, true>(REMOVED_LIMIT)
  #hasMetAll = false

  /** `onMet` gets each peer that need not be asked again. */
  constructor(context: LayerContext<TasksEvent>, onMet: (peer: string) => void) {
    this.#context = context
    this.#onMet = onMet
  }

  onHello(peer: string): void {
    this.#named.set(peer, undefined)
    this.#expiries.delete(peer)
    this.report()
  }

  onAnswer(peer: string, users: readonly Instance[]): void {
    const { members, memberRules } = this.#context
    const strangers = new Set(users.filter((user) => !this.#removed.has(user) && !memberRules.isOwn(user)))
    for (const { shown } of members.peers) strangers.delete(shown?.instance as Instance)
    if (strangers.size > 0) this.#named.set(peer, strangers)
    else this.#forget(peer)
  }

  /** The layer has greeted a peer that joins, so that one is still awaited. */
  onPeer(event: PeerEvent, now: Instant): void {
    const { name, instance } = event.claim
    for (const [peer, strangers] of this.#named)
      if (strangers?.delete(instance) && strangers.size === 0) this.#forget(peer)
    if (event.type !== 'leave') return
    this.#removed.set(instance, true)
    if (isGracefulLeave(event) && this.#named.get(name) !== undefined)
      this.#expiries.set(name, later(now, LAST_ANSWER_MS))
    else this.#forget(name)
  }

  earliest(): Instant | undefined {
    return this.#expiries.earliest()
  }

  duties(now: Instant): void {
    for (let due = this.#expiries.takeDue(now); due !== undefined; due = this.#expiries.takeDue(now)) this.#forget(due)
  }

  /** Notifies the client of a change. */
  report(): void {
    const hasMetAll = this.#named.size === 0
    if (hasMetAll !== this.#hasMetAll) this.#context.emit({ type: 'met', hasMetAll })
    this.#hasMetAll = hasMetAll
  }

  #forget(peer: string): void {
    this.#named.delete(peer)
    this.#expiries.delete(peer)
    this.#onMet(peer)
    this.report()
  }
}
