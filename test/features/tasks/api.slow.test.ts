/** One task, and the handle. */
import { setTimeout as sleep } from 'node:timers/promises'
import { describe, expect, it } from 'vitest'
import { Cluster, prometheusText } from '../../../src/index.ts'
import { createTasks } from '../../../src/features/tasks/index.ts'
import { answersNode } from '../../sim/node/hosts.ts'
import { startMembers } from '../../support/members.ts'
import { aborted, urls } from './hosts.ts'
import { idle, start } from './start.ts'

answersNode()

describe('A task', () => {
  it('without a promise lasts until its signal aborts', async () => {
    const signals = []
    const { sim, tasks, act, warnings } = await start((_, { signal }) => void signals.push(signal))
    await sim.run(60_000)
    expect([tasks.running, signals.length, signals[0].aborted]).toEqual([['k'], 1, false])
    await act(() => tasks.set([]))
    expect([tasks.running, signals[0].reason.name, warnings]).toEqual([[], 'AbortError', []])
  })

  const fail = () => JSON.parse('{')
  it.each([
    ['throws', (signal) => signal.addEventListener('abort', fail)],
    ['rejects', (signal) => signal.addEventListener('abort', async () => fail())],
    ['is an object', (signal) => signal.addEventListener('abort', { handleEvent: fail }, { once: true })],
    ['is onabort', (signal) => (signal.onabort = fail)],
  ])('with an abort listener that %s gets a warning, and stops', async (_, listen) => {
    const { tasks, act, warnings } = await start((_key, { signal }) => void listen(signal))
    await act(() => tasks.set([]))
    expect(tasks.running).toEqual([])
    expect(warnings).toMatchObject([{ code: 'ROLLCALL_TASK', cause: { name: 'SyntaxError' } }])
  })

  it('can remove an abort listener, and one that it adds twice is called once', async () => {
    const calls = []
    const [kept, removed] = [() => calls.push('kept'), () => calls.push('removed')]
    const { tasks, act } = await start((_, { signal }) => {
      for (const listener of [kept, kept, removed]) signal.addEventListener('abort', listener)
      signal.removeEventListener('abort', removed)
    })
    await act(() => tasks.set([]))
    expect(calls).toEqual(['kept'])
  })

  const unreadable = new Proxy({}, { get: () => expect.unreachable() })
  it.each([
    ['throws', () => JSON.parse('{'), 'has failed, and is restarted: Expected'],
    ['rejects without a reason', () => Promise.reject(), 'has failed'],
    ['rejects with something unreadable', () => Promise.reject(unreadable), 'has failed'],
    ['rejects with an abort error of its own', () => sleep(1, 0, { signal: AbortSignal.abort() }), 'has failed'],
    ['resolves', () => sleep(1), 'has ended, and is restarted'],
  ])('that %s has its signal aborted, warns and restarts', async (_, end, text) => {
    const signals = []
    const { sim, tasks, warnings, stats } = await start((_key, { signal }) =>
      signals.push(signal) === 1 ? end() : undefined,
    )
    expect([tasks.running, stats()]).toEqual([[], { running: 0, waiting: 1, restarts: 0 }])
    await sim.run(1000)
    expect([tasks.running, stats()]).toEqual([['k'], { running: 1, waiting: 0, restarts: 1 }])
    expect(signals.map((signal) => signal.aborted)).toEqual([true, false])
    expect(warnings).toMatchObject([
      { code: 'ROLLCALL_TASK', message: expect.stringMatching(/^the task "k" of "poll" /) },
    ])
    expect(warnings[0].message).toContain(text)
  })

  it('pauses for 1 to 30 s, less a random part, and begins again after a run of 30 s', async () => {
    const [starts, ends] = [[], []]
    const { sim } = await start(async (_, { signal }) => {
      if (starts.push(performance.now()) === 9) await sleep(30_000, undefined, { signal })
      ends.push(performance.now())
    })
    await sim.run(160_000)
    const shares = [1, 2, 4, 8, 16, 30, 30, 30, 1, 2].map(
      (seconds, index) => (starts[index + 1] - ends[index]) / 1000 / seconds,
    )
    expect(shares.filter((share) => !(share >= 0.5 && share <= 1.001))).toEqual([])
    expect(new Set(shares).size).toBe(10)
  })

  it('that waits for its restart moves at once', async () => {
    let starts = 0
    const { sim, act } = await start(() => JSON.parse(`{${(starts += 1)}`))
    await sim.run(40_000)
    const before = starts
    let hasClosed = false
    await act((tasks) => tasks.close().then(() => (hasClosed = true)), 1)
    expect(hasClosed).toBe(true)
    await sim.run(60_000)
    expect(starts).toBe(before)
  })

  it.each([
    ['its reason', ({ reason }) => reason, 0],
    ['an error that wraps it', ({ reason }) => new Error('fetch failed', { cause: reason }), 0],
    ['another error', () => new Error('commit failed'), 1],
  ])('that throws %s after the abort', async (_, errorOf, count) => {
    const { act, warnings, stats } = await start((_key, { signal }) =>
      aborted(signal).then(() => Promise.reject(errorOf(signal))),
    )
    await act((tasks) => tasks.set([]), 5000)
    expect(warnings.map(({ cause }) => cause.message)).toEqual(Array(count).fill('commit failed'))
    expect(stats()).toEqual({ running: 0, waiting: 0, restarts: 0 })
  })

  it('that ignores its signal keeps its key, with a warning', async () => {
    let starts = 0
    const { sim, names, tasks, act, warnings } = await start((_, { signal }) => (starts++, signal && sleep(20_000)), {
      members: 2,
    })
    await sim.call(names[1], (other) => other.tasks.set(['k']))
    await act(() => tasks.set([]), 15_000)
    expect([tasks.running, starts]).toEqual([['k'], 1])
    expect(warnings.map(({ message }) => message).toSorted()).toEqual([
      expect.stringContaining(`"poll" have waited 10 s to start: no confirmation has come from "${names[0]}"`),
      expect.stringContaining('the task "k" of "poll" has not stopped 10 s after'),
    ])
    await sim.run(6000)
    expect(sim.service(names[1]).tasks.running).toEqual(['k'])
  })

  it.each(['close', 'leave'])("is aborted by the cluster's %s(), and none starts afterwards", async (end) => {
    const signals = []
    const { sim, act } = await start((_, { signal }) => void signals.push(signal), { keys: urls(1000) })
    await act((tasks, cluster) => {
      void cluster[end]()
      tasks.set(['late'])
    })
    await sim.run(5000)
    expect([signals.length, signals.filter((signal) => !signal.aborted).length]).toEqual([1000, 0])
  })

  it('may call a peer while its member leaves', async () => {
    const commits = []
    const service = ({ cluster }) => {
      const commit = cluster.method('commit')
      commit.handle((key) => void commits.push(key))
      return createTasks(cluster, 'poll', async (key, { signal }) => {
        await aborted(signal)
        await sleep(1000)
        await commit.call(cluster.peers()[0].name, key)
      })
    }
    const { sim, names } = await startMembers({ service })
    await sim.call(names[0], (tasks) => tasks.set(['k']))
    await sim.run(100)
    sim.leave(names[0])
    await sim.run(2000)
    expect(commits).toEqual(['k'])
  })
})

