/** Which scenarios of a search are partial partitions. */
import { HARSH_SHAPE_FAULTS, includesSet, type SearchFault } from '../constraints.ts'

/** Two that are apart, and a bridge. */
export const MIN_PARTIAL_MEMBERS: number = 3

/** Coprime to the cycles of harsh shapes and of deployments, so that a swarm keeps some of each. */
const HARSH_EVERY = 7

/** Whether these faults ask for partial partitions by name, and not merely as a part of `harsh`. */
export function namesPartialPartitions(faults: readonly SearchFault[]): boolean {
  return faults.includes('partial-partition') && !includesSet(faults, HARSH_SHAPE_FAULTS)
}

/** Why a search of this size cannot have the partial partitions that it names. Undefined if it can. */
export function partialSizeProblem(
  faults: readonly SearchFault[],
  membersAtMost: number = Infinity,
): string | undefined {
  if (membersAtMost >= MIN_PARTIAL_MEMBERS || !namesPartialPartitions(faults)) return undefined
  return `a partial partition needs at least ${MIN_PARTIAL_MEMBERS} members, since one is the bridge; add members, or use the fault cut`
}

/** The partial partitions are numbered, so that they can take the shapes in turn. Undefined if that seed has none. */
export function partialTurn(seed: number, faults: readonly SearchFault[]): number | undefined {
  if (!faults.includes('partial-partition')) return undefined
  const every = seedsPerTurn(faults)
  return seed % every === 0 ? Math.abs(seed / every - 1) : undefined
}

/** Other faults need scenarios of the usual shapes too, and deployments take the even seeds. */
function seedsPerTurn(faults: readonly SearchFault[]): number {
  if (includesSet(faults, HARSH_SHAPE_FAULTS)) return HARSH_EVERY
  const deploys = (fault: SearchFault): boolean => fault === 'deploy' || fault === 'blackout'
  if (faults.every((fault) => fault === 'partial-partition' || deploys(fault))) return 1
  return faults.some(deploys) ? 3 : 2
}
