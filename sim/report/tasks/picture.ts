/** What a report shows of tasks. Its size is bounded, however many keys and runs there were. */
import { abridged } from '../../kernel/long-lines.ts'
import type { TaskGroup, TaskRecord, TaskRun } from '../../kernel/task-record.ts'
import { endingOf } from './endings.ts'
import { type Episode, episodesOf, type Lapse, type LapseKind, lapsesOf } from './lapses.ts'

/** These hold for all names together. What ran twice or nowhere for longest is kept. */
const MOST_NAMES = 100
const MOST_LANES = 12
const MOST_PERIODS = 300
const MOST_KEYS = 1000
const MOST_RUNS = 8000
const MOST_COUNTS = 12_000
/** The latest are kept. */
const MOST_RUNS_OF_A_KEY = 100
const MOST_ROWS = 64
const NAMED_KEYS = 3
const LONGEST_KEY = 120

export interface Span {
  readonly fromMs: number
  readonly toMs: number
  /** It still lasted at the end. */
  readonly isOpen: boolean
}

/** A time in which at least one key ran twice, or nowhere. */
export interface Period extends Span {
  readonly kind: LapseKind
  /** It joins brief lapses, between which all keys ran once. */
  readonly hasBreaks: boolean
  readonly keyCount: number
  /** The first few. */
  readonly keys: readonly string[]
  /** Of one key, without a break. */
  readonly longestMs: number
  /** The run of the first key whose start or end began it. Undefined if that key had just been set. */
  readonly cause: Pick<PicturedRun, 'host' | 'ending'> | undefined
}

export interface PicturedRun extends Span {
  readonly host: number
  /** Why it ended or is stopping. Empty if it goes on. */
  readonly ending: string
  /** The same in a word or two. */
  readonly label: string
}

export interface PicturedKey {
  readonly key: string
  readonly runs: readonly PicturedRun[]
  readonly omittedRuns: number
  readonly lapses: readonly (Span & { readonly kind: LapseKind })[]
}

/** From that time on, so many keys run on a host. */
export interface Count {
  readonly atMs: number
  readonly keys: number
}

export interface Lane {
  readonly rows: readonly { readonly host: number; readonly counts: readonly Count[] }[]
  readonly omittedHosts: number
  /** Of the changes within this time, only the last is kept. 0 if all are. */
  readonly resolutionMs: number
}

export interface PicturedTasks {
  readonly name: string
  readonly keyCount: number
  readonly runCount: number
  readonly periodCounts: Readonly<Record<LapseKind, number>>
  /** The earliest first. */
  readonly periods: readonly Period[]
  /** Those that the reader can pick, in their alphabetical order. */
  readonly keys: readonly PicturedKey[]
  readonly lane: Lane | undefined
}

export interface TasksPicture {
  readonly names: readonly PicturedTasks[]
  readonly omittedNames: number
  /** Set if the record was full at that time. Nothing later is shown. */
  readonly fullMs: number | undefined
  readonly endMs: number
}

/** By their places in the picture. */
export interface PickedKey {
  readonly name: number
  readonly key: number
}

interface Key {
  readonly key: string
  readonly runs: readonly TaskRun[]
  readonly lapses: readonly Lapse[]
}

interface Name {
  readonly group: TaskGroup
  readonly runs: readonly TaskRun[]
  readonly keys: readonly Key[]
  readonly episodes: readonly Episode[]
}

export function tasksPictureOf(record: TaskRecord, runEndMs: number): TasksPicture {
  const endMs = Math.min(runEndMs, record.fullMs)
  const all = namesOf(record, endMs)
  const troubleOf = (lapses: readonly (Lapse | Episode)[]): number =>
    lapses.reduce((sum, { fromMs, toMs }) => sum + Math.min(toMs, endMs) - fromMs, 0)
  const ranked = highest(all, ({ episodes }) => troubleOf(episodes)).slice(0, MOST_NAMES)
  const lanes = ranked.slice(0, MOST_LANES)
  // Hours of brief handovers must not displace the one time that a key ran twice.
  const byKind = Map.groupBy(
    ranked.flatMap(({ episodes }) => episodes),
    ({ kind }) => kind,
  )
  const episodes = new Set(
    byKind.values().flatMap((own) => highest(own, (one) => troubleOf([one])).slice(0, MOST_PERIODS / byKind.size)),
  )
  const named = new Set(episodes.values().flatMap(({ lapses }) => lapses.slice(0, NAMED_KEYS)))
  const rankOf = ({ lapses }: Key): number => troubleOf(lapses) + (lapses.some((one) => named.has(one)) ? endMs : 0)
  const keys = withinBudget(
    highest(
      ranked.flatMap((name) => name.keys),
      rankOf,
    ),
  )
  const names = ranked.map((name): PicturedTasks => ({
    name: name.group.name,
    keyCount: name.keys.length,
    runCount: name.runs.length,
    periodCounts: { twice: countOf(name.episodes, 'twice'), nowhere: countOf(name.episodes, 'nowhere') },
    periods: name.episodes.filter((one) => episodes.has(one)).map((one) => periodOf(one, endMs)),
    keys: name.keys
      .filter((key) => keys.has(key))
      .toSorted((one, other) => compareNames(one.key, other.key))
      .map((key) => keyOf(key, endMs)),
    lane: lanes.includes(name) ? laneOf(name, endMs, MOST_COUNTS / lanes.length) : undefined,
  }))
  return {
    names: names.toSorted((one, other) => compareNames(one.name, other.name)),
    omittedNames: all.length - names.length,
    fullMs: record.fullMs === Infinity ? undefined : record.fullMs,
    endMs,
  }
}

