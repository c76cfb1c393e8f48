/** Tells a timer that was late for lack of CPU from one that the service's own code, or a pause, held up. */
import { readFileSync } from 'node:fs'
import { performance } from 'node:perf_hooks'

/** Totals since the thread began. */
export interface SchedulerTimes {
  /** Without `waitedMs`, all the time spent in callbacks. */
  readonly ranMs: number
  /** Runnable without a CPU, which includes throttling by a CPU limit. Only Linux reports it. */
  readonly waitedMs: number | undefined
}

/** Returns `Surroundings.cpuWait`. Each call judges the time since the previous one. */
export function cpuWaitMeter(read: () => SchedulerTimes = schedulerTimes): (lateMs: number) => number {
  let before: SchedulerTimes | undefined
  return (lateMs) => {
    const [from, to] = [before, (before = read())]
    if (from === undefined) return 0
    const ranMs = Math.max(0, to.ranMs - from.ranMs)
    const waitedMs =
      to.waitedMs === undefined || from.waitedMs === undefined ? lateMs - ranMs : to.waitedMs - from.waitedMs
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
    const [ranNs = 0, waitedNs = 0] = readFileSync('/proc/thread-self/schedstat', 'ascii').split(' ').map(Number)
    if (ranNs > 0) return { ranMs: ranNs / 1e6, waitedMs: waitedNs / 1e6 }
  } catch {
    // Not on this system.
  }
  // A blocking call uses no CPU, but is no wait for one either. Some runtimes do not measure their event loop.
  return { ranMs: performance.eventLoopUtilization?.().active || cpuTime(), waitedMs: undefined }
}
