/** Which scenarios of a search are deployments. */
import { HARSH_SHAPE_FAULTS, includesSet, type SearchFault } from '../constraints.ts'

/** A harsh search plays one more scenario, a deployment, for each seed that is a multiple of this. */
export const DEPLOY_EVERY: number = 5

/** A deployment has these itself. Other faults need scenarios of the usual shapes too. */
const OWN_FAULTS: readonly SearchFault[] = ['deploy', 'blackout', 'add']

/** Whether these faults ask for deployments by name, and not merely as a part of `harsh`. */
export function namesDeployments(faults: readonly SearchFault[]): boolean {
  return faults.includes('blackout') || (faults.includes('deploy') && !includesSet(faults, HARSH_SHAPE_FAULTS))
}

/** The deployments are numbered, so that they can take the operations in turn. Undefined if that seed has none. */
export function deploymentTurn(seed: number, faults: readonly SearchFault[]): number | undefined {
  if (!faults.includes('deploy') && !faults.includes('blackout')) return undefined
  const hasOnlyOwn = faults.every(
    (fault) => OWN_FAULTS.includes(fault) && (fault !== 'add' || faults.includes('deploy')),
  )
  const every = hasOnlyOwn ? 1 : includesSet(faults, HARSH_SHAPE_FAULTS) ? DEPLOY_EVERY : 2
  return seed % every === 0 ? Math.abs(seed / every - 1) : undefined
}
