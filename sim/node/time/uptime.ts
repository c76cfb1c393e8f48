/** `process.uptime`, `performance.now` with its origin, and the time stamps of events. */
import { inspect, type InspectOptions } from 'node:util'
import { answer, presentNode, type SimulatedNode } from '../answers.ts'
import { patchConstructor, replaceGetter } from '../patching.ts'
import { GLOBALS } from '../realms.ts'

export const PERFORMANCE_PROTOTYPE = Object.getPrototypeOf(performance) as object

/** The steps of Node's startup, which takes no virtual time. */
export const MILESTONES: ReadonlyMap<string, number> = new Map(
  Object.entries({
    nodeStart: 0,
    v8Start: 0,
    environment: 0,
    bootstrapComplete: 0,
    loopStart: 0,
    loopExit: -1,
  }),
)

/**
 * The machine's monotonic clock when `performance.now()` was 0. A program counts from its start, as in Node. A service counts on across
 * restarts, because stored trace hashes depend on that.
 */
function originMs(node: SimulatedNode): number {
  return node.host.control.program === undefined ? 0 : node.started.monotonicMs
}

export function performanceNow(node: SimulatedNode): number {
  return node.now() - originMs(node)
}

export function patchUptime(): void {
  answer(process, 'uptime', (node) => (node.now() - node.started.monotonicMs) / 1000)
  answer(PERFORMANCE_PROTOTYPE, 'now', performanceNow)
  replaceGetter(PERFORMANCE_PROTOTYPE, 'timeOrigin', (_, read) => {
    const node = presentNode()
    return node === undefined ? read() : node.started.wallMs - node.started.monotonicMs + originMs(node)
  })
  replaceGetter(PERFORMANCE_PROTOTYPE, 'nodeTiming', (_, read) => {
    const node = presentNode()
    if (node === undefined) return read()
    const duration = performanceNow(node)
    const timing = {
      name: 'node',
      entryType: 'node',
      startTime: 0,
      duration,
      ...Object.fromEntries(MILESTONES),
      idleTime: duration,
    }
    return { ...timing, toJSON: () => timing }
  })
  patchEvents()
}

/** Events that Node creates internally bypass the global constructors, and are stamped when they are first read. */
function patchEvents(): void {
  const stamps = new WeakMap<object, number>()
  for (const name of ['Event', 'CustomEvent']) {
    patchConstructor(GLOBALS, name, (node, args, construct) => {
      const event = construct(...args)
      stamps.set(event, performanceNow(node))
      return event
    })
  }
  replaceGetter(Event.prototype, 'timeStamp', (event, read) => {
    const node = presentNode()
    if (node !== undefined && !stamps.has(event)) stamps.set(event, performanceNow(node))
    return stamps.get(event) ?? read()
  })
  // Node prints its private time stamp, which is real.
  const print = Reflect.get(Event.prototype, inspect.custom) as (depth: number, options: InspectOptions) => string
  Reflect.set(Event.prototype, inspect.custom, function (this: Event, depth: number, options: InspectOptions): string {
    if (depth < 0 || presentNode() === undefined) return print.call(this, depth, options)
    const { type, defaultPrevented, cancelable, timeStamp } = this
    return `${this.constructor.name} ${inspect({ type, defaultPrevented, cancelable, timeStamp }, options)}`
  })
}
