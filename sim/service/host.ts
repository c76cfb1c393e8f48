/** What a user's service is given that an ordinary one does not have. All else, such as timers and clocks, it has from Node. */
// From the entry point, so that users' declarations can name its types even if they import only `rollcall/sim`.
import type { Cluster } from '../../src/index.ts'

/** `M`, `D` and `P` are the types of metadata, messages and presence values, as in `Cluster`. */
export interface Host<M = unknown, D = unknown, P = unknown> {
  /** The name of its member. */
  readonly name: string
  /** The member on this host. It is started once the factory is done, so handlers added there hear its first join. */
  readonly cluster: Cluster<M, D, P>
  /** Says something for people: it is in the report of the run, in its trace and among the last events of a failure, and changes nothing else. */
  log(said: string): void
  /** Aborted when the process ends: by a crash, or after its member has left. A restart calls the factory with a new `Host`. */
  readonly signal: AbortSignal
}

/**
 * A `Cluster` that also fits where the types of its validators are required. Methods take their signatures from the first part,
 * so a test may send anything, and cast what it receives to anything.
 */
export type TestedCluster<M, D, P, V> = Cluster<M> & Cluster<M & V, D, P>
