import { AsyncLocalStorage } from 'node:async_hooks'
import { getEventListeners, once } from 'node:events'
import { scheduler, setImmediate as immediate, setInterval as ticks, setTimeout as sleep } from 'node:timers/promises'
import { promisify } from 'node:util'
import { failuresOf } from '../failures.ts'

export const programs = {
  async 'callbacks get their timer as this, and their arguments'() {
    const seen = []
    for (const [set, ...delay] of [[setTimeout, 1], [setInterval, 1], [setImmediate]]) {
      seen.push(
        await new Promise((resolve) => {
          const timer = set(
            function (...args) {
              resolve([this === timer, this.constructor.name, this.hasRef(), args])
              this[Symbol.dispose]()
            },
            ...delay,
            'a',
            2,
          )
        }),
      )
    }
    return seen
  },

  'hasRef follows ref, unref and clearing'() {
    return [setTimeout(() => {}, 5), setImmediate(() => {})].map((timer) => {
      const seen = [timer.hasRef(), timer.unref().unref().hasRef(), timer.ref().hasRef(), timer._destroyed]
      timer[Symbol.dispose]()
      return [...seen, timer.hasRef(), timer._destroyed]
    })
  },

  async 'refresh restarts a fired timer but not a closed one'() {
    const fired = []
    const timer = setTimeout(() => fired.push('open'), 1)
    setTimeout(() => fired.push('closed'), 1)
      .close()
      .refresh()
    await sleep(1)
    timer.refresh()
    await sleep(1)
    return fired
  },

  async 'timers are cleared by object, number or string'() {
    const fired = []
    clearInterval(setTimeout(() => fired.push('object'), 1))
    clearTimeout(+setInterval(() => fired.push('number'), 1))
    clearTimeout(String(+setTimeout(() => fired.push('string'), 1)))
    clearTimeout(setImmediate(() => fired.push('clearTimeout ignores an immediate')))
    for (const other of [undefined, null, {}, 'x', -1]) clearTimeout(other)
    await sleep(1)
    await immediate()
    return fired
  },

  'delays are coerced, with warnings'() {
    const warnings = []
    const { emitWarning } = process
    process.emitWarning = (...args) => void warnings.push(args)
    const delays = [undefined, null, '7', [3], true, 0.5, -1, -2, NaN, 'x', 2 ** 31 - 1, 2 ** 31, Infinity].map(
      (ms) => {
        const timer = setTimeout(() => {}, ms)
        return [timer._idleTimeout, timer.close()._idleTimeout]
      },
    )
    process.emitWarning = emitWarning
    return { delays, warnings }
  },

  'invalid arguments throw'() {
    return failuresOf(
      ...[setTimeout, setInterval, setImmediate].map((set) => () => set('code')),
      () => setTimeout(() => {}, 1n),
      ...[-1, 1.5, '1', 2 ** 32, undefined].map((ms) => () => AbortSignal.timeout(ms)),
    )
  },

  'invalid arguments reject'() {
    const calls = [null, 1, [], { signal: {} }, { signal: null }, { ref: 1 }].flatMap((options) => [
      () => sleep(1, 0, options),
      () => immediate(0, options),
      () => ticks(1, 0, options).next(),
      () => scheduler.wait(1, options),
    ])
    return failuresOf(
      ...calls,
      () => sleep('1'),
      () => sleep(null),
    )
  },

  async 'promises resolve with their value and remove their listeners'() {
    const { signal } = new AbortController()
    const values = await Promise.all([
      promisify(setTimeout)(2, 'a'),
      promisify(setImmediate)('b'),
      sleep(1, 'c', { signal, ref: false }),
      immediate('d', { signal }),
      scheduler.wait(1, { signal }),
      scheduler.yield(),
    ])
    return [values, getEventListeners(signal, 'abort').length]
  },

  async 'aborting rejects with the reason as cause'() {
    const starts = [
      (options) => sleep(50, 0, options),
      (options) => immediate(0, options),
      (options) => ticks(50, 0, options).next(),
    ]
    return failuresOf(
      ...starts.flatMap((start) => [
        () => start({ signal: AbortSignal.abort('before') }),
        () => {
          const controller = new AbortController()
          controller.signal.addEventListener('abort', (event) => event.stopImmediatePropagation())
          const waiting = start({ signal: controller.signal })
          controller.abort('meanwhile')
          return waiting
        },
      ]),
    )
  },

  async 'the interval iterator keeps ticks for a slow consumer'() {
    const iterator = ticks(2, 'tick')
    await iterator.next()
    await sleep(10)
    return [await Promise.race([iterator.next(), immediate('none')]), await iterator.return(), await iterator.next()]
  },

  async 'AbortSignal.timeout aborts with a TimeoutError'() {
    const signal = AbortSignal.timeout(2)
    await once(signal, 'abort')
    return failuresOf(() => signal.throwIfAborted())
  },

  'callbacks keep their async context'() {
    const storage = new AsyncLocalStorage()
    const read = (set) => new Promise((resolve) => set(() => resolve(storage.getStore())))
    return Promise.all([setTimeout, setImmediate, setImmediate].map((set, index) => storage.run(index, read, set)))
  },
}
