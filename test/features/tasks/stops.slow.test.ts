/** Cleanups, `fail()`, the steps of a stop, and tasks that cannot be stopped. */
import { AsyncLocalStorage } from 'node:async_hooks'
import { once } from 'node:events'
import { setTimeout as sleep } from 'node:timers/promises'
import { describe, expect, it } from 'vitest'
import { createTasks } from '../../../src/features/tasks/index.ts'
import { answersNode } from '../../sim/node/hosts.ts'
import { urls } from './hosts.ts'
import { idle, start } from './start.ts'

answersNode()

const never = () => new Promise(() => {})
const messagesOf = (warnings) => warnings.map(({ message }) => message)

/** The first member drops the key, which the second has set. Gives the time until it starts there. */
async function handoverMs(task, { afterMs = 0 } = {}) {
  const starts = []
  const counted = (key, context) => (starts.push(performance.now()) === 1 ? task(key, context) : idle())
  const { sim, names, act, warnings } = await start(counted, { members: 2 })
  await sim.run(afterMs)
  const since = sim.now
  await sim.call(names[1], ({ tasks }) => tasks.set(['k']))
  await act((tasks) => tasks.set([]), 0)
  await sim.runUntil(() => starts.length === 2, { withinMs: 200_000 })
  return { seconds: Math.round((sim.now - since) / 1000), warnings }
}

describe('A cleanup', () => {
  it.each([
    ['returned', (cleanUp) => () => cleanUp],
    ['resolved with', (cleanUp) => async () => cleanUp],
  ])('that is %s keeps the task running, and is called once after the abort', async (_, taskOf) => {
    let calls = 0
    const { sim, tasks, act, warnings } = await start(taskOf(() => calls++))
    await sim.run(60_000)
    expect([tasks.running, calls]).toEqual([['k'], 0])
    await act(() => tasks.set([]))
    expect([tasks.running, calls, warnings]).toEqual([[], 1, []])
  })

  it.each([
    ['a slow cleanup', 2, () => () => sleep(2000)],
    ['a slow listener', 2, (_, { signal }) => signal.addEventListener('abort', () => sleep(2000))],
    ['a slow onabort', 2, (_, { signal }) => void (signal.onabort = () => sleep(2000))],
    ['a cleanup that comes after the abort', 7, () => sleep(5000, () => sleep(2000))],
    [
      'a listener that comes after the abort',
      7,
      (_, { signal }) => sleep(5000).then(() => signal.addEventListener('abort', () => sleep(2000))),
    ],
    ['a hung cleanup', 30, () => never],
    ['a hung listener', 30, (_, { signal }) => signal.addEventListener('abort', never)],
    ['a slow cleanup that comes just in time', 34, () => sleep(29_000, () => sleep(5000))],
    ['a hung cleanup that comes late', 130, () => sleep(100_000, never)],
    [
      'a slow task beside a hung listener',
      100,
      (_, { signal }) => (signal.addEventListener('abort', never), sleep(100_000)),
    ],
  ])('holds the key: %s for %i s', async (_, seconds, task) => {
    const result = await handoverMs(task)
    expect(result.seconds).toBe(seconds)
    expect(messagesOf(result.warnings).some((text) => text.includes('has not stopped'))).toBe(seconds > 10)
  })

  it('that throws gives a warning, and the key moves', async () => {
    const { seconds, warnings } = await handoverMs(() => () => JSON.parse('{'))
    expect([seconds, messagesOf(warnings)]).toEqual([0, [expect.stringContaining('has failed while it stopped')]])
  })

  it('is no object that can be disposed of', async () => {
    const disposable = { [Symbol.dispose]: expect.unreachable, [Symbol.asyncDispose]: expect.unreachable }
    const { act, tasks, warnings } = await start((_, { signal }) => signal && disposable)
    await act(() => tasks.set([]))
    expect([tasks.running, warnings]).toEqual([[], []])
  })

  it('or a listener that is added after the end is still called, unless it is removed', async () => {
    const calls = []
    const removed = () => calls.push('removed')
    const { act } = await start((_, { signal }) => {
      void sleep(1000).then(() => {
        signal.addEventListener('abort', ({ target }) => calls.push(target === signal))
        signal.addEventListener('abort', removed)
        signal.removeEventListener('abort', removed)
      })
    })
    await act((tasks) => tasks.set([]), 2000)
    expect(calls).toEqual([true])
  })

  it('that comes late lets timers fire first', async () => {
    let [naps, isBusy] = [0, true]
    const { act, tasks } = await start(async (_, { signal }) => {
      await once(signal, 'abort')
      setTimeout(() => (isBusy = false), 50)
      while (++naps < 1000 && isBusy) await new Promise((wake) => signal.addEventListener('abort', wake))
    })
    await act(() => tasks.set([]))
    expect([isBusy, naps < 100, tasks.running]).toEqual([false, true, []])
  })

  it('extends a leave each time that it ends', async () => {
    let [saved, connection] = [0, Promise.resolve()]
    const save = () => (connection = connection.then(() => sleep(200)).then(() => saved++))
    const { sim, names, warnings } = await start(() => save, { keys: urls(45) })
    sim.leave(names[0])
    await sim.run(10_000)
    expect([saved, warnings, sim.running]).toEqual([45, [], []])
  })
})

