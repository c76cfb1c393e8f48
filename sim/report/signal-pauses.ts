/** The times for which SIGSTOP held a process, which a report shows like those of `sim.pause()`. */
import type { Entry } from '../record/command.ts'
import type { StepPeriod } from '../record/periods.ts'

export function signalPauses(entries: readonly Entry[], nowMs: number): readonly StepPeriod[] {
  const pauses: StepPeriod[] = []
  /** By host. */
  const stoppedMs = new Map<string, number>()
  const ended = new Set<string>()
  const resume = (host: string, toMs: number): void => {
    const atMs = stoppedMs.get(host)
    if (atMs === undefined) return
    stoppedMs.delete(host)
    pauses.push({ step: { do: 'pause', host, atMs, forMs: Math.min(toMs, nowMs) - atMs }, fromMs: atMs, toMs })
  }
  for (const entry of entries) {
    if (entry.do !== 'signal' && entry.do !== 'ended' && entry.do !== 'restart') continue
    const { host, atMs } = entry
    if (entry.do === 'ended') ended.add(host)
    if (entry.do === 'restart') ended.delete(host)
    if (entry.do !== 'signal' || entry.signal === 'SIGCONT') resume(host, atMs)
    else if (entry.signal === 'SIGSTOP' && !ended.has(host)) stoppedMs.getOrInsert(host, atMs)
  }
  for (const host of stoppedMs.keys()) resume(host, Infinity)
  return pauses
}
