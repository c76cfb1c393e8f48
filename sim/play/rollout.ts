/** The option `rollout`. */
import { callable, type Check, number, optional } from '../../src/input/checks.ts'
import { optionsOf } from '../kernel/options.ts'
import { LONGEST_MS } from '../scenario/table.ts'
import type { Simulation } from '../simulation/simulation.ts'

/** How your orchestrator deploys. The type parameters are those of `Simulation`. */
export interface RolloutOptions<S = undefined, M = unknown, D = unknown, P = unknown, V = unknown> {
  /**
   * A deployment stops a member only if at most this many are then stopping, down or not ready. Other faults ignore it.
   * Default: all but one may stop together.
   */
  readonly maxUnavailable?: number | undefined
  /**
   * Whether the running process of this host is ready. It must be synchronous; throwing counts as false.
   * Default: its service is up and its member has started.
   */
  readonly ready?: ((sim: Simulation<S, M, D, P, V>, host: string) => boolean | undefined) | undefined
  /**
   * The time from `SIGTERM` to `SIGKILL`, unless a step has its own. Default: 30,000, which after a plain `leave` is enforced
   * only once the faults are over.
   */
  readonly graceMs?: number | undefined
}

export const rolloutCheck: Check = optionsOf({
  maxUnavailable: optional(number({ whole: true, atLeast: 1, atMost: Number.MAX_SAFE_INTEGER })),
  ready: optional(callable),
  // A scenario may have several grace periods in a row.
  graceMs: optional(number({ whole: false, atLeast: 1, atMost: LONGEST_MS / 10 })),
})
