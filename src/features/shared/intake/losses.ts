import { budgetText, type MemoryBudget } from '../../../protocol/tools/memory.ts'
import type { Lifecycle } from '../../../cluster/client/lifecycle.ts'
import { refusal } from './refusal.ts'
import type { Warn } from '../../../cluster/client/warn.ts'

const UNHANDLED = {
  'no-handler': 'there is no handler of "message"; add one before start()',
  full: 'too many wait for a handler of "message"; add one before start()',
  overflow:
    'too many wait for a "message" handler; check that it settles, and send again later when send() returns false',
  late: 'it was sent after this member had begun to leave; let senders skip members that are leaving',
  removed: 'its handler was removed while it waited; keep one "message" handler for as long as peers send',
  hidden: 'that member is hidden by admit or readMetadata',
  closed: 'the cluster closed before its handler could run; call leave() with a longer timeoutMs',
} as const

const FULL =
  'its queue is full; send it again later when send() returns false, or await ask() or publish(), which wait for room'

type Counter = 'sent' | 'received' | 'repliesSent' | 'repliesReceived' | 'rejected' | 'lost' | 'unhandled'

/** Counts the messages of the `message` event and of methods, and warns about those that are dropped. */
export class Losses {
  readonly stats: Record<Counter, number> = {
    sent: 0,
    received: 0,
    repliesSent: 0,
    repliesReceived: 0,
    rejected: 0,
    lost: 0,
    unhandled: 0,
  }
  readonly #warn: (kind: 'rejected' | 'lost' | 'unhandled', about: string, message: string) => void
  readonly #budget: MemoryBudget

  constructor(warn: Warn, budget: MemoryBudget) {
    this.#budget = budget
    this.#warn = (kind, about, message) => warn({ kind, about }, 'ROLLCALL_OVERFLOW', message)
  }

  onRejected(name: string): void {
    this.stats.rejected++
    this.#warn(
      'rejected',
      name,
      `send() has dropped a message to ${JSON.stringify(name)}: ${FULL}. ${budgetText(this.#budget)}`,
    )
  }

  onHeld(name: string): void {
    this.stats.rejected++
    const problem = `send() has dropped a message to ${JSON.stringify(name)}: its "message" handler is behind`
    this.#warn('rejected', name, `${problem}; send it again later when send() returns false`)
  }

  /** Without a name, it is this member that has ended. */
  onUnacknowledged(name: string | undefined, count: number): void {
    this.stats.lost += count
    const messages = count === 1 ? '1 message' : `${count} messages`
    this.#warn(
      'lost',
      name ?? '',
      name === undefined
        ? `${messages} may not have arrived: this member ended before the acknowledgement; await leave(), with enough timeoutMs`
        : `${messages} to ${JSON.stringify(name)} may not have arrived: it was removed or its stream was reset; use ask() to confirm delivery`,
    )
  }

  /**
   * Returns the result of that call. A caller that ignores it gets a warning, since an unhandled rejection would
   * end the handlers that still run.
   */
  onTooLate(call: 'publish' | 'broadcast', lifecycle: Pick<Lifecycle, 'error'>): Promise<void> {
    const remedy = 'let callers skip members that are leaving, and stop timers in onShutdown'
    return refusal(lifecycle.error(`${call}() can no longer send`), () =>
      this.#warn('lost', call, `${call}() has refused a message: this member has announced its leave; ${remedy}`),
    )
  }

  onReplyOverflow(name: string): void {
    this.stats.lost++
    this.#warn(
      'lost',
      name,
      `a reply to ${JSON.stringify(name)} was dropped because its queue is full; make fewer requests at a time. ${budgetText(this.#budget)}`,
    )
  }

  onUnhandled(name: string, why: keyof typeof UNHANDLED, count: number = 1): void {
    this.stats.unhandled += count
    const budget = why === 'full' || why === 'overflow' ? `. ${budgetText(this.#budget)}` : ''
    this.#warn('unhandled', why, `a message from ${JSON.stringify(name)} was dropped: ${UNHANDLED[why]}${budget}`)
  }

  onAbandoned(count: number): void {
    this.stats.unhandled += count
    const problem = `a loop over events() has ended, and dropped ${count} unread ${count === 1 ? 'message' : 'messages'}`
    this.#warn('unhandled', 'abandoned', `${problem}; catch errors inside its body, and let leave() end it`)
  }

  /** A reader of `events()` has fallen behind, which has a warning of its own. */
  onUnread(count: number): void {
    this.stats.unhandled += count
  }
}