function namesOf(record: TaskRecord, endMs: number): readonly Name[] {
  const runsByGroup = Map.groupBy(record.runs, ({ group }) => group)
  const demandsByGroup = Map.groupBy(record.demands, ({ group }) => group)
  return Array.from(demandsByGroup, ([group, demands]) => {
    const runs = runsByGroup.get(group) ?? []
    const runsByKey = Map.groupBy(runs, ({ key }) => key)
    const demandsByKey = Map.groupBy(demands, ({ key }) => key)
    const keys = Array.from(demandsByKey, ([key, own]): Key => {
      const ownRuns = runsByKey.get(key) ?? []
      return { key, runs: ownRuns, lapses: lapsesOf(key, ownRuns, own).filter(({ fromMs }) => fromMs < endMs) }
    })
    return { group, runs, keys, episodes: episodesOf(keys.flatMap(({ lapses }) => lapses)) }
  })
}

function highest<Item>(items: readonly Item[], rankOf: (item: Item) => number): readonly Item[] {
  const ranks = items.map((item) => ({ item, rank: rankOf(item) }))
  return ranks.toSorted((one, other) => other.rank - one.rank).map(({ item }) => item)
}

/** `tenant-9` comes before `tenant-10`, in every locale. */
function compareNames(one: string, other: string): number {
  const [first, second] = [one, other].map((name) => name.replaceAll(/\d+/g, (digits) => digits.padStart(16, '0')))
  return first === second ? 0 : (first as string) < (second as string) ? -1 : 1
}

function withinBudget(ranked: readonly Key[]): ReadonlySet<Key> {
  let runs = 0
  return new Set(
    ranked.slice(0, MOST_KEYS).filter((key) => (runs += Math.min(key.runs.length, MOST_RUNS_OF_A_KEY)) <= MOST_RUNS),
  )
}

function countOf(episodes: readonly Episode[], wanted: LapseKind): number {
  return episodes.filter(({ kind }) => kind === wanted).length
}

function spanOf(fromMs: number, toMs: number, endMs: number): Span {
  return { fromMs, toMs: Math.min(toMs, endMs), isOpen: toMs > endMs }
}

function periodOf({ kind, fromMs, toMs, hasBreaks, lapses }: Episode, endMs: number): Period {
  const keys = [...new Set(lapses.map(({ key }) => key))]
  const cause = lapses[0]?.cause
  return {
    kind,
    ...spanOf(fromMs, toMs, endMs),
    hasBreaks,
    keyCount: keys.length,
    keys: keys.slice(0, NAMED_KEYS).map((key) => abridged(key, LONGEST_KEY)),
    longestMs: lapses.reduce((most, lapse) => Math.max(most, Math.min(lapse.toMs, endMs) - lapse.fromMs), 0),
    cause: cause && { host: cause.member.host.number, ending: endingOf(cause) },
  }
}

function keyOf({ key, runs, lapses }: Key, endMs: number): PicturedKey {
  const kept = runs.slice(-MOST_RUNS_OF_A_KEY)
  const sinceMs = kept.length < runs.length ? (kept[0] as TaskRun).fromMs : 0
  return {
    key: abridged(key, LONGEST_KEY),
    runs: kept.map((run) => ({
      ...spanOf(run.fromMs, run.end?.atMs ?? Infinity, endMs),
      host: run.member.host.number,
      ending: endingOf(run),
      label: run.end === undefined ? '' : `end: ${run.abort?.kind ?? run.end.byProcess}`,
    })),
    omittedRuns: runs.length - kept.length,
    lapses: lapses
      .filter(({ toMs }) => toMs > sinceMs)
      .slice(-2 * MOST_RUNS_OF_A_KEY)
      .map(({ kind, fromMs, toMs }) => ({ kind, ...spanOf(fromMs, toMs, endMs) })),
  }
}

function laneOf({ group, runs }: Name, endMs: number, mostCounts: number): Lane {
  const byHost = Map.groupBy(runs, ({ member }) => member.host.number)
  const hosts = [...group.hostNumbers].toSorted((one, other) => one - other)
  const rows = hosts.slice(0, MOST_ROWS).map((host) => ({ host, counts: countsOf(byHost.get(host) ?? [], endMs) }))
  const lane = { rows, omittedHosts: hosts.length - rows.length, resolutionMs: 0 }
  for (let resolutionMs = 1; lane.rows.flatMap(({ counts }) => counts).length > mostCounts; resolutionMs *= 2) {
    const binOf = (count: Count | undefined): number => Math.floor((count?.atMs ?? Infinity) / resolutionMs)
    lane.resolutionMs = resolutionMs
    lane.rows = lane.rows.map(({ host, counts }) => ({
      host,
      counts: counts.filter((count, index) => binOf(count) !== binOf(counts[index + 1])),
    }))
  }
  return lane
}

function countsOf(runs: readonly TaskRun[], endMs: number): readonly Count[] {
  const changes = new Map<number, number>()
  for (const { fromMs, end } of runs) {
    changes.set(fromMs, (changes.get(fromMs) ?? 0) + 1)
    if (end !== undefined && end.atMs <= endMs) changes.set(end.atMs, (changes.get(end.atMs) ?? 0) - 1)
  }
  let keys = 0
  return [...changes]
    .filter(([, change]) => change !== 0)
    .toSorted(([one], [other]) => one - other)
    .map(([atMs, change]) => ({ atMs, keys: (keys += change) }))
}
