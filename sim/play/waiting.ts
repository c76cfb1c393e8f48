/** Holds steps back until their membership event (`upon`) and then their host's moment (`after`) have come. */
import type { Moment } from '../kernel/moments.ts'
import { aimOf, latestMs, type Scenario, type Step, type Trigger } from '../scenario/scenario.ts'
import type { Simulation } from '../simulation/simulation.ts'

export class WaitingSteps<S, M> {
  readonly #sim: Simulation<S, M>
  readonly #carryOut: (step: Step) => void
  /** Bound: one per step. */
  readonly #forEvent = new Map<Step, Trigger>()
  /** With how often the host must still reach the moment. Bound: one per step. */
  readonly #forMoment = new Set<{ readonly step: Step; left: number }>()

  constructor(sim: Simulation<S, M>, { steps }: Scenario, carryOut: (step: Step) => void) {
    this.#sim = sim
    this.#carryOut = carryOut
    if (steps.some((step) => aimOf(step) !== undefined)) sim.on('moment', (host, moment) => this.#reached(host, moment))
    if (steps.every((step) => step.upon === undefined)) return
    sim.on('join', (observer, { name }) => this.#emitted('join', observer, name))
    sim.on('leave', (observer, { name }) => this.#emitted('leave', observer, name))
  }

  /** Carries the step out at once if it waits for nothing. */
  begin(step: Step): void {
    const aim = aimOf(step)
    if (step.upon !== undefined) this.#forEvent.set(step, step.upon)
    else if (aim !== undefined) this.#forMoment.add({ step, left: aim.count })
    else this.#carryOut(step)
  }

  #emitted(event: Trigger['event'], observer: string, subject: string): void {
    const sim = this.#sim
    const involves = (host: string): boolean => host === observer || sim.memberOf(host)?.cluster.self.name === subject
    for (const [step, trigger] of this.#forEvent) {
      if (sim.now >= step.atMs + trigger.withinMs) this.#forEvent.delete(step)
      else if (trigger.event === event && (!('host' in step) || involves(step.host))) {
        this.#forEvent.delete(step)
        const due = { ...step, atMs: sim.now + trigger.delayMs, upon: undefined }
        // The moment may come in the service's own handler of this event.
        if (trigger.delayMs === 0 && aimOf(step) !== undefined) this.begin(due)
        else sim.at(due.atMs, () => this.begin(due))
      }
    }
  }

  #reached(host: string, moment: Moment): void {
    const { now } = this.#sim
    for (const waiting of this.#forMoment) {
      const { step } = waiting
      if (now >= latestMs(step)) this.#forMoment.delete(waiting)
      else if ('host' in step && step.host === host && aimOf(step)?.moment === moment && --waiting.left === 0) {
        this.#forMoment.delete(waiting)
        this.#carryOut({ ...step, atMs: now })
      }
    }
  }
}
