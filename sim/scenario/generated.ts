/** Tells generated scenarios from written ones, without a field that would change the stored format. */
import type { Scenario } from './scenario.ts'

const generated = new WeakSet<object>()

/** Marks a scenario, or a step or link options from which users build one. */
export function markGenerated<Part extends object>(part: Part): Part {
  generated.add(part)
  return part
}

/** Marks the steps, so that a copy with other fields or more steps is recognized too. */
export function markStepsGenerated(scenario: Scenario): Scenario {
  for (const step of markGenerated(scenario.steps)) markGenerated(step)
  return scenario
}

/** Takes what the user gave to `play`, which may also be JSON text. */
export function isGenerated(scenario: Partial<Scenario>): boolean {
  const { network, steps = [] } = scenario
  return [scenario, network, steps, ...steps].some((part) => part !== undefined && generated.has(part))
}
