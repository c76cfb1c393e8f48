/** The real time of a property test: shows its progress, and ends its runs at `timeLimitMs` or when its signal aborts. */
import { duration, grouped } from '../../src/cli/text.ts'
import { SimulationError } from '../kernel/errors.ts'
import { type RunOptions, shownTo } from '../play/options.ts'
import { everyMoment, Progress, realClock } from '../play/progress.ts'
import type { Simulation } from '../simulation/simulation.ts'

const TIME_IS_UP = 'the search has reached its timeLimitMs, or was aborted'

/** A final condition is stuck if no event has run for this long, and for twice as long as any run took. */
const STUCK_MS = 1000

export class Timekeeper<S, M> implements Disposable {
  readonly #endMs: number
  readonly #signal: AbortSignal | undefined
  readonly #onAbort = (): void => this.#enforce()
  readonly #isLimited: boolean
  readonly #progress = new Progress(() => this.#text())
  readonly #timer: Disposable | undefined
  #phase = ''
  /** The runs that have begun in this phase. */
  #runs = 0
  #countsRuns = false
  #sim: Simulation<S, M> | undefined
  #hasCutRun = false
  #longestRunMs = 0
  /** When the last event ran, or a final condition began. */
  #activeAtMs = 0
  #stuckIn: string | undefined
  /** The last one that the present run has begun. */
  #finalCondition: { readonly name: string; readonly end: () => void } | undefined

  constructor(limitMs: number = Infinity, signal?: AbortSignal) {
    this.#signal = signal
    this.#isLimited = limitMs < Infinity || signal !== undefined
    signal?.addEventListener('abort', this.#onAbort)
    this.#endMs = realClock.now() + limitMs
    // It keeps the process alive, so that the limit also ends a final condition that waits for nothing real.
    this.#timer = limitMs === Infinity ? undefined : everyMoment(() => this.#enforce(), true)
  }

  get remainingMs(): number {
    return this.#signal?.aborted === true ? 0 : this.#endMs - realClock.now()
  }

  /** The final condition that was waiting without letting virtual time pass when the limit was reached. */
  get stuckIn(): string | undefined {
    return this.#stuckIn
  }

  /** Whether this phase has begun a second run, as a search does to confirm a failure. */
  get isRerunning(): boolean {
    return this.#runs > 1
  }

  /** How far the present or last run has come. */
  get position(): string {
    const time = `at ${duration(Math.floor(this.#sim?.now ?? 0))} of virtual time`
    return this.#finalCondition === undefined
      ? time
      : `${time}, in the final condition ${JSON.stringify(this.#finalCondition.name)}`
  }

  /** Names what the search does from now on. With `countsRuns`, the progress line numbers the runs of that phase. */
  enter(phase: string, { countsRuns = false }: { readonly countsRuns?: boolean } = {}): void {
    this.#phase = phase
    this.#countsRuns = countsRuns
    this.#runs = 0
  }

  /** The same options for runs that show progress and end at the limit. After it, they reject without starting. */
  watching(options: RunOptions<S, M>): RunOptions<S, M> {
    const watched = shownTo((sim) => this.#watch(sim), options)
    if (options.finally === undefined) return watched
    const finals = Object.entries(options.finally).map(([name, test]) => {
      const limited: typeof test = (...given) => {
        this.#activeAtMs = realClock.now()
        const ended = new Promise<false>((resolve) => (this.#finalCondition = { name, end: () => resolve(false) }))
        return this.#isLimited ? Promise.race([test(...given), ended]) : test(...given)
      }
      return [name, limited] as const
    })
    return { ...watched, finally: Object.fromEntries(finals) }
  }

  /** Undefined if the limit kept the work from finishing: then its result says nothing about the service. */
  async completed<Result>(work: Promise<Result>): Promise<Result | undefined> {
    const startMs = realClock.now()
    try {
      const result = await work
      this.#longestRunMs = Math.max(this.#longestRunMs, realClock.now() - startMs)
      return this.#hasCutRun ? undefined : result
    } catch (error) {
      if (!this.#hasCutRun) throw error
      return undefined
    }
  }

  [Symbol.dispose](): void {
    this.#signal?.removeEventListener('abort', this.#onAbort)
    this.#timer?.[Symbol.dispose]()
    this.#progress[Symbol.dispose]()
  }

  #watch(sim: Simulation<S, M>): void {
    this.#sim = sim
    this.#finalCondition = undefined
    this.#runs++
    this.#enforce()
    if (this.#hasCutRun) throw new SimulationError('SIMULATION_STATE', TIME_IS_UP)
    // Thousands of events may pass before a real timer gets its turn.
    sim.afterEachEvent(() => {
      this.#progress.update()
      if (this.#timer === undefined) return
      this.#activeAtMs = realClock.now()
      this.#enforce()
    })
  }

  #enforce(): void {
    if (this.remainingMs > 0 || this.#sim === undefined || this.#sim.isDisposed) return
    const idleMs = realClock.now() - this.#activeAtMs
    const isStuck = this.#longestRunMs > 0 && idleMs > Math.max(STUCK_MS, 2 * this.#longestRunMs)
    if (isStuck && !this.#hasCutRun) this.#stuckIn = this.#finalCondition?.name
    this.#hasCutRun = true
    this.#sim.abort(TIME_IS_UP)
    this.#finalCondition?.end()
  }

  #text(): string {
    const count = this.#countsRuns ? `, attempt ${grouped(this.#runs)}` : ''
    return `${this.#phase}${count}, ${this.position}`
  }
}
