/** Plays the part of a process manager for the programs of a scenario, and sees them through its fault-free phase. */
import type { Step } from '../scenario/scenario.ts'
import type { ProgramFactory } from '../service/program.ts'
import type { Simulation } from '../simulation/simulation.ts'
import { ProgramConvergence } from './checks/program-convergence.ts'
import type { Measurement } from './report.ts'

/** The shortest fault-free phase, which gives a slow program time to create its member. */
const LEAST_CALM_MS = 60_000
const SHOWN_LINES = 10

export class Supervisor<S, M> {
  readonly #sim: Simulation<S, M>
  readonly #program: ProgramFactory
  readonly #measured: Measurement<S, M>
  readonly #convergence: ProgramConvergence<S, M>
  /** By host: when its present process started, if it is not the first. */
  readonly #restartedMs = new Map<string, number>()

  constructor(sim: Simulation<S, M>, program: ProgramFactory, measured: Measurement<S, M>) {
    this.#sim = sim
    this.#program = program
    this.#measured = measured
    this.#convergence = new ProgramConvergence(sim, () => measured.boundMs)
  }

  manages(host: string): boolean {
    return this.#program(host) !== undefined
  }

  /** Must be called for each step that was carried out. */
  after(step: Step): void {
    if (step.do === 'restart') this.#restartedMs.set(step.host, this.#sim.now)
  }

  /** Throws if a program has exited with a nonzero code without being told to stop: many catch their errors and exit. */
  check(): void {
    for (const host of this.#ended()) {
      const { exitCode, stdout, stderr } = this.#sim.process(host)
      if ((exitCode ?? 0) === 0 || this.#wasSignalled(host)) continue
      const output = (stderr || stdout)
        .split('\n')
        .filter((line) => line !== '')
        .slice(-SHOWN_LINES)
      throw this.#sim.failure(
        'SIMULATION_UNCAUGHT',
        [`the program of ${host} exited with code ${exitCode}`, ...output].join('\n'),
      )
    }
  }

  /** Runs the fault-free phase, at both ends of which the members must agree. */
  async finish(): Promise<void> {
    const sim = this.#sim
    await this.#converge()
    const agreedMs = sim.now
    await sim.run(Math.max(LEAST_CALM_MS, this.#measured.calmMs))
    await this.#converge()
    this.#measured.convergedAfterMs = Math.max(0, agreedMs - this.#measured.quietFromMs)
    sim.history.agreedMs = agreedMs
  }

  async #converge(): Promise<void> {
    if (await this.#agrees()) return
    // Convergence is promised only while a seed runs, and any host may be the program's only seed.
    const ended = this.#ended()
    if (ended.length === 0) throw this.#convergence.failure()
    for (const host of ended) {
      this.#sim.restart(host)
      this.#restartedMs.set(host, this.#sim.now)
    }
    await this.#sim.run(LEAST_CALM_MS)
    if (!(await this.#agrees())) throw this.#convergence.failure()
  }

  async #agrees(): Promise<boolean> {
    const agrees = await this.#convergence.reach()
    this.check()
    return agrees
  }

  #ended(): string[] {
    return this.#sim.hosts.filter((host) => this.manages(host) && !this.#sim.process(host).running)
  }

  #wasSignalled(name: string): boolean {
    const { signals, hosts } = this.#sim.history
    return signals.some(({ host, atMs }) => hosts[host]?.name === name && atMs >= (this.#restartedMs.get(name) ?? 0))
  }
}
