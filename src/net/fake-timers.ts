/**
 * Warns of a test runner's fake timers. A member follows them, since a test may advance them on purpose.
 * But it stalls while they stand still, and its pending timers are discarded with them.
 */
const MESSAGE =
  'a member runs under fake timers. Calls such as start() hang unless the timers advance, and failure detection can ' +
  'stay off after real timers return. Give the member thread: true, or fake only Date. ' +
  'If you advance the timers on purpose, close the member before you restore them'

let hasWarned = false

/** At most once in a process. */
export function warnOfFakeTimers(): void {
  if (hasWarned) return
  const { setTimeout, setImmediate, performance } = globalThis
  // A spy or a tracer wraps the real timer. Jest's legacy fake timers look like spies, but also replace `nextTick`.
  const areLegacy = '_isMockFunction' in setTimeout && '_isMockFunction' in process.nextTick
  if (!areLegacy && !isFake(setTimeout) && !isFake(setImmediate) && !isFake(performance)) return
  hasWarned = true
  emitWarning()
}

/** Jest, Vitest and Sinon attach their clock, and node:test binds a private method. jsdom has no `setImmediate`. */
function isFake(api: object | undefined): boolean {
  return api !== undefined && ('clock' in api || (typeof api === 'function' && /^bound #/.test(api.name)))
}

/** Node delivers a warning through `process.nextTick`, where Sinon's fake would hold it back. */
function emitWarning(): void {
  const { nextTick } = process
  const isHeldBack = isFake(nextTick)
  if (isHeldBack) process.nextTick = (callback, ...args) => void Promise.resolve().then(() => callback(...args))
  try {
    process.emitWarning(MESSAGE, { type: 'RollcallWarning', code: 'ROLLCALL_FAKE_TIMERS' })
  } finally {
    if (isHeldBack) process.nextTick = nextTick
  }
}
