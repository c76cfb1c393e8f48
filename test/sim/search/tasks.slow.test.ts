/** The verdicts about the user's tasks: a failed assertion fails the run, and a search must have tested a task. */
import assert from 'node:assert/strict'
import { once } from 'node:events'
import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import { afterAll, describe, expect, it } from 'vitest'
import { checkProperty, play, Simulation } from '../../../sim/index.ts'
import { combined, NOTHING_EXERCISED } from '../../../sim/play/exercised.ts'
import { createTasks } from '../../../src/features/tasks/index.ts'
import { answersNode } from '../node/hosts.ts'
import { entryFiles } from '../node/process/programs.ts'

answersNode()
const save = entryFiles()

const reportDirectory = mkdtempSync(join(tmpdir(), 'rollcall-tasks-'))
afterAll(() => rmSync(reportDirectory, { recursive: true }))

const KEYS = ['a', 'b', 'c']
const idle = (_key, { signal }) => once(signal, 'abort')
const running = (task, options?) => (host) => {
  const tasks = createTasks(host.cluster, 'relay', task, options)
  tasks.set(KEYS)
  return tasks
}

/** The error of a run in which the keys start, one is called, and a member leaves. */
async function failureOf(options) {
  await using sim = new Simulation({ seed: 1, members: 2, ...options })
  try {
    await sim.run(3000)
    await sim.call('m0', (tasks) => tasks.call?.('b', 1).catch(() => {}))
    sim.leave('m0')
    sim.leave('m1')
    await sim.run(3000)
  } catch (error) {
    return error
  }
}

const search = (service, more = {}) =>
  checkProperty({ seed: 1, runs: 4, members: 3, service, reportDirectory, ...more })

describe('A failed assertion', () => {
  const check = (key) => assert.notEqual(key, 'b', 'the offset went backwards')
  const stopping = (then) => async (key, context) => (await idle(key, context), then(key))

  it.each([
    ['at the start of a task', 'the task', (key, context) => (check(key), idle(key, context))],
    ['after an await', 'the task', async (key, context) => (await sleep(500), check(key), idle(key, context))],
    ['while a task stops', 'the task', stopping(check)],
    ['in a listener', 'the cleanup', (key, { signal }) => signal.addEventListener('abort', async () => check(key))],
    ['in a cleanup function', 'the cleanup', (key) => async () => check(key)],
    ['that is passed to fail()', 'the task', (key, { fail }) => (Promise.try(check, key).catch(fail), () => {})],
    ['in a call handler', 'the call handler', (key, { handle }) => void handle(async () => check(key))],
  ])('%s fails the run', async (_, place, task) => {
    expect(await failureOf({ service: running(task) })).toMatchObject({
      code: 'SIMULATION_UNCAUGHT',
      cause: { code: 'ERR_ASSERTION' },
      message: expect.stringMatching(
        `^an assertion failed in the tasks "relay" on m\\d: the offset went backwards\nIt was in ${place} of the key "b"`,
      ),
    })
  })

  it.each([
    ["Vitest's", () => expect(1).toBe(2)],
    [
      "a custom matcher's",
      () => (expect.extend({ toFit: () => ({ pass: false, message: () => 'no' }) }), expect(1).toFit()),
    ],
    ["Jest's", () => Promise.reject(Object.assign(new Error('expect(1)'), { matcherResult: { pass: false } }))],
    ['a wrapped one', () => Promise.try(check, 'b').catch((cause) => Promise.reject(new Error('relay', { cause })))],
  ])('counts if it is %s, also without the checkers', async (_, fail) => {
    const error = await failureOf({ checks: false, service: running(stopping(fail)) })
    expect(error?.message).toMatch(/^an assertion failed/)
  })

  it('fails the run of a program that restarts and handles its errors', async () => {
    const entry = save(`import assert from 'node:assert'
import { Cluster } from 'rollcall'
import { createTasks } from 'rollcall/tasks'
process.on('uncaughtException', () => {})
const cluster = new Cluster({ seeds: 'm0,m1', onHandlerError() {} })
createTasks(cluster, 'relay', (key, { signal }) => assert.fail('wrong order')).set([7])
await cluster.start()`)
    const error = await failureOf({ program: () => ({ entry, restarts: true }) })
    expect(error?.message).toMatch(/wrong order\nIt was in the task of the key 7\.[^]*starts task 7 of "relay"/)
  })

  it('fails a search, which shrinks it', async () => {
    const error = await search(running(stopping(check)), { faults: ['leave', 'partition'] }).catch((thrown) => thrown)
    expect(error).toMatchObject({ code: 'PROPERTY_FAILED', message: expect.stringContaining('went backwards') })
    expect(error.counterexample.scenario.steps.length).toBeLessThanOrEqual(2)
  })
})

