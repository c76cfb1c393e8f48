/** One message of a client. It may run several times, but what it does outside Postgres, such as taking a lock, happens once. */
import { ERRORS } from './errors.ts'
import type { Answer } from './functions.ts'
import type { Request } from './statements.ts'
import type { Message } from './wire.ts'

interface Calls {
  readonly answers: Answer[]
  /** How many the present attempt has made. */
  made: number
}

export class Step {
  readonly request: Request
  /** The time of its first attempt. */
  readonly atMs: number = Date.now()
  /** What the client got, once an attempt has finished. */
  replies: readonly Message[] | undefined
  /** The present attempt has failed, and the next must wait for this. */
  wait: Promise<unknown> | undefined
  /** It did something without writing that a rollback would undo, such as `SET LOCAL` or `NOTIFY`. */
  hasEffect = false
  hasEndedTransaction = false
  /** By key. Bound: the calls that its statements make. */
  readonly #calls = new Map<string, Calls>()

  constructor(request: Request) {
    this.request = request
  }

  beginAttempt(): void {
    this.wait = undefined
    for (const calls of this.#calls.values()) calls.made = 0
  }

  /** Acts, unless an earlier attempt has. A promise fails this attempt, and the next one gets its value. */
  once(key: string, act: () => Answer | Promise<Answer> | void): Answer {
    // PL/pgSQL's WHEN OTHERS does not catch this error.
    if (this.wait !== undefined) return ERRORS.cancel
    const calls = this.#calls.get(key) ?? { answers: [], made: 0 }
    this.#calls.set(key, calls)
    const index = calls.made++
    const earlier = calls.answers[index]
    if (earlier !== undefined) return earlier
    if (this.replies !== undefined) return ERRORS.cancel
    const answer = act() ?? true
    if (!(answer instanceof Promise)) return (calls.answers[index] = answer)
    this.wait = answer.then((value) => (calls.answers[index] = value))
    return ERRORS.cancel
  }
}
