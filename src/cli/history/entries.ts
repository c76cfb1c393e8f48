/** Groups removals by time and by address, so that each event is one entry. A pure function of the survey. */
import { byAge, groupedBy, type NonEmpty, series, TOGETHER_MS } from '../survey/observation.ts'
import type { Survey } from '../survey/survey.ts'
import { type Explained, explainRemovals, isBystander } from '../why/causes.ts'
import { endOf } from '../why/departures.ts'
import { hostNameOf } from '../why/subject.ts'

export type EntryKind = 'partition' | 'outage' | 'deploy' | 'shutdown' | 'crash-loop' | 'flapping' | 'removal'

export interface Entry {
  readonly kind: EntryKind
  /** Of its first removal. */
  readonly ageMs: number
  /** Oldest first. */
  readonly removals: NonEmpty<Explained>
}

type Groups = readonly NonEmpty<Explained>[]
type Rule = readonly [EntryKind, (removals: readonly Explained[], survey: Survey) => Groups]

/** Fewer may be chance. */
const LEAST_REPEATS = 3
/** Kubernetes waits up to five minutes before a restart. */
const REPEAT_GAP_MS = 600_000
/** How long a rollout may wait for a new process to become ready. */
const DEPLOY_GAP_MS = 120_000
/** Removals that are closer than this are not of a process and its successor. */
const RESTART_MS = 300

/** Each rule groups what the earlier ones have left. */
const RULES: readonly Rule[] = [
  ['partition', (all) => groupedBy(all, ({ partition }) => partition)],
  ['crash-loop', (all) => repeats(crashes(all), ({ name }) => name)],
  ['crash-loop', (all) => repeats(crashes(all), ({ address }) => address)],
  ['deploy', (all) => series(all.filter(isRestart), DEPLOY_GAP_MS).filter(isRolling)],
  ['crash-loop', (all) => repeats(all.filter(isCrash), ({ name }) => hostNameOf(name)).filter(isOneByOne)],
  ['crash-loop', (all) => repeats(all.filter(mayBeCrash), ({ address }) => address).filter(isMostlyCrashes)],
  ['deploy', (all, survey) => leaves(all).filter((group) => wasReplaced(group, survey))],
  ['shutdown', leaves],
  ['crash-loop', (all) => repeats(loneFailures(all), ({ address }) => address)],
  ['outage', outages],
  ['flapping', (all) => repeats(all.filter(isFailure), ({ name }) => name)],
  ['removal', (all) => all.map((each) => [each])],
]

/** Newest first. */
export function entriesOf(survey: Survey): readonly Entry[] {
  const removals = explainRemovals(survey).filter((each) => each.partition !== undefined || !isBystander(each))
  const rest = new Set(removals.reverse())
  const entries: Entry[] = []
  for (const [kind, groupsOf] of RULES) {
    for (const group of groupsOf([...rest], survey)) {
      entries.push({ kind, ageMs: group[0].ageMs, removals: group })
      for (const removal of group) rest.delete(removal)
    }
  }
  return entries.sort(byAge)
}

export function hasSurvived({ process }: Explained): boolean {
  return process === 'survived'
}

export function isFailure({ seen }: Explained): boolean {
  return seen !== 'left'
}

function isCrash(removal: Explained): boolean {
  return ['port-closed', 'exited', 'replaced'].includes(removal.seen) && !hasSurvived(removal)
}

/** Includes the silent restarts that would otherwise count toward an unrelated outage. */
function crashes(removals: readonly Explained[]): readonly Explained[] {
  const silent = new Set(outages(removals).flatMap(unrelatedRestarts))
  return removals.filter((each) => isCrash(each) || silent.has(each))
}

/** Processes that may have ended, and that no outage explains. */
function loneFailures(removals: readonly Explained[]): readonly Explained[] {
  const groups = outages(removals)
  const explained = new Set(groups.flat())
  for (const restart of groups.flatMap(unrelatedRestarts)) explained.delete(restart)
  return removals.filter((each) => isFailure(each) && !hasSurvived(each) && !explained.has(each))
}

/** If some members of an outage were absent together, a restart that overlaps no absence may be a coincidence. */
function unrelatedRestarts(outage: NonEmpty<Explained>): readonly Explained[] {
  const alone = outage.filter((one) => !outage.some((other) => wereBothAbsent(one, other)))
  return alone.length < outage.length ? alone.filter(mayBeCrash) : []
}

function wereBothAbsent(one: Explained, other: Explained): boolean {
  return one.address !== other.address && one.ageMs >= endOf(other) && other.ageMs >= endOf(one)
}

/** Hosts limit their ICMP errors, so a crash soon after another can look like silence. */
function mayBeCrash(removal: Explained): boolean {
  return isCrash(removal) || (isFailure(removal) && removal.process === 'ended')
}

function isMostlyCrashes(group: NonEmpty<Explained>): boolean {
  return 2 * group.filter(isCrash).length > group.length
}

function isRestart(removal: Explained): boolean {
  return isCrash(removal) && removal.returned !== undefined
}

/** A deploy without graceful leaves: the first member is back before the last one stops. */
function isRolling(group: NonEmpty<Explained>): boolean {
  const addresses = new Set(group.map(({ address }) => address))
  return addresses.size >= LEAST_REPEATS && group.some(({ ageMs }) => ageMs < endOf(group[0]) - RESTART_MS)
}

function isOneByOne(group: NonEmpty<Explained>): boolean {
  return series(group, RESTART_MS).length === group.length
}

/** A replacement may have another name and address, and may start first. */
function wasReplaced(group: NonEmpty<Explained>, { listed }: Survey): boolean {
  return group.some(
    ({ process, ageMs }) => process === 'ended' || listed.some(({ upMs }) => Math.abs(upMs - ageMs) < DEPLOY_GAP_MS),
  )
}

function repeats(removals: readonly Explained[], keyOf: (removal: Explained) => unknown): Groups {
  return groupedBy(removals, keyOf)
    .flatMap((group) => series(group, REPEAT_GAP_MS))
    .filter(({ length }) => length >= LEAST_REPEATS)
}

function leaves(removals: readonly Explained[]): Groups {
  const graceful = removals.filter((each) => !isFailure(each))
  return series(graceful, DEPLOY_GAP_MS).filter(({ length }) => length > 1)
}

/** Members that failed together, and in the same way. */
function outages(removals: readonly Explained[]): Groups {
  return groupedBy(removals.filter(isFailure), (each) => `${each.seen} ${hasSurvived(each)}`)
    .flatMap((group) => series(group, TOGETHER_MS))
    .filter((group) => group.some(({ name, address }) => name !== group[0].name && address !== group[0].address))
}
