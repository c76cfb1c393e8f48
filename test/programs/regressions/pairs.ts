/** Plays scenarios on both versions, in worker threads. */
import { once } from 'node:events'
import { isMainThread, parentPort, Worker } from 'node:worker_threads'
import { Cache } from './cache.ts'
import { type Conditions, draw } from './conditions.ts'
import { measure } from './measure.ts'
import type { Measures } from './observations.ts'

/** A scenario. Each `repeat` has the same conditions, and other seeds for the simulations. */
export interface Job {
  readonly seed: number
  readonly repeat: number
  /** In place of those that the seed draws. */
  readonly conditions?: Conditions
}

export interface Pair extends Job {
  readonly conditions: Conditions
  readonly base: Measures
  readonly build: Measures
}

export interface Setup {
  /** The folders of the built versions. */
  readonly base: string
  readonly build: string
  /** Added to the simulation's seed on the build. */
  readonly reseed: number
  readonly fixed: Partial<Conditions>
  readonly workers: number
  readonly cache: string
}

/** Above any seed plus any `reseed`, so that no replay shares a seed with an earlier run. */
const SEEDS_APART = 1e13

/** A simulation makes much short-lived garbage. */
const resourceLimits = { maxYoungGenerationSizeMb: 192 }

export class Players {
  readonly #setup: Setup
  readonly #workers: readonly Worker[]
  readonly #caches: Readonly<Record<'base' | 'build', Cache>>
  readonly #idle: Worker[]
  /** The runs that wait for a worker. */
  readonly #waiting: ((worker: Worker) => void)[] = []

  constructor(setup: Setup) {
    this.#setup = setup
    const base = new Cache(setup.cache, setup.base)
    this.#caches = { base, build: setup.build === setup.base ? base : new Cache(setup.cache, setup.build) }
    this.#workers = Array.from(
      { length: setup.workers },
      () => new Worker(new URL(import.meta.url), { resourceLimits }),
    )
    this.#idle = [...this.#workers]
  }

  /** Takes each job when a worker is free. Calls may overlap. Rejects at the first run that ends with an exception. */
  async play(jobs: IterableIterator<Job>): Promise<Pair[]> {
    const pairs: Pair[] = []
    const work = async (): Promise<void> => {
      for (const job of jobs) pairs.push(await this.#playBoth(job))
    }
    await Promise.all(this.#workers.map(work))
    return pairs.toSorted((one, other) => one.seed - other.seed || one.repeat - other.repeat)
  }

  async close(): Promise<void> {
    await Promise.all(this.#workers.map((worker) => worker.terminate()))
  }

  async #playBoth(job: Job): Promise<Pair> {
    const { seed, repeat, conditions = draw(seed, this.#setup.fixed) } = job
    const play = (side: 'base' | 'build', offset: number): Promise<Measures> =>
      this.#caches[side]
        .get([conditions, seed + offset], () => this.#measure(this.#setup[side], conditions, seed + offset))
        .catch((cause: Error) => {
          throw new Error(`The ${side} cannot play --replay ${seed} --repeat ${repeat}: ${cause.message}`, { cause })
        })
    // Equal seeds take noise out of the first run. The replays are tested as independent samples.
    const [base, build] = await Promise.all([
      play('base', repeat * SEEDS_APART),
      play('build', this.#setup.reseed - repeat * SEEDS_APART),
    ])
    return { seed, repeat, conditions, base, build }
  }

  async #measure(...run: Parameters<typeof measure>): Promise<Measures> {
    const worker = this.#idle.pop() ?? (await new Promise<Worker>((resolve) => this.#waiting.push(resolve)))
    worker.postMessage(run, [])
    const [measures] = await once(worker, 'message')
    const next = this.#waiting.shift()
    if (next === undefined) this.#idle.push(worker)
    else next(worker)
    return measures
  }
}

if (!isMainThread) {
  parentPort?.on('message', async (run: Parameters<typeof measure>) =>
    parentPort?.postMessage(await measure(...run), []),
  )
}