describe('The handle', () => {
  it('passes keys on as they were given, and takes a number and its text for one', async () => {
    const given = []
    const { tasks, act } = await start((key) => (given.push(key), () => {}), {
      keys: new Set([1, '1', 'a', '', 0.5, 2 ** 60]).values(),
    })
    await act(() => tasks.set(['1', 'a', '', 0.5, 2 ** 60]))
    expect([given.length, new Set(given)]).toEqual([5, new Set([1, 'a', '', 0.5, 2 ** 60])])
    expect(new Set(tasks.running)).toEqual(new Set(given))
  })

  it('knows an owner right after set(), and also on a member without keys', async () => {
    const { sim, names, cluster } = await start(idle, { members: 2 })
    expect(await sim.call(names[0], ({ tasks }) => (tasks.set(['k', 'new']), tasks.ownerOf('new')))).toBe(cluster.self)
    await sim.run(100)
    const { tasks } = sim.service(names[1])
    expect([tasks.ownerOf('new').name, tasks.ownerOf('unknown')]).toEqual([names[0], undefined])
  })

  it('frees its name at close(), and a successor waits for its tasks', async () => {
    const log = []
    const taskOf =
      (name) =>
      async (_, { signal }) => {
        log.push(`${name} starts`)
        await aborted(signal)
        await sleep(500)
        log.push(`${name} stops`)
      }
    const { act, tasks: first, cluster } = await start(taskOf('first'))
    let second
    await act(() => {
      void first.close()
      second = createTasks(cluster, 'poll', taskOf('second'))
      second.set(['k'])
      void first.close().then(() => log.push('closed'))
    })
    expect([first.running, second.running, first.ownerOf('k')]).toEqual([['k'], [], undefined])
    expect(() => first.set([])).toThrow('the tasks "poll" are closed')
    await act(() => {}, 1000)
    await act(async () => {
      await using _ = second
    }, 1000)
    expect(log).toEqual(['first starts', 'first stops', 'closed', 'second starts', 'second stops'])
    expect(cluster.stats().tasks).toEqual({})
  })

  it('keeps the tasks of different names apart', async () => {
    const { act, tasks, cluster } = await start(idle)
    await act(() => createTasks(cluster, 'other', idle).set(['k', 'l']))
    await act(() => tasks.set([]))
    const text = prometheusText(cluster.stats())
    for (const line of [
      'tasks_running{tasks="other"} 2',
      'tasks_running{tasks="poll"} 0',
      'tasks_waiting{tasks="poll"} 0',
      'task_restarts_total{tasks="poll"} 0',
    ])
      expect(text).toContain(`rollcall_${line}\n`)
  })
})

