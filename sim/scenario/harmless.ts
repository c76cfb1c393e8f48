/** A scenario without its faults shows whether they are to blame for a result. */
import type { Scenario, Step } from './scenario.ts'

/** The same hosts and calls. */
export function withoutFaults({ network: _network, clocks: _clocks, ...scenario }: Scenario): Scenario {
  return { ...scenario, steps: scenario.steps.filter(isHarmless) }
}

export function isHarmless(step: Step): boolean {
  return step.do === 'call' || step.do === 'add' || step.do === 'heal'
}
