/** Measures how the members reacted to each fault and each leave, in one pass over the events. */
import type { Band } from './bands.ts'
import { MEASURES } from './causes.ts'
import { Doubts } from './doubts.ts'
import { countBy, type Event, isAboutProcess, KIND } from './events.ts'
import { type FailureHistory, Failures } from './failures.ts'
import { type Loss, type Reaction, Removals, type RowReaction } from './removals.ts'
import { factAt, type Run, Views } from './views.ts'

export interface MeasuredRun extends Run {
  readonly bands: readonly Band[]
  readonly panels: readonly (readonly number[])[]
  readonly endMs: number
}

/** Who removed whom, for one reason. */
export interface Verdict {
  readonly reason: 'left' | 'failed' | 'replaced'
  readonly observers: readonly number[]
  readonly subjects: readonly number[]
  /** Whether each of the observers removed each of the subjects. */
  readonly isComplete: boolean
}

export interface Detection extends Reaction {
  /** Indexes of its bands: several if they split the cluster together. */
  readonly bands: readonly number[]
  readonly fromMs: number
  /** The end of the period that shows it. */
  readonly toMs: number
  /** Whether it took members from lists that had them. `first` and `goneMs` are about those. */
  readonly hasLoss: boolean
  /** The observers that never dropped such a member. */
  readonly laggards: readonly number[]
  readonly rows: readonly RowReaction[]
  readonly verdicts: readonly Verdict[]
  /** The first of the failures among `verdicts`. */
  readonly firstFailure: Event | undefined
  /** Defined if some had declared its members failed before it began, and did not list them then. */
  readonly earlier: { readonly verdicts: readonly Verdict[]; readonly first: Event } | undefined
  /** These two are about its members in the whole run. */
  readonly failureHistory: FailureHistory
  readonly wasEverListed: boolean
  /** Defined unless it is the end of a member. */
  readonly doubts?: {
    readonly suspicion: Event | undefined
    readonly indirect: Event | undefined
    readonly omitsEnded: boolean
    /** Whether another fault may have caused a failure. */
    readonly isAmbiguous: boolean
  }
}

/** With more different groups of observers, one verdict stands for all. */
const MOST_VERDICTS = 3
/** A member's end is followed from before the events of its instant, which on a link without latency include its removal. */
const INSTANT_MS = 1e-6

interface Watched {
  readonly bands: readonly Band[]
  readonly loss?: Loss | undefined
  readonly removals?: Removals | undefined
  readonly doubts?: Doubts
}

export function detectionsOf(run: MeasuredRun): readonly Detection[] {
  const { hosts, panels } = run
  const panelOf = hosts.map((_, host) => panels.findIndex((panel) => panel.includes(host)))
  const watchers = new Watchers(run)
  const removalsOf = (loss: Loss): Removals => new Removals(loss, watchers.views, panels, panelOf)
  const faults = run.bands.filter(
    ({ cause, leaveMs }) => MEASURES[cause].follows !== undefined && leaveMs === undefined,
  )
  const isEnd = ({ cause }: Band): boolean => MEASURES[cause].follows === 'removal'
  const watched: (Watched & { readonly earlier: readonly Event[] })[] = []
  for (const [fromMs, begun] of Map.groupBy(faults, (band) => band.fromMs)) {
    const add = (one: Watched): void => {
      watched.push({ ...one, earlier: watchers.failures.standing(subjectsOf(one.bands) ?? []) })
      watchers.add(one, fromMs)
    }
    watchers.advance(fromMs - INSTANT_MS)
    for (const band of begun.filter(isEnd))
      add({ bands: [band], removals: removalsOf({ subjects: band.hosts, isLost: () => true, toMs: Infinity }) })
    watchers.advance(fromMs)
    const splits = begun.filter(({ kind }) => kind === 'split')
    const loss = lossOf(run, watchers.views, splits)
    const removals = loss && removalsOf(loss)
    const hasLoss = removals?.wasListed === true
    if (hasLoss) add({ bands: splits, loss, removals, doubts: doubtsOf(splits, loss) })
    for (const band of begun)
      if (!isEnd(band) && !(hasLoss && band.kind === 'split')) add({ bands: [band], doubts: doubtsOf([band]) })
  }
  watchers.advance(Infinity)
  const indexes = new Map(run.bands.map((band, index) => [band, index]))
  const overlaps = overlapCounter(faults.filter((band) => !isEnd(band)))
  return watched.map(({ earlier, ...one }) => ({
    bands: one.bands.map((band) => indexes.get(band) as number),
    earlier: earlier[0] && { verdicts: verdictsOf('failed', earlier), first: earlier[0] },
    failureHistory: watchers.failures.historyOf(subjectsOf(one.bands)),
    wasEverListed: watchers.failures.wasListed(subjectsOf(one.bands) ?? []),
    ...resultOf(one, run.endMs, overlaps),
  }))
}

