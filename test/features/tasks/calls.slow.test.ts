/** `call()` and `handle()`. */
import { setTimeout as sleep } from 'node:timers/promises'
import { describe, expect, it } from 'vitest'
import { createTasks } from '../../../src/features/tasks/index.ts'
import { IS_FULL } from '../../full.ts'
import { podNames } from '../../ordinary.ts'
import { answersNode } from '../../sim/node/hosts.ts'
import { startMembers, warningsOf } from '../../support/members.ts'
import { idle, start } from './start.ts'

answersNode()

const never = () => new Promise(() => {})
const serving = (handler) => (_, context) => context.handle(handler)

/** `call` is made by the last member, and gives the reply or the error, and the time. */
async function called(task, options) {
  const started = await start(task, { members: 2, ...options })
  const { sim, names } = started
  const call = (...given) =>
    sim.call(names.at(-1), async ({ tasks }) => {
      const since = performance.now()
      const outcome = await tasks.call(...given).then(
        (reply) => ({ reply }),
        (error) => ({ error }),
      )
      return { ...outcome, ms: Math.round(performance.now() - since) }
    })
  return { ...started, call }
}

describe.each([1, 2])('Among %i members, a call', (members) => {
  it.each([
    ['nothing', undefined],
    ['null', null],
    ['an array', ['absent', 'elsewhere']],
    ['bytes', Buffer.from('bytes')],
    ['a record', { at: new Date(0), amounts: [1, 2.5] }],
    ['a mebibyte', Buffer.alloc(2 ** 20, 1)],
  ])('carries %s both ways', async (_, data) => {
    const { call } = await called(
      serving((given) => given),
      { members },
    )
    const { reply, error } = await call('k', data)
    expect(error).toBeUndefined()
    expect(Buffer.isBuffer(data) ? data.equals(reply) : reply).toEqual(Buffer.isBuffer(data) ? true : data)
  })

  it('reaches the handler of its key, which learns the caller', async () => {
    const task = async (key, { handle }) => handle(async (_, { from }) => [key, from.name])
    const { sim, call, names, warnings } = await called(task, { members, keys: [1, 2] })
    await sim.run(5000)
    expect([(await call('2')).reply, warnings]).toEqual([[2, names.at(-1)], []])
  })

  it.each([
    ['a key that no host has set', ['typo'], 'ROLLCALL_NO_MEMBER', '"typo"'],
    ['a wrong key', [{}], 'ROLLCALL_OPTIONS', 'must be a string'],
    ['wrong options', ['k', 1, { timeout: 5 }], 'ROLLCALL_OPTIONS', 'timeoutMs'],
    ['a function', ['k', () => {}], 'ROLLCALL_MESSAGE', 'function'],
    ['too much data', ['k', Buffer.alloc(2 ** 21)], 'ROLLCALL_MESSAGE', 'bytes'],
  ])('with %s is refused at once', async (_, given, code, text) => {
    const { call } = await called(serving(expect.unreachable), { members })
    const message = expect.stringContaining(text)
    expect(await call(...given)).toMatchObject({ error: { code, message, mayHaveRun: false }, ms: 0 })
  })

  it.each([
    ['throws', () => JSON.parse('{'), undefined],
    ['rejects', () => Promise.reject(Object.assign(new Error('sold out'), { expose: true, code: 'SOLD' })), 'SOLD'],
    ['returns a function', () => idle, 'ROLLCALL_MESSAGE'],
  ])('whose handler %s runs once, and restarts nothing', async (_, handler, code) => {
    let runs = 0
    const { call, stats } = await called(
      serving(() => (runs++, handler())),
      { members },
    )
    const { error } = await call('k')
    expect(error).toMatchObject({ code: 'ROLLCALL_REMOTE', mayHaveRun: true, remote: { reason: 'threw', code } })
    expect([runs, stats()]).toEqual([1, { running: 1, waiting: 0, restarts: 0 }])
  })
})

