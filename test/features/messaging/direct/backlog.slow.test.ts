/** Requests that share their stream with a burst of other messages, and requests that are open at a leave. */
import { afterEach, describe, expect, it } from 'vitest'
import { Simulation } from '../../../../sim/index.ts'
import { sample } from '../../../full.ts'
import { ordinaryOptions, podNames } from '../../../ordinary.ts'
import { KEYS, range } from '../../topics/support.ts'

let sim

/** `m0` calls `m1`, whose handlers take `handlerMs`. It replies to "count", and to nothing else. */
async function start({ handlerMs = 20, members = 2, options = {} }) {
  sim = new Simulation({ seed: 1, members, warm: true, options: () => options })
  await sim.run(1234)
  const [caller, worker] = [sim.cluster('m0'), sim.cluster('m1')]
  let handled = 0
  const work = () => (handled++, void sim.surroundingsOf('m1').compute(handlerMs))
  worker.topic('rows').subscribe(work)
  worker.on('message', ({ data, how, reply }) => (how === 'send' ? work() : data === 'count' && reply(handled)))
  // A first publish fetches the subscriptions, and requests may overtake it.
  void caller.topic('other').publish(0)
  await sim.run(777)
  const publish = async (count, data = 'row') => {
    for (let index = 0; index < count; index++) await caller.topic('rows').publish(data)
  }
  return { caller, worker, publish }
}

/** The reply or the error's code, and the time until then. */
async function outcomeOf(call) {
  const began = sim.now
  const outcome = await sim.settle(call.catch(({ code }) => code))
  return { outcome, ms: sim.now - began }
}

afterEach(() => sim[Symbol.asyncDispose]())

