/** The one rule for the pending calls of subscribers and `message` handlers. In the simulator, they may hold 128 MiB. */
import { describe, expect, it } from 'vitest'
import { footprintOf } from '../../src/features/shared/intake/footprint.ts'
import { MIB, range } from '../features/topics/support.ts'
import { startMembers, warningsOf } from '../support/members.ts'

const BODY = new Uint8Array(1_000_000)
/** It takes 10 kB to send, and counts as a megabyte once it is decoded. */
const CELLS = range(10_000).map(() => [])
const CALLS_AT_LIMIT = Math.ceil((128 * MIB) / footprintOf(CELLS, 10_000))

const KINDS = {
  'a subscriber': {
    listen: (member, handler) => member.topic('rows').subscribe(handler),
    post: (member, _to, row) => member.topic('rows').publish(row),
  },
  'a message handler': {
    listen: (member, handler) => member.on('message', ({ data }) => handler(data)),
    async post(member, to, row, sleep) {
      while (!member.send(to, row)) await sleep(10)
    },
  },
}

/** Large datagrams make megabytes cheap to simulate. */
async function start(kind, thread = false) {
  const { sim, members, names } = await startMembers({
    checks: false,
    network: { mtu: 65_535 },
    options: () => ({ mtu: 65_535, thread }),
  })
  const [source, store] = members
  const sleep = (ms) => new Promise((resolve) => sim.at(sim.now + ms, resolve))
  const progress = { posted: 0, longestWaitMs: 0, gaps: 0 }
  store.topic('rows').on('gap', () => progress.gaps++)
  warningsOf(source)
  async function feed(count, pauseMs, largeFrom = Infinity) {
    for (; progress.posted < count; progress.posted++) {
      const began = sim.now
      await KINDS[kind].post(
        source,
        names[1],
        { id: progress.posted, body: progress.posted < largeFrom ? CELLS : BODY },
        sleep,
      )
      progress.longestWaitMs = Math.max(progress.longestWaitMs, sim.now - began)
      await sleep(pauseMs)
    }
  }
  const listen = (handler) => KINDS[kind].listen(store, handler)
  return { sim, source, store, names, sleep, progress, warnings: warningsOf(store), listen, feed }
}

describe.each(Object.keys(KINDS))('The calls of %s', (kind) => {
  it.each([false, true])(
    'slow the sender down, although every second one returns early (thread: %s)',
    async (thread) => {
      const { sim, sleep, progress, warnings, listen, feed } = await start(kind, thread)
      let [database, pending, most] = [Promise.resolve(), 0, 0]
      const begun = []
      listen(async ({ id }) => {
        if (begun.push(id) % 2 === 0) return
        most = Math.max(most, ++pending)
        await (database = database.then(() => sleep(200)))
        pending--
      })
      await sim.settle(feed(360, 10), { withinMs: 120_000 })
      await sim.runUntil(() => begun.length === 360)
      expect(most).toBeGreaterThan(CALLS_AT_LIMIT - 3)
      expect(most).toBeLessThanOrEqual(CALLS_AT_LIMIT)
      expect([begun, progress.gaps, warnings]).toEqual([range(360), 0, []])
    },
  )

  it('stop while a database hangs, with a warning, and go on afterwards', async () => {
    const { sim, source, store, names, warnings, listen, feed, progress } = await start(kind)
    const { promise: recovered, resolve: recover } = Promise.withResolvers()
    let [pending, latest] = [0, -1]
    listen(async ({ id }) => {
      latest = id
      if (id % 10 === 0) return
      pending++
      await recovered
    })
    store.method('ping').handle(() => 'pong')
    const fed = feed(260, 100, 230)
    await sim.run(40_000)
    expect(pending).toBeLessThanOrEqual(CALLS_AT_LIMIT)
    expect(warnings[0]).toMatchObject({
      code: 'ROLLCALL_TIMEOUT',
      message: expect.stringMatching(/for 5 s.* calls are pending, and there is no memory for more/),
    })
    expect(await sim.settle(source.method('ping').call(names[1], 0))).toBe('pong')
    // A publisher stops waiting for a hung handler. A refused send() stops nobody else, and so stays refused.
    const losses = [progress.gaps > 0, store.stats().messaging.unhandled]
    expect(losses).toEqual([kind === 'a subscriber', 0])
    recover()
    await sim.settle(fed)
    await sim.run(1000)
    await sim.settle(feed(261, 100))
    expect([latest, store.stats().memory.receivedBytes]).toEqual([260, 0])
  })

  it('stop the sender only for one delay if they are debounced', async () => {
    const { sim, sleep, progress, warnings, listen, feed } = await start(kind)
    let count = 0
    listen(() => {
      const mine = ++count
      return new Promise((resolve) => void sleep(100).then(() => mine === count && resolve()))
    })
    await sim.settle(feed(300, 20))
    await sim.run(1000)
    expect(progress.longestWaitMs).toBeLessThan(200)
    expect([count, progress.gaps, warnings]).toEqual([300, 0, []])
  })
})

it('A sender that ignores the hold loses what exceeds the queue, and both sides know', async () => {
  const { sim, source, store, names, warnings, listen, feed } = await start('a message handler')
  listen(() => new Promise(() => {}))
  await sim.settle(feed(CALLS_AT_LIMIT, 10))
  await sim.run(100)
  // The queue takes a burst only while the handler makes progress.
  source.send(names[1], BODY)
  source.send(names[1], BODY)
  await sim.run(6000)
  const refusals = warningsOf(source)
  expect(source.send(names[1], 1)).toBe(false)
  const ask = () => source.ask(names[1], BODY, { timeoutMs: 5000 }).catch((error) => error)
  const errors = await sim.settle(Promise.all(range(16).map(ask)))
  expect(refusals).toMatchObject([{ message: expect.stringContaining('its "message" handler is behind') }])
  expect(errors.at(-1)).toMatchObject({ code: 'ROLLCALL_REMOTE', mayHaveRun: false })
  expect(store.stats().messaging.unhandled).toBe(errors.filter(({ code }) => code === 'ROLLCALL_REMOTE').length)
  expect(warnings.map(({ code }) => code)).toEqual(['ROLLCALL_TIMEOUT', 'ROLLCALL_OVERFLOW'])
  // A new process under that name has asked nobody to wait.
  sim.crash(names[1])
  sim.restart(names[1])
  await sim.runUntil(() => source.member(names[1])?.instance === sim.cluster(names[1]).self.instance)
  expect(source.send(names[1], 1)).toBe(true)
})

it('A handler with concurrency whose calls always take 7 s gets one warning, and another when it hangs', async () => {
  const { sim, source, store, sleep, warnings } = await start('a subscriber')
  store.topic('videos').subscribe((ms) => sleep(ms), { concurrency: 1 })
  for (const ms of [...range(30).fill(7000), 1e6, 1]) void source.topic('videos').publish(ms)
  await sim.run(210_000)
  expect(warnings).toMatchObject([
    { message: expect.stringContaining('1 call is pending, and that is its concurrency') },
  ])
  await sim.run(20_000)
  expect(warnings).toHaveLength(2)
})
