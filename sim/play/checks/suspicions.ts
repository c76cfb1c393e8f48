/** Where no fault can explain them, suspicions of running members show that their own traffic delays their probes. */
import type { Member } from '../../../src/cluster/view/member.ts'
import type { CheckerName } from '../../checks/checker.ts'
import { SimulationError } from '../../kernel/errors.ts'
import type { InternalScenario } from '../../scenario/internal.ts'
import type { Simulation } from '../../simulation/simulation.ts'

const NAME: CheckerName = 'blameless'

/** It counts once, although it reaches many members. */
interface Accusation {
  /** The highest of it and its repeats. */
  incarnation: number
  /**
   * Until then, an accusation is a repeat: its probe began behind the backlog from a fall of the uplink's rate.
   * A peer ahead of that uplink spreads the refutation at once, and then the same backlog delays the next ack.
   */
  readonly untilMs: number
}

export class FalseSuspicions<S, M> {
  readonly #sim: Simulation<S, M>
  readonly #limit: number
  /** Bound: the limit plus one. */
  readonly #counted: string[] = []
  /** Key: instance. Bound: as above. */
  readonly #latest = new Map<string, Accusation>()

  constructor(sim: Simulation<S, M>, { internal }: InternalScenario) {
    this.#sim = sim
    this.#limit = internal?.falseSuspicionsAtMost ?? Infinity
    if (this.#limit !== Infinity) sim.on('suspect', (observer, member) => this.#onSuspect(observer, member))
  }

  /** Throws if there were more than the scenario allows. */
  check(): void {
    if (this.#counted.length <= this.#limit) return
    const { seed, now } = this.#sim
    const problem = `running members are suspected again and again without a fault: ${this.#counted.join('; ')}`
    throw new SimulationError('SIMULATION_CHECK', `${NAME}: ${problem}\nSeed ${seed}, by ${now} ms.`, { checker: NAME })
  }

  #onSuspect(observer: string, { name, instance, incarnation }: Member<M>): void {
    const { checks, now } = this.#sim
    const life = checks?.lifeOf(instance)
    if (this.#counted.length > this.#limit || life?.running !== true) return
    const latest = this.#latest.get(instance)
    if (latest !== undefined && (incarnation <= latest.incarnation || now < latest.untilMs)) {
      latest.incarnation = Math.max(latest.incarnation, incarnation)
      return
    }
    const untilMs = this.#sim.fallBacklogEndsAtMs(life.host) + life.settings.probeIntervalMs
    this.#latest.set(instance, { incarnation, untilMs })
    this.#counted.push(`${name} by ${observer} at ${now.toFixed(3)} ms`)
  }
}