describe.each([...sample(KEYS), ['with threads', { thread: true }]])(
  'The default timeout of a request, %s,',
  (_, options) => {
    it.each([
      [250, 20, 2],
      [250, 20, 51],
      [40, 93, 2],
      [9, 433, 2],
    ])('does not run behind %i publishes of %i ms, among %i members', async (count, handlerMs, members) => {
      const { caller, publish } = await start({ handlerMs, members, options })
      await sim.settle(publish(count))
      expect((await outcomeOf(caller.ask('m1', 'count'))).outcome).toBe(count)
    })

    it('does not run behind messages that have yet to be transmitted', async () => {
      const { caller } = await start({ handlerMs: 7, options })
      for (const index of range(900)) caller.send('m1', `${index}`.repeat(200))
      expect((await outcomeOf(caller.ask('m1', 'count'))).outcome).toBe(900)
    })

    it.each([5, 15])('does not run behind %i long messages to a peer that other work keeps busy', async (count) => {
      const { caller } = await start({ options })
      sim.work('m1', 60_000, 311)
      await sim.run(1313)
      for (const _ of range(count)) caller.send('m1', '.'.repeat(61_000))
      expect((await outcomeOf(caller.ask('m1', 'count'))).outcome).toBe(count)
    })

    it('is not extended by a backlog that has ended', async () => {
      const { caller, worker, publish } = await start({ options })
      worker.topic('other').subscribe(() => {})
      await sim.settle(publish(250).then(() => caller.ask('m1', 'count')))
      await sim.run(3333)
      await sim.settle(caller.topic('other').publish('quick'))
      const call = caller.ask('m1', 'ignored')
      expect(await outcomeOf(call)).toEqual({ outcome: 'ROLLCALL_TIMEOUT', ms: expect.closeTo(1000, -1) })
    })

    it('does not run for askAll() with a filter', async () => {
      const { caller, publish } = await start({ options })
      await sim.settle(publish(250))
      const { outcome } = await outcomeOf(caller.askAll('count', { to: () => true }).next())
      expect(outcome.value.data).toBe(250)
    })

    it('is whole once the backlog is gone', async () => {
      const { caller, worker, publish } = await start({ options })
      worker.on('message', ({ reply }) => sim.surroundingsOf('m1').timer(977, () => reply('late'), { unref: true }))
      await sim.settle(publish(133))
      expect((await outcomeOf(caller.ask('m1', 'slow'))).outcome).toBe('late')
    })

    it('runs behind later messages', async () => {
      const { caller, publish } = await start({ options })
      await sim.settle(publish(10))
      const call = caller.ask('m1', 'ignored')
      void publish(240)
      expect(await outcomeOf(call)).toEqual({ outcome: 'ROLLCALL_TIMEOUT', ms: expect.toSatisfy((ms) => ms < 1500) })
    })

    it('runs behind other requests, so that a peer that cannot keep up sheds load', async () => {
      const { caller, worker, publish } = await start({ handlerMs: 0, options })
      worker.on('message', ({ reply }) => reply(void sim.surroundingsOf('m1').compute(53)))
      await sim.settle(publish(500).then(() => caller.ask('m1', 'count')))
      const durations = []
      for (const sentAt of range(300).map((index) => sim.now + 19 * index)) {
        const note = () => durations.push(sim.now - sentAt)
        caller.ask('m1', 'work').then(note, note)
        await sim.run(19)
      }
      await sim.run(1100)
      expect(durations).toHaveLength(300)
      expect(Math.max(...durations)).toBeLessThan(1010)
    })

    it.each([
      ['a cheap send', 1, 0, true],
      ['40 cheap sends', 40, 0, true],
      ['a costly send', 1, 23, true],
      ['a cheap send, if the handler never replies', 1, 0, false],
    ])('runs under lasting overload, although each request follows %s', async (_title, sends, handlerMs, replies) => {
      const { caller, worker } = await start({ handlerMs, options })
      worker.on('message', ({ data, reply }) => {
        if (data !== 'work') return
        sim.surroundingsOf('m1').compute(41 - handlerMs)
        if (replies) reply('done')
      })
      const durations = []
      for (const _ of range(800)) {
        const sentAt = sim.now
        const note = () => durations.push(sim.now - sentAt)
        for (const line of range(sends)) caller.send('m1', line)
        caller.ask('m1', 'work').then(note, note)
        await sim.run(19)
      }
      await sim.run(5000)
      expect(durations).toHaveLength(800)
      expect(Math.max(...durations)).toBeLessThan(5000)
    })

    it('says so if a cheap request is shed behind a growing queue of sends, and a longer timeout avoids that', async () => {
      const { caller } = await start({ options })
      const hasty: Promise<unknown>[] = []
      const patient: Promise<unknown>[] = []
      for (const index of range(250)) {
        caller.send('m1', index)
        caller.send('m1', index)
        if (index % 2 === 0) hasty.push(caller.ask('m1', 'count').catch((error) => error))
        if (index % 50 === 0) patient.push(caller.ask('m1', 'count', { timeoutMs: 10_000 }))
        await sim.run(19)
      }
      const errors = (await sim.settle(Promise.all(hasty))).filter((each) => each instanceof Error)
      expect(errors.length).toBeGreaterThan(0)
      for (const { message } of errors) expect(message).toMatch(/queue .* keeps growing.* pass a longer timeoutMs/)
      expect(await sim.settle(Promise.all(patient))).toEqual([2, 102, 202, 302, 402])
    })

    it('does not run for requests that keep coming during a burst, nor during the next', async () => {
      const { caller, publish } = await start({ options })
      for (const burst of [1, 2]) {
        await sim.settle(publish(250))
        const calls: Promise<unknown>[] = []
        for (const _ of range(12)) {
          caller.send('m1', 'log line')
          calls.push(caller.ask('m1', 'count'))
          await sim.run(313)
        }
        expect((await sim.settle(Promise.all(calls))).at(-1)).toBe(262 * burst)
      }
    })

    it('does not run for requests during and after a burst that is spread over a second', async () => {
      const { caller } = await start({ handlerMs: 5, options })
      const calls: Promise<unknown>[] = []
      for (const step of range(60)) {
        for (const index of range(step < 10 ? 100 : 1)) caller.send('m1', index)
        calls.push(caller.ask('m1', 'count'))
        await sim.run(97)
      }
      expect((await sim.settle(Promise.all(calls))).at(-1)).toBe(1050)
    })

    it.each([4, 16])('does not run for %i jobs that each send a batch and await a request', async (jobs) => {
      const { caller } = await start({ handlerMs: 5, options })
      const counts = []
      async function job() {
        for (const _ of range(5)) {
          for (const index of range(320 / jobs)) caller.send('m1', index)
          counts.push(await caller.ask('m1', 'count'))
        }
      }
      await sim.settle(Promise.all(range(jobs).map(job)))
      expect(counts.at(-1)).toBe(1600)
    })

    it('does not run behind a larger burst that follows one whose requests were all answered', async () => {
      const { caller } = await start({ handlerMs: 5, options })
      let total = 0
      for (const count of [300, 600]) {
        for (const index of range(count)) caller.send('m1', index)
        const calls = range(20).map((index) => caller.ask('m1', 'count', index < 19 ? {} : { timeoutMs: 9000 }))
        expect(await sim.settle(Promise.all(calls))).toEqual(Array(20).fill((total += count)))
      }
    })

    it('runs behind requests on a saturated link, after the handlers have caught up', async () => {
      const { caller, publish } = await start({ handlerMs: 5, options })
      sim.link('m0', 'm1', { bytesPerSecond: 250_000, latencyMs: 5 })
      for (const _ of range(200)) void publish(1, '.'.repeat(100))
      const durations = []
      for (const _ of range(900)) {
        const sentAt = sim.now
        const note = () => durations.push(sim.now - sentAt)
        void publish(1)
        caller.ask('m1', '.'.repeat(5000)).then(note, note)
        await sim.run(11)
      }
      await sim.run(3500)
      expect(durations).toHaveLength(900)
      expect(Math.max(...durations)).toBeLessThan(3500)
    })

    it('does not run for requests that alternate with publishes', async () => {
      const { caller, publish } = await start({ options })
      const calls: Promise<unknown>[] = []
      for (const _ of range(100)) await sim.settle(publish(1).then(() => calls.push(caller.ask('m1', 'count'))))
      expect(await sim.settle(Promise.all(calls))).toEqual(range(100).map((index) => index + 1))
    })

    it('runs once the peer is silent', async () => {
      const { caller, publish } = await start({ options })
      await sim.settle(publish(250))
      const call = caller.ask('m1', 'count')
      await sim.run(1777)
      sim.pause('m1', 2500)
      expect(await outcomeOf(call)).toEqual({ outcome: 'ROLLCALL_TIMEOUT', ms: expect.toSatisfy((ms) => ms < 1300) })
    })

    it('survives the timeout of an earlier request, whose own is a deadline', async () => {
      const { caller, publish } = await start({ options })
      await sim.settle(publish(250))
      const [first, second] = [caller.ask('m1', 'count', { timeoutMs: 1000 }), caller.ask('m1', 'count')]
      expect(await outcomeOf(first)).toEqual({ outcome: 'ROLLCALL_TIMEOUT', ms: expect.closeTo(1000, -1) })
      expect((await outcomeOf(second)).outcome).toBe(250)
    })
  },
)

