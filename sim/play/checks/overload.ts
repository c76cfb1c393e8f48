/** A cluster that is short of CPU removes no reachable member, and its traffic returns to the idle rate after the last step. */
import type { Member } from '../../../src/cluster/view/member.ts'
import type { CheckerName } from '../../checks/checker.ts'
import { SimulationError } from '../../kernel/errors.ts'
import { IDLE_WINDOW_MS, type InternalScenario } from '../../scenario/internal.ts'
import type { Step } from '../../scenario/scenario.ts'
import type { Simulation } from '../../simulation/simulation.ts'

const NAME: CheckerName = 'overload'

/** For each member and probe interval: a ping and an ack, and as much again for a round of the seeds and late acks. */
const IDLE_PACKETS_AT_MOST = 4

export class OverloadRecovery<S, M> {
  readonly #sim: Simulation<S, M>
  /** A partition explains one removal for each pair across it. Key: the hosts of observer and member. Bound: all pairs. */
  readonly #separated = new Set<string>()
  readonly #isActive: boolean
  #problem: string | undefined

  constructor(sim: Simulation<S, M>, { internal, steps }: InternalScenario) {
    this.#sim = sim
    this.#isActive = internal?.idleWithinMs !== undefined
    if (internal?.idleWithinMs === undefined) return
    sim.on('leave', (observer, member, reason) => {
      if (reason === 'failed') this.#onRemoval(observer, member)
    })
    // Shrinking may have taken the heal away, and a cluster that is split is not idle.
    if (steps.findLast((step) => step.do === 'partition' || step.do === 'heal')?.do === 'partition') return
    this.#measureFrom((steps.at(-1)?.atMs ?? 0) + internal.idleWithinMs)
  }

  after(step: Step): void {
    if (!this.#isActive || step.do !== 'partition') return
    const { hosts } = this.#sim
    const sideOf = (host: string): number => step.groups.findIndex((group) => group.includes(host))
    for (const one of hosts)
      for (const other of hosts) if (sideOf(one) !== sideOf(other)) this.#separated.add(`${one} ${other}`)
  }

  /** Throws for the first violation so far. */
  check(): void {
    if (this.#problem === undefined) return
    const { seed, now } = this.#sim
    throw new SimulationError('SIMULATION_CHECK', `${NAME}: ${this.#problem}\nSeed ${seed}, by ${now} ms.`, {
      checker: NAME,
    })
  }

  #onRemoval(observer: string, { name, instance }: Member<M>): void {
    const life = this.#sim.checks?.lifeOf(instance)
    if (life?.running !== true || this.#separated.delete(`${observer} ${life.host}`)) return
    this.#problem ??= `${observer} removed ${name} at ${this.#sim.now.toFixed(3)} ms, although it was running and reachable`
  }

  #measureFrom(fromMs: number): void {
    const sim = this.#sim
    let before = 0
    sim.at(fromMs, () => (before = sim.stats().network.sent))
    sim.at(fromMs + IDLE_WINDOW_MS, () => {
      const running = sim.checks?.lives.filter((life) => life.running) ?? []
      const intervals = running.reduce((sum, { settings }) => sum + IDLE_WINDOW_MS / settings.probeIntervalMs, 0)
      const rate = intervals === 0 ? 0 : (sim.stats().network.sent - before) / intervals
      if (rate <= IDLE_PACKETS_AT_MOST) return
      this.#problem ??= `traffic is not back at its idle rate by ${fromMs} ms: each member sends ${rate.toFixed(1)} packets per probe interval, instead of about 2`
    })
  }
}
