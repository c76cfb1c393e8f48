/** Plays generated scenarios on both versions, in one worker thread per core. */
import { once } from 'node:events'
import { availableParallelism } from 'node:os'
import { isMainThread, parentPort, Worker, workerData } from 'node:worker_threads'
import type { Scenario } from '../../../sim/index.ts'
import type { Version } from '../../compatibility/builds.ts'
import { measure } from './measure.ts'
import { generate } from './scenarios.ts'
import type { Job, Pair } from './statistics.ts'

export interface Sides {
  readonly base: Version
  readonly build: Version
  /** Added to the simulation's seed on the build. The steps stay the same. */
  readonly reseed: number
}

/** Each worker has to compile both versions before it is fast. */
const MOST_WORKERS = 4

/** Above any `--seed` plus any `--reseed`, so that no replay shares a seed with an earlier run. */
const SEEDS_APART = 1e10

export class PlayError extends Error {
  readonly scenario: Job

  constructor(message: string, scenario: Job) {
    super(message)
    this.scenario = scenario
  }
}

export class Players {
  readonly #workers: readonly Worker[]
  /** Bound: the jobs of one comparison. */
  readonly #played = new Map<string, Pair>()

  constructor(sides: Sides) {
    const start = (): Worker => new Worker(new URL(import.meta.url), { workerData: sides })
    this.#workers = Array.from({ length: Math.min(MOST_WORKERS, availableParallelism()) }, start)
  }

  /** Plays the jobs that are new. Rejects with a {@link PlayError} at the first that fails. */
  async play(jobs: readonly Job[]): Promise<Pair[]> {
    const queue = jobs.filter((job) => !this.#played.has(keyOf(job))).values()
    const work = async (worker: Worker): Promise<void> => {
      for (const job of queue) {
        worker.postMessage(job, [])
        const [result] = await once(worker, 'message')
        if (typeof result === 'string') throw new PlayError(result, job)
        this.#played.set(keyOf(job), result)
      }
    }
    await Promise.all(this.#workers.map(work))
    return jobs.flatMap((job) => this.#played.get(keyOf(job)) ?? [])
  }

  async close(): Promise<void> {
    await Promise.all(this.#workers.map((worker) => worker.terminate()))
  }
}

export function scenarioOf({ family, seed, repeat }: Job): Scenario {
  return { ...generate(family, seed), seed: seed + repeat * SEEDS_APART }
}

/** Throws if a version cannot play the scenario. */
export async function playBoth(
  { base, build, reseed }: Sides,
  scenario: Scenario,
): Promise<Pick<Pair, 'base' | 'build'>> {
  return {
    base: await measure(base, scenario),
    build: await measure(build, { ...scenario, seed: scenario.seed + reseed }),
  }
}

function keyOf({ family, seed, repeat }: Job): string {
  return `${family} ${seed} ${repeat}`
}

if (!isMainThread) {
  parentPort?.on('message', async (job: Job) => {
    const result = await playBoth(workerData, scenarioOf(job)).then(
      (measures) => ({ ...job, ...measures }),
      (error: Error) => error.message,
    )
    parentPort?.postMessage(result, [])
  })
}
