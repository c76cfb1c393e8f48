/** The cluster's side of `rollcall/objects`: what it counts for each kind, and what it lends to that entry point. */
import type { Drain } from '../../cluster/drain/drain.ts'
import { counter, gauge, type StatRule } from '../../cluster/client/metrics.ts'
import type { Warn } from '../../cluster/client/warn.ts'
import { RollcallError } from '../../errors.ts'
import type { DirectClient } from '../messaging/direct/client.ts'
import type { Method, MethodOptions } from '../messaging/direct/method.ts'
import type { Surroundings } from '../../runtime/surroundings.ts'

export { EarlyReply } from '../messaging/direct/early-reply.ts'

/** The numbers of one kind of `rollcall/objects` on this member. */
export interface ObjectStats {
  /** Objects that are in memory now. */
  readonly loaded: number
  /** Calls of `load`, including those after a refused or failed save. */
  readonly loads: number
  /** Calls of `load` and `version` that threw, timed out or returned something invalid. */
  readonly failedLoads: number
  /** Saves that returned false, usually because another member had written first. */
  readonly refusedSaves: number
  /** Saves that threw, timed out or returned no boolean. */
  readonly failedSaves: number
}

export type ObjectCounters = Record<keyof ObjectStats, number>

/** @internal */
export interface ObjectsSupport {
  readonly surroundings: Pick<Surroundings, 'now' | 'timer' | 'immediate' | 'randomness' | 'handedOver' | 'collections'>
  readonly warn: Warn
  readonly kinds: ObjectKinds
  readonly drain: Pick<Drain, 'work' | 'ticket'>
  readonly direct: Pick<DirectClient<unknown, unknown>, 'watchStalls' | 'reserve'>
  /** A method whose calls a leave awaits, however long their timeout is. Their options are not checked. */
  method<In, Out>(name: string, options: MethodOptions<In, Out>): Method<In, Out>
}

const LABEL = 'kind'

/** @internal */
export const OBJECT_METRICS: readonly StatRule[] = [
  gauge('objectsByKind.*.loaded', 'objects_loaded', 'objects in this member’s memory', LABEL),
  counter('objectsByKind.*.loads', 'object_loads', 'loads of an object from the database', LABEL),
  counter(
    'objectsByKind.*.failedLoads',
    'object_failed_loads',
    'loads and version queries that threw or timed out',
    LABEL,
  ),
  counter(
    'objectsByKind.*.refusedSaves',
    'object_refused_saves',
    'saves that the database refused, because it had another version',
    LABEL,
  ),
  counter('objectsByKind.*.failedSaves', 'object_failed_saves', 'saves that threw or timed out', LABEL),
]

export class ObjectKinds {
  /** Key: kind. Bound: the service's own calls. */
  readonly #counters = new Map<string, ObjectCounters>()

  get stats(): { readonly objectsByKind: Readonly<Record<string, ObjectStats>> } {
    return { objectsByKind: Object.fromEntries(this.#counters) }
  }

  /** This member keeps objects of that kind. */
  add(kind: string): ObjectCounters {
    if (this.#counters.has(kind)) {
      const remedy = 'call createObjects() once for each kind, and share its result'
      throw new RollcallError('ROLLCALL_STATE', `this member already keeps objects of the kind "${kind}"; ${remedy}`)
    }
    const counters = { loaded: 0, loads: 0, failedLoads: 0, refusedSaves: 0, failedSaves: 0 }
    this.#counters.set(kind, counters)
    return counters
  }
}
