/** The option `callTimeoutMs`. */
import type { Entry } from '../record/command.ts'
import { periodsOf } from '../record/periods.ts'
import { type Action, actionOf } from '../scenario/actions.ts'
import type { Simulation } from '../simulation/simulation.ts'

/** The faults during which no code of a service runs. */
const PAUSES: readonly Action[] = ['pause', 'suspend', 'block-service']
/** A call that takes exactly the limit passes, however its times are rounded. */
const TOLERANCE_MS = 0.001

interface Pause {
  readonly fromMs: number
  /** Infinity if the end is not known yet. */
  readonly toMs: number
}

export interface WatchedCall {
  readonly host: string
  readonly description: string
}

/**
 * Fails the run if a call that begins now is still open once its host has run for `timeoutMs`.
 * Call the returned function when it settles.
 */
export function watchCall<S, M>(sim: Simulation<S, M>, call: WatchedCall, timeoutMs: number): () => void {
  const startMs = sim.now
  const limitMs = timeoutMs + TOLERANCE_MS
  let isOpen = true
  const check = (): void => {
    if (!isOpen) return
    const dueMs = deadlineMs(startMs, limitMs, pausesOf(sim, call.host))
    if (sim.now < dueMs) return sim.at(dueMs === Infinity ? sim.now + limitMs : dueMs, check)
    const pausedMs = Math.round(dueMs - startMs - limitMs)
    const pauses = pausedMs === 0 ? '' : `, not counting ${pausedMs} ms in which ${call.host} was paused`
    const headline = `${call.description}, took longer than the callTimeoutMs of ${timeoutMs} ms${pauses}`
    sim.fail('SIMULATION_CHECK', headline, { checker: 'callTimeoutMs' })
  }
  sim.at(startMs + limitMs, check)
  return () => {
    // The end of a SIGSTOP is not known in advance, so the deadline can pass between two checks.
    if (sim.now >= startMs + limitMs) check()
    isOpen = false
  }
}

/** The pauses are in the order of their starts, and may overlap. */
function deadlineMs(startMs: number, limitMs: number, pauses: readonly Pause[]): number {
  let dueMs = startMs + limitMs
  let resumedMs = startMs
  for (const { fromMs, toMs } of pauses) {
    if (fromMs >= dueMs || toMs <= resumedMs) continue
    dueMs += toMs - Math.max(fromMs, resumedMs)
    resumedMs = toMs
  }
  return dueMs
}

function pausesOf<S, M>({ record, hosts }: Simulation<S, M>, host: string): readonly Pause[] {
  const entries = record.entries.filter((entry) => 'host' in entry && entry.host === host)
  const steps = periodsOf(entries, hosts).steps.filter(({ step }) => PAUSES.includes(actionOf(step)))
  return [...steps, ...stopsBySignal(entries)].sort((one, other) => one.fromMs - other.fromMs)
}

function stopsBySignal(entries: readonly Entry[]): readonly Pause[] {
  const resumes = (entry: Entry): boolean =>
    entry.do === 'restart' || (entry.do === 'signal' && entry.signal === 'SIGCONT')
  return entries.flatMap((entry, index) =>
    entry.do === 'signal' && entry.signal === 'SIGSTOP'
      ? { fromMs: entry.atMs, toMs: entries.slice(index).find(resumes)?.atMs ?? Infinity }
      : [],
  )
}
