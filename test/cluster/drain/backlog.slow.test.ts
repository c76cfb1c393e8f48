/** A leave goes on while accepted work makes progress, and fails if it drops an accepted message. */
import { describe, expect, it } from 'vitest'
import { answersNode } from '../../sim/node/hosts.ts'
import { warningsOf } from '../../support/members.ts'
import { outcomeOf, range, SAMPLED_SETUPS, SMALL_SETUPS, startWorkers, storyOf } from './support.ts'

answersNode()

const never = () => new Promise(() => {})
const sleepIn = (sim, ms) => new Promise((resolve) => sim.at(sim.now + ms, resolve))

/** Like a pool with one connection. */
function inTurn(work) {
  let last = Promise.resolve()
  return () => (last = last.then(work))
}

async function loop(cluster, work) {
  for await (const { message } of cluster.events()) if (message !== undefined) await work()
}

const publish = (by) => void by.topic('rows').publish(1)
const send = (by, to) => by.send(to, 1)
const subscribe = (on, work) => on.topic('rows').subscribe(work, { concurrency: 1 })

/** Handlers whose messages wait for them, and how those are sent. */
const QUEUED = {
  'a subscriber with concurrency': [subscribe, publish],
  'a loop over events()': [loop, send],
  'a loop over broadcasts': [loop, (by) => void by.broadcast(1)],
}

/** Handlers whose calls all begin at once. */
const PENDING = {
  'a subscriber': [(on, work) => on.topic('rows').subscribe(inTurn(work)), publish],
  'a "message" handler': [(on, work) => on.on('message', inTurn(work)), send],
  'a method': [
    (on, work) => on.method('save').handle(inTurn(work)),
    (by, to) => void outcomeOf(by.method('save').call(to, 1, { timeoutMs: 60_000 })),
  ],
}

/** The worker has accepted 40 messages. Each takes 500 ms, unless `hangsAfter` of them are done. */
async function startBehind(setup, [listen, post], hangsAfter = Infinity) {
  const world = await startWorkers(setup)
  const { sim, caller, worker, names } = world
  const calls = { done: 0 }
  void listen(worker, () => (calls.done < hangsAfter ? sleepIn(sim, 500).then(() => calls.done++) : never()))
  await sim.run(500)
  for (const _ of range(40)) post(caller, names[1])
  await sim.run(400)

  async function leave(options) {
    const began = sim.now
    const outcome = await sim.settle(worker.leave(options).catch((error) => error))
    return { outcome, tookMs: sim.now - began }
  }

  return { ...world, calls, leave, warnings: warningsOf(worker) }
}

describe.each(SAMPLED_SETUPS)('A leave ($members members, thread: $thread)', (setup) => {
  it.each(Object.entries({ ...QUEUED, ...PENDING }))('finishes 20 s of work for %s', async (_title, feed) => {
    const { sim, names, caller, calls, leave, warnings } = await startBehind(setup, feed)
    const story = storyOf(caller, names[1])
    const { outcome, tookMs } = await leave()
    await sim.run(100)
    expect([outcome, calls.done, warnings, story]).toEqual([{ spread: true }, 40, [], ['leaving', 'left']])
    expect(tookMs).toBeLessThan(20_200)
  })
})

