/** Event-loop utilization and delay in virtual time. Code takes none, so the loop is always idle and is late only when its process stalls. */
import perfHooks, { type EventLoopUtilization, type RecordableHistogram } from 'node:perf_hooks'
import { answer, type SimulatedNode } from '../answers.ts'
import { computePromised } from '../thread-pool.ts'
import { Timeout } from './timeout.ts'
import { PERFORMANCE_PROTOTYPE, performanceNow } from './uptime.ts'

export function patchLoopMetrics(): void {
  for (const holder of [PERFORMANCE_PROTOTYPE, perfHooks]) answer(holder, 'eventLoopUtilization', utilization)
  answer<unknown, [options?: { resolution?: number } | null]>(
    perfHooks,
    'monitorEventLoopDelay',
    (node, [options = {}], _, original) => {
      if (typeof options !== 'object' || options === null) return original(options)
      const { resolution = 10 } = options
      return Number.isSafeInteger(resolution) && resolution >= 1 ? delayMonitor(node, resolution) : original(options)
    },
  )
  const lastRecordMs = new WeakMap<object, number>()
  const recordable = Object.getPrototypeOf(perfHooks.createHistogram()) as object
  answer<RecordableHistogram, []>(recordable, 'recordDelta', (node, _, histogram) => {
    const lastMs = lastRecordMs.get(histogram)
    if (lastMs !== undefined) recordDuration(histogram, node.now() - lastMs)
    lastRecordMs.set(histogram, node.now())
  })
  answer<unknown, unknown[]>(Object.getPrototypeOf(recordable) as object, 'qrde', (node, given, _, original) =>
    computePromised(node, () => original(...given) as Promise<unknown>),
  )
  answer(perfHooks, 'createSlidingWindowHistogram', (node) =>
    node.host.refuse('a sliding-window histogram', 'use createHistogram() and reset it from a timer'),
  )
}

/** Histograms count nanoseconds, from 1. */
export function recordDuration(histogram: RecordableHistogram, ms: number): void {
  histogram.record(Math.max(1, Math.round(ms * 1e6)))
}

function utilization(
  node: SimulatedNode,
  [first, second]: readonly (EventLoopUtilization | undefined)[],
): EventLoopUtilization {
  const idle = first && second ? first.idle - second.idle : performanceNow(node) - (first?.idle ?? 0)
  return { idle, active: 0, utilization: 0 }
}

/** Like Node's, it records the whole time between two samples, including the resolution. */
function delayMonitor(node: SimulatedNode, resolutionMs: number): object {
  const histogram = perfHooks.createHistogram()
  let sampler: Timeout | undefined
  const enable = (): boolean => {
    if (sampler !== undefined) return false
    let lastMs = node.now()
    sampler = new Timeout(
      node,
      () => {
        recordDuration(histogram, node.now() - lastMs)
        lastMs = node.now()
      },
      resolutionMs,
      true,
    ).unref()
    return true
  }
  const disable = (): boolean => {
    if (sampler === undefined) return false
    sampler.close()
    sampler = undefined
    return true
  }
  return Object.assign(histogram, { enable, disable, [Symbol.dispose]: disable })
}
