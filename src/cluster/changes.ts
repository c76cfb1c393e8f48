/** Decides when the event `change` is emitted. */
import type { Member } from './view/member.ts'
import { inStartContext, type Surroundings, type Timer } from '../runtime/surroundings.ts'

/** Beside the metadata, these make a change of this member. */
const OWN_FIELDS = ['instance', 'address', 'busy', 'leaving'] as const

export class Changes {
  readonly #surroundings: Surroundings
  readonly #unref: boolean
  readonly #emit: () => void
  /** Nothing is emitted until start() resolves: a member that lists only itself so far would take all the work. */
  #state: 'starting' | 'open' | 'ended' = 'starting'
  #isInHandler = false
  /** This member's metadata as it is sent. What `readMetadata` makes of it may hold private fields or functions. */
  #published: Uint8Array = new Uint8Array()
  /** Set while a change that a handler has made waits for the next turn, so that handlers neither nest nor block the loop. */
  #deferred: Timer | undefined

  constructor(surroundings: Surroundings, unref: boolean, emit: () => void) {
    this.#surroundings = surroundings
    this.#unref = unref
    this.#emit = emit
  }

  onStarted(): void {
    if (this.#state === 'starting') this.#state = 'open'
    this.#flush()
  }

  /** `tell` calls the handlers of a peer's event. One `change` follows, which includes what they have changed. */
  after(tell: () => void): void {
    this.#runHandlers(tell)
    this.#flush()
  }

  /** A new incarnation alone is no change, or a handler that writes the same metadata each time would never rest. */
  onSelf(self: Member, previous: Member, published: Uint8Array): void {
    const isUnchanged =
      Buffer.compare(published, this.#published) === 0 && OWN_FIELDS.every((field) => self[field] === previous[field])
    this.#published = published
    if (this.#state !== 'open' || isUnchanged) return
    if (!this.#isInHandler && this.#deferred === undefined) return this.#flush()
    const flush = (): void => this.#flush()
    this.#deferred ??=
      this.#surroundings.immediate?.(flush) ?? this.#surroundings.timer(0, flush, { unref: this.#unref })
  }

  /** The list is about to be frozen. Its last change must not be lost. */
  onDepart(): void {
    if (this.#deferred !== undefined) this.#flush()
    this.end()
  }

  end(): void {
    this.#state = 'ended'
    this.#cancelDeferred()
  }

  #flush(): void {
    this.#cancelDeferred()
    if (this.#state === 'open') inStartContext(this.#surroundings, () => this.#runHandlers(this.#emit))
  }

  #runHandlers(call: () => void): void {
    const wasInHandler = this.#isInHandler
    this.#isInHandler = true
    call()
    this.#isInHandler = wasInHandler
  }

  #cancelDeferred(): void {
    this.#deferred?.cancel()
    this.#deferred = undefined
  }
}
