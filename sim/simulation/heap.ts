/** Refuses a cluster that cannot fit the heap. V8 would abort the process, after minutes without output. */
import { getHeapStatistics } from 'node:v8'
import { SimulationError } from '../kernel/errors.ts'
import { endsProcess, type Scenario, seedRunsInTheEnd } from '../scenario/scenario.ts'

const MIB = 1024 * 1024

/** Lower bounds: under half of what plain members take without checkers, so they also hold with compressed pointers. */
export const MIN_BYTES_PER_MEMBER = 16_000
export const MIN_BYTES_PER_PAIR = 180

/** A run with checkers and faults takes about this many times the lower bound. */
const USUAL_FACTOR = 10

/** A lower bound on the plain members that list one another at the end of a scenario. */
export function survivorCount(scenario: Scenario): number {
  if (scenario.options !== undefined || !seedRunsInTheEnd(scenario)) return 0
  return Math.max(0, scenario.members - scenario.steps.filter(endsProcess).length)
}

/** `acquainted` is how many of the members are certain to list one another. Throws `SIMULATION_OPTIONS`. */
export function requireHeap(members: number, acquainted: number): void {
  // Bun has no such limit, and reports a multiple of its current use.
  if (process.versions['bun'] !== undefined) return
  const neededMib = Math.floor((members * MIN_BYTES_PER_MEMBER + acquainted * acquainted * MIN_BYTES_PER_PAIR) / MIB)
  const limitMib = Math.ceil(getHeapStatistics().heap_size_limit / MIB)
  if (neededMib <= limitMib) return
  throw new SimulationError(
    'SIMULATION_OPTIONS',
    `${members} members need at least ${neededMib} MiB of heap, and the limit is ${limitMib} MiB. ` +
      `Use fewer members, or raise the limit: NODE_OPTIONS=--max-old-space-size=${USUAL_FACTOR * neededMib}`,
  )
}
