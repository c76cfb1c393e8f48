/** The steps with `graceMs`. A process takes its own time to stop, so a restart waits for it, and so does the fault-free phase. */
import { endsProcess, type Step } from '../scenario/scenario.ts'
import { LONGEST_MS } from '../scenario/table.ts'
import type { Simulation } from '../simulation/simulation.ts'

type Restart = Extract<Step, { readonly do: 'restart' }>

interface Stopping {
  /** What follows the process's end. */
  restart: Restart | undefined
}

export class GracefulRestarts<S, M> {
  readonly #sim: Simulation<S, M>
  readonly #carryOut: (step: Step) => void
  /** The hosts whose process is within a grace period. Bound: the hosts. */
  readonly #stopping = new Map<string, Stopping>()

  constructor(sim: Simulation<S, M>, carryOut: (step: Step) => void) {
    this.#sim = sim
    this.#carryOut = carryOut
  }

  get isPending(): boolean {
    return this.#stopping.size > 0
  }

  /** Takes every step. Of those about one process, the latest decides whether another one follows it. */
  begin(step: Step): void {
    if (step.do !== 'restart' && !endsProcess(step)) return this.#carryOut(step)
    const { host, graceMs } = step
    if (graceMs === undefined) {
      this.#stopping.delete(host)
      return this.#carryOut(step)
    }
    const stopping = this.#stopping.get(host) ?? this.#stop(host, graceMs)
    const restart = step.do === 'restart' ? step : undefined
    if (stopping !== undefined) stopping.restart = restart
    else if (restart !== undefined) this.#restart(restart)
  }

  async finish(): Promise<void> {
    await this.#sim.runUntil(() => !this.isPending, { withinMs: LONGEST_MS })
  }

  /** Undefined if no process is left there. */
  #stop(host: string, graceMs: number): Stopping | undefined {
    const sim = this.#sim
    if (!sim.hasEnded(host)) this.#carryOut({ atMs: sim.now, do: 'leave', host, graceMs })
    if (sim.hasEnded(host)) return undefined
    const stopping: Stopping = { restart: undefined }
    this.#stopping.set(host, stopping)
    sim.afterEnd(host, () => {
      if (this.#stopping.get(host) !== stopping) return
      this.#stopping.delete(host)
      if (stopping.restart !== undefined) this.#restart(stopping.restart)
    })
    return stopping
  }

  #restart({ host, newAddress }: Restart): void {
    this.#carryOut({ atMs: this.#sim.now, do: 'restart', host, newAddress })
  }
}
