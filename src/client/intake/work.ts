/** The registry of the work that this member has accepted and not finished. A leave waits for it. */
import type { Surroundings } from '../../surroundings.ts'

/** A leave waits for the stages in this order. */
export const STAGE = {
  /** It arrived before the leave, or was sent before its sender knew of that. */
  accepted: 0,
  /** This member has sent it to itself, while it finished the accepted work. */
  own: 1,
  /** Any other. It does not delay the announcement of the leave, since more may follow without end. */
  late: 2,
} as const

export type Stage = (typeof STAGE)[keyof typeof STAGE]

/** A message that waits, a queue of such messages, or a handler that runs. */
export interface Entry {
  /** Undefined while a leave need not wait for it. */
  readonly stage: Stage | undefined
  /** What a warning calls it. Undefined if its end has a warning of its own. */
  readonly consumer?: string | undefined
  /** The cluster has closed before it. */
  end?(): void
}

/** A handler whose caller gave up so long ago has probably leaked its promise, and would slow down every leave. */
const ABANDONED_MS = 8000

/** One call of a handler. */
export interface HandlerCall extends Entry {
  readonly stage: Stage
  /** `abortedAt` is when its caller gave up. */
  readonly request?: { readonly abortedAt: number | undefined } | undefined
  /** Set if it calls leave() before its first `await`. It may then await the leave, which must not wait for it. */
  hasCalledLeave: boolean
}

export class Work {
  /** Called when an entry is added, or may have ended. Only a leave listens. */
  onChange: (() => void) | undefined
  readonly #clock: Pick<Surroundings, 'now'>
  /** Bound: those of the queues, and the service's pending handlers. */
  readonly #entries = new Set<Entry | HandlerCall>()
  /** The handler that is in its synchronous part. */
  #current: HandlerCall | undefined

  constructor(clock: Pick<Surroundings, 'now'>) {
    this.#clock = clock
  }

  /** How many calls of each consumer a leave would wait for. */
  get unfinished(): ReadonlyMap<string, number> {
    const counts = new Map<string, number>()
    for (const entry of this.#entries) {
      if (entry.consumer === undefined || !this.#isAwaited(entry, STAGE.late)) continue
      counts.set(entry.consumer, (counts.get(entry.consumer) ?? 0) + 1)
    }
    return counts
  }

  /** Whether work of that stage or an earlier one is open. */
  has(stage: Stage): boolean {
    if (this.#current !== undefined && this.#isAwaited(this.#current, stage)) return true
    for (const entry of this.#entries) if (this.#isAwaited(entry, stage)) return true
    return false
  }

  add(entry: Entry): void {
    this.#entries.add(entry)
    this.onChange?.()
  }

  delete(entry: Entry): void {
    if (this.#entries.delete(entry)) this.onChange?.()
  }

  /** Runs a handler, which is open until its promise has settled. `start` must neither throw nor reject. */
  run(call: HandlerCall, start: () => Promise<unknown> | undefined): Promise<unknown> | undefined {
    const outer = this.#current
    this.#current = call
    const result = start()
    this.#current = outer
    if (result === undefined) return undefined
    this.add(call)
    void result.then(() => this.delete(call))
    return result
  }

  onLeaveCalled(): void {
    if (this.#current !== undefined) this.#current.hasCalledLeave = true
  }

  end(): void {
    for (const entry of this.#entries) entry.end?.()
    this.#entries.clear()
  }

  #isAwaited(entry: Entry | HandlerCall, upTo: Stage): boolean {
    if ((entry.stage ?? Infinity) > upTo) return false
    if (!('hasCalledLeave' in entry)) return true
    return !entry.hasCalledLeave && (entry.request?.abortedAt ?? Infinity) > this.#clock.now() - ABANDONED_MS
  }
}

/** Counts the messages of a queue by stage, so that the queue can be one entry. */
export class StageCounts {
  readonly #counts: [number, number, number] = [0, 0, 0]

  /** Undefined for an empty queue. */
  get earliest(): Stage | undefined {
    const stage = this.#counts.findIndex((count) => count > 0)
    return stage < 0 ? undefined : (stage as Stage)
  }

  add(stage: Stage, count: 1 | -1): void {
    this.#counts[stage] += count
  }
}
