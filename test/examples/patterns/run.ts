/** What a row knows about one simulated run: its faults so far, and whether the goal has held. */
import { Faults } from './faults.ts'

export class Run {
  readonly sim
  readonly faults: Faults
  /** The first violation of the goal. */
  problem: string | undefined
  /** The scenario is over. Writes should stop, so that they repair nothing. */
  isEnding = false
  readonly #onCheck: () => void

  constructor(sim, backends: readonly string[], onCheck: () => void) {
    this.#onCheck = onCheck
    this.sim = sim
    this.faults = new Faults(sim, backends)
  }

  get now(): number {
    return this.sim.now
  }

  /** The name of the host on which a service runs. `host.name` is that of its member. */
  hostOf({ cluster }): string {
    return this.sim.hosts.find((name) => this.sim.memberOf(name)?.cluster === cluster)
  }

  check(holds: boolean, problem: string): void {
    this.#onCheck()
    if (!holds) this.problem ??= problem
  }

  /** Whether all lists have been complete for that long, without a fault, a start or a stop. */
  isCalm(forMs: number): boolean {
    return this.faults.calmForMs >= forMs
  }

  /** Called on a host. Runs `task` there while its member runs, even if the last call has not settled. */
  every({ cluster }, ms: number, task: () => unknown): void {
    const tick = () => {
      setTimeout(tick, ms * (0.5 + Math.random())).unref()
      if (cluster.state === 'running') return task()
    }
    setTimeout(tick, ms * Math.random()).unref()
  }

  /** Runs `task` outside all hosts. */
  poll(ms: number, task: () => unknown): void {
    this.sim.at(this.now + ms, () => {
      this.poll(ms, task)
      void task()
    })
  }
}

/** Called on a host. */
export const pick = (items) => items[Math.floor(Math.random() * items.length)]

const sorted = (items: Iterable<string>) => [...items].sort().join()

export const sameItems = (one, other) => sorted(one) === sorted(other)
