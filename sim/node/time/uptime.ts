/** The clocks that count from the start of the process: `performance.now`, `process.uptime` and the time stamps of events. */
import { answer, presentNode, type SimulatedNode } from '../answers.ts'
import { patchConstructor, replaceGetter } from './patching.ts'

export const PERFORMANCE_PROTOTYPE = Object.getPrototypeOf(performance) as object

/** The steps of Node's startup, which takes no virtual time. */
export const MILESTONES: ReadonlyMap<string, number> = new Map(Object.entries({
  nodeStart: 0, v8Start: 0, environment: 0, bootstrapComplete: 0, loopStart: 0, loopExit: -1,
}))

export function uptimeMs(node: SimulatedNode): number {
  return node.now() - node.started.monotonicMs
}

export function patchUptime(): void {
  answer(process, 'uptime', (node) => uptimeMs(node) / 1000)
  answer(PERFORMANCE_PROTOTYPE, 'now', uptimeMs)
  replaceGetter(PERFORMANCE_PROTOTYPE, 'timeOrigin', (_, read) => presentNode()?.started.wallMs ?? read())
  replaceGetter(PERFORMANCE_PROTOTYPE, 'nodeTiming', (_, read) => {
    const node = presentNode()
    if (node === undefined) return read()
    const duration = uptimeMs(node)
    const timing = { name: 'node', entryType: 'node', startTime: 0, duration, ...Object.fromEntries(MILESTONES), idleTime: duration }
    return { ...timing, toJSON: () => timing }
  })
  patchEvents()
}

/** Events that Node creates internally bypass the global constructors, and are stamped when they are first read. */
function patchEvents(): void {
  const stamps = new WeakMap<object, number>()
  for (const name of ['Event', 'CustomEvent']) {
    patchConstructor(name, (node, args, construct) => {
      const event = construct(...args)
      stamps.set(event, uptimeMs(node))
      return event
    })
  }
  replaceGetter(Event.prototype, 'timeStamp', (event, read) => {
    const node = presentNode()
    if (node !== undefined && !stamps.has(event)) stamps.set(event, uptimeMs(node))
    return stamps.get(event) ?? read()
  })
}
