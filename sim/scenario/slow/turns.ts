/** Which scenarios of a search have a slow service. */
import { HARSH_SHAPE_FAULTS, includesSet, type SearchFault } from '../constraints.ts'

/** Coprime to the other cycles of a harsh search. */
const HARSH_EVERY = 9

/** Whether these faults ask for slow services by name, and not merely as a part of `harsh`. */
export function namesSlowServices(faults: readonly SearchFault[]): boolean {
  return faults.includes('slow-service') && !includesSet(faults, HARSH_SHAPE_FAULTS)
}

/** These scenarios are numbered, so that they can take the delays in turn. Undefined if that seed has none. */
export function slowTurn(seed: number, faults: readonly SearchFault[]): number | undefined {
  if (!faults.includes('slow-service')) return undefined
  if (!namesSlowServices(faults)) return seed % HARSH_EVERY === 0 ? Math.abs(seed / HARSH_EVERY - 1) : undefined
  if (faults.length === 1) return Math.abs(seed - 1)
  // Deployments and partial partitions take the even seeds.
  return seed % 2 === 0 ? undefined : Math.abs((seed - 1) / 2)
}
