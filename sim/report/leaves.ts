/** When each graceful leave of a run began, and when it was over. */
import { STOP_SIGNALS } from '../process/signals.ts'
import type { StepPeriod } from '../record/periods.ts'
import { isAboutProcess, KIND } from './events.ts'
import type { History } from './history.ts'
import { type Run, Views } from './views.ts'

export interface Leave {
  readonly host: number
  /** The time of its command or signal. Without either, that of the first announcement which a peer received. */
  readonly fromMs: number
  /** When the process ended, or only its member if the service left by itself. Infinity if that has not happened. */
  readonly toMs: number
  /** Whether the member is known to have begun it. A program may ignore the request. */
  readonly isAnnounced: boolean
  /** How the process ended, as a verb. Undefined if it went on. */
  readonly ending: string | undefined
  /** Whether another fault ended the process. */
  readonly isInterrupted: boolean
  readonly graceMs: number | undefined
}

const INTERRUPTIONS: ReadonlySet<string | undefined> = new Set(['crashed', 'vanished', 'restarted'])

export function leavesOf({ endings, signals }: History, periods: readonly StepPeriod[], run: Run): readonly Leave[] {
  const { hosts } = run
  const steps = Map.groupBy(periods, ({ step }) => ('host' in step ? `${step.do} ${step.host}` : ''))
  const stops = Map.groupBy(
    signals.filter(({ signal }) => STOP_SIGNALS.has(signal) && signal !== 'SIGKILL'),
    ({ host }) => host,
  )
  /** By host, of its current process. */
  const startedMs = new Map<number, number>()
  const announcedMs = new Map<number, number>()
  const leaves: Leave[] = []

  const finish = (host: number, toMs: number, ending: string | undefined, processGoesOn = false): void => {
    const name = hosts[host]?.name ?? ''
    const announced = announcedMs.get(host) ?? (ending === 'left' ? toMs : undefined)
    const command = steps
      .get(`leave ${name}`)
      ?.find((period) => period.fromMs <= toMs && (processGoesOn ? period.toMs >= toMs : period.toMs === toMs))
    const signal = stops
      .get(name)
      ?.find(({ atMs }) => atMs >= (startedMs.get(host) ?? 0) && atMs <= (announced ?? -Infinity))
    // A leave that was asked for lasts until the process ends.
    if (processGoesOn && (command ?? signal) !== undefined) return
    announcedMs.delete(host)
    const fromMs = Math.min(command?.fromMs ?? Infinity, signal?.atMs ?? Infinity, announced ?? Infinity)
    if (fromMs === Infinity) return
    const hasExit = steps.get(`exit ${name}`)?.some((period) => period.fromMs === toMs) === true
    leaves.push({
      host,
      fromMs,
      toMs,
      isAnnounced: announced !== undefined,
      ending,
      isInterrupted: INTERRUPTIONS.has(ending) || (hasExit && ending === 'exited'),
      graceMs: command?.step.do === 'leave' ? command.step.graceMs : undefined,
    })
  }

  const views = new Views(run)
  let ended = 0
  for (const { kind, observer, subject, atMs, sinceMs } of run.events) {
    if ((kind === KIND.leaving || kind === KIND.left) && views.listsRunning(observer, subject))
      announcedMs.getOrInsert(subject, sinceMs)
    if (kind === KIND.end) {
      finish(observer, atMs, endings[ended++])
      startedMs.delete(observer)
    } else if (isAboutProcess(kind)) {
      if (announcedMs.has(observer)) finish(observer, atMs, undefined, true)
      startedMs.getOrInsert(observer, atMs)
    }
    views.step()
  }
  for (const host of startedMs.keys()) finish(host, Infinity, undefined)
  return leaves
}
