import { BUSY_AFTER_MS, type ServiceState } from '../../protocol/service-state.ts'
import type { Surroundings, Timer } from '../surroundings.ts'

/** The interval of the service's heartbeat, and of the watchdog's checks. */
export const HEARTBEAT_MS = 100

/** Time between two checks beyond this is a pause of the whole process, which says nothing about the service. */
const LONGEST_INTERVAL_MS = 2 * HEARTBEAT_MS

type Clock = Pick<Surroundings, 'now' | 'timer'>

/** Calls `tick` at the heartbeat interval, without keeping the process alive. */
export function everyHeartbeat(clock: Clock, tick: () => void): Timer {
  const arm = (): Timer =>
    clock.timer(
      HEARTBEAT_MS,
      () => {
        timer = arm()
        tick()
      },
      { unref: true },
    )
  let timer = arm()
  return { cancel: () => timer.cancel() }
}

export interface Watchdog extends Timer {
  /** Ends a busy or hung state ahead of the next check, if the heartbeat has resumed. */
  poll(): void
}

/** Reports each change of the service's state. The heartbeat is a counter, so the threads need no common clock. */
export function startWatchdog(
  clock: Clock,
  beats: () => number,
  hungAfterMs: number,
  report: (state: ServiceState) => void,
): Watchdog {
  let reported: ServiceState = 'responsive'
  let seen = beats()
  let checkedAt = clock.now()
  let silentMs = 0
  const check = (): void => {
    const now = clock.now()
    const count = beats()
    silentMs = count === seen ? silentMs + Math.min(now - checkedAt, LONGEST_INTERVAL_MS) : 0
    seen = count
    checkedAt = now
    // The block may have begun just before the next heartbeat was due.
    const blockedMs = silentMs - HEARTBEAT_MS
    const state = blockedMs >= hungAfterMs ? 'hung' : blockedMs >= BUSY_AFTER_MS ? 'busy' : 'responsive'
    if (state === reported) return
    reported = state
    report(state)
  }
  return {
    ...everyHeartbeat(clock, check),
    poll() {
      if (reported !== 'responsive') check()
    },
  }
}