describe.each(SMALL_SETUPS)('A leave (thread: $thread)', (setup) => {
  const dropped = (code) => ({ code, message: expect.stringContaining('has dropped accepted messages') })

  it.each(Object.entries(QUEUED))('closes and rejects 7 s after the last call that %s finishes', async (_, feed) => {
    const { worker, leave, warnings } = await startBehind(setup, feed, 10)
    let hasClosed = false
    worker.on('close', () => (hasClosed = true))
    const { outcome, tookMs } = await leave()
    expect([outcome, hasClosed]).toMatchObject([dropped('ROLLCALL_TIMEOUT'), true])
    expect(warnings).toContainEqual(outcome)
    expect(tookMs - 4600).toBeGreaterThan(6900)
    expect(tookMs - 4600).toBeLessThan(7500)
  })

  it.each(Object.entries(PENDING))('only warns if it cuts the running calls of %s', async (_title, feed) => {
    const { leave, warnings } = await startBehind(setup, feed, 10)
    expect((await leave()).outcome).toEqual({ spread: true })
    expect(warnings).toMatchObject([{ code: 'ROLLCALL_TIMEOUT', message: expect.stringContaining('(30)') }])
  })

  it('only warns if it cuts requests that wait for a loop', async () => {
    const ask = (by, to) => void outcomeOf(by.ask(to, 1, { timeoutMs: 60_000 }))
    const { leave, warnings } = await startBehind(setup, [loop, ask], 0)
    expect([(await leave()).outcome, warnings.length]).toEqual([{ spread: true }, 1])
  })

  it.each([0, 3000, 8000])('keeps to a timeoutMs of %i beside a backlog that shrinks', async (timeoutMs) => {
    const { leave } = await startBehind(setup, [subscribe, publish])
    const { outcome, tookMs } = await leave({ timeoutMs })
    expect(outcome).toMatchObject(dropped('ROLLCALL_TIMEOUT'))
    expect(tookMs).toBeLessThanOrEqual(timeoutMs + 1)
  })

  it('rejects if close() cuts a backlog, and only warns a caller that ignores it', async () => {
    const { sim, worker, warnings } = await startBehind(setup, [subscribe, publish])
    const left = worker.leave()
    await sim.run(1000)
    void worker.close()
    await sim.run(1000)
    expect(warnings[0]).toMatchObject(dropped('ROLLCALL_STATE'))
    await expect(left).rejects.toMatchObject(dropped('ROLLCALL_STATE'))
  })

  it('fails the disposal that has begun it, but not one after its end', async () => {
    const { sim, worker } = await startBehind(setup, [subscribe, publish], 0)
    const dispose = () => sim.settle(outcomeOf(worker[Symbol.asyncDispose]()))
    expect([await dispose(), await dispose()]).toEqual(['ROLLCALL_TIMEOUT', undefined])
  })

  it('resolves after a close() that has dropped a backlog', async () => {
    const { sim, worker, leave } = await startBehind(setup, [subscribe, publish])
    await sim.settle(worker.close())
    expect((await leave()).outcome).toEqual({ spread: false })
  })

  it('lends a hung handler no time of one that has finished', async () => {
    const { sim, names, caller, worker, occupy, stop } = await startWorkers(setup)
    worker.method('hang').handle(never)
    void outcomeOf(caller.method('hang').call(names[1], 1))
    for (const ms of [3000, 4000, 6000]) await occupy(names[1], ms)
    // Nor of late requests, which may follow without end.
    const call = () => void outcomeOf(caller.method('sleep').call(names[1], 300))
    for (const index of range(100)) sim.at(sim.now + 6000 + 100 * index, call)
    expect(await stop()).toBeLessThan(8000)
  })

  it('gives what follows a long backlog its time', async () => {
    const { sim, names, worker, leave, warnings } = await startBehind(setup, [subscribe, publish])
    let outcome
    sim.at(
      sim.now + 19_000,
      () => void outcomeOf(worker.method('sleep').call(names[0], 5000)).then((it) => (outcome = it)),
    )
    await leave()
    expect([outcome, warnings]).toEqual(['done', []])
  })

  it('is not prolonged by a loop that ignores its messages', async () => {
    const follow = async (on, work) => {
      for await (const { type } of on.events()) if (type === 'message') await work()
    }
    const { leave } = await startBehind(setup, [follow, send])
    const { outcome, tookMs } = await leave()
    expect(outcome).toEqual({ spread: true })
    expect(tookMs).toBeLessThan(8000)
  })

  /** The caller publishes 60 rows, and the worker's subscriber has a concurrency of 1. */
  async function startRows(handle) {
    const world = await startWorkers(setup)
    const { sim, caller, worker } = world
    worker.topic('rows').subscribe((row) => handle(world, row), { concurrency: 1 })
    await sim.run(500)
    const publishAll = async () => {
      for (const row of range(60)) await Promise.all([caller.topic('rows').publish(row), sleepIn(sim, 100)])
    }
    return { ...world, published: publishAll() }
  }

  it('is short beside a subscriber whose few messages take a second each', async () => {
    let saved = 0
    const { sim, published, stop } = await startRows(({ sim }) => sleepIn(sim, 1000).then(() => saved++))
    await sim.settle(published, { withinMs: 120_000 })
    expect(await stop()).toBeLessThan(7500)
    expect(saved).toBe(60)
  })

  it.each([
    ['a method', 19_000, ({ worker, names }) => worker.method('follow').call(names[0], 1, { timeoutMs: 60_000 })],
    ['a request that the cluster does not see', 30_000, ({ caller }) => caller.topic('rows').publish('follow-up')],
  ])('is not held up by a subscriber that awaits its publisher in %s', async (_title, mostMs, followUp) => {
    let saved = 0
    const { sim, caller } = await startRows(async (world, row) => {
      if (row === 'follow-up') return
      await sleepIn(world.sim, 300).then(() => followUp(world))
      saved++
    })
    caller.method('follow').handle(() => caller.topic('rows').publish('follow-up'))
    await sim.run(mostMs)
    expect(saved).toBe(60)
  })

  it.each([
    ['equal calls', () => 50],
    ['one slow call in ten', (number) => (number % 10 === 0 ? 410 : 10)],
  ])('is short, since a publisher waits for a subscriber with concurrency and %s', async (_title, durationOf) => {
    const { sim, caller, worker, stop } = await startWorkers(setup)
    const warnings = warningsOf(caller, worker)
    let saved = 0
    worker.topic('rows').subscribe((number) => sleepIn(sim, durationOf(number)).then(() => saved++), { concurrency: 2 })
    await sim.run(500)
    async function publishAll() {
      for (const number of range(800))
        await caller
          .topic('rows')
          .publish(number)
          .then(() => sleepIn(sim, 2))
    }
    await sim.settle(publishAll())
    await sim.run(100)
    expect(await stop()).toBeLessThan(6000)
    expect([saved, warnings]).toEqual([800, []])
  })
})
