/** Every handler that rollcall calls is work for a leave, and late messages do not depend on the word `async`. */
import { describe, expect, it } from 'vitest'
import { answersNode } from '../../sim/node/hosts.ts'
import { warningsOf } from '../../support/members.ts'
import { range, SAMPLED_SETUPS, SMALL_SETUPS, startWorkers } from './support.ts'

answersNode()

const sleepIn = (sim, ms) => new Promise((resolve) => sim.at(sim.now + ms, resolve))

async function loop(items, isDue, body) {
  for await (const item of items) if (isDue(item)) await body()
}

const onEvent = (event) => (on, work) => on.on(event, work)
const inLoop = (type) => (on, work) => loop(on.events(), (event) => event.type === type, work)
const send = ({ caller, names }) => caller.send(names[1], 1)
const pause =
  (ms) =>
  ({ sim, names }) =>
    sim.pause(names[2], ms)
const crash = ({ sim, names }) => sim.crash(names[2])
const fail = () => {
  throw new Error('a bug')
}

/** What a warning calls it, how it is added, and what makes it run. */
const HANDLERS = [
  ['a handler of "join"', onEvent('join'), ({ sim }) => sim.add('newcomer')],
  ['a handler of "leave"', onEvent('leave'), crash],
  ['a handler of "update"', onEvent('update'), ({ caller }) => caller.setMetadata({ changed: true })],
  ['a handler of "suspect"', onEvent('suspect'), pause(60_000)],
  [
    'a handler of "recover"',
    onEvent('recover'),
    ({ sim, names, worker }) => (sim.pause(names[2], 2000), worker.probe(names[2])),
  ],
  ['a handler of "warning"', (on, work) => on.once('warning', work), send],
  ['a "message" handler', onEvent('message'), send],
  ['a "message" handler', onEvent('message'), ({ caller }) => caller.broadcast(1)],
  ['a handler of "change"', (on, work) => on.presence.on('change', work), ({ caller }) => caller.presence.set('a', 1)],
  ['a handler of "holder"', (on, work) => on.lease('job', { voters: [on.self.name] }).on('holder', work), () => {}],
  [
    'a handler of "gap rows"',
    (on, work) =>
      on
        .topic('rows')
        .on('gap', work)
        .subscribe(() => {}),
    crash,
  ],
  [
    'a handler on the topic "rows"',
    (on, work) => on.topic('rows').subscribe(work),
    ({ caller }) => caller.topic('rows').publish(1),
  ],
  [
    'the method "job"',
    (on, work) => on.method('job').handle(work),
    ({ caller, names }) =>
      caller
        .method('job')
        .call(names[1], 1, { timeoutMs: 10 })
        .catch(() => {}),
  ],
  ['onHandlerError', (on) => on.on('message', fail), send],
  ['a loop over events()', inLoop('leave'), crash],
  ['a loop over events()', inLoop('message'), send],
  ['a loop over settled()', (on, work) => loop(on.settled(), ({ left }) => left.length > 0, work), crash],
]

describe.each(SMALL_SETUPS)('A leave (thread: $thread)', (setup) => {
  /** Leaves as soon as the handler has begun a first call of that duration. */
  async function leaveBeside(listen, trigger, durationMs) {
    let state = 'waiting'
    async function work() {
      if (state !== 'waiting') return
      state = 'begun'
      await sleepIn(world.sim, durationMs)
      state = await world.worker.method('sleep').call(world.names[0], 0)
    }
    const world = await startWorkers({ ...setup, options: () => ({ onHandlerError: work }) })
    void listen(world.worker, work)
    await world.sim.run(2000)
    void trigger(world)
    await world.sim.runUntil(() => state === 'begun', { withinMs: 30_000 })
    const warnings = warningsOf(world.worker)
    await world.sim.settle(world.worker.leave())
    return { state, timeouts: warnings.filter(({ code }) => code === 'ROLLCALL_TIMEOUT') }
  }

  it.each(HANDLERS)('finishes %s, which can still call', async (_name, listen, trigger) => {
    expect(await leaveBeside(listen, trigger, 3000)).toEqual({ state: 'done', timeouts: [] })
  })

  it.each(HANDLERS)('names %s that outlasts it', async (name, listen, trigger) => {
    expect(await leaveBeside(listen, trigger, 1e6)).toMatchObject({
      state: 'begun',
      timeouts: [{ message: expect.stringContaining(`${String(name)} (1)`) }],
    })
  })
})

