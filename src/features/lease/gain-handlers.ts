import { Emitter, type Handler } from '../../cluster/client/emitter.ts'
import type { EventContext } from '../../cluster/client/isolate.ts'

type Call = ReturnType<Emitter['calls']>[number]

/** One registration of a handler. */
export interface Job {
  readonly handler: Handler
  readonly call: Call
}

export interface GainWatcher {
  readonly onAdded: (job: Job, method: 'on' | 'once') => void
  readonly onRemoved: (handler: Handler) => void
}

/** The `gain` handlers of a lease. A change can concern the current term, and the member's claim to the next. */
export class GainHandlers extends Emitter {
  readonly #watcher: GainWatcher
  readonly #jobs = new WeakMap<Call, Job>()

  constructor(context: EventContext, watcher: GainWatcher) {
    super(context)
    this.#watcher = watcher
  }

  get jobs(): readonly Job[] {
    return this.calls('gain').map((call) => this.#jobs.get(call) as Job)
  }

  override on(event: string, handler: Handler): void {
    super.on(event, handler)
    this.#onAdded(handler, 'on')
  }

  override once(event: string, handler: Handler): void {
    super.once(event, handler)
    this.#onAdded(handler, 'once')
  }

  override off(event: string, handler: Handler): void {
    super.off(event, handler)
    this.#watcher.onRemoved(handler)
  }

  #onAdded(handler: Handler, method: 'on' | 'once'): void {
    const job: Job = { handler, call: this.calls('gain').at(-1) as Call }
    this.#jobs.set(job.call, job)
    this.#watcher.onAdded(job, method)
  }
}
