/** A hung handler costs no other handler its jobs. */
import { describe, expect, it } from 'vitest'
import { never } from '../../model/failures.ts'
import { startMembers, warningsOf } from '../../support/members.ts'
import { range, SMALL_SETUPS } from './support.ts'

/** The ways to give the worker a job, and to handle it. `give` returns whether the worker owes that job. */
const WAYS = {
  'a message handler': {
    listen: (worker, kind, work) => worker.on('message', ({ data }) => (data === kind ? work() : undefined)),
    give: (from, name, kind) => from.send(name, kind),
  },
  'a loop': {
    async listen(worker, kind, work) {
      for await (const { message } of worker.events()) if (message?.data === kind) await work()
    },
    give: (from, name, kind) => from.send(name, kind),
  },
  'a method': {
    listen: (worker, kind, work) => worker.method(kind).handle(work),
    give(from, name, kind) {
      const call = from.method(kind).call(name, 0, { timeoutMs: 60_000 })
      call.catch(() => {})
      return from.member(name) !== undefined
    },
  },
}

async function start({ thread, members: size }, hung, healthy, durationMs) {
  const { sim, names, members } = await startMembers({ members: size, options: () => ({ thread }), checks: false })
  const [dispatcher, worker] = members
  const jobs = { accepted: 0, done: 0 }
  const sleep = (ms) => new Promise<void>((resolve) => sim.at(sim.now + ms, resolve))
  const warnings = warningsOf(worker)
  const work = async () => {
    if (durationMs > 0) await sleep(durationMs)
    if (worker.state !== 'closed') jobs.done++
  }
  void WAYS[hung].listen(worker, 'report', never)
  void WAYS[healthy].listen(worker, 'job', work)
  sim.link(names[0], names[1], { latencyMs: 40 })
  WAYS[hung].give(dispatcher, names[1], 'report')
  await sim.run(100)

  /** The dispatcher does not look at `leaving`. */
  const giveAfter = (ms) => sleep(ms).then(() => WAYS[healthy].give(dispatcher, names[1], 'job') && jobs.accepted++)
  function dispatch(everyMs) {
    for (const index of range(30_000 / everyMs)) void giveAfter(index * everyMs)
  }

  async function leave(options = {}) {
    const beganAt = sim.now
    const outcome = await sim.settle(worker.leave(options).catch(({ code }) => code))
    return { outcome, tookMs: sim.now - beganAt }
  }
  return { sim, names, worker, dispatcher, jobs, warnings, sleep, giveAfter, dispatch, leave }
}

describe.each([...SMALL_SETUPS, { members: 50, thread: false }])(
  'A leave ($members members, thread: $thread)',
  (setup) => {
    it('finishes the steady jobs of one handler, gives up the hung one, and names it', async () => {
      const { jobs, warnings, dispatcher, dispatch, leave } = await start(setup, 'a method', 'a message handler', 2000)
      dispatch(100)
      const { outcome, tookMs } = await leave()
      expect([outcome, jobs.done, dispatcher.stats().messaging.lost]).toEqual([{ spread: true }, jobs.accepted, 0])
      expect([jobs.done > 65, tookMs < 11_500]).toEqual([true, true])
      const named = expect.stringContaining('run out of time for the method "report" (1);')
      expect(warnings.map(({ message }) => message)).toEqual([named])
    })
  },
)

