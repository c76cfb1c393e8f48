/** The recent removals that `members` and `watch` show. An observer has only just started, so it asks members. */
import { escaped } from '../input/characters.ts'
import type { Cluster } from '../api/cluster.ts'
import { resolveOptions } from '../cluster/options.ts'
import type { IncidentCause } from '../cluster/history/incident.ts'
import { realSurroundings } from '../net/surroundings.ts'
import type { Surroundings } from '../runtime/surroundings.ts'
import { cellsOf } from './cells.ts'
import type { Shared } from './observer.ts'
import { BRIEF_GRACE_MS, BRIEF_LINK_WITNESSES, resolveAll } from './survey/fetch.ts'
import { OLDEST_ASKED } from './survey/lists.ts'
import { omittedBy } from './survey/unreached.ts'
import type { Sides } from './survey/sides.ts'
import { type Survey, survey } from './survey/survey.ts'
import { seedOf } from './targets.ts'
import { columns, counted, duration, namesText, wrapped } from './text.ts'
import { type Explained, explainRemovals, isBystander } from './why/causes.ts'

export interface Removal {
  readonly name: string
  readonly address: string | undefined
  readonly cause: IncidentCause
  readonly ageMs: number
  /** Absent if it has not returned. */
  readonly returnedAfterMs?: number
  /** Present if others still list that process: the members in whose view it is removed. */
  readonly removedBy?: readonly string[]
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
    .map((removal) => ({ ...summaryOf(removal), ...dissentOf(removal, found) }))
}

function dissentOf({ byPeers, returned }: Explained, { listed }: Survey): Pick<Removal, 'removedBy'> {
  if (returned !== undefined || !listed.some(({ instance }) => instance === byPeers[0].instance)) return {}
  return { removedBy: byPeers.map(({ seenBy }) => seenBy).sort() }
}

/** What has become of a removed member, or nothing if it is gone. */
export function outcomeText({ returnedAfterMs, removedBy }: Removal): string {
  if (removedBy !== undefined) return `still runs; removed by ${escaped(namesText(removedBy))}`
  return returnedAfterMs === undefined ? '' : `returned after ${duration(returnedAfterMs)}`
}

/** Graceful leaves are left out first, so that a deploy does not hide a failure. */
export function shownRemovals(removals: readonly Removal[]): readonly Removal[] {
  const isGraceful = ({ cause }: Removal): number => Number(cause === 'left')
  const shown = new Set(removals.toSorted((one, other) => isGraceful(one) - isGraceful(other)).slice(0, MOST_SHOWN))
  return removals.filter((removal) => shown.has(removal))
}

export function summaryOf({ name, address, cause, ageMs, returned }: Explained): Removal {
  return { name, address, cause, ageMs, ...(returned !== undefined && { returnedAfterMs: returned.afterMs }) }
}

/** A cause for people. JSON has the cause itself. */
export function causeText(cause: IncidentCause): string {
  return cause === 'port-closed' ? 'killed or firewalled' : cause
}

/** A paragraph, or nothing. An outcome that does not fit into its row goes below it. */
export function removalLines(removals: readonly Removal[], width: number): readonly string[] {
  if (removals.length === 0) return []
  const shown = shownRemovals(removals)
  const cells = shown.map(({ name, address = '', cause, ageMs }) => [
    escaped(name),
    escaped(address),
    `${duration(ageMs)} ago`,
    causeText(cause),
  ])
  const [header = '', ...rows] = columns([['name', 'address', 'when', 'cause'], ...cells], 4)
  const withOutcomes = shown.flatMap((removal, index) => {
    const [row = '', outcome] = [rows[index], outcomeText(removal)]
    const line = `${row}  ${outcome}`.trimEnd()
    return outcome === '' || cellsOf(line) <= width ? [line] : [row.trimEnd(), ...wrapped(`  ${outcome}`, width)]
  })
  return [
    '',
    ...wrapped('removed in the last hour (`rollcall why NAME SEED` has the evidence):', width),
    header.trimEnd(),
    ...withOutcomes,
    ...(removals.length > shown.length ? [`and ${counted(removals.length - shown.length, 'other')}`] : []),
  ]
}
