/** Calls at a fixed rate. Unlike those of clients, they do not wait for each other, and go on while the service recovers. */
import { Dice } from '../scenario/dice.ts'
import type { Scenario, ScenarioClients } from '../scenario/scenario.ts'
import type { Simulation } from '../simulation/simulation.ts'
import type { Calls } from './calls.ts'
import { callableHosts } from './clients.ts'

/** The least time for which they go on once the members agree. */
const RECOVERY_MS = 15_000

/** A call may only queue a job, so a service can be far behind a load that its test never asked for. */
const BACKLOG_MS_PER_CALL = 1000
const LONGEST_BACKLOG_MS = 900_000

export class Arrivals<S, M> {
  readonly #sim: Simulation<S, M>
  readonly #calls: Calls<S, M>
  readonly #scenario: Scenario
  readonly #clients: ScenarioClients
  readonly #everyMs: number
  readonly #dice: Dice
  #made = 0
  #open = 0
  #hasStopped = false

  constructor(
    sim: Simulation<S, M>,
    calls: Calls<S, M>,
    scenario: Scenario,
    clients: ScenarioClients,
    perSecond: number,
  ) {
    this.#sim = sim
    this.#calls = calls
    this.#scenario = scenario
    this.#clients = clients
    this.#everyMs = 1000 / perSecond
    this.#dice = new Dice(sim.seed, 'arrivals')
  }

  start(): void {
    this.#schedule(1)
  }

  /** Lets the service recover under load, and then stops. A quiet time must follow, since final conditions rely on one. */
  async finish(): Promise<void> {
    const { calmMs, untimedCalls } = this.#scenario
    await this.#sim.run(Math.max(RECOVERY_MS, calmMs ?? 0))
    this.#hasStopped = true
    // A search plays `calmMs` only to confirm a failure, so passing runs do not pay for this.
    if (calmMs !== undefined && untimedCalls === true)
      await this.#sim.run(Math.min(this.#made * BACKLOG_MS_PER_CALL, LONGEST_BACKLOG_MS))
  }

  #schedule(number: number): void {
    const atMs = Math.round(number * this.#everyMs)
    this.#sim.at(atMs, () => {
      if (this.#hasStopped) return
      this.#schedule(number + 1)
      this.#call(atMs)
    })
  }

  #call(atMs: number): void {
    const hosts = callableHosts(this.#sim, this.#scenario)
    if (hosts.length === 0 || this.#open >= this.#clients.count) return
    this.#made++
    this.#open++
    const call = { atMs, host: this.#dice.one(hosts), with: this.#dice.one(this.#clients.calls) }
    this.#calls.begin(call, () => this.#open--)
  }
}
