/** Decides when a peer that is set aside may have a trial call: after its backoff, and a passed check. */
import type { Surroundings, Timer } from '../../runtime/surroundings.ts'
import type { Failure } from './attempt.ts'

/** A failed check costs no call, so it is repeated without backoff. */
const CHECK_INTERVAL_MS = 1000

/** A check that returns false has no failure. */
export type OnCheckEnd = (hasPassed: boolean, failure: Failure | undefined) => void

/** Starts a check, and returns how to cancel it. A cancelled check does not call `onEnd`. */
export type StartCheck = (onEnd: OnCheckEnd) => () => void

export interface TrialHooks {
  readonly startCheck: StartCheck | undefined
  readonly onFailedCheck: (failure: Failure | undefined) => void
  readonly onDue: () => void
}

export class TrialTimer {
  readonly #clock: Pick<Surroundings, 'timer'>
  readonly #hooks: TrialHooks
  /** Until the next check. */
  #timer: Timer | undefined
  #cancelCheck: (() => void) | undefined

  constructor(clock: Pick<Surroundings, 'timer'>, hooks: TrialHooks) {
    this.#clock = clock
    this.#hooks = hooks
  }

  /** Replaces what was under way. */
  start(afterMs: number): void {
    this.#replace(this.#clock.timer(afterMs, () => this.#check(), { unref: true }))
  }

  stop(): void {
    this.#replace(undefined)
  }

  #replace(timer: Timer | undefined): void {
    this.#timer?.cancel()
    this.#timer = timer
    // Last, because it runs the service's abort listeners, which may close the pool.
    this.#cancelCheck?.()
  }

  #check(): void {
    const { startCheck, onFailedCheck, onDue } = this.#hooks
    if (startCheck === undefined) return onDue()
    this.#cancelCheck = startCheck((hasPassed, failure) => {
      if (hasPassed) return onDue()
      this.start(CHECK_INTERVAL_MS)
      onFailedCheck(failure)
    })
  }
}