it('A loop that calls leave() and goes on finishes the messages behind that one', async () => {
  const { sim, names, caller, worker } = await startWorkers()
  const saved = []
  void (async () => {
    for await (const { message } of worker.events()) {
      if (message?.data === 'stop') void worker.leave()
      else if (message !== undefined) await sleepIn(sim, 100).then(() => saved.push(message.data))
    }
  })()
  for (const data of [0, 'stop', 1, 2, 3]) caller.send(names[1], data)
  await sim.runUntil(() => worker.state === 'closed')
  expect(saved).toEqual(range(4))
})

it.each([
  ['awaits leave() drops', true, [], expect.stringContaining('do not await it in a handler')],
  ['calls leave() and returns finishes', false, [1, 2], 'left'],
])('A subscriber that %s the messages behind that one', async (_, isAwaited, expected, outcome) => {
  const { sim, caller, worker } = await startWorkers()
  const saved = []
  let result
  const leave = () =>
    worker
      .leave()
      .then(
        () => 'left',
        ({ message }) => message,
      )
      .then((text) => (result = text))
  const work = async (data) => {
    if (data === 'slow') await sleepIn(sim, 100)
    else if (data !== 'stop') saved.push(data)
    else if (isAwaited) await leave()
    else void leave()
  }
  worker.topic('rows').subscribe(work, { concurrency: 1 })
  await sim.run(1000)
  for (const data of ['slow', 'stop', 1, 2]) void caller.topic('rows').publish(data)
  await sim.runUntil(() => result !== undefined)
  expect([saved, result]).toEqual([expected, outcome])
})

it('An iterator that nobody reads does not delay a leave', async () => {
  const { worker, stop } = await startWorkers()
  worker.events()[Symbol.asyncIterator]()
  expect(await stop()).toBeLessThan(100)
})

/** How a handler is added, and how its messages are sent. */
const FEEDS = {
  'a subscriber': [(on, work) => on.topic('rows').subscribe(work), (by) => by.topic('rows').publish(1)],
  'a handler of send()': [onEvent('message'), (by, to) => by.send(to, 1)],
  'a handler of broadcasts': [onEvent('message'), (by) => by.broadcast(1)],
  'a loop over send()': [inLoop('message'), (by, to) => by.send(to, 1)],
  'a loop over broadcasts': [inLoop('message'), (by) => by.broadcast(1)],
}

