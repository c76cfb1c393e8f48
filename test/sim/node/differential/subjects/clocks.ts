import { Console } from 'node:console'
import { createHistogram, monitorEventLoopDelay, PerformanceObserver } from 'node:perf_hooks'
import { PassThrough } from 'node:stream'
import { setTimeout as sleep } from 'node:timers/promises'
import { failuresOf } from '../failures.ts'

function agreesWith(clock, read) {
  const before = clock()
  const value = read()
  return before <= value && value <= clock()
}

export const programs = {
  'wall clocks agree'() {
    class Stamp extends Date {}
    const readers = [() => +new Stamp(), () => new File([], 'a').lastModified]
    const day = new Intl.DateTimeFormat('sv', { timeZone: 'UTC' })
    const dayReaders = [
      day.format,
      () =>
        day
          .formatToParts()
          .map(({ value }) => value)
          .join(''),
    ]
    if (globalThis.Temporal) {
      dayReaders.push(
        () => String(Temporal.Now.instant()).slice(0, 10),
        ...['plainDateISO', 'plainDateTimeISO', 'zonedDateTimeISO'].map(
          (name) => () => String(Temporal.Now[name]('UTC')).slice(0, 10),
        ),
      )
    }
    return [
      readers.map((read) => agreesWith(Date.now, read)),
      dayReaders.map((read) => agreesWith(() => day.format(new Date()), read)),
    ]
  },

  'monotonic clocks agree'() {
    class Custom extends Event {}
    return [
      () => new Custom('a').timeStamp,
      () => new CustomEvent('a').timeStamp,
      () => new PerformanceMark('a').startTime,
      () => performance.measure('a').duration,
      () => performance.nodeTiming.duration,
      () => performance.toJSON().nodeTiming.duration,
    ].map((read) => agreesWith(() => performance.now(), read))
  },

  'marks and measures are listed and cleared'() {
    performance.clearMeasures()
    const mark = performance.mark('b', { startTime: 9, detail: { n: 1 } })
    performance.mark('a', { startTime: 2 })
    performance.measure('marks', 'a', 'b')
    for (const options of [
      { start: 3, duration: 4 },
      { end: 'b', duration: 1 },
      { end: 5, detail: 'x' },
    ])
      performance.measure('options', options)
    const listed = JSON.stringify([
      performance.getEntriesByType('mark'),
      performance.getEntriesByType('measure'),
      performance.getEntriesByName('a', 'mark'),
    ])
    performance.clearMarks('a')
    const left = performance.getEntriesByType('mark').length
    performance.clearMarks()
    return [listed, left, mark instanceof PerformanceMark, mark instanceof PerformanceEntry]
  },

  'invalid arguments throw'() {
    return failuresOf(
      () => performance.mark(),
      () => performance.mark('nodeStart'),
      () => performance.mark('a', { startTime: -1 }),
      () => performance.measure('a', 'unset'),
      () => performance.measure('a', { start: 1, end: 2, duration: 1 }),
      () => performance.getEntriesByName(),
      () => performance.timerify(1),
      () => new PerformanceObserver(),
      () => new PerformanceObserver(() => {}).observe({}),
      () => monitorEventLoopDelay({ resolution: 0 }),
      () => process.hrtime(1),
      () => process.hrtime([1]),
      () => new File([]),
    )
  },

  'an observer gets marks and timed calls in one batch'() {
    const histogram = createHistogram()
    return new Promise((resolve) => {
      new PerformanceObserver((list, observer) => {
        observer.disconnect()
        performance.clearMarks()
        resolve([list.getEntries().map(({ name, entryType, detail }) => [name, entryType, detail]), histogram.count])
      }).observe({ entryTypes: ['mark', 'function'] })
      performance.mark('first')
      performance.timerify(Math.max, { histogram })(1, 2)
    })
  },

  async 'the delay monitor samples while it is enabled'() {
    const monitor = monitorEventLoopDelay({ resolution: 1 })
    const seen = [monitor.count, monitor.mean, monitor.enable(), monitor.enable()]
    while (monitor.count === 0) await sleep(2)
    return [
      ...seen,
      monitor.disable(),
      monitor.disable(),
      monitor.percentile(99) > 0,
      Object.keys(performance.eventLoopUtilization()),
    ]
  },

  'console timers print their label and data'() {
    const output = new PassThrough()
    const { time, timeLog, timeEnd } = new Console(output)
    time()
    timeLog(undefined, 'half', { way: true })
    timeEnd()
    return String(output.read()).replaceAll(/[\d.]+m?s/g, 'TIME')
  },

  'Atomics.wait returns when it need not wait'() {
    const cell = new Int32Array(new SharedArrayBuffer(4))
    return [Atomics.wait(cell, 0, 1), Atomics.wait(cell, 0, 0, 0), Atomics.waitAsync(cell, 0, 1)]
  },
}
