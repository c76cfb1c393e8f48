import { type Outbox, Waiting } from './outbox.ts'
import type { Instant } from './types.ts'

/** A part of the protocol that acts on its own deadlines. */
export interface Task {
  /** Does what is due. Called at every wake-up, so possibly before anything is. */
  duties(now: Instant): void
  /** The next deadline; undefined while there is none. */
  earliest(now: Instant): Instant | undefined
}

/** Whether a feature has been used. Until then its tasks have no deadlines, and are not called. */
export interface Usage {
  isUsed: boolean
}

interface Entry {
  readonly task: Task
  readonly usage: Readonly<Usage>
  readonly waiting: Waiting | undefined
}

const ALWAYS: Readonly<Usage> = { isUsed: true }

/** The engine's timer table. Tasks run in the order in which they were added. */
export class Schedule {
  readonly #outbox: Outbox
  /** Bound: the engine's own tasks, and those of its layers. */
  #entries: readonly Entry[] = []

  constructor(outbox: Outbox) {
    this.#outbox = outbox
  }

  /** Adds a task that keeps running while the driver cannot send. */
  add(task: Task, usage: Readonly<Usage> = ALWAYS): void {
    this.#entries = [...this.#entries, { task, usage, waiting: undefined }]
  }

  /** Adds a task that pauses until the driver has taken its last packets, so that stale ones do not pile up. */
  addSender(task: Task, { usage = ALWAYS, waiting = new Waiting(this.#outbox) }: Partial<Entry> = {}): void {
    this.#entries = [...this.#entries, { task, usage, waiting }]
  }

  remove(tasks: readonly Task[]): void {
    this.#entries = this.#entries.filter(({ task }) => !tasks.includes(task))
  }

  run(now: Instant): void {
    for (const { task, usage, waiting } of this.#entries) {
      if (!usage.isUsed || waiting?.holds === true) continue
      const before = this.#outbox.size
      task.duties(now)
      waiting?.worked(before)
    }
  }

  /** The first deadline of any task, or `latest` if that comes sooner. */
  earliest(now: Instant, latest: Instant): Instant {
    // A task waits only while packets do.
    const isBlocked = this.#outbox.size > 0
    let earliest = latest
    for (const { task, usage, waiting } of this.#entries) {
      if (!usage.isUsed || (isBlocked && waiting?.holds === true)) continue
      const at = task.earliest(now)
      if (at !== undefined && at < earliest) earliest = at
    }
    return earliest
  }
}
