/**
 * A member of another cluster that merely inherited an address has nothing to correct, so it must not warn. A seed's
 * address is an exception: whoever joins through it looks just like a misconfigured joiner.
 */
import type { CheckerName } from '../../checks/checker.ts'
import { SimulationError } from '../../kernel/errors.ts'
import { firstAddress } from '../../machine/machine.ts'
import type { InternalScenario } from '../../scenario/internal.ts'
import { SEEDS, type Step } from '../../scenario/scenario.ts'
import type { Simulation } from '../../simulation/simulation.ts'

const NAME: CheckerName = 'separation'

const SEED_ADDRESSES: ReadonlySet<string> = new Set(Array.from({ length: SEEDS }, (_, index) => firstAddress(index)))

export class ForeignWarnings<S, M> {
  readonly #sim: Simulation<S, M>
  readonly #hosts: readonly string[]
  #first: string | undefined

  constructor(sim: Simulation<S, M>, { internal }: InternalScenario) {
    this.#sim = sim
    this.#hosts = internal?.foreign ?? []
  }

  /** Must be called for each step that was carried out. */
  after(step: Step): void {
    if ((step.do !== 'add' && step.do !== 'restart') || !this.#hosts.includes(step.host)) return
    const cluster = this.#sim.cluster(step.host)
    cluster.onInternal('warning', ({ message }) => {
      if (SEED_ADDRESSES.has(cluster.self.host)) return
      this.#first ??= `${step.host} is of another cluster and only inherited an address, but warned at ${this.#sim.now.toFixed(3)} ms: ${message}`
    })
  }

  /** Throws if one has warned. */
  check(): void {
    if (this.#first === undefined) return
    const { seed, now } = this.#sim
    throw new SimulationError('SIMULATION_CHECK', `${NAME}: ${this.#first}\nSeed ${seed}, by ${now} ms.`, {
      checker: NAME,
    })
  }
}
