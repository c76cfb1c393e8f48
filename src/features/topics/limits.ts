/** The bounds of topics. Bytes are counted as the streams count them (`costOf`). */

/** In UTF-8. */
export const NAME_BYTES_LIMIT = 255

/** Topics that one member subscribes to. With the longest names, the set still fits into one stream message. */
export const SUBSCRIPTIONS_LIMIT = 4096

/** Topics whose latest publish is remembered individually. */
export const HISTORY_LIMIT = 4096

/** The bounds in bytes of a subscriber's queue above which `publish()` waits. Between them, `BACKLOG_MS` decides. */
export const LOW_WATER_MARK: number = 16 * 1024
export const HIGH_WATER_MARK: number = 1024 * 1024

/** The most bytes that a client publishes before it asks the layer about backpressure, and in one batch of calls. */
export const PUBLISH_WINDOW: number = 256 * 1024

/** The interval for checking slow subscribers, and for retrying control frames that a full queue refused. */
export const CHECK_INTERVAL_MS = 100
