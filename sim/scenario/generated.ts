/** Tells generated scenarios from written ones, without a field that would change the stored format. */
import type { Scenario, Step } from './scenario.ts'

const generated = new WeakSet<object>()

/** Marks a scenario, or a step from which users build one. */
export function markGenerated<Part extends object>(part: Part): Part {
  generated.add(part)
  return part
}

/** Marks the steps, so that a copy with other fields or more steps is recognized too. */
export function markStepsGenerated(scenario: Scenario): Scenario {
  for (const step of markGenerated(scenario.steps)) markGenerated(step)
  return scenario
}

/** Whether all its steps come from one generator. This and the next take what the user gave to `play`, which may be JSON text. */
export function isGenerated(scenario: Partial<Scenario>): boolean {
  return generated.has(scenario) || generated.has(scenario.steps ?? [])
}

export function generatedSteps({ steps = [] }: Partial<Scenario>): readonly Step[] {
  return steps.filter((step) => generated.has(step))
}
