/** What a user's service is given that an ordinary one does not have. All else, such as timers and clocks, it has from Node. */
import type { Cluster } from '../../src/cluster/cluster.ts'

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

/** A `Cluster` through which a test may also send what the validators reject. */
export type TestedCluster<M, D, P> = Pick<Cluster, 'setMetadata'> & Cluster<M, D, P> & Pick<Cluster<M>, 'send' | 'broadcast' | 'ask' | 'askAll' | 'presence'>
