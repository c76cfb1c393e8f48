/** The timeouts that the calls of methods and of tasks share. */

/** The default, once the request has arrived. A pool gives a call as long. */
export const CALL_TIMEOUT_MS = 10_000

/** The least timeout of what may be a long poll. */
export const POLL_TIMEOUT_MS = 10_000