describe('fail()', () => {
  it.each([
    [new Error('reset by peer'), 'reset by peer'],
    [1006, 'it has called fail(1006)'],
    [undefined, 'it has called fail()'],
  ])('with %s cleans up and restarts, and does nothing afterwards', async (cause, text) => {
    const [runs, log] = [[], []]
    const { act, warnings, stats } = await start((_, { fail, signal }) => {
      runs.push(fail)
      return () => {
        log.push(signal.reason.kind)
        fail(new Error('closed by the cleanup'))
      }
    })
    await act(() => runs[0](cause), 1100)
    await act(() => runs[0](cause), 2000)
    expect([log, runs.length, stats()]).toEqual([['failed'], 2, { running: 1, waiting: 0, restarts: 1 }])
    expect(warnings).toMatchObject([{ message: `the task "k" of "poll" has failed, and is restarted: ${text}`, cause }])
  })

  it.each([
    ['and no cleanup', (fail) => fail(new Error('no')), 0],
    ['and a cleanup', (fail, cleanUp) => (fail(new Error('no')), cleanUp), 1],
    ['during a connect', (fail, cleanUp) => (fail(new Error('no')), sleep(10, cleanUp)), 1],
  ])('before the task has returned restarts it: %s', async (_, first, cleanups) => {
    let [starts, calls] = [0, 0]
    const { sim, warnings } = await start((_key, { fail }) => (++starts === 1 ? first(fail, () => calls++) : idle()))
    await sim.run(2000)
    expect([starts, calls, warnings.length]).toEqual([2, cleanups, 1])
  })

  it('in a task that then hangs makes it count as waiting', async () => {
    const { sim, stats } = await start((_, { fail }) => (fail(new Error('closed')), never()))
    await sim.run(10_000)
    expect(stats()).toEqual({ running: 0, waiting: 1, restarts: 0 })
  })

  it('is the same function each time that it is read', async () => {
    let isSame
    await start((_, context) => ((isSame = context.fail === context.fail), idle()))
    expect(isSame).toBe(true)
  })
})

