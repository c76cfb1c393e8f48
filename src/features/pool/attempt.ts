/** One try of a call, or one check. It ends with the callback, its timeout or an abort, whichever comes first. */
import type { ReplyTimeouts } from '../shared/reply-timeouts.ts'
import type { Surroundings, Timer } from '../../runtime/surroundings.ts'
import { type Target, timeoutError } from './errors.ts'

/** Longer than any process runs. A try without a timeout must still keep its process alive, and notice stalls. */
const NEVER_MS = 1e12

export interface Failure {
  /** `aborted` is by the caller's signal, and `withdrawn` by the pool, because the peer has gone. */
  readonly ending: 'threw' | 'timed-out' | 'aborted' | 'withdrawn'
  readonly error: unknown
  /** False if the callback was never called, so that nothing can have been sent. */
  readonly hasBegun: boolean
  /** This process was stalled for most of the try, so any timer of the caller's may have expired for that reason. */
  readonly wasStalled: boolean
}

export type Outcome<Result> = { readonly ending: 'returned'; readonly result: Result } | Failure

export interface AttemptContext {
  readonly surroundings: Pick<Surroundings, 'now' | 'handedOver'>
  readonly timeouts: ReplyTimeouts
}

export class Attempt<Result> {
  hasBegun = false
  readonly startedAt: number
  readonly #context: AttemptContext
  readonly #controller = new AbortController()
  readonly #timeout: Timer
  readonly #stalledMsBefore: number
  /** Undefined once it has ended. */
  #onEnd: ((outcome: Outcome<Result>) => void) | undefined

  constructor(context: AttemptContext, target: Target, timeoutMs: number, onEnd: (outcome: Outcome<Result>) => void) {
    const expire = (): void => this.abort('timed-out', timeoutError(target, this.hasBegun, timeoutMs))
    this.#context = context
    this.#onEnd = onEnd
    this.#timeout = context.timeouts.start(Math.min(timeoutMs, NEVER_MS), expire)
    this.startedAt = context.surroundings.now()
    this.#stalledMsBefore = context.timeouts.stalledMs
  }

  /** Resolves when the callback has settled, which may be long after the end, or never. Never rejects. */
  async run<Client>(opening: Promise<Client>, call: (client: Client, signal: AbortSignal) => Result): Promise<void> {
    try {
      const client = await opening
      if (this.#onEnd === undefined) return
      this.hasBegun = true
      this.#end({ ending: 'returned', result: await call(client, this.#controller.signal) })
    } catch (error) {
      this.#end(this.#failure('threw', error))
    }
  }

  abort(ending: Exclude<Failure['ending'], 'threw'>, reason: unknown): void {
    if (this.#onEnd === undefined) return
    this.#end(this.#failure(ending, reason))
    this.#controller.abort(reason)
  }

  #failure(ending: Failure['ending'], error: unknown): Failure {
    const { surroundings, timeouts } = this.#context
    const stalledMs = timeouts.stalledMs - this.#stalledMsBefore
    const wasStalled = stalledMs > (surroundings.now() - this.startedAt) / 2
    return { ending, error, hasBegun: this.hasBegun, wasStalled }
  }

  #end(outcome: Outcome<Result>): void {
    const onEnd = this.#onEnd
    if (onEnd === undefined) return
    this.#onEnd = undefined
    this.#timeout.cancel()
    this.#context.surroundings.handedOver()
    onEnd(outcome)
  }
}