it('The default timeout runs while a service with a thread is blocked', async () => {
  const { caller } = await start({ options: { thread: true } })
  sim.blockService('m1', 9000)
  for (const index of range(2000)) caller.send('m1', `${index}`.repeat(50))
  const late = expect.toSatisfy((ms) => ms < 1300)
  expect(await outcomeOf(caller.ask('m1', 'count'))).toEqual({ outcome: 'ROLLCALL_TIMEOUT', ms: late })
})

describe.each(sample(KEYS))('A leave, %s,', (_, options) => {
  it.each([undefined, 30_000])(
    'is announced at once beside a long poll, after a request with the timeout %s',
    async (timeoutMs) => {
      const { caller } = await start({ members: 3, options })
      void caller.ask('m1', 'count', { timeoutMs })
      caller.ask('m1', 'poll', { timeoutMs: 30_000 }).catch(() => {})
      await sim.run(53)
      void caller.leave()
      await sim.run(10)
      expect(sim.cluster('m2').member('m0')).toBeUndefined()
    },
  )

  it.each([
    [[5000, 5000, 5000, 5000], false],
    [[undefined, 2000, 9999, 5000], false],
    [[30_000, 30_000, 30_000, 30_000], false],
    [[5000, 5000, 5000, 5000], true],
  ])('gets the replies to requests with the timeouts %j; a long poll follows: %s', async (timeouts, polls) => {
    const { caller, worker } = await start({ options })
    const clock = sim.surroundingsOf('m1')
    worker.on(
      'message',
      ({ data, reply }) => data === 'poll' || clock.timer(153 * data, () => reply(data), { unref: true }),
    )
    const calls = timeouts.map((timeoutMs, index) => caller.ask('m1', index, { timeoutMs }))
    if (polls) caller.ask('m1', 'poll', { timeoutMs: 30_000 }).catch(() => {})
    await sim.run(7)
    void caller.leave()
    expect(await sim.settle(Promise.all(calls))).toEqual(range(4))
  })

  it('waits for a slower request that is no long poll', async () => {
    const { caller, worker } = await start({ options })
    worker.on('message', ({ reply }) => sim.surroundingsOf('m1').timer(313, () => reply('slow'), { unref: true }))
    const calls = [caller.ask('m1', 'count'), caller.ask('m1', 'report')]
    await sim.run(53)
    void caller.leave()
    expect(await sim.settle(Promise.all(calls))).toEqual([0, 'slow'])
  })

  it('waits for a peer that replies at a steady pace without a backlog', async () => {
    const { caller, worker } = await start({ options })
    const clock = sim.surroundingsOf('m1')
    worker.on('message', ({ data, reply }) => clock.timer(113 * (data + 1), () => reply(data), { unref: true }))
    const calls = range(6).map((index) => caller.ask('m1', index, { timeoutMs: 30_000 }))
    await sim.run(150)
    void caller.leave()
    expect(await sim.settle(Promise.all(calls))).toEqual(range(6))
  })
})

