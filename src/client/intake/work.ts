/** The registry of the work that this member has accepted and not finished. A leave waits for it. */
import type { Surroundings, Timer } from '../../surroundings.ts'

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

/** Up to this many calls may seem dropped, and a leave still waits for them. They may just be slow. */
const DROPPED_LIMIT = 1024
const SWEEP_MS = 10_000

/** One call of a handler. */
export interface HandlerCall extends Entry {
  /** `abortedAt` is when its caller gave up. */
  readonly request?: { readonly abortedAt: number | undefined } | undefined
  /** Set if it calls leave() before its first `await`. It may then await the leave, which must not wait for it. */
  hasCalledLeave: boolean
  /** Called when an async handler has settled. Before that, each sweep calls it if the handler seems dropped. */
  onEnded?: (hasSettled: boolean) => void
}

export class Work {
  /** Called when an entry is added, or may have ended. Only a leave listens. */
  onChange: (() => void) | undefined
  readonly #clock: Pick<Surroundings, 'now' | 'timer'>
  /** Value: its place in the order of additions. Bound: those of the queues, and the service's pending handlers. */
  readonly #entries = new Map<Entry | HandlerCall, number>()
  #added = 0
  #sweep: Timer | undefined
  /** Since the last sweep, the place of each consumer's oldest call that has settled. */
  readonly #oldestSettled = new Map<string | undefined, number>()
  /** The handler that is in its synchronous part. */
  #current: HandlerCall | undefined

  constructor(clock: Pick<Surroundings, 'now' | 'timer'>) {
    this.#clock = clock
  }

  /** How many calls of each consumer a leave would wait for. */
  get unfinished(): ReadonlyMap<string, number> {
    const counts = new Map<string, number>()
    for (const entry of this.#entries.keys()) {
      if (entry.consumer === undefined || !this.#isAwaited(entry, STAGE.late)) continue
      counts.set(entry.consumer, (counts.get(entry.consumer) ?? 0) + 1)
    }
    return counts
  }

  /** Whether work of that stage or an earlier one is open. */
  has(stage: Stage): boolean {
    if (this.#current !== undefined && this.#isAwaited(this.#current, stage)) return true
    for (const entry of this.#entries.keys()) if (this.#isAwaited(entry, stage)) return true
    return false
  }

  add(entry: Entry): void {
    this.#entries.set(entry, this.#added++)
    if (this.#entries.size > DROPPED_LIMIT) this.sweepSoon()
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
    void result.then(() => this.#onSettled(call))
    return result
  }

  /** Looks for calls that will never settle. */
  sweepSoon(): void {
    this.#sweep ??= this.#scheduleSweep()
  }

  onLeaveCalled(): void {
    if (this.#current !== undefined) this.#current.hasCalledLeave = true
  }

  end(): void {
    for (const entry of this.#entries.keys()) entry.end?.()
    this.#entries.clear()
    this.#sweep?.cancel()
  }

  #onSettled(call: HandlerCall): void {
    const place = this.#sweep === undefined ? undefined : this.#entries.get(call)
    if (place !== undefined && place < (this.#oldestSettled.get(call.consumer) ?? Infinity))
      this.#oldestSettled.set(call.consumer, place)
    this.delete(call)
    call.onEnded?.(true)
  }

  /**
   * A long poll or a debouncer drops promises, which would stay here for ever. A request counts as dropped once it is
   * abandoned. Another call does if only younger ones have settled for a whole interval: a backlog ends its oldest first.
   */
  #scheduleSweep(): Timer {
    const firstYoung = this.#added
    const isDropped = (call: HandlerCall, place: number): boolean => {
      if (call.request !== undefined) return this.#isAbandoned(call)
      return call.consumer !== undefined && place < Math.min(firstYoung, this.#oldestSettled.get(call.consumer) ?? 0)
    }
    const sweep = (): void => {
      const dropped: HandlerCall[] = []
      for (const [entry, place] of this.#entries)
        if ('hasCalledLeave' in entry && isDropped(entry, place)) dropped.push(entry)
      for (const call of dropped) {
        if (call.request !== undefined || dropped.length > DROPPED_LIMIT) this.delete(call)
        call.onEnded?.(false)
      }
      this.#oldestSettled.clear()
      this.#sweep = this.#entries.size > DROPPED_LIMIT ? this.#scheduleSweep() : undefined
    }
    return this.#clock.timer(SWEEP_MS, sweep, { unref: true })
  }

  #isAbandoned({ request }: HandlerCall): boolean {
    return (request?.abortedAt ?? Infinity) <= this.#clock.now() - ABANDONED_MS
  }

  #isAwaited(entry: Entry | HandlerCall, upTo: Stage): boolean {
    if ((entry.stage ?? Infinity) > upTo) return false
    if (!('hasCalledLeave' in entry)) return true
    return !entry.hasCalledLeave && !this.#isAbandoned(entry)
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
