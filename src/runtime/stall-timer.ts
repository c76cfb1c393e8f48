/** A timeout for waiting on others, which leaves out the time in which this process did not run. */
import type { Surroundings, Timer } from './surroundings.ts'

/** A timer that is this late shows a stall. It is also the shortest interval between two checks. */
const STALL_MS = 100

/** A long timeout is checked less often. */
const CHECKS = 50

/** Further stalls count, so that the timeout also expires in a process that is always busy. */
const EXCUSED_STALLS = 10

export interface StallTimerOptions {
  readonly unref: boolean
  /** While this holds, time does not count either. */
  readonly isPaused?: () => boolean
}

/** Node fires late timers before it reads sockets, so a plain timer would expire with the reply unread. */
export function stallTimer(
  clock: Pick<Surroundings, 'now' | 'timer'>,
  timeoutMs: number,
  expire: () => void,
  { unref, isPaused }: StallTimerOptions,
): Timer {
  const intervalMs = Math.max(STALL_MS, timeoutMs / CHECKS)
  let checkedAt = clock.now()
  let deadline = checkedAt + timeoutMs
  let excusesLeft = EXCUSED_STALLS
  let timeout = clock.timer(timeoutMs, () => check(true), { unref })
  let ticker = tick()

  function tick(): Timer | undefined {
    return deadline - checkedAt > intervalMs ? clock.timer(intervalMs, () => check(false), { unref }) : undefined
  }

  function postpone(now: number, leftMs: number): void {
    deadline = now + leftMs
    timeout.cancel()
    timeout = clock.timer(leftMs, () => check(true), { unref })
  }

  function check(isDue: boolean): void {
    const now = clock.now()
    const leftMs = Math.max(0, deadline - checkedAt)
    const stepMs = Math.min(leftMs, intervalMs)
    const hasStalled = now - checkedAt - stepMs >= STALL_MS
    ticker?.cancel()
    if (isPaused?.() === true) postpone(now, Math.max(leftMs, STALL_MS))
    else if (hasStalled && excusesLeft-- > 0) postpone(now, leftMs - Math.max(0, stepMs - STALL_MS))
    else if (isDue) return expire()
    checkedAt = now
    ticker = tick()
  }

  return {
    cancel() {
      timeout.cancel()
      ticker?.cancel()
    },
  }
}
