/** The warnings about single tasks of one name. */
import { isObject, printed } from '../../input/checks.ts'
import type { Warn } from '../../cluster/client/warn.ts'
import { summaryOf } from '../../input/thrown.ts'
import type { ErrorSource, Run } from './run.ts'
import type { TaskKey } from './types.ts'

const HOW_TO_STOP = 'return a function that cleans up, or take (key, { signal }) and stop when that aborts'

export class RunWarnings {
  readonly #name: string
  readonly #emit: Warn

  constructor(name: string, warn: Warn) {
    this.#name = name
    this.#emit = warn
  }

  failed(key: TaskKey, run: Run, source: ErrorSource, cause: unknown): void {
    // As the listener of a `close` event, fail() gets a code, a flag or nothing.
    const isBare = source === 'fail' && !isObject(cause) && typeof cause !== 'string'
    const summary = isBare ? `it has called fail(${cause === undefined ? '' : printed(cause)})` : summaryOf(cause)
    if (run.isClosed) this.#warn(key, 'failed-to-stop', `has failed while it stopped: ${summary}`, { cause })
    else this.#warn(key, 'failed', `has failed${run.isUnstoppable ? '' : ', and is restarted'}: ${summary}`, { cause })
  }

  ended(key: TaskKey): void {
    const remedy = 'to keep it running until its signal aborts, return a cleanup function, such as () => {}'
    this.#warn(key, 'ended', `has ended, and is restarted; ${remedy}`)
  }

  unstoppable(key: TaskKey): void {
    const problem = 'has returned, and nothing can stop it, so it will neither restart nor move'
    this.#warn(key, 'unstoppable', `${problem}; ${HOW_TO_STOP}`)
  }

  pending(key: TaskKey, ms: number): void {
    const problem = `has run for ${ms / 1000} s, and cannot move until it returns`
    const remedy = 'take (key, { signal }), and pass the signal to all that it awaits'
    this.#warn(key, 'pending', `${problem}; ${remedy}`)
  }

  stuck(key: TaskKey, ms: number, cannotStop: boolean): void {
    const problem = `has not stopped ${ms / 1000} s after its signal aborted, so its key can neither move nor restart`
    const remedy = cannotStop ? HOW_TO_STOP : 'pass the signal to all that it awaits, and give its cleanup a timeout'
    this.#warn(key, 'stuck', `${problem}; ${remedy}`)
  }

  /** Each name has kinds of its own, so that its failures do not suppress the warnings of another. */
  #warn(key: TaskKey, kind: string, problem: string, options?: ErrorOptions): void {
    const message = `the task ${printed(key)} of ${JSON.stringify(this.#name)} ${problem}`
    this.#emit({ kind: `task-${kind} ${this.#name}`, about: String(key) }, 'ROLLCALL_TASK', message, options)
  }
}