describe.each(SMALL_SETUPS)('A leave (thread: $thread)', (setup) => {
  it.each([
    ['a message handler', 'a message handler', 2000, 11_500],
    ['a message handler', 'a method', 2000, 11_500],
    ['a loop', 'a message handler', 2000, 11_500],
    ['a method', 'a message handler', 0, 7500],
    ['a method', 'a message handler', 6000, 19_500],
    ['a method', 'a loop', 300, 23_000],
  ])('beside %s that hangs, finishes the jobs of %s (%i ms)', async (hung, healthy, durationMs, mostMs) => {
    const { jobs, dispatch, leave } = await start(setup, hung, healthy, durationMs)
    dispatch(100)
    expect((await leave()).tookMs).toBeLessThan(mostMs)
    expect(jobs.done).toBeGreaterThan(65)
    // A call that is in transit at the end rejects.
    expect(jobs.accepted - jobs.done).toBeLessThanOrEqual(healthy === 'a method' ? 1 : 0)
  })

  it.each([[[5000]], [[200, 6500]]])('gives a handler that was idle its time from its next job: %j', async (times) => {
    const { jobs, giveAfter, leave } = await start(setup, 'a method', 'a message handler', 4000)
    for (const ms of times) void giveAfter(ms)
    expect((await leave()).tookMs).toBeLessThan(times.at(-1) + 4300)
    expect(jobs).toEqual({ accepted: times.length, done: times.length })
  })

  it.each(['a message handler', 'a loop'])('lets %s share its progress with a slower one', async (way) => {
    const { sim, names, members } = await startMembers({ options: () => ({ thread: setup.thread }) })
    const [dispatcher, worker] = members
    const done = []
    const work = (ms) => new Promise<void>((resolve) => sim.at(sim.now + ms, resolve)).then(() => done.push(ms))
    for (const ms of [5000, 10_000]) void WAYS[way].listen(worker, 'job', () => work(ms))
    dispatcher.send(names[1], 'job')
    await sim.run(100)
    await sim.settle(worker.leave())
    expect(done).toEqual([5000, 10_000])
  })

  it.each(['call', 'ask'])('gives no time to a long poll by %s() that returns and is repeated', async (how) => {
    const { sim, names, worker, dispatcher, sleep, leave } = await start(setup, 'a method', 'a method', 0)
    let polls = 0
    const serve = () => (polls++ === 0 ? sleep(5000) : never())
    if (how === 'call') worker.method('poll').handle(serve)
    else worker.on('message', ({ reply }) => serve().then(() => reply(0)))
    const caller = how === 'call' ? dispatcher.method('poll') : dispatcher
    const poll = () => caller[how](names[1], 0, { timeoutMs: 60_000 }).then(poll, () => {})
    void poll()
    await sim.run(100)
    expect((await leave()).tookMs).toBeLessThan(7300)
    expect(polls).toBe(2)
  })

  it.each([
    ['a message handler', [0, 5000]],
    ['a method', [5000]],
    ['a method', [0, 1000, 5500]],
  ])('does not take %s with jobs at %j for a long poll', async (healthy, times) => {
    const { sim, jobs, giveAfter, leave } = await start(setup, 'a method', healthy, 4000)
    for (const ms of times) void giveAfter(ms)
    await sim.run(100)
    await leave()
    expect(jobs).toEqual({ accepted: times.length, done: times.length })
  })

  it('finishes the jobs that the member sends to itself', async () => {
    const { sim, names, worker, jobs, leave } = await start(setup, 'a method', 'a message handler', 2000)
    for (const step of range(100)) sim.at(sim.now + 100 * step, () => worker.send(names[1], 'job') && jobs.accepted++)
    await leave()
    expect([jobs.done, jobs.done > 65]).toEqual([jobs.accepted, true])
  })

  it('gives up a second handler 7 s after it has hung', async () => {
    const { warnings, giveAfter, leave } = await start(setup, 'a method', 'a message handler', 60_000)
    for (const ms of [3000, 6000]) void giveAfter(ms)
    const { tookMs } = await leave()
    expect([tookMs > 10_000, tookMs < 10_300]).toEqual([true, true])
    expect(warnings[0].message).toContain('the method "report" (1), a "message" handler (2);')
  })

  it('gives a debouncer no time for the promises that it has dropped', async () => {
    const { sim, worker, sleep, dispatch, leave } = await start(setup, 'a method', 'a message handler', 0)
    let calls = 0
    worker.on('message', () => (calls++ % 3 === 2 ? sleep(300) : never()))
    dispatch(100)
    await sim.run(500)
    expect((await leave()).tookMs).toBeLessThanOrEqual(8000)
  })

  it('keeps a timeoutMs', async () => {
    const { jobs, dispatch, leave } = await start(setup, 'a method', 'a message handler', 2000)
    dispatch(100)
    expect((await leave({ timeoutMs: 8000 })).tookMs).toBeLessThanOrEqual(8000)
    expect(jobs.done).toBeLessThan(jobs.accepted)
  })
})
