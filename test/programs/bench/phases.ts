/** What a cluster costs in the simulator: to start, a minute at rest, a minute in halves, and until all see all again. */
import { Simulation } from '../../../sim/index.ts'
import { ordinaryOptions, podNames } from '../../ordinary.ts'
import type { Meter } from './meter.ts'

const MINUTE_MS = 60_000
/** Virtual time between two looks. */
const STEP_MS = 500

export const PHASES = ['start', 'rest', 'halves', 'healed'] as const

export type Phase = (typeof PHASES)[number]

/** What has been used since the beginning. */
export interface Progress {
  readonly phase: Phase
  readonly virtualMs: number
  readonly cpuSeconds: number
  readonly wallSeconds: number
  /** The most seen so far. */
  readonly residentBytes: number
}

export interface PhasesOptions {
  readonly members: number
  /** Above this the run gives up, before the machine begins to swap or to kill other processes. */
  readonly mostResidentBytes: number
}

export interface PhasesRow {
  readonly members: number
  /** Seconds of CPU time, with garbage collection on other threads. */
  readonly cpuSeconds: Readonly<Record<Phase, number>>
  /** Memory per pair of observer and member at rest, including the pair's share of everything else. */
  readonly bytesPerPair: number
}

/** Ordinary members, no faults, without checks. Reports after each step what has been used; rejects if that exceeds `mostResidentBytes`. */
export async function measurePhases({ members, mostResidentBytes }: PhasesOptions, meter: Meter, tell: (progress: Progress) => void): Promise<PhasesRow> {
  const heldBefore = meter.heldBytes()
  const [cpuFrom, wallFrom] = [meter.cpuSeconds(), meter.wallSeconds()]
  const sim = new Simulation({ seed: 42, members: podNames(members), options: ordinaryOptions, checks: false })
  const half = podNames(Math.floor(members / 2))
  const cpuSeconds = { start: 0, rest: 0, halves: 0, healed: 0 }
  let [residentBytes, bytesPerPair] = [0, 0]
  for (const phase of PHASES) {
    if (phase === 'halves') sim.partition(half)
    if (phase === 'healed') sim.heal()
    const [begunAt, before] = [sim.now, meter.cpuSeconds()]
    const isOver = (): boolean => (phase === 'start' || phase === 'healed' ? sim.converged() : sim.now - begunAt >= MINUTE_MS)
    do {
      await sim.run(STEP_MS)
      residentBytes = Math.max(residentBytes, meter.residentBytes())
      if (residentBytes > mostResidentBytes) throw new Error(`${members} members need more than ${mostResidentBytes / 2 ** 30} GiB`)
      tell({ phase, virtualMs: sim.now, cpuSeconds: meter.cpuSeconds() - cpuFrom, wallSeconds: meter.wallSeconds() - wallFrom, residentBytes })
    } while (!isOver())
    cpuSeconds[phase] = meter.cpuSeconds() - before
    if (phase === 'rest') bytesPerPair = (meter.heldBytes() - heldBefore) / members ** 2
  }
  return { members, cpuSeconds, bytesPerPair }
}