/** The members that a line about these bands follows. Undefined for all. */
function subjectsOf(bands: readonly Band[]): readonly number[] | undefined {
  if (bands.length > 1 || bands.some(({ cause }) => MEASURES[cause].follows === 'all')) return undefined
  return [...new Set(bands.flatMap(({ hosts, named }) => [...hosts, ...named]))]
}

/** Passes each event to those that follow its subject. */
class Watchers {
  readonly views: Views
  readonly failures = new Failures()
  readonly #events: readonly Event[]
  readonly #all = new Set<Removals | Doubts>()
  /** By subject. Undefined is the key of those that follow all members. */
  readonly #bySubject = new Map<number | undefined, Set<Removals | Doubts>>()
  #nowMs = -Infinity

  constructor(run: Run) {
    this.views = new Views(run)
    this.#events = run.events
  }

  add({ bands, removals, doubts }: Watched, ms: number): void {
    const concerned = doubts === undefined ? bands.flatMap((band) => band.hosts) : doubts.subjects
    const earlier = concerned === undefined ? [this.#all] : [undefined, ...concerned].map((key) => this.#of(key))
    for (const watcher of earlier.values().flatMap((some) => some))
      if (watcher instanceof Doubts) watcher.cede(concerned, ms)
    for (const watcher of [removals, doubts].filter((one) => one !== undefined)) {
      this.#all.add(watcher)
      for (const subject of watcher.subjects ?? [undefined]) this.#of(subject).add(watcher)
    }
  }

  advance(ms: number): void {
    const { views } = this
    for (
      let event = this.#events[views.next];
      event !== undefined && event.atMs <= ms;
      event = this.#events[views.next]
    ) {
      if (isAboutProcess(event.kind)) this.#pass(event, this.#all)
      else for (const key of [undefined, event.subject]) this.#pass(event, this.#of(key))
      this.failures.apply(event, views)
      views.step()
    }
    this.#nowMs = Math.max(this.#nowMs, ms)
    views.moveTo(this.#nowMs)
  }

  #pass(event: Event, watchers: Set<Removals | Doubts>): void {
    for (const watcher of watchers) {
      if (!watcher.isOver(event.atMs)) watcher.apply(event, this.views)
      else
        for (const key of this.#all.delete(watcher) ? (watcher.subjects ?? [undefined]) : [])
          this.#of(key).delete(watcher)
    }
  }

  #of(subject: number | undefined): Set<Removals | Doubts> {
    return this.#bySubject.getOrInsertComputed(subject, () => new Set())
  }
}

/** What these splits, which begin together, take from whom. `views` is at their start. */
function lossOf({ facts }: Run, views: Views, splits: readonly Band[]): Loss | undefined {
  const { sides, fromMs } = views.fact
  if (splits[0]?.fromMs !== fromMs) return undefined
  const before = fromMs === 0 ? [] : factAt(facts, fromMs - INSTANT_MS).sides
  const up = views.up.slice()
  return {
    subjects: [...up.keys().filter((host) => up[host] === 1)],
    isLost: (observer, subject) =>
      up[subject] === 1 && sides[observer] !== sides[subject] && before[observer] === before[subject],
    toMs: splits.reduce((first, { toMs }) => Math.min(first, toMs), Infinity),
  }
}

function doubtsOf(bands: readonly Band[], loss?: Loss): Doubts {
  const concernsAll = bands.some(({ cause }) => MEASURES[cause].follows === 'all')
  return new Doubts({
    fromMs: (bands[0] as Band).fromMs,
    toMs: bands.reduce((last, { toMs }) => Math.max(last, toMs), 0),
    named: concernsAll ? undefined : new Set(bands.flatMap(({ named }) => named)),
    isLost: loss?.isLost,
  })
}

/** Gives a function that counts the bands which overlap a period. */
function overlapCounter(bands: readonly Band[]): (fromMs: number, toMs: number) => number {
  const ends = bands.map(({ toMs }) => toMs).sort((one, other) => one - other)
  return (fromMs, toMs) => countBy(bands, (band) => band.fromMs, toMs) - countBy(ends, (ms) => ms, fromMs - INSTANT_MS)
}

function resultOf(
  { bands, loss, removals, doubts }: Watched,
  endMs: number,
  overlaps: (fromMs: number, toMs: number) => number,
): Omit<Detection, 'bands' | 'earlier' | 'failureHistory' | 'wasEverListed'> {
  const { fromMs, toMs: faultEndMs, kind } = bands[0] as Band
  const { first, goneMs } = removals?.reaction ?? { first: undefined, goneMs: undefined }
  const events = doubts?.failures ?? removals?.events ?? []
  const laggards = removals?.laggards ?? []
  const unfinishedMs = loss?.toMs ?? (laggards.length > 0 ? endMs : faultEndMs)
  const toMs = Math.max(goneMs ?? unfinishedMs, events.at(-1)?.atMs ?? 0, kind === 'leave' ? faultEndMs : 0)
  const common = {
    fromMs,
    toMs,
    first,
    goneMs,
    laggards,
    firstFailure: events.find((event) => event.kind === KIND.failed),
    hasLoss: removals?.wasListed === true,
    rows: removals?.rows(endMs) ?? [],
    verdicts: (['left', 'failed', 'replaced'] as const).flatMap((reason) => verdictsOf(reason, events)),
  }
  if (doubts === undefined) return common
  const unexplained = events.findLast(({ observer, subject }) => loss?.isLost(observer, subject) !== true)
  return {
    ...common,
    doubts: {
      suspicion: doubts.firstSuspicion,
      indirect: doubts.firstIndirect,
      omitsEnded: doubts.omitsEnded,
      isAmbiguous: unexplained !== undefined && overlaps(fromMs, unexplained.atMs) > bands.length,
    },
  }
}

/** Members that the same observers removed share one. */
function verdictsOf(reason: Verdict['reason'], all: readonly Event[]): readonly Verdict[] {
  const sorted = (events: readonly Event[], part: 'observer' | 'subject'): readonly number[] =>
    [...new Set(events.map((event) => event[part]))].sort((one, other) => one - other)
  const verdictOf = (events: readonly Event[], isComplete: boolean): Verdict => ({
    reason,
    observers: sorted(events, 'observer'),
    subjects: sorted(events, 'subject'),
    isComplete,
  })
  const events = all.filter(({ kind }) => kind === KIND[reason])
  const bySubject = Map.groupBy(events, ({ subject }) => subject)
  const groups = Map.groupBy(bySubject.values(), (own) => sorted(own, 'observer').join())
  if (groups.size > MOST_VERDICTS) return [verdictOf(events, false)]
  return [...groups.values().map((group) => verdictOf(group.flat(), true))]
}
