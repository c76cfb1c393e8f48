/** The clock, timer, random and message calls that `Host` had in 0.1, implemented on the virtual process. */
import type { Timer } from '../../../src/surroundings.ts'
import { fraction53 } from '../../kernel/random.ts'
import type { NodeHost } from '../node.ts'
import type { DeprecatedHostCalls, Timers } from './host-types.ts'
import type { Mailboxes } from './mailboxes.ts'

/** Node turns a longer delay into 1 ms. */
const MAX_DELAY_MS = 2_147_483_647

/**
 * The calls for the service of the member `name`. The first use of one marks the service as written for 0.1, whose
 * async factory may wait for other members or never return, so `startMember` is called at the factory's next await.
 */
export function deprecatedHostCalls(
  host: NodeHost,
  name: string,
  mailboxes: Mailboxes,
  startMember: () => void,
): DeprecatedHostCalls {
  const mailbox = mailboxes.add(host, name)
  const timers = timersOf(host)
  let started: Promise<void> | undefined
  const tracked =
    <Args extends unknown[], Result>(call: (...args: Args) => Result) =>
    (...args: Args): Result => {
      started ??= Promise.resolve().then(() => host.run(startMember))
      return call(...args)
    }
  return {
    now: tracked(() => host.process.now()),
    wallClock: tracked(() => host.process.wallClock()),
    random: tracked(() => fraction53(host.random)),
    send: tracked((to, message) => mailboxes.send(mailbox, to, message)),
    onMessage: tracked((handler) => mailbox.subscribe(handler)),
    setTimeout: tracked(timers.setTimeout),
    setInterval: tracked(timers.setInterval),
    clear: tracked(timers.clear),
    sleep: tracked(timers.sleep),
  }
}

function timersOf(host: NodeHost): Timers {
  /** By the handle that the service holds. An interval replaces its timer on each tick. */
  const pending = new WeakMap<object, Timer>()
  const schedule = (handle: object, ms: number, callback: () => unknown): object => {
    pending.set(handle, host.after(ms, callback))
    return handle
  }
  return {
    setTimeout: (callback, ms) => schedule({}, checkedDelay('setTimeout', ms), callback),
    setInterval: (callback, ms) => {
      const delayMs = checkedDelay('setInterval', ms)
      const handle = {}
      const tick = (): unknown => {
        schedule(handle, delayMs, tick)
        return callback()
      }
      return schedule(handle, delayMs, tick)
    },
    clear: (handle) => {
      const timer = pending.get(handle)
      if (timer !== undefined) host.clear(timer)
    },
    sleep: (ms, options) => sleep(host, checkedDelay('sleep', ms), options?.signal),
  }
}

function sleep(host: NodeHost, ms: number, signal: AbortSignal | undefined): Promise<void> {
  return new Promise((resolve, reject) => {
    // Stays pending once the process has ended: a rejection would make a retry loop spin forever.
    if (host.process.ended) return
    signal?.throwIfAborted()
    const onAbort = (): void => {
      host.clear(timer)
      reject(signal?.reason)
    }
    const timer = host.after(ms, () => {
      signal?.removeEventListener('abort', onAbort)
      resolve()
    })
    signal?.addEventListener('abort', onAbort, { once: true })
  })
}

function checkedDelay(call: string, ms: number): number {
  if (ms <= MAX_DELAY_MS) return Math.max(1, ms)
  throw new RangeError(`${call} takes at most ${MAX_DELAY_MS} ms, not ${ms}: Node would use 1 ms instead`)
}
