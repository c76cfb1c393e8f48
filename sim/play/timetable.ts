/** When the steps of a run are due. A step that waits delays all later ones, which so keep their distance from it. */
import { endMs, type Scenario, type Step } from '../scenario/scenario.ts'
import type { Simulation } from '../simulation/simulation.ts'

/** A test after every event would cost a turn of the event loop each time. */
const POLL_MS = 100

export class Timetable {
  /** The steps so far, each with the time at which it really began. */
  readonly begun: Step[] = []
  readonly #sim: Pick<Simulation, 'now' | 'run'>
  readonly #steps: readonly Step[]
  readonly #plannedEndMs: number
  #delayMs = 0
  #isHeld = false

  constructor(sim: Pick<Simulation, 'now' | 'run'>, { steps }: Scenario) {
    this.#sim = sim
    this.#steps = steps
    this.#plannedEndMs = endMs({ steps })
  }

  /** The length of all waits so far. */
  get delayMs(): number {
    return this.#delayMs
  }

  get remaining(): readonly Step[] {
    return this.#steps.slice(this.begun.length)
  }

  /** When the faults end, unless there is another wait. */
  get endMs(): number {
    return this.#plannedEndMs + this.#delayMs
  }

  /** Whether the faults may still last at that time. */
  mayLastUntil(atMs: number): boolean {
    return atMs <= this.endMs || this.#isHeld || this.remaining.some((step) => step.waits === true)
  }

  /** Returns the step with its real time. */
  begin(step: Step): Step {
    const due = this.#delayMs === 0 ? step : { ...step, atMs: step.atMs + this.#delayMs }
    this.begun.push(due)
    return due
  }

  /** Lets time pass while no step comes nearer. Returns whether the condition held in time. */
  async holdUntil(holds: () => boolean, withinMs: number = Infinity): Promise<boolean> {
    for (let waitedMs = 0; !holds(); waitedMs += POLL_MS) {
      if (waitedMs >= withinMs) return false
      this.#isHeld = true
      await this.#sim.run(POLL_MS)
      this.#isHeld = false
      this.#delayMs += POLL_MS
    }
    return true
  }
}
