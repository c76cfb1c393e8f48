/**
 * The time that healthy handlers get beside a hung one, in a default leave.
 *
 * A hung handler delays the cutoff until the deadline, so the others get new jobs until then. At that time the drain
 * gives up the hung ones. Each other handler has its usual time, from when it last finished a call or ceased to be idle.
 *
 * A handler is hung as a whole. Otherwise the promises that a debouncer drops would earn time from its later calls.
 *
 * A long poll returns, and its client polls again. So a handler of requests that was busy when the leave began earns no
 * time until it has finished a request that came later.
 */
import type { Surroundings } from '../../runtime/surroundings.ts'
import { STAGE, type Stage } from './stages.ts'
import { ANY_HANDLER, type Consumer, type Registry } from './work.ts'

export class Overtime {
  readonly #clock: Pick<Surroundings, 'now'>
  readonly #work: Pick<Registry, 'busy'>
  /** Bound: the service's handlers, for all three. */
  readonly #progressAt = new Map<Consumer, number>()
  /** Those that were busy when the leave began, and have finished no later call. */
  readonly #unproven = new Set<Consumer | typeof ANY_HANDLER>()
  #busy: ReadonlySet<Consumer | typeof ANY_HANDLER> = new Set()
  /** Defined once it has begun: a handler with work of this stage or an earlier one is hung. */
  #hungStage: Stage | undefined

  constructor(clock: Pick<Surroundings, 'now'>, work: Pick<Registry, 'busy'>) {
    this.#clock = clock
    this.#work = work
  }

  get hasBegun(): boolean {
    return this.#hungStage !== undefined
  }

  /** Whether the announcement must wait for a healthy handler. */
  get hasJobs(): boolean {
    return this.#work.busy(STAGE.begun).difference(this.#hung).size > 0
  }

  onLeave(): void {
    for (const consumer of this.#work.busy(STAGE.accepted)) this.#unproven.add(consumer)
    this.observe()
  }

  /** Returns whether that counts as progress. */
  onFinished(consumer: Consumer, stage: Stage): boolean {
    if (stage > STAGE.accepted) this.#unproven.delete(consumer)
    const counts = stage <= this.#countedStage && !this.#mayServePolls(consumer)
    if (counts) this.#progressAt.set(consumer, this.#clock.now())
    return counts
  }

  /** Notes the handlers that have ceased to be idle, and returns whether there are any. */
  observe(): boolean {
    const busy = this.#work.busy(this.#countedStage)
    const begun = [...busy.difference(this.#busy)]
      .filter((consumer) => consumer !== ANY_HANDLER)
      .filter((consumer) => !this.#mayServePolls(consumer))
    this.#busy = busy
    for (const consumer of begun) this.#progressAt.set(consumer, this.#clock.now())
    return begun.length > 0
  }

  /** Gives up the handlers with work of that stage, if another has made progress after `since`. Returns whether it has. */
  begin(hungStage: Stage, since: number): boolean {
    const hung = this.#work.busy(hungStage)
    if (this.#progressAt.entries().some(([consumer, at]) => at > since && !hung.has(consumer)))
      this.#hungStage = hungStage
    return this.hasBegun
  }

  /** The latest progress of a healthy handler that has work left. `awaitsMore`: any of them may yet get a message. */
  progressAt(awaitsMore: boolean): number {
    const [hung, busy] = [this.#hung, this.#work.busy(STAGE.late)]
    const areAllBusy = awaitsMore || (busy.has(ANY_HANDLER) && !hung.has(ANY_HANDLER))
    let latest = -Infinity
    for (const [consumer, at] of this.#progressAt)
      if (!hung.has(consumer) && (areAllBusy || busy.has(consumer))) latest = Math.max(latest, at)
    return latest
  }

  #mayServePolls(consumer: Consumer): boolean {
    return typeof consumer !== 'string' && consumer.servesOnlyRequests === true && this.#unproven.has(consumer)
  }

  get #hung(): ReadonlySet<Consumer | typeof ANY_HANDLER> {
    return this.#work.busy(this.#hungStage as Stage)
  }

  /** Late work may follow without end, so it earns no more time once the hung handlers are given up. */
  get #countedStage(): Stage {
    return this.hasBegun ? STAGE.begun : STAGE.late
  }
}
