/** The recent removals that `members` and `watch` show. An observer has only just started, so it asks members. */
import { escaped } from '../characters.ts'
import type { Cluster } from '../cluster/cluster.ts'
import { resolveOptions } from '../cluster/options.ts'
import type { IncidentCause } from '../layers/history/incident.ts'
import { realSurroundings } from '../net/surroundings.ts'
import type { Surroundings } from '../surroundings.ts'
import type { Shared } from './observer.ts'
import { BRIEF_GRACE_MS, BRIEF_LINK_WITNESSES, resolveAll } from './survey/fetch.ts'
import { OLDEST_ASKED } from './survey/lists.ts'
import { omittedBy } from './survey/unreached.ts'
import type { Sides } from './survey/sides.ts'
import { type Survey, survey } from './survey/survey.ts'
import { seedOf } from './targets.ts'
import { columns, counted, duration } from './text.ts'
import { type Explained, explainRemovals, isBystander } from './why/causes.ts'

export interface Removal {
  readonly name: string
  readonly address: string | undefined
  readonly cause: IncidentCause
  readonly ageMs: number
  /** Absent if it has not returned. */
  readonly returnedAfterMs?: number
}

const RECENT_MS = 3_600_000
const MOST_SHOWN = 10

const PATIENCE_MS = 1500

interface Recent {
  /** Newest first. Undefined if no member that keeps a history has replied. */
  readonly removals: readonly Removal[] | undefined
  readonly sides: Sides | undefined
  readonly brokenLinks: Survey['brokenLinks']
  readonly unreached: Survey['unreached']
  /** Members that the observer leaves out. */
  readonly omitted: readonly string[]
}

export async function fetchRemovals(
  observer: Cluster,
  given: readonly string[],
  shared: Shared,
  surroundings: Surroundings = realSurroundings(),
): Promise<Recent> {
  const { cluster, keys } = resolveOptions(shared)
  const seeds = await resolveAll(given.map(seedOf), surroundings)
  const hasReplied = (name: string): number => Number(observer.rtt(name) !== undefined)
  const asked = observer
    .members()
    .toSorted((one, other) => hasReplied(other.name) - hasReplied(one.name) || one.startedAtMs - other.startedAtMs)
    .slice(0, OLDEST_ASKED)
    .map(({ host, port }) => ({ host, port }))
  const options = { cluster, keys, patienceMs: PATIENCE_MS, graceMs: BRIEF_GRACE_MS, surroundings }
  const found = await survey(seeds, { ...options, peers: asked, linkWitnesses: BRIEF_LINK_WITNESSES })
  const { accounts, sides, brokenLinks, unreached } = found
  return {
    removals: accounts.length === 0 ? undefined : removalsOf(found),
    sides,
    brokenLinks,
    unreached,
    omitted: omittedBy(observer, found),
  }
}

export function removalsOf(found: Survey): readonly Removal[] {
  return explainRemovals(found)
    .filter((removal) => removal.ageMs <= RECENT_MS && !isBystander(removal))
    .map(summaryOf)
}

export function summaryOf({ name, address, cause, ageMs, returned }: Explained): Removal {
  return { name, address, cause, ageMs, ...(returned !== undefined && { returnedAfterMs: returned.afterMs }) }
}

/** A paragraph, or nothing. Graceful leaves are left out first, so that a deploy does not hide a failure. */
export function removalLines(removals: readonly Removal[]): readonly string[] {
  if (removals.length === 0) return []
  const isGraceful = ({ cause }: Removal): number => Number(cause === 'left')
  const shown = new Set(removals.toSorted((one, other) => isGraceful(one) - isGraceful(other)).slice(0, MOST_SHOWN))
  const rows = removals
    .filter((removal) => shown.has(removal))
    .map(({ name, address = '', cause, ageMs, returnedAfterMs }) => [
      escaped(name),
      escaped(address),
      `${duration(ageMs)} ago`,
      cause,
      returnedAfterMs === undefined ? '' : `returned after ${duration(returnedAfterMs)}`,
    ])
  return [
    '',
    'removed in the last hour (`rollcall why NAME SEED` has the evidence):',
    ...columns(rows, 5).map((row) => row.trimEnd()),
    ...(removals.length > shown.size ? [`and ${counted(removals.length - shown.size, 'other')}`] : []),
  ]
}
