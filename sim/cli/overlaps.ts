/** Gives each timed fault of a command line its whole duration, where the steps of another would end it early. */
import type { Step } from '../scenario/scenario.ts'

/** A step, and the argument that it comes from. */
export interface PlacedStep {
  readonly step: Step
  readonly argument: string
  /** When the argument's fault ends. */
  readonly untilMs: number
}

type Hosts = readonly string[]

/** Takes and returns steps in the order of their times. */
export function withFullDurations(steps: readonly PlacedStep[]): readonly PlacedStep[] {
  return withRestoredCuts(withExtendedLoads(steps))
}

/** A `busy` step replaces the host's load, so it must last as long as the one before it. */
function withExtendedLoads(steps: readonly PlacedStep[]): readonly PlacedStep[] {
  const busyUntilMs = new Map<string, number>()
  return steps.map((placed) => {
    const { step } = placed
    if (step.do !== 'busy') return placed
    const untilMs = Math.max(placed.untilMs, busyUntilMs.get(step.host) ?? 0)
    busyUntilMs.set(step.host, untilMs)
    return { ...placed, step: { ...step, forMs: untilMs - step.atMs } }
  })
}

/** A `heal` removes every cut between its groups, in both directions. Those that have time left are made again at once. */
function withRestoredCuts(steps: readonly PlacedStep[]): readonly PlacedStep[] {
  const cuts: PlacedStep[] = []
  const healed = new Set<PlacedStep>()
  return steps.flatMap((placed, index) => {
    const { step } = placed
    if (step.do === 'cut') cuts.push(placed)
    if (step.do !== 'heal') return placed
    for (const cut of cuts) if (cut.untilMs > step.atMs && heals(step.groups ?? [], cut.step)) healed.add(cut)
    // Another heal at this time might remove them again.
    const next = steps[index + 1]?.step
    if (next?.do === 'heal' && next.atMs === step.atMs) return placed
    const restored = [...healed].map((cut) => ({ ...cut, step: { ...cut.step, atMs: step.atMs } }))
    healed.clear()
    return [placed, ...restored]
  })
}

function heals([one = [], other = []]: readonly Hosts[], step: Step): boolean {
  if (step.do !== 'cut') return false
  const { from, to } = step
  return (intersect(one, from) && intersect(other, to)) || (intersect(one, to) && intersect(other, from))
}

function intersect(one: Hosts, other: Hosts): boolean {
  return one.some((host) => other.includes(host))
}