describe.each(SAMPLED_SETUPS)('Late messages ($members members, thread: $thread)', (setup) => {
  describe.each(Object.keys(FEEDS))('for %s', (kind) => {
    const [listen, post] = FEEDS[kind]

    async function startFed(durationMs, everyMs) {
      const world = await startWorkers(setup)
      const { sim, caller, worker, names } = world
      const calls = { begun: 0, done: 0 }
      void listen(worker, async () => {
        calls.begun++
        if (durationMs > 0) await sleepIn(sim, durationMs)
        if (durationMs > 0) await worker.method('sleep').call(names[0], 0)
        calls.done++
      })
      await sim.run(500)
      const feed = (count) =>
        range(count).forEach((index) => sim.at(sim.now + index * everyMs, () => void post(caller, names[1])))
      return { ...world, calls, feed, warnings: warningsOf(worker) }
    }

    it('arrive while the drain has other work', async () => {
      const { sim, names, worker, occupy, calls, feed } = await startFed(0, 20)
      await occupy(names[1], 3000)
      const left = worker.leave()
      await sim.run(500)
      feed(20)
      await sim.settle(left)
      expect(calls).toEqual({ begun: 20, done: 20 })
    })

    // A send() is never late.
    if (kind.endsWith('send()')) return

    it('do not begin behind slow accepted calls, which would leave them no time', async () => {
      const { sim, worker, stop, calls, feed, warnings } = await startFed(5000, 1000)
      feed(8)
      await sim.run(500)
      expect(await stop()).toBeLessThan(5000)
      expect(calls).toEqual({ begun: 1, done: 1 })
      expect(worker.stats().messaging.unhandled).toBe(0)
      expect(warnings).toEqual([])
    })

    it('that have begun delay the announcement, and so can still call', async () => {
      const { sim, names, occupy, stop, calls, feed } = await startFed(300, 100)
      await occupy(names[1], 1000)
      sim.at(sim.now + 200, () => feed(30))
      expect(await stop()).toBeLessThan(1500)
      expect(calls.begun).toBeGreaterThan(1)
      expect(calls.done).toBe(calls.begun)
    })
  })

  it('do not begin if their calls take longer than the time that is left', async () => {
    const { sim, caller, worker, stop } = await startWorkers(setup)
    const warnings = warningsOf(worker)
    for (const ms of [4000, 4500]) worker.topic('rows').subscribe(() => sleepIn(sim, ms))
    for (const index of range(50)) sim.at(sim.now + 100 * index, () => void caller.topic('rows').publish(1))
    await sim.run(450)
    expect(await stop()).toBeLessThan(4600)
    expect(warnings).toEqual([])
  })

  it('reach a handler beside its long job, if they are quick send()s', async () => {
    const { sim, names, caller, worker, stop } = await startWorkers(setup)
    let saved = 0
    worker.on('message', ({ data }) => sleepIn(sim, data).then(() => saved++))
    // It is busy with the job, and so reaches the late messages only after the cutoff.
    void loop(
      worker.events(),
      ({ type }) => type === 'message',
      () => sleepIn(sim, 3000),
    )
    for (const index of range(100)) sim.at(sim.now + 500 + 20 * index, () => caller.send(names[1], 5))
    caller.send(names[1], 3000)
    await sim.run(100)
    expect(await stop()).toBeLessThan(3100)
    expect([saved, worker.stats().messaging.unhandled]).toEqual([101, 0])
  })

  it('do not reach a handler that is removed while they wait', async () => {
    const { sim, names, caller, worker, occupy } = await startWorkers(setup)
    let calls = 0
    const handler = () => (calls++, sleepIn(sim, 1000))
    worker.on('message', handler)
    await occupy(names[1], 5000)
    void caller.broadcast(1)
    await sim.run(300)
    const left = worker.leave()
    void caller.broadcast(2)
    await sim.run(300)
    worker.off('message', handler)
    await sim.settle(left)
    expect(calls).toBe(1)
  })

  it("cut no call of the member's timer, which is accepted while they run", async () => {
    const { sim, names, caller, worker } = await startWorkers(setup)
    const outcomes = []
    worker.topic('rows').subscribe(() => sleepIn(sim, 700))
    function tick() {
      void caller.topic('rows').publish(1)
      worker
        .method('sleep')
        .call(names[0], 1000)
        .then(
          () => outcomes.push('done'),
          ({ mayHaveRun }) => outcomes.push(mayHaveRun),
        )
    }
    for (const index of range(80)) sim.at(sim.now + 100 * index, tick)
    await sim.run(1250)
    const began = sim.now
    await sim.settle(worker.leave())
    // The accepted handlers and the calls made beside them, and then the late ones and theirs.
    expect(sim.now - began).toBeLessThan(2 * (700 + 1000) + 100)
    // A call that is refused has not run.
    expect(new Set(outcomes)).toEqual(new Set(['done', false]))
  })

  it('do not hold their publisher', async () => {
    const { sim, caller, worker } = await startWorkers(setup)
    worker.topic('rows').subscribe(() => sleepIn(sim, 5000))
    await sim.settle(caller.topic('rows').publish(1))
    void worker.leave()
    await sim.run(500)
    const began = sim.now
    for (const _ of range(50)) await sim.settle(caller.topic('rows').publish(new Uint8Array(10_000)))
    expect(sim.now - began).toBeLessThan(1000)
  })

  it('reach a handler whose accepted call waits for an answer by send()', async () => {
    const { sim, names, caller, worker, stop } = await startWorkers(setup)
    const answer = Promise.withResolvers()
    caller.on('message', ({ from }) => caller.send(from.name, 'answer'))
    worker.on('message', async ({ from, data }) => {
      if (data === 'answer') return answer.resolve()
      await sleepIn(sim, 500)
      worker.send(from.name, 'question')
      await answer.promise
    })
    caller.send(names[1], 'job')
    await sim.run(100)
    expect(await stop()).toBeLessThan(1000)
  })

  it('do not delay an ask(), and are not overtaken by it', async () => {
    const { sim, names, caller, worker } = await startWorkers(setup)
    const seen = []
    worker.on('message', ({ data, reply }) => (data === 'job' ? sleepIn(sim, 5000) : reply(seen.push(data))))
    caller.send(names[1], 'job')
    void worker.leave()
    await sim.run(500)
    caller.send(names[1], 'row')
    expect(await sim.settle(caller.ask(names[1], 'flush'))).toBe(2)
  })
})
