/**
 * Each shape of scenario is about its timing, and fixes the other details: a leave skips the service's shutdown, and most
 * partitions isolate one member. This pass redraws those details for all shapes. It adds, removes and moves no step.
 */
import type { Application } from '../assemble.ts'
import { GRACE_MS } from '../deploy/orchestrator.ts'
import { Dice } from '../dice.ts'
import { firstHosts, type Scenario, type Step } from '../scenario.ts'

/** The share of scenarios in which an isolated member has company. */
const WITH_COMPANY = 0.3
/** The share of those in which its side is half of the cluster, which is what tests a quorum. The others draw any size up to that. */
const HALVED = 0.5

export function varied(
  scenario: Scenario,
  { runsServices = false, rollout }: Application,
  keepsSides: boolean = false,
): Scenario {
  const widened = keepsSides ? scenario : withCompany(scenario)
  // A program gets SIGTERM at any leave, and a plain member has no handler.
  return runsServices ? withShutdowns(widened, rollout?.graceMs ?? GRACE_MS) : widened
}

function withCompany(scenario: Scenario): Scenario {
  const dice = new Dice(scenario.seed, 'vary')
  const members = dice.shuffled(firstHosts(scenario))
  const half = Math.floor(members.length / 2)
  if (half < 2 || !dice.chance(WITH_COMPANY)) return scenario
  const size = dice.chance(HALVED) ? half : dice.whole(2, half)
  const widen = (step: Step): Step => {
    if (step.do !== 'partition' || step.groups.length > 1) return step
    // The side may also have backends and added hosts.
    const side = step.groups.flat()
    const others = members.filter((host) => !side.includes(host))
    return others.length === members.length - 1 ? { ...step, groups: [[...side, ...others.slice(0, size - 1)]] } : step
  }
  return { ...scenario, steps: scenario.steps.map(widen) }
}

/** No later step waits for such a shutdown, so a crash or a restart can interrupt it. */
function withShutdowns(scenario: Scenario, graceMs: number): Scenario {
  if (!scenario.steps.some((step) => step.do === 'leave')) return scenario
  const steps = scenario.steps.map((step) => (step.do === 'leave' ? { ...step, graceMs } : step))
  return { ...scenario, unplannedStops: true, steps }
}