describe('A call waits', () => {
  it('for a handler, and sends what it was given', async () => {
    const { sim, names } = await called((_, { handle }) => sleep(5000).then(() => handle((data) => data)))
    const data = { version: 1 }
    const reply = sim.call(names[1], ({ tasks }) => [tasks.call('k', data), data.version++][0])
    expect(await reply).toEqual({ version: 1 })
  })

  it('for a restart', async () => {
    let starts = 0
    const { call } = await called((_, { handle }) => (++starts < 4 ? JSON.parse('{') : handle(() => starts)))
    expect((await call('k')).reply).toBe(4)
  })

  it('for the first host', async () => {
    const service = ({ cluster }) =>
      createTasks(
        cluster,
        'poll',
        serving(() => 'here'),
      )
    const { sim, names } = await startMembers({ service })
    await sim.call(names[0], (tasks) => void sleep(8000).then(() => tasks.set(['k'])))
    expect(await sim.call(names[1], (tasks) => tasks.call('k'))).toBe('here')
  })

  it.each([
    [undefined, 10_000, idle, 'has not called handle()'],
    ['2s', 2000, () => JSON.parse('{'), 'waits for its restart'],
  ])('for its timeout of %s, and then says why', async (timeoutMs, ms, task, text) => {
    const { call } = await called(task)
    const error = { code: 'ROLLCALL_TIMEOUT', mayHaveRun: false, message: expect.stringContaining(text) }
    expect(await call('k', 1, { timeoutMs })).toMatchObject({ error, ms })
  })

  it.each([
    ['its signal aborts', (_, controller) => controller.abort(), { name: 'AbortError' }],
    ['the tasks close', ({ tasks }) => tasks.close(), { code: 'ROLLCALL_STATE', mayHaveRun: false }],
    ['the member closes', ({ cluster }) => cluster.close(), { code: 'ROLLCALL_STATE', mayHaveRun: false }],
  ])('until %s', async (_, end, expected) => {
    const { sim, names } = await called(idle)
    let error
    await sim.call(names[1], (service) => {
      const controller = new AbortController()
      service.tasks.call('k', 1, { signal: controller.signal }).catch((thrown) => (error = thrown))
      void sleep(1000).then(() => end(service, controller))
    })
    await sim.run(1300)
    expect(error).toMatchObject(expected)
  })

  it('also while its own member leaves', async () => {
    const { sim, names } = await called((_, { handle }) => sleep(2000).then(() => handle(() => 'late')))
    let reply
    await sim.call(names[1], ({ tasks }) => void tasks.call('k').then((value) => (reply = value)))
    sim.leave(names[1])
    await sim.run(3000)
    expect([reply, sim.running]).toEqual(['late', [names[0]]])
  })
})

describe('A stop', () => {
  async function stopDuringCall(handler, stop) {
    const log = []
    let fail
    const { sim, act } = await start((_, context) => {
      ;({ fail } = context)
      context.handle(handler)
      return () => log.push(`cleanup at ${Math.round((sim.now - since) / 1000)}`)
    })
    const since = sim.now
    await act((tasks) =>
      tasks.call('k').then(
        (reply) => log.push(reply),
        () => {},
      ),
    )
    await act((tasks) => stop(tasks, fail), 0)
    await sim.runUntil(() => sim.cluster(sim.hosts[0]).stats().tasks.poll.running === 0)
    const seconds = Math.round((sim.now - since) / 1000)
    await sim.run(100)
    return { log: log.map(String).toSorted(), seconds }
  }
  const drop = (tasks) => tasks.set([])

  it('waits for an open call', async () => {
    expect(await stopDuringCall(() => sleep(2000, 'done'), drop)).toEqual({ log: ['cleanup at 2', 'done'], seconds: 2 })
  })

  it('waits 3 s for a hung one', async () => {
    expect(await stopDuringCall(never, drop)).toEqual({ log: ['cleanup at 3'], seconds: 3 })
  })

  it('waits for none if the task has failed', async () => {
    expect(await stopDuringCall(never, (_, fail) => fail())).toEqual({ log: ['cleanup at 0'], seconds: 0 })
  })

  it('does not change the last reply', async () => {
    const { sim, names, act } = await called((_, { handle }) => {
      const rows = [1, 2]
      handle(() => sleep(500, rows))
      return () => rows.splice(0)
    })
    let reply
    await sim.call(names[1], ({ tasks }) => void tasks.call('k').then((value) => (reply = value)))
    await sim.run(100)
    await act((tasks) => tasks.set([]), 1000)
    expect(reply).toEqual([1, 2])
  })
})