describe('Wrong input', () => {
  const newCluster = (options = {}) => new Cluster({ host: '127.0.0.1', port: 0, ...options })
  function* endless() {
    for (let key = 0; ; key++) yield key
  }

  it.each([
    ['a string', 'report', 'such as [key]'],
    ['a boxed string', new String('report'), 'such as [key]'],
    ['bytes', Buffer.from('report'), 'such as [key]'],
    ['nothing', undefined, 'must be an array'],
    ['a promise', Promise.resolve(['a']), 'await it'],
    ['rows', [{ url: 'a' }], 'must be a string or a finite number; got {"url":"a"}'],
    ['a map', new Map([['a', 1]]), 'must be a string or a finite number'],
    ['a hole', ['a', undefined], 'got undefined'],
    ['NaN', [Number.NaN], 'got NaN'],
    ['a bigint', [1n], 'must be a string or a finite number'],
    ['too many', Array(65_537).keys(), 'over 65536 keys'],
    ['an endless iterator', endless(), 'over 65536 keys'],
  ])('to set(), such as %s, changes nothing', async (_, keys, text) => {
    const { sim, tasks } = await start(idle)
    expect(() => tasks.set(keys)).toThrow(
      expect.objectContaining({ code: 'ROLLCALL_OPTIONS', message: expect.stringContaining(text) }),
    )
    await sim.run(100)
    expect(tasks.running).toEqual(['k'])
  })

  it('to createTasks() is listed whole', () => {
    expect(() => createTasks({}, '', 'task', { minHosts: 0, max: 1 })).toThrow(/5 problems/)
  })

  it('is a name in use, an observer or a closed cluster', async () => {
    const cluster = newCluster()
    createTasks(cluster, 'poll', () => {}, { minHosts: '3' })
    expect(() => createTasks(cluster, 'poll', () => {})).toThrow('already has the tasks "poll"')
    expect(() => createTasks(newCluster({ observe: true, seeds: '127.0.0.1:1' }), 'poll', () => {})).toThrow(
      'an observer cannot',
    )
    await cluster.close()
    expect(() => createTasks(cluster, 'other', idle)).toThrow('the cluster is closed')
  })
})
