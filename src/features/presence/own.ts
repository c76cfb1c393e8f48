import { printed } from '../../input/checks.ts'
import type { ClientContext } from '../../cluster/client/client.ts'
import type { Emitter } from '../../cluster/client/emitter.ts'
import { RollcallError } from '../../errors.ts'
import type { Account } from '../../protocol/tools/memory.ts'
import type { Timer } from '../../runtime/surroundings.ts'
import { emitChange } from './changes.ts'
import type { PresenceCommand } from './commands.ts'
import { Entries, type Entry } from './entries.ts'
import { MEMBER_LIMIT } from './limits.ts'

interface OwnContext<M> extends ClientContext<M, PresenceCommand> {
  readonly counts: { ownBytes: number }
  /** These entries are never refused for it, but they leave less for those of the peers. */
  readonly account: Account
}

/** This member's entries. Writes reach the layer at once, and handlers later, so that none runs within set(). */
export class OwnEntries<M> {
  readonly entries: Entries = new Entries()
  readonly #context: OwnContext<M>
  readonly #emitter: Emitter
  /** Keys. Bound: the service's own calls in one iteration of the event loop. */
  readonly #unreported = new Set<string>()
  #timer: Timer | undefined
  #isConnected = false

  constructor(context: OwnContext<M>, emitter: Emitter) {
    this.#context = context
    this.#emitter = emitter
  }

  /** Without an entry, the key is deleted. Returns whether anything has changed. */
  write(key: string, entry: Entry | undefined): boolean {
    const { counts, account, post, surroundings, unref } = this.#context
    const bytes = this.entries.bytes + this.entries.growth(key, entry)
    if (bytes > MEMBER_LIMIT) {
      const problem = `this member's presence entries would exceed ${MEMBER_LIMIT} bytes; delete some, or use smaller values`
      throw new RollcallError('ROLLCALL_LIMIT', `${printed(key)} cannot be set: ${problem}`)
    }
    const { footprint } = this.entries
    if (!this.entries.write(key, entry)) return false
    account.used += this.entries.footprint - footprint
    counts.ownBytes = bytes
    surroundings.onActivity?.({ type: 'presence', key, isSet: entry !== undefined })
    if (this.#isConnected) post({ type: 'write', writes: [[key, entry?.record]] })
    if (this.#emitter.has('change') && this.#context.lifecycle.state !== 'closed') {
      this.#unreported.add(key)
      this.#timer ??= surroundings.timer(0, () => this.#report(), { unref })
    }
    return true
  }

  /** Hands the layer what was set before it existed. */
  connect(): void {
    this.#isConnected = true
    if (this.entries.values.size > 0) this.#context.post({ type: 'write', writes: this.entries.records() })
  }

  end(): void {
    this.#isConnected = false
    this.#timer?.cancel()
  }

  #report(): void {
    const keys = [...this.#unreported]
    this.#unreported.clear()
    this.#timer = undefined
    emitChange(this.#emitter, this.#context.view.self, this.entries, keys)
  }
}