it.each([new TypeError('no settings'), 'text', null])('A task that throws %s is only restarted', async (thrown) => {
  let starts = 0
  const error = await failureOf({ service: running(() => (starts++, Promise.reject(thrown))) })
  expect([error, starts > KEYS.length]).toEqual([undefined, true])
})

describe('A search', () => {
  const throwing =
    (afterMs) =>
    async (_key, { signal }) => {
      if (afterMs > 0) await sleep(afterMs, undefined, { signal })
      throw new TypeError('no settings')
    }
  const refusal = (pattern) => ({ code: 'PROPERTY_NOT_COVERED', message: expect.stringMatching(pattern) })

  it.each([0, 900])('does not pass if every task throws after %i ms, whatever interrupts some', async (afterMs) => {
    await expect(search(running(throwing(afterMs)), { runs: 8, faults: ['crash', 'leave'] })).rejects.toMatchObject(
      refusal(/^The tasks "relay" only threw in 8 runs.*no settings/),
    )
  })

  it('does not let the tasks of one name cover those of another', async () => {
    const service = (host) => (createTasks(host.cluster, 'sound', idle).set(KEYS), running(throwing(0))(host))
    await expect(search(service)).rejects.toMatchObject(refusal(/^(?![^]*"sound")[^]*"relay" only threw/))
  })

  it('does not pass if no task begins', async () => {
    await expect(search(running(idle, { minHosts: 50 }))).rejects.toMatchObject(
      refusal(/^The tasks "relay" had keys, but none began in 4 runs.*minHosts/s),
    )
  })

  it.each([
    ['sets no keys', ({ cluster }) => void createTasks(cluster, 'relay', idle)],
    ['sets an empty list', ({ cluster }) => createTasks(cluster, 'relay', idle).set([])],
    ['has one key that throws', running((key, context) => (key === 'a' ? throwing(0) : idle)(key, context))],
    ['loses its connection every 20 s', running(throwing(20_000))],
    ['throws only while it stops', running(async (key, context) => (await idle(key, context), JSON.parse('')))],
    [
      'drops each key once its short job is done, unless that throws',
      ({ cluster }) => {
        const tasks = createTasks(cluster, 'jobs', async (key, context) => {
          await (key.endsWith('bad') ? throwing(10)(key, context) : sleep(100))
          tasks.set([])
          await idle(key, context)
        })
        tasks.set([`${cluster.self.name} good`, `${cluster.self.name} bad`])
      },
    ],
  ])('passes with a service that %s', async (_, service) => {
    expect((await search(service)).runs).toBe(4)
  })

  it('passes if good jobs take no time, beside one that throws', async () => {
    const service = ({ cluster }) => {
      const bad = `${cluster.self.name} bad`
      const tasks = createTasks(cluster, 'jobs', (key, context) => {
        if (key === bad) throw new TypeError('poison')
        tasks.set([bad])
        return idle(key, context)
      })
      tasks.set([`${cluster.self.name} good`, bad])
    }
    expect((await search(service)).runs).toBe(4)
  })

  describe('with a name for each session', () => {
    const sessions = (options) => ({
      faults: ['crash', 'partition', 'pause'],
      calls: ['open'],
      call: (open) => open(),
      service:
        ({ cluster }) =>
        () => {
          const tasks = createTasks(cluster, crypto.randomUUID(), idle, options)
          tasks.set(KEYS)
          setTimeout(() => void tasks.close(), 2000).unref()
        },
    })

    it('passes although a fault covers some sessions', async () => {
      expect((await search(undefined, sessions({}))).runs).toBe(4)
    })

    it('does not pass if no session has a task', async () => {
      await expect(search(undefined, sessions({ minHosts: 50 }))).rejects.toMatchObject(refusal(/none began/))
    })
  })

  it('judges all runs together, in any order', () => {
    const [none, threw, worked] = [{ progress: 'none' }, { progress: 'begun', error: 'x' }, { progress: 'worked' }].map(
      (relay) => ({ ...NOTHING_EXERCISED, tasks: { relay } }),
    )
    const relayOf = (...runs) => runs.reduce((one, other) => combined(one, other)).tasks.relay
    expect([relayOf(none, threw, NOTHING_EXERCISED), relayOf(threw, none)]).toEqual([
      threw.tasks.relay,
      threw.tasks.relay,
    ])
    expect([relayOf(worked, threw, none).progress, relayOf(none, threw, worked).progress]).toEqual(['worked', 'worked'])
  })

  it('is needed for that verdict: one scenario may have only failing tasks', async () => {
    const { outcome } = await play({ seed: 1, members: 2, steps: [] }, { service: running(throwing(0)) })
    expect(outcome).toEqual({ ok: true })
  })
})