it('A cleanup can make calls until close() has resolved', async () => {
  const replies = []
  const { sim, names, tasks, act } = await called((key, { handle }) => {
    handle(() => key)
    return async () => key === 'k' && replies.push(await tasks.call('other'))
  })
  await sim.call(names[1], (other) => other.tasks.set(['other']))
  await sim.run(100)
  await act(() => tasks.close().then(() => tasks.call('other').catch(({ code }) => replies.push(code))))
  expect(replies).toEqual(['other', 'ROLLCALL_STATE'])
})

it('handle() refuses what is no function', async () => {
  const { warnings } = await start(serving({}))
  expect(warnings[0].cause).toMatchObject({ code: 'ROLLCALL_OPTIONS' })
})

it('Tasks of any name take calls', async () => {
  const { sim, names, act, cluster } = await called(idle)
  let tasks
  await act(() =>
    (tasks = createTasks(
      cluster,
      'Überwachung: "alle" Ziele',
      serving(() => 'here'),
    )).set(['k']),
  )
  expect(await sim.call(names[0], () => tasks.call('k'))).toBe('here')
})

it('A call whose host crashes may have run, and is not repeated', async () => {
  let runs = 0
  const { sim, names } = await called(
    serving(() => (runs++, never())),
    { members: 3 },
  )
  await sim.call(names[1], ({ tasks }) => tasks.set(['k', 'other']))
  await sim.run(100)
  let error
  await sim.call(names[2], ({ tasks }) => void tasks.call('k').catch((thrown) => (error = thrown)))
  await sim.run(100)
  sim.crash(names[0])
  await sim.run(10_000)
  expect([runs, error.code, error.mayHaveRun]).toEqual([1, 'ROLLCALL_NO_MEMBER', true])
})

it.each([
  [3, false, 0],
  [3, true, 0.03],
  [IS_FULL ? 50 : 10, false, 0],
])('Through a deployment of %i hosts, each call counts once (thread: %s, loss: %s)', async (count, thread, loss) => {
  const [gateway, ...hosts] = podNames(count + 1)
  const saved = Array(2 * count).fill(0)
  const outcomes: Promise<string>[] = []
  const service = ({ cluster, name }) => {
    const tasks = createTasks(cluster, 'counter', async (key, { handle }) => {
      let value = await sleep(50, saved[key])
      handle(() => sleep(30).then(() => ++value))
      return () => sleep(100).then(() => (saved[key] = value))
    })
    if (name !== gateway) tasks.set(saved.keys())
    return tasks
  }
  const options = () => ({ thread, seeds: [gateway] })
  const { sim, members } = await startMembers({ members: count + 1, service, options, network: { loss }, runMs: 3000 })
  const warnings = warningsOf(...members)
  const send = (tasks) => outcomes.push(tasks.call(outcomes.length % saved.length).then(() => 'ok', String))
  const stop = await sim.call(gateway, (tasks) => {
    const timer = setInterval(send, 10, tasks)
    return () => clearInterval(timer)
  })
  for (const host of hosts.slice(0, 3)) {
    sim.leave(host)
    await sim.runUntil(() => !sim.process(host).running)
    sim.restart(host)
    await sim.run(1000)
  }
  await sim.call(gateway, stop)
  expect(new Set(await sim.settle(Promise.all(outcomes)))).toEqual(new Set(['ok']))
  for (const host of hosts) sim.leave(host)
  await sim.run(5000)
  expect([saved.reduce((sum, value) => sum + value), warnings]).toEqual([outcomes.length, []])
})
