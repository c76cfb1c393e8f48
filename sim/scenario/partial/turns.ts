/** Which scenarios of a search are partial partitions. */
import { HARSH_SHAPE_FAULTS, includesSet, isPartialKind, type PartialKind, type SearchFault } from '../constraints.ts'

/** Two that are apart, and a bridge. */
export const MIN_PARTIAL_MEMBERS: number = 3

/** Coprime to each other and to the cycles of harsh shapes and of deployments, so that a swarm keeps some of each. */
const HARSH_EVERY: Readonly<Record<PartialKind, number>> = { 'partial-partition': 7, firewall: 11 }

/** Whether these faults ask for partial partitions by name, and not merely as a part of `harsh`. */
export function namesPartialPartitions(faults: readonly SearchFault[]): boolean {
  return faults.some(isPartialKind) && !includesSet(faults, HARSH_SHAPE_FAULTS)
}

/** Why a search of this size cannot have the partial partitions that it names. Undefined if it can. */
export function partialSizeProblem(
  faults: readonly SearchFault[],
  membersAtMost: number = Infinity,
): string | undefined {
  if (membersAtMost >= MIN_PARTIAL_MEMBERS || !namesPartialPartitions(faults)) return undefined
  const subject = faults.includes('partial-partition') ? 'a partial partition' : 'the fault firewall'
  return `${subject} needs at least ${MIN_PARTIAL_MEMBERS} members, since one is the bridge; add members, or use the fault cut`
}

/** The partial partitions are numbered, so that they can take the shapes in turn. Undefined if that seed has none of this kind. */
export function partialTurn(seed: number, faults: readonly SearchFault[], kind: PartialKind): number | undefined {
  if (!faults.includes(kind)) return undefined
  if (includesSet(faults, HARSH_SHAPE_FAULTS)) return turnOf(seed, HARSH_EVERY[kind])
  const turn = turnOf(seed, seedsPerTurn(faults))
  if (turn === undefined || !faults.some((fault) => isPartialKind(fault) && fault !== kind)) return turn
  // The two kinds alternate in pairs, since deployments may take every second turn.
  return (turn % 4 < 2 ? 'partial-partition' : 'firewall') === kind ? turn : undefined
}

function turnOf(seed: number, every: number): number | undefined {
  return seed % every === 0 ? Math.abs(seed / every - 1) : undefined
}

/** Other faults need scenarios of the usual shapes too, and deployments take the even seeds. */
function seedsPerTurn(faults: readonly SearchFault[]): number {
  const deploys = (fault: SearchFault): boolean => fault === 'deploy' || fault === 'blackout'
  if (faults.every((fault) => isPartialKind(fault) || deploys(fault))) return 1
  return faults.some(deploys) ? 3 : 2
}
