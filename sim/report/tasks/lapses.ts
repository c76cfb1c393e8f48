/** The times in which a key ran twice, or was set and ran nowhere. */
import type { Demand, TaskRun } from '../../kernel/task-record.ts'

/** A shorter gap is part of an ordinary move. */
export const HANDOVER_MS = 250

export type LapseKind = 'twice' | 'nowhere'

/** Of one key. */
export interface Lapse {
  readonly kind: LapseKind
  readonly key: string
  readonly fromMs: number
  /** Infinite if it lasts. */
  readonly toMs: number
  /** The run whose start or end began it. Undefined if the key had just been set. */
  readonly cause: TaskRun | undefined
}

/** Lapses of one kind that overlap, or a series of brief ones, as when many keys move. */
export interface Episode {
  readonly kind: LapseKind
  readonly fromMs: number
  toMs: number
  hasBreaks: boolean
  /** The earliest first. */
  readonly lapses: Lapse[]
}

interface Change {
  readonly atMs: number
  readonly runs: number
  readonly demands: number
  readonly run?: TaskRun
}

/** The earliest first. What changes at one instant counts as one change. */
export function lapsesOf(key: string, runs: readonly TaskRun[], demands: readonly Demand[]): readonly Lapse[] {
  const changes: Change[] = [
    ...runs.flatMap((run) => [
      { atMs: run.fromMs, runs: 1, demands: 0, run },
      { atMs: run.end?.atMs ?? Infinity, runs: -1, demands: 0, run },
    ]),
    ...demands.flatMap(({ fromMs, toMs = Infinity }) => [
      { atMs: fromMs, runs: 0, demands: 1 },
      { atMs: toMs, runs: 0, demands: -1 },
    ]),
  ]
  const instants = [...Map.groupBy(changes, ({ atMs }) => atMs)].toSorted(([one], [other]) => one - other)
  const lapses: Lapse[] = []
  let [running, wanted] = [0, 0]
  let open: Omit<Lapse, 'toMs'> | undefined
  for (const [atMs, due] of instants) {
    for (const change of due) [running, wanted] = [running + change.runs, wanted + change.demands]
    const kind = running > 1 ? 'twice' : running === 0 && wanted > 0 ? 'nowhere' : undefined
    if (kind === open?.kind) continue
    if (open !== undefined) lapses.push({ ...open, toMs: atMs })
    const cause = due.findLast((change) => change.runs === (kind === 'twice' ? 1 : -1))?.run
    open = kind && { kind, key, fromMs: atMs, cause }
  }
  return lapses
}

/** The earliest first. */
export function episodesOf(lapses: readonly Lapse[]): readonly Episode[] {
  const byKind = Map.groupBy(
    lapses.toSorted((one, other) => one.fromMs - other.fromMs),
    ({ kind }) => kind,
  )
  const episodes = [...byKind.values()].flatMap((own) => {
    const single = own.map((lapse) => ({ ...lapse, lapses: [lapse], hasBreaks: false }))
    const unbroken = joined(single, (last, next) => next.fromMs <= last.toMs)
    return joined(unbroken, (last, next) => isBrief(last) && isBrief(next) && next.fromMs - last.toMs < HANDOVER_MS)
  })
  return episodes.toSorted((one, other) => one.fromMs - other.fromMs)
}

/** One with breaks is made of brief ones. */
function isBrief({ fromMs, toMs, hasBreaks }: Episode): boolean {
  return hasBreaks || toMs - fromMs < HANDOVER_MS
}

function joined(episodes: readonly Episode[], belong: (last: Episode, next: Episode) => boolean): readonly Episode[] {
  const all: Episode[] = []
  for (const next of episodes) {
    const last = all.at(-1)
    if (last === undefined || !belong(last, next)) all.push(next)
    else {
      last.hasBreaks ||= next.fromMs > last.toMs
      last.toMs = Math.max(last.toMs, next.toMs)
      for (const lapse of next.lapses) last.lapses.push(lapse)
    }
  }
  return all
}
