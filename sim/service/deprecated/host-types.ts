/** What a service receives beyond `Host`, for code written against 0.1. */

/**
 * The timers of one process. They are delayed while it is paused, and cancelled when it ends.
 * @deprecated Import `rollcall/sim/node` and use Node's timers.
 */
export interface Timers {
  /**
   * Calls back once, after at least 1 ms. The run fails if the callback throws or rejects.
   * @deprecated Use the global `setTimeout` with `rollcall/sim/node`.
   */
  setTimeout(callback: () => void, ms: number): object
  /**
   * Calls back repeatedly. Missed ticks are skipped.
   * @deprecated Use the global `setInterval` with `rollcall/sim/node`.
   */
  setInterval(callback: () => void, ms: number): object
  /**
   * Cancels a timer, if it is still pending.
   * @deprecated Use `clearTimeout` with `rollcall/sim/node`.
   */
  clear(timer: object): void
  /**
   * Resolves after `ms`, or rejects with the signal's reason if that aborts first.
   * @deprecated Use `node:timers/promises` with `rollcall/sim/node`.
   */
  sleep(
    ms: number,
    options?: {
      /** When aborted, the promise rejects with its reason. Default: none. */
      readonly signal?: AbortSignal | undefined
    },
  ): Promise<void>
}

/** If an async factory makes one of these calls, its member starts without waiting for the factory, as in 0.1. */
export interface DeprecatedHostCalls extends Timers {
  /**
   * The monotonic clock of this host, in milliseconds.
   * @deprecated Use `performance.now()` with `rollcall/sim/node`.
   */
  now(): number
  /**
   * The wall clock of this host, in milliseconds since 1970.
   * @deprecated Use `Date.now()` with `rollcall/sim/node`.
   */
  wallClock(): number
  /**
   * A seeded random number in [0, 1).
   * @deprecated Use `Math.random()` with `rollcall/sim/node`.
   */
  random(): number
  /**
   * Sends one datagram to the host of the member `to`. It may be lost, duplicated or reordered. Throws a `TypeError`
   * unless the message is plain data, and a `RangeError` above 65,000 bytes.
   * @deprecated Use `cluster.send`.
   */
  send(to: string, message: unknown): void
  /**
   * Adds a handler for the datagrams of `send`. One that arrives while there is no handler is lost.
   * @deprecated Use the cluster's `message` event.
   */
  onMessage(handler: (from: string, message: unknown) => void): void
}
