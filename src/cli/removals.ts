/** The recent removals that `members` and `watch` show. An observer has only just started, so it asks members. */
import { escaped } from '../characters.ts'
import type { Cluster } from '../cluster/cluster.ts'
import { resolveOptions } from '../cluster/options.ts'
import type { IncidentCause } from '../layers/history/incident.ts'
import { realSurroundings } from '../net/surroundings.ts'
import type { Shared } from './observer.ts'
import { columns, counted, duration } from './text.ts'
import { type Survey, survey } from './why/survey.ts'
import { type Finding, isRemoval, verdict } from './why/verdict.ts'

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

const FIRST_ASKED = 3
const PATIENCE_MS = 1500
/** Every member sees every removal, so after one reply the others are hardly waited for. */
const GRACE_MS = 100

/** How much earlier or later than its peers a member that is cut off may notice that. */
const ISOLATION_SLACK_MS = 30_000

/** Newest first. Undefined if no member that keeps a history has replied. */
export async function fetchRemovals(observer: Cluster, shared: Shared): Promise<readonly Removal[] | undefined> {
  const { cluster, keys } = resolveOptions(shared)
  const hasReplied = (name: string): number => Number(observer.rtt(name) !== undefined)
  const asked = observer
    .members()
    .toSorted((one, other) => hasReplied(other.name) - hasReplied(one.name) || one.startedAtMs - other.startedAtMs)
    .slice(0, FIRST_ASKED)
    .map(({ host, port }) => ({ host, port }))
  const options = { cluster, keys, patienceMs: PATIENCE_MS, graceMs: GRACE_MS, surroundings: realSurroundings() }
  const found = await survey(asked, options)
  return found.accounts.length === 0 ? undefined : removalsOf(found)
}

export function removalsOf(found: Survey): readonly Removal[] {
  const observations = found.accounts.flatMap((account) => account.observations)
  const names = new Set(observations.filter(isRemoval).map(({ name }) => name))
  const findings = [...names]
    .flatMap((name) => verdict({ name }, found).findings)
    .filter(({ kind, ageMs }) => kind === 'removal' && ageMs <= RECENT_MS)
  return findings
    .filter((finding) => !isSeenFromOutside(finding, findings))
    .sort((one, other) => one.ageMs - other.ageMs)
    .map(({ name, byPeers, cause, ageMs, returned }) => ({
      name,
      address: byPeers[0]?.address,
      cause,
      ageMs,
      ...(returned !== undefined && { returnedAfterMs: returned.afterMs }),
    }))
}

/** A member that is cut off removes all its peers. That says nothing about them if more members removed it. */
function isSeenFromOutside({ byPeers }: Finding, all: readonly Finding[]): boolean {
  return byPeers.every(({ seenBy, ageMs }) =>
    all.some(
      (other) =>
        other.name === seenBy &&
        other.byPeers.length > byPeers.length &&
        ageMs <= other.ageMs + ISOLATION_SLACK_MS &&
        ageMs >= other.ageMs - (other.returned?.afterMs ?? Infinity),
    ),
  )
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
