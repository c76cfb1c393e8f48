/** Keeps the task of one key running, until it is stopped. It has all the deadlines of a run. */
import type { AbortKind } from '../../runtime/task-activity.ts'
import { fraction } from '../../protocol/tools/random.ts'
import { inStartContext, type Surroundings, type Timer } from '../../runtime/surroundings.ts'
import { type ErrorSource, type Outcome, Run, type RunOwner } from './run.ts'
import type { RunWarnings } from './run-warnings.ts'
import type { Task, TaskKey } from './types.ts'

const FIRST_PAUSE_MS = 1000
/** Also the run after which the pause begins again. */
const LONGEST_PAUSE_MS = 30_000
/** How long a stop waits for open calls before the abort. The cleanup has the rest of a leave's time. */
const CALLS_MS = 3000
/** For a task that neither returns nor reads its context, and for a stop. A leave has warned by then. */
const WARNING_MS = 10_000
/** A cleanup can wait for ever on a dead connection, and must not take its key along. */
const CLEANUP_MS = 30_000

/** What the tasks of one name share. */
export interface SupervisorParts {
  readonly name: string
  readonly surroundings: Pick<Surroundings, 'now' | 'timer' | 'randomness' | 'handedOver' | 'context' | 'onTask'>
  readonly unref: boolean
  readonly warnings: RunWarnings
  readonly counts: { running: number; restarts: number }
  readonly reasonOf: (kind: AbortKind) => Error
}

/** The runner's record of one ID. */
export interface Holder {
  readonly task: Task<TaskKey>
  /** Why no further run may begin. */
  readonly stop: AbortKind | undefined
  /** The member leaves or has closed these tasks, so one that cannot be stopped gives up its key too. */
  readonly isFinal: boolean
  /** That many runs have failed in a row. */
  onFailed(count: number): void
  onStopped(): void
}

export class Supervisor implements RunOwner {
  readonly key: TaskKey
  /** Undefined before the first run, between two, and after the last. */
  run: Run | undefined
  /** Of the latest run. */
  startedAt = 0
  readonly #holder: Holder
  readonly #parts: SupervisorParts
  #failures = 0
  #hasStopped = false
  /** Otherwise its key counts as waiting. */
  #isCounted = false
  /** For the one thing that it waits for: a pause, a set-up, open calls or a stop. */
  #timer: Timer | undefined
  #giveUpAt = 0

  constructor(key: TaskKey, holder: Holder, parts: SupervisorParts) {
    this.key = key
    this.#holder = holder
    this.#parts = parts
  }

  get surroundings(): SupervisorParts['surroundings'] {
    return this.#parts.surroundings
  }

  start(): void {
    const { surroundings, counts, name, warnings } = this.#parts
    if (this.#holder.stop !== undefined) return
    const run = (this.run = new Run(this))
    this.startedAt = surroundings.now()
    if (this.#failures > 0) counts.restarts++
    this.#count(true)
    surroundings.onTask?.({ type: 'start', name, key: this.key })
    this.#enter(() => run.begin(this.#holder.task, this.key))
    if (run.isPending && !run.hasReadContext && !run.isClosed)
      this.#wait(WARNING_MS, () => run.hasReadContext || warnings.pending(this.key, WARNING_MS))
  }

  /** Follows each change of the holder's `stop`. `atOnce`: open calls get no time. */
  stop(atOnce: boolean): void {
    const { run } = this
    if (run === undefined) return this.#finish()
    if (this.#holder.isFinal) run.assumeStoppable()
    if (atOnce || run.calls === 0) this.abort()
    else if (!run.isAborted) this.#wait(CALLS_MS, () => this.abort(), this.#parts.unref)
  }

  abort(): void {
    const { run, key } = this
    const { surroundings, name, warnings, reasonOf } = this.#parts
    if (run === undefined || run.isAborted) return
    const kind = this.#holder.stop ?? 'failed'
    this.#giveUpAt = surroundings.now() + CLEANUP_MS
    this.#wait(WARNING_MS, () => {
      this.#awaitCleanups()
      // No other host waits for a failed run.
      if (kind === 'failed') this.#count(false)
      warnings.stuck(key, WARNING_MS, run.isUnstoppable || (run.isPending && !run.hasReadContext))
    })
    surroundings.onTask?.({ type: 'abort', name, key, kind })
    this.#enter(() => run.abort(reasonOf(kind)))
  }

  onLateCleanup(): void {
    this.#giveUpAt = this.surroundings.now() + CLEANUP_MS
    if (this.#timer === undefined) this.#awaitCleanups()
  }

  onError(run: Run, source: ErrorSource, error: unknown): void {
    const { surroundings, name, warnings } = this.#parts
    surroundings.onTask?.({ type: 'error', name, key: this.key, source: source === 'fail' ? 'task' : source, error })
    // A method warns of its handler.
    if (source !== 'handler') warnings.failed(this.key, run, source, error)
  }

  onSettled(outcome: Outcome): void {
    const { surroundings, name, warnings } = this.#parts
    const { isClosed } = this.run as Run
    if (!isClosed) this.#cancelTimer()
    if (outcome === 'unstoppable') {
      this.#count(false)
      surroundings.onTask?.({ type: 'unstoppable', name, key: this.key })
      return warnings.unstoppable(this.key)
    }
    if (outcome === 'ended' && !isClosed) warnings.ended(this.key)
    if (outcome !== 'returned') this.abort()
  }

  onStoppable(): void {
    this.#count(true)
  }

  onOver(): void {
    const { surroundings, unref, name } = this.#parts
    const hasRunLong = surroundings.now() - this.startedAt >= LONGEST_PAUSE_MS
    this.run = undefined
    this.#count(false)
    surroundings.onTask?.({ type: 'end', name, key: this.key })
    if (this.#holder.stop !== undefined) return this.#finish()
    this.#failures = hasRunLong ? 1 : this.#failures + 1
    const pauseMs = Math.min(FIRST_PAUSE_MS << Math.min(this.#failures - 1, 5), LONGEST_PAUSE_MS)
    // Shortened at random, so that tasks which have failed together do not return together.
    this.#wait(pauseMs * (1 - fraction(surroundings.randomness('tasks')) / 2), () => this.start(), unref)
    this.#holder.onFailed(this.#failures)
  }

  #count(isRunning: boolean): void {
    this.#parts.counts.running += Number(isRunning) - Number(this.#isCounted)
    this.#isCounted = isRunning
  }

  #awaitCleanups(): void {
    const leftMs = this.#giveUpAt - this.surroundings.now()
    if (leftMs >= 1) this.#wait(leftMs, () => this.#awaitCleanups())
    else this.run?.giveUpCleanups()
  }

  #finish(): void {
    if (this.#hasStopped) return
    this.#hasStopped = true
    this.#cancelTimer()
    this.surroundings.handedOver()
    void Promise.resolve().then(() => this.#holder.onStopped())
  }

  /** Each step has an async context of its own, so that `enterWith()` reaches no other key. */
  #enter(step: () => void): void {
    this.surroundings.handedOver()
    inStartContext(this.surroundings, step)
  }

  #wait(ms: number, then: () => void, unref: boolean = true): void {
    const fire = (): void => {
      this.#timer = undefined
      then()
    }
    this.#cancelTimer()
    this.#timer = this.surroundings.timer(ms, fire, { unref })
  }

  #cancelTimer(): void {
    this.#timer?.cancel()
    this.#timer = undefined
  }
}
