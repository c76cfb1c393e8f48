/**
 * The part of a scenario that only tests rollcall itself. It is no public API: only the swarm generates it. It has one
 * field of its own in the file, so such a scenario is still a valid {@link Scenario} to parse, play and shrink.
 */
import { isLeaseStep, namesakesIn, type Scenario } from './scenario.ts'

export interface InternalScenario extends Scenario {
  readonly internal?: InternalSetup | undefined
}

export interface InternalSetup {
  /** Members get no `name` option, so each process has a new name. */
  readonly defaultNames?: boolean | undefined
  /** Each host's member starts with metadata of a size in this range, which the seed and the host's name decide. */
  readonly metadataBytes?: MetadataSizes | undefined
  /** The failed members that all remember at the start. It needs `warm`. */
  readonly history?: FailureHistory | undefined
  /** Added hosts that run a member of another cluster, without seeds. */
  readonly foreign?: readonly string[] | undefined
  /** Hosts that reach each other without passing their uplinks. */
  readonly site?: readonly string[] | undefined
  /** The run fails if running members are suspected more often than this. Only for scenarios whose faults explain none. */
  readonly falseSuspicionsAtMost?: number | undefined
  /** The run fails unless traffic is at its idle rate so long after the last step, or if a reachable member is removed. */
  readonly idleWithinMs?: number | undefined
}

/** In bytes, when encoded. */
export interface MetadataSizes {
  readonly atLeast: number
  readonly atMost: number
}

/** For how long traffic is measured once {@link InternalSetup.idleWithinMs} is over. */
export const IDLE_WINDOW_MS = 10_000

/** Voters and name conflicts need names that are known in advance. */
export function needsFixedNames({ steps }: Pick<Scenario, 'steps'>): boolean {
  return namesakesIn({ steps }).size > 0 || steps.some(isLeaseStep)
}

/** `count` members failed, one every `everyMs` until the start. Nobody has their addresses. */
export interface FailureHistory {
  readonly count: number
  readonly everyMs: number
}
