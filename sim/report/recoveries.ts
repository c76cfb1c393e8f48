/** Measures how long the lists took to be correct after each heal, restart, resumption and added member. */
import type { Band } from './bands.ts'
import { MEASURES, type RecoveryKind } from './causes.ts'
import type { MeasuredRun } from './detections.ts'
import { Views } from './views.ts'
import { hostsText } from './words.ts'

export interface Recovery {
  readonly kind: RecoveryKind
  /** Of the faults that ended. */
  readonly labels: readonly string[]
  readonly fromMs: number
  /** When all lists were correct; otherwise when the next fault began, or the run ended. */
  readonly toMs: number
  readonly outcome: 'unaffected' | 'agreed' | 'correct' | 'interrupted' | 'unfinished' | 'memberless'
}

interface Pending extends Pick<Recovery, 'kind' | 'labels' | 'fromMs'> {
  /** The hosts whose members have to start first. */
  readonly awaited: readonly number[]
}

export function recoveriesOf(run: MeasuredRun): readonly Recovery[] {
  const { bands, endMs } = run
  const starts = new Set(bands.filter(changesLists).map(({ fromMs }) => fromMs))
  const ends = Map.groupBy(beginningsOf(run), ({ fromMs }) => fromMs)
  const views = new Views(run)
  const recoveries: Recovery[] = []
  const pending = new Set<Pending>()
  const hasStarted = ({ awaited }: Pending): boolean => awaited.every((host) => views.up[host] === 1)
  const finish = (one: Pending, toMs: number, outcome: Recovery['outcome']): void => {
    const { kind, labels, fromMs } = one
    pending.delete(one)
    // After most short stalls there is nothing to recover from.
    if (kind !== 'resume' || outcome !== 'unaffected') recoveries.push({ kind, labels, fromMs, toMs, outcome })
  }
  const check = (ms: number): void => {
    views.moveTo(ms)
    if (pending.size === 0 || views.shareRight < 1) return
    const { sides, still } = views.fact
    const isWhole = still.length === 0 && new Set(sides.filter((_, host) => views.up[host] === 1)).size <= 1
    for (const one of pending.values().filter(hasStarted))
      finish(one, ms, one.fromMs === ms ? 'unaffected' : isWhole ? 'agreed' : 'correct')
  }
  const giveUp = (ms: number, outcome: Recovery['outcome']): void => {
    for (const one of pending) finish(one, ms, hasStarted(one) ? outcome : 'memberless')
  }
  for (const ms of [...starts.union(ends), Infinity].sort((one, other) => one - other)) {
    while (pending.size > 0 && views.nextMs < ms) check(views.nextMs)
    if (ms === Infinity) break
    if (starts.has(ms)) giveUp(ms, 'interrupted')
    for (const one of ends.get(ms) ?? []) pending.add(one)
    check(ms)
  }
  giveUp(endMs, 'unfinished')
  return recoveries.sort((one, other) => one.fromMs - other.fromMs)
}

function changesLists({ cause, leaveMs }: Band): boolean {
  const { follows, recovery } = MEASURES[cause]
  return leaveMs === undefined && (follows === 'removal' || (follows !== undefined && recovery !== undefined))
}

/** Faults of one kind that end together share a recovery. */
function beginningsOf({ bands, hosts }: MeasuredRun): readonly Pending[] {
  const partitions = new Set(bands.filter(({ cause }) => cause === 'partition').map(({ fromMs }) => fromMs))
  const ended = bands.filter(({ kind, cause, isOpen, fromMs, toMs }) => {
    // A partition that another replaces has not healed.
    if (isOpen === true || (cause === 'partition' && partitions.has(toMs))) return false
    return MEASURES[cause].recovery !== undefined && (toMs > fromMs || kind === 'point')
  })
  const labelOf = (band: Band): string =>
    band.kind === 'point' ? hostsText(band.hosts.map((host) => hosts[host]?.name ?? '')) : band.label
  const groups = Map.groupBy(ended, ({ cause, toMs }) => `${MEASURES[cause].recovery} ${toMs}`)
  return Array.from(groups.values(), (group) => {
    const { cause, toMs } = group[0] as Band
    const kind = MEASURES[cause].recovery as RecoveryKind
    const started = kind === 'restart' || kind === 'add' ? group.flatMap((band) => band.hosts) : []
    const awaited = started.filter((host) => hosts[host]?.cluster !== '')
    return { kind, labels: group.map(labelOf), fromMs: toMs, awaited }
  })
}
