/** `performance.mark`, `measure` and `timerify` in virtual time. Invalid arguments go to the original function, which throws Node's own error. */
import perfHooks, { type TimerifyOptions } from 'node:perf_hooks'
import { answer, presentNode, replace, type SimulatedNode } from '../answers.ts'
import { recordDuration } from './loop-metrics.ts'
import { patchConstructor } from '../patching.ts'
import { createEntry, type Entry, publish, timelineOf } from './timeline.ts'
import { MILESTONES, PERFORMANCE_PROTOTYPE, performanceNow } from './uptime.ts'
import { GLOBALS } from '../realms.ts'

interface MeasureOptions {
  readonly start?: string | number
  readonly end?: string | number
  readonly duration?: number
  readonly detail?: unknown
}

type MarkArgs = [name?: unknown, options?: { readonly startTime?: number; readonly detail?: unknown }]
type MeasureArgs = [name: string, startOrOptions?: string | MeasureOptions, endMark?: string]
type Callable = (...args: unknown[]) => unknown

export function patchUserTiming(): void {
  patchConstructor<MarkArgs>(
    [...GLOBALS, perfHooks],
    'PerformanceMark',
    (node, args, construct) => createMark(node, args) ?? construct(...args),
  )
  patchRecorder('mark', createMark)
  patchRecorder('measure', createMeasure)
  for (const holder of [PERFORMANCE_PROTOTYPE, perfHooks]) {
    replace(holder, 'timerify', (original, self, [fn, options]) => {
      return timerify(
        original.call(self, fn, options) as Callable,
        fn as Callable,
        options as TimerifyOptions | undefined,
      )
    })
  }
}

/** `create` returns undefined for invalid arguments. */
function patchRecorder<Args extends unknown[]>(
  method: string,
  create: (node: SimulatedNode, args: Args) => Entry | undefined,
): void {
  answer<unknown, Args>(PERFORMANCE_PROTOTYPE, method, (node, args, _, original) => {
    const entry = create(node, args)
    return entry === undefined ? original(...args) : publish(node, entry)
  })
}

function createMark(node: SimulatedNode, args: MarkArgs): Entry | undefined {
  const name = String(args[0])
  const options = args[1] ?? {}
  const startTime = options.startTime ?? performanceNow(node)
  if (
    args.length === 0 ||
    MILESTONES.has(name) ||
    typeof options !== 'object' ||
    typeof startTime !== 'number' ||
    startTime < 0
  )
    return undefined
  timelineOf(node).marks.set(name, startTime)
  return createEntry({
    name,
    entryType: 'mark',
    startTime,
    duration: 0,
    detail: structuredClone(options.detail ?? null),
  })
}

function createMeasure(node: SimulatedNode, [name, startOrOptions, endMark]: MeasureArgs): Entry | undefined {
  const options = Object(startOrOptions) as MeasureOptions
  const hasRange = options.start !== undefined || options.end !== undefined
  const range = hasRange
    ? [options.start, options.end, options.duration]
    : [typeof startOrOptions === 'string' ? startOrOptions : 0, endMark]
  const isOverspecified = hasRange && (endMark !== undefined || !range.includes(undefined))
  if (typeof name !== 'string' || isOverspecified || range.some((time) => typeof time === 'number' && time < 0))
    return undefined
  const [start, end, duration] = range.map((point) => timeOf(node, point))
  const endTime = end ?? (start === undefined || duration === undefined ? performanceNow(node) : start + duration)
  const startTime = start ?? (duration === undefined ? 0 : endTime - duration)
  return createEntry({
    name,
    entryType: 'measure',
    startTime,
    duration: endTime - startTime,
    detail: structuredClone(options.detail ?? null),
  })
}

function timeOf(node: SimulatedNode, point: string | number | undefined): number | undefined {
  if (point === undefined || typeof point === 'number') return point
  const name = String(point)
  const time = MILESTONES.get(name) ?? timelineOf(node).marks.get(name)
  if (time === undefined) throw new DOMException(`The "${name}" performance mark has not been set`, 'SyntaxError')
  return time
}

/** A module may wrap a function before any host exists, so the host is looked up at each call. */
function timerify(real: Callable, fn: Callable, { histogram }: TimerifyOptions = {}): Callable {
  const timed = (args: unknown[], invoke: (target: Callable) => unknown): unknown => {
    const node = presentNode()
    if (node === undefined) return invoke(real)
    const startTime = performanceNow(node)
    const finish = (): void => {
      const duration = performanceNow(node) - startTime
      if (histogram !== undefined) recordDuration(histogram, duration)
      publish(
        node,
        Object.assign(createEntry({ name: fn.name, entryType: 'function', startTime, duration, detail: args }), args),
      )
    }
    const result = invoke(fn) as Partial<Promise<unknown>> | undefined
    if (typeof result?.finally === 'function') return result.finally(finish)
    finish()
    return result
  }
  return new Proxy(real, {
    apply: (_, self, args) => timed(args, (target) => Reflect.apply(target, self, args)),
    construct: (_, args) => timed(args, (target) => Reflect.construct(target, args)) as object,
  })
}