describe('A task that cannot be stopped', () => {
  it.each([
    ['is empty', () => {}],
    ['is async', async () => {}],
    ['has only read fail', (_, { fail }) => typeof fail],
    ['has only read handle', (_, { handle }) => typeof handle],
  ])('and %s warns, counts as waiting, and keeps its key until close()', async (_, task) => {
    let starts = 0
    const counted = (key, context) => (starts++, task(key, context))
    const { sim, names, act, warnings, stats } = await start(counted, { members: 2 })
    expect(messagesOf(warnings)).toEqual([expect.stringMatching(/nothing can stop it.*take \(key, \{ signal \}\)/)])
    await sim.call(names[1], ({ tasks }) => tasks.set(['k']))
    await act((tasks) => tasks.set([]), 90_000)
    expect([starts, stats()]).toEqual([1, { running: 0, waiting: 1, restarts: 0 }])
    await act((tasks) => tasks.close())
    expect(starts).toBe(2)
  })

  it('delays no leave', async () => {
    const { sim, names, warnings } = await start(() => {})
    sim.leave(names[0])
    await sim.run(500)
    expect([sim.running, warnings.length]).toEqual([[], 1])
  })

  it('can be once it reads its signal', async () => {
    const { sim, act, tasks, stats } = await start((_, context) => void sleep(500).then(() => context.signal))
    await sim.run(1000)
    expect(stats()).toEqual({ running: 1, waiting: 0, restarts: 0 })
    await act(() => tasks.set([]))
    expect(tasks.running).toEqual([])
  })

  it('frees its key if it settles after the abort', async () => {
    expect((await handoverMs(() => sleep(3000))).seconds).toBe(3)
  })

  it.each([
    ['a loop without its context', () => never(), 1],
    ['a slow connect that has read fail', (_, { fail }) => sleep(15_000, () => fail), 0],
    ['a loop that reads its signal late', (_, context) => sleep(9000).then(() => once(context.signal, 'abort')), 0],
    ['a connect of 9 s', () => sleep(9000, idle()), 0],
  ])('is suspected after 10 s: %s', async (_, task, count) => {
    const { sim, warnings } = await start(task)
    await sim.run(9800)
    expect(warnings).toEqual([])
    await sim.run(60_000)
    expect(messagesOf(warnings)).toEqual(Array(count).fill(expect.stringContaining('take (key, { signal })')))
  })
})

it.each([
  ['dropped', (tasks) => tasks.set([])],
  ['leaving', (tasks) => tasks.close()],
  ['leaving', (_, cluster) => cluster.leave()],
  ['leaving', (_, cluster) => cluster.close()],
])('The reason of an abort has the kind %s after %s', async (kind, end) => {
  const signals = []
  const { act } = await start((_, { signal }) => void signals.push(signal))
  await act(end)
  expect(signals[0].reason).toBeInstanceOf(DOMException)
  expect(signals[0].reason).toMatchObject({ name: 'AbortError', kind })
})

it('The reason of an abort has the kind moved when a host joins', async () => {
  const signals = []
  const { sim, names } = await start((_, { signal }) => void signals.push(signal), { members: 2, keys: urls(4) })
  await sim.call(names[1], ({ tasks }) => tasks.set(urls(4)))
  await sim.run(100)
  expect(signals.flatMap(({ reason }) => reason?.kind ?? [])).toEqual(['moved', 'moved'])
})

it('No run, restart or cleanup begins with the async store of another key', async () => {
  const [store, found] = [new AsyncLocalStorage(), []]
  const enter = (key) => {
    found.push((store.getStore() ?? key) === key)
    store.enterWith(key)
  }
  const task = (key, { fail }) => {
    enter(key)
    if (found.length <= 20) fail(new Error('once'))
    return () => enter(key)
  }
  const { sim, act } = await start(task, { keys: urls(20) })
  await sim.run(2000)
  await act((tasks) => tasks.set([]))
  expect(found.length).toBeGreaterThan(40)
  expect(new Set(found)).toEqual(new Set([true]))
})

it('A member that leaves still names the owners', async () => {
  const { sim, names, act, cluster, tasks } = await start(idle, { members: 2, keys: urls(10) })
  await sim.call(names[1], (other) => other.tasks.set(urls(10)))
  await act(() => createTasks(cluster, 'slow', () => () => sleep(3000)).set(['k']))
  sim.leave(names[0])
  await sim.run(1000)
  expect(urls(10).map((key) => tasks.ownerOf(key)?.name)).toEqual(Array(10).fill(names[1]))
})
