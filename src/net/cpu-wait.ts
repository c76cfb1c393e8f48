/** Tells a timer that was late for lack of CPU from one that the service's own code, or a pause, held up. */
import { readSystemFile } from './permissions.ts'

/** Totals since the thread began. */
export interface SchedulerTimes {
  readonly ranMs: number
  /** Runnable without a CPU, which includes throttling by a CPU limit. Only Linux reports it. */
  readonly waitedMs: number | undefined
  /** In its place: the time spent in callbacks, and how often the process has lost its CPU. Zero where not reported. */
  readonly activeMs?: number
  readonly preemptions?: number
}

/** The most that one preemption explains: the period of a CPU limit. */
const PREEMPTION_MS = 100

/** Returns `Surroundings.cpuWait`. Each call judges the time since the previous one. */
export function cpuWaitMeter(read: () => SchedulerTimes = schedulerTimes): (lateMs: number) => number {
  let before: SchedulerTimes | undefined
  return (lateMs) => {
    const [from, to] = [before, (before = read())]
    if (from === undefined) return 0
    const grown = (key: keyof SchedulerTimes): number => Math.max(0, (to[key] ?? 0) - (from[key] ?? 0))
    const isReported = to.waitedMs !== undefined && from.waitedMs !== undefined
    // A callback that neither ran nor was preempted has made a blocking call, which is the service's own time.
    const ranMs = Math.max(grown('ranMs'), isReported ? 0 : grown('activeMs') - PREEMPTION_MS * grown('preemptions'))
    const waitedMs = isReported ? grown('waitedMs') : lateMs - ranMs
    // A thread that gets half of the time that it wants can afford its packets.
    return waitedMs > ranMs ? Math.min(lateMs, waitedMs) : 0
  }
}

export function cpuTime(): number {
  const { user, system } = process.cpuUsage()
  return (user + system) / 1000
}

function schedulerTimes(): SchedulerTimes {
  try {
    const [ranNs = 0, waitedNs = 0] = readSystemFile('/proc/thread-self/schedstat').split(' ').map(Number)
    if (ranNs > 0) return { ranMs: ranNs / 1e6, waitedMs: waitedNs / 1e6 }
  } catch {
    // Not on this system.
  }
  return {
    ranMs: cpuTime(),
    waitedMs: undefined,
    activeMs: performance.eventLoopUtilization?.().active ?? 0,
    preemptions: process.resourceUsage?.().involuntaryContextSwitches ?? 0,
  }
}
