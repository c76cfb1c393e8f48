/** Where no fault can explain them, suspicions of running members show that their own traffic delays their probes. */
import type { Member } from '../../../src/client/member.ts'
import type { CheckerName } from '../../checks/checker.ts'
import { SimulationError } from '../../kernel/errors.ts'
import type { InternalScenario } from '../../scenario/internal.ts'
import type { Simulation } from '../../simulation/simulation.ts'

const NAME: CheckerName = 'blameless'

export class FalseSuspicions<S, M> {
  readonly #sim: Simulation<S, M>
  readonly #limit: number
  /** One accusation reaches many members, and counts once. Key: instance and incarnation. Bound: the limit plus one. */
  readonly #seen = new Map<string, string>()

  constructor(sim: Simulation<S, M>, { internal }: InternalScenario) {
    this.#sim = sim
    this.#limit = internal?.falseSuspicionsAtMost ?? Infinity
    if (this.#limit !== Infinity) sim.on('suspect', (observer, member) => this.#onSuspect(observer, member))
  }

  /** Throws if there were more than the scenario allows. */
  check(): void {
    if (this.#seen.size <= this.#limit) return
    const { seed, now } = this.#sim
    const problem = `running members are suspected again and again without a fault: ${[...this.#seen.values()].join('; ')}`
    throw new SimulationError('SIMULATION_CHECK', `${NAME}: ${problem}\nSeed ${seed}, by ${now} ms.`, { checker: NAME })
  }

  #onSuspect(observer: string, { name, instance, incarnation }: Member<M>): void {
    const key = `${instance} ${incarnation}`
    if (this.#seen.size > this.#limit || this.#seen.has(key)) return
    if (this.#sim.checks?.lifeOf(instance)?.running !== true) return
    this.#seen.set(key, `${name} by ${observer} at ${this.#sim.now.toFixed(3)} ms`)
  }
}
