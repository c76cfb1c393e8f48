/**
 * Lets sends wait for the service's first `message` handler, which may first have to connect to a database.
 *
 * The wait ends a minute after the first of them, or a standby would run the commands of long ago.
 */
import { STOP_TIMEOUT_MS } from '../../../protocol/tools/queue-limits.ts'
import type { Member } from '../../../cluster/view/member.ts'
import type { QueueContext } from './handler-queue.ts'
import type { Held, Reprieve } from './hold.ts'
import type { SenderHolds } from './sender-holds.ts'

export class EarlySends<M> {
  readonly #context: QueueContext<M>
  readonly #holds: SenderHolds
  /** For those that nothing listens to, and for those that a reader of `events()` may yet look at. Undefined before the first. */
  #reprieves: { readonly unheard: Reprieve; readonly unread: Reprieve } | undefined
  #hasHadHandler = false

  constructor(context: QueueContext<M>, holds: SenderHolds) {
    this.#context = context
    this.#holds = holds
  }

  onHandlerAdded(): void {
    this.#hasHadHandler = true
  }

  hold(key: string, send: Held, from: Member, isUnheard: boolean): void {
    const { intake, surroundings } = this.#context
    const { hold } = intake
    if (this.#hasHadHandler) return hold.add(key, send)
    const { unheard, unread } = (this.#reprieves ??= this.#begin())
    if (surroundings.now() >= unheard.until) return hold.add(key, send)
    hold.add(key, { ...send, reprieve: isUnheard ? unheard : unread })
    this.#holds.onGrown(from, hold.bytes)
    // Otherwise only the senders would know why they are stopped.
    if (isUnheard && this.#holds.isStopping) unheard.onUsed?.()
  }

  #begin(): { readonly unheard: Reprieve; readonly unread: Reprieve } {
    const { intake, surroundings, warn } = this.#context
    const until = surroundings.now() + STOP_TIMEOUT_MS
    const problem = 'messages are waiting, and will be dropped within a minute: there is no handler of "message"'
    const onUsed = (): void =>
      warn({ kind: 'unhandled', about: 'waiting' }, 'ROLLCALL_OVERFLOW', `${problem}; add one before start()`)
    intake.hold.senders = this.#holds
    return { unheard: { until, onUsed }, unread: { until } }
  }
}
