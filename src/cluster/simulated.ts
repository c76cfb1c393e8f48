/** How a `new Cluster()` in a simulated program finds its host. */
import type { Surroundings } from '../runtime/surroundings.ts'

/** What a simulated host provides for one cluster. */
export interface Placement {
  /** Equivalent to the options given. */
  readonly options: unknown
  readonly surroundings: Surroundings
  onCreate(cluster: object): void
  onStart(cluster: object): void
}

/** Key of a global function, because a test runner or a bundler may give the program another copy of rollcall than the simulator's. */
export const PLACE_CLUSTER: symbol = Symbol.for('rollcall.placeCluster')

/** Undefined unless the caller is a simulated program. */
export function simulatedPlacement(options: unknown): Placement | undefined {
  const place = Reflect.get(globalThis, PLACE_CLUSTER) as typeof simulatedPlacement | undefined
  return place?.(options)
}