describe.each([2, 4, 50])('Among %i distant members, a leave beside an open poll', (members) => {
  it.each([60, 113, 207])('spreads within its timeout, with %i ms each way', async (latencyMs) => {
    const names = podNames(members)
    const options = (name) => ({ ...ordinaryOptions(name), profile: 'wan' })
    sim = new Simulation({ seed: 1, members: names, warm: true, network: { latencyMs }, options })
    await sim.run(7331)
    const [worker, queue] = names.map((name) => sim.cluster(name))
    queue.on('message', ({ data, reply }) => data === 'finished' && reply('thanks'))
    const finished = worker.ask(names[1], 'finished')
    worker.ask(names[1], 'next job', { timeoutMs: 5000 }).catch(() => {})
    await sim.settle(finished)
    expect(await sim.settle(worker.leave())).toMatchObject({ spread: true })
  })
})

it("A leave among distant members spends the time for its acks on a lease's job, which must end before the next holder starts", async () => {
  const names = podNames(2)
  const options = (name) => ({ ...ordinaryOptions(name), profile: 'wan' })
  sim = new Simulation({ seed: 1, members: names, warm: true, network: { latencyMs: 137 }, options })
  await sim.run(7331)
  const worker = sim.cluster(names[0])
  const lease = worker.lease('batch', { voters: [names[0]] })
  const [warnings, clock] = [[], sim.surroundingsOf(names[0])]
  worker.on('warning', ({ code }) => warnings.push(code))
  const finishBatch = (resolve) => () => clock.timer(813, resolve, { unref: false })
  let isHeld = false
  lease.on('gain', ({ signal }) => {
    isHeld = true
    return new Promise((resolve) => signal.addEventListener('abort', finishBatch(resolve)))
  })
  await sim.runUntil(() => isHeld, { withinMs: 60_000 })
  await sim.settle(worker.leave())
  expect(warnings).toEqual([])
})
