/** Shorthands that resolve a plan and use it in one call. */
import { planOf, playerOf as playerOfPlan } from '../../sim/cli/worlds.ts'
import { scenarioFor } from '../../sim/search/generator.ts'
import { propertyPlan } from '../../sim/search/plan.ts'

export function generateScenario(property, seed, variation = {}) {
  return scenarioFor(propertyPlan(property), { seed, ...variation })
}

/** The plan of a swarm with these stored flags. Stubs stand for the code that they name. */
export function planOfFlags(worlds, code?) {
  const stub = worlds.runsPrograms ? { program() {} } : worlds.service && { service() {} }
  const options = code ?? stub
  const { memberNames: members, ...limits } = worlds.constraints ?? {}
  return planOf(worlds, {
    options,
    property: worlds.isProperty ? { ...options, ...limits, members, faults: worlds.kinds } : undefined,
  })
}

export function worldOf(worlds, job, code?) {
  return scenarioFor(planOfFlags(worlds, code), job)
}

export function playerOf(worlds, code?) {
  return playerOfPlan(planOfFlags(worlds), code)
}
