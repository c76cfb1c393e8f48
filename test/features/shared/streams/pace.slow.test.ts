/** What flow control must not hold back, at the public API. */
import { describe, expect, it } from 'vitest'
import { Simulation } from '../../../../sim/index.ts'
import { range, WITH_KEYS } from '../../topics/support.ts'

const THREAD = { thread: true }

/** m0 publishes, and all others subscribe and reply. `sliceMs` is the subscribers' other work. */
async function started({ peers = 1, roundTripMs = 2, jitterMs = 0, options = {}, handlerMs = 0, sliceMs = 0 }) {
  const network = { latencyMs: [roundTripMs / 2, roundTripMs / 2 + jitterMs] }
  const sim = new Simulation({
    seed: 3,
    members: 1 + peers,
    warm: true,
    checks: false,
    network,
    options: () => options,
  })
  await sim.run(137)
  const seen = { messages: 0, gaps: 0, suspicions: 0 }
  sim.on('suspect', () => seen.suspicions++)
  for (const name of sim.hosts.slice(1)) {
    const handle = () => {
      seen.messages++
      if (handlerMs > 0) sim.surroundingsOf(name).compute(handlerMs)
    }
    const cluster = sim.cluster(name).on('message', ({ data, reply }) => (data === 'ping' ? reply('pong') : handle()))
    cluster
      .topic('t')
      .on('gap', () => seen.gaps++)
      .subscribe(handle)
  }
  const topic = sim.cluster('m0').topic('t')
  void topic.publish('first')
  await sim.run(613)
  for (const name of sliceMs > 0 ? sim.hosts.slice(1) : []) {
    sim.work(name, 60_000, sliceMs)
    await sim.run(7)
  }
  seen.messages = 0
  const publish = async (count, data) => {
    for (let sent = 0; sent < count; sent++) await topic.publish(data)
  }
  const keepPublishing = (data: unknown = new Uint8Array(5000)) =>
    void publish(Infinity, data).catch(({ code }) => expect(code).toBe('ROLLCALL_STATE'))
  /** Messages for each subscriber in one second. */
  const rateAfter = async (ms) => {
    await sim.run(ms)
    const before = seen.messages
    await sim.run(1000)
    return (seen.messages - before) / peers
  }
  return Object.assign(sim, { seen, load: { publish, keepPublishing, rateAfter } })
}

describe('Time in a socket is not taken for a queue', () => {
  it.each([
    { peers: 20, sliceMs: 100 },
    { peers: 5, sliceMs: 83, options: WITH_KEYS },
    { peers: 12, sliceMs: 190 },
    { peers: 10, sliceMs: 110, roundTripMs: 70 },
  ])('with $peers subscribers that work in slices of $sliceMs ms', async (row) => {
    await using sim = await started(row)
    sim.load.keepPublishing()
    // One iteration reads seven such messages.
    expect(await sim.load.rateAfter(2000)).toBeGreaterThan(5000 / row.sliceMs)
    expect(await sim.settle(sim.cluster('m0').ask('m1', 'ping'))).toBe('pong')
    expect(sim.seen).toMatchObject({ gaps: 0, suspicions: 0 })
  })

  it.each([
    { peers: 3, roundTripMs: 80, ownSliceMs: 97, rate: 100 },
    { peers: 8, roundTripMs: 10, ownSliceMs: 31, rate: 60, jitterMs: 0.2 },
  ])('with a publisher that works in slices: %j', async (row) => {
    await using sim = await started(row)
    sim.work('m0', 60_000, row.ownSliceMs)
    sim.load.keepPublishing()
    expect(await sim.load.rateAfter(1000)).toBeGreaterThan(row.rate)
  })

  it.each([100, 250])('and slices of %i ms do not hide a slow uplink', async (sliceMs) => {
    await using sim = await started({ peers: 7, sliceMs })
    sim.uplink('m0', { bytesPerSecond: 1.3e6 / 8 })
    sim.load.keepPublishing()
    expect(await sim.load.rateAfter(15_000)).toBeGreaterThan(2)
    expect(sim.seen).toMatchObject({ gaps: 0, suspicions: 0 })
  })
})

it.each([
  { peers: 40, roundTripMs: 80, pauseMs: 300 },
  { peers: 25, roundTripMs: 31, pauseMs: 870, options: WITH_KEYS },
  { peers: 12, roundTripMs: 150, pauseMs: 533 },
])('A fan-out to $peers peers keeps its pace over pauses of $pauseMs ms', async (row) => {
  await using sim = await started(row)
  for (const round of range(7)) {
    void sim.load.publish(1, new Uint8Array(20_000))
    const withinMs = (round < 3 ? 10 : 2) * row.roundTripMs
    await sim.runUntil(() => sim.seen.messages === row.peers * (round + 1), { withinMs })
    await sim.run(row.pauseMs)
  }
  expect(sim.seen).toEqual({ messages: 7 * row.peers, gaps: 0, suspicions: 0 })
})

it.each([
  { peers: 8, roundTripMs: 20, addedMs: 60 },
  { peers: 5, roundTripMs: 43, addedMs: 117, options: WITH_KEYS },
  { peers: 1, roundTripMs: 20, addedMs: 200 },
])('A route that becomes $addedMs ms slower carries as much as one that always was', async (row) => {
  await using always = await started({ ...row, roundTripMs: row.roundTripMs + row.addedMs })
  always.load.keepPublishing()
  const expected = await always.load.rateAfter(1000)
  await using sim = await started(row)
  sim.load.keepPublishing()
  await sim.run(171)
  sim.on('packet', ({ from }) => (from === 'm0' ? { delayMs: row.addedMs } : 'pass'))
  expect(await sim.load.rateAfter(2000)).toBeGreaterThan(0.75 * expected)
})

describe('Awaited publishes for a slow handler', () => {
  it.each([
    { count: 250, handlerMs: 20 },
    { count: 256, handlerMs: 7, options: { ...THREAD, ...WITH_KEYS } },
    { count: 233, handlerMs: 11, peers: 4, roundTripMs: 37 },
  ])('do not wait in bursts of $count small messages', async (row) => {
    await using sim = await started(row)
    for (const burst of [1, 2, 3]) {
      const startedAt = sim.now
      await sim.settle(sim.load.publish(row.count, { drop: 'user:123' }))
      expect(sim.now - startedAt).toBeLessThan(100)
      await sim.run(1.2 * row.count * row.handlerMs)
      expect(sim.seen.messages).toBe(burst * row.count * (row.peers ?? 1))
    }
  })

  it.each([450, 560, 620])('leave room for a request that follows %i small messages', async (count) => {
    await using sim = await started({ handlerMs: 20 })
    await sim.settle(sim.load.publish(count, 1))
    expect(await sim.settle(sim.cluster('m0').ask('m1', 'ping'))).toBe('pong')
  })

  it('are not overtaken by a request that follows the first burst', async () => {
    await using sim = await started({})
    const [subscriber, publisher] = [sim.cluster('m0'), sim.cluster('m1')]
    let handled = 0
    subscriber.topic('back').subscribe(() => handled++)
    subscriber.on('message', ({ reply }) => reply(handled))
    const job = async () => {
      for (const number of range(250)) await publisher.topic('back').publish(number)
      return publisher.ask('m0', 'how many?')
    }
    expect(await sim.settle(job())).toBe(250)
  })

  it('leave room for requests once they are sustained', async () => {
    await using sim = await started({ handlerMs: 20 })
    sim.load.keepPublishing('x'.repeat(200))
    await sim.run(3000)
    for (const _ of range(10)) expect(await sim.settle(sim.cluster('m0').ask('m1', 'ping'))).toBe('pong')
  })
})

describe.each(['send', 'publish'])('A member that calls %s() and leaves', (via) => {
  it.each([
    ['a working thread', { count: 1000, bytes: 1000, sliceMs: 500, options: THREAD }],
    ['three, with keys', { count: 2000, bytes: 700, sliceMs: 870, peers: 3, options: { ...THREAD, ...WITH_KEYS } }],
    ['a slow handler', { count: 1000, bytes: 120, handlerMs: 5 }],
    ['a slower one, far away', { count: 2000, bytes: 120, handlerMs: 13, roundTripMs: 61 }],
    ['a slow handler with the thread', { count: 3000, bytes: 500, handlerMs: 3, options: THREAD }],
  ])('loses nothing for %s', async (_title, row) => {
    await using sim = await started(row)
    const [job, peers, data] = [sim.cluster('m0'), sim.hosts.slice(1), 'x'.repeat(row.bytes)]
    for (const _ of range(row.count)) {
      if (via === 'publish') void job.topic('t').publish(data)
      else for (const name of peers) job.send(name, data)
    }
    await sim.run(23)
    await sim.settle(job.leave())
    await sim.run(30_000)
    expect(sim.seen).toMatchObject({ messages: row.count * peers.length, gaps: 0 })
  })
})

it.each([1, 3])('A pipeline with concurrency %i names its slow last stage as the cause', async (concurrency) => {
  await using sim = await started({ peers: 2 })
  const [stage, sink, warnings] = [sim.cluster('m1'), sim.cluster('m2'), []]
  // Its own queue has not moved either, which is another warning.
  stage.on('warning', ({ message }) => message.includes('none has begun') || warnings.push(message))
  sink.topic('out').subscribe(() => new Promise((resolve) => sim.at(sim.now + 8130, resolve)), { concurrency })
  stage.topic('t').subscribe((data) => stage.topic('out').publish(data), { concurrency })
  sim.load.keepPublishing()
  await sim.runUntil(() => warnings.length > 0, { withinMs: 20_000 })
  expect(warnings[0]).toMatch(/handler of "m2": that handler has finished no call for 5 s; find what it waits for/)
})

it.each([
  { roundTripMs: 203, handlerMs: 5, bytes: 16 },
  { roundTripMs: 307, handlerMs: 20, bytes: 1000 },
])('Requests meet their default timeout behind messages for a distant, slow handler: %j', async (row) => {
  await using sim = await started(row)
  sim.load.keepPublishing(new Uint8Array(row.bytes))
  for (let count = 0; count < 6; count++) {
    expect(await sim.load.rateAfter(1000)).toBeGreaterThan(0)
    expect(await sim.settle(sim.cluster('m0').ask('m1', 'ping'))).toBe('pong')
  }
})

it('A publisher with slices of 250 ms and 39 distant subscribers answers another peer in time', async () => {
  await using sim = new Simulation({
    seed: 1,
    members: 41,
    warm: true,
    checks: false,
    network: { latencyMs: [100, 100.2] },
  })
  await sim.run(113)
  const topic = sim
    .cluster('m0')
    .on('message', ({ reply }) => reply('pong'))
    .topic('t')
  for (const host of sim.hosts.slice(1, -1))
    sim
      .cluster(host)
      .topic('t')
      .subscribe(() => {})
  void topic.publish('first')
  await sim.run(1500)
  sim.work('m0', 99_000, 250)
  const keepPublishing = async () => {
    for (;;) await topic.publish(new Uint8Array(5000))
  }
  keepPublishing().catch(({ code }) => expect(code).toBe('ROLLCALL_STATE'))
  const replies: Promise<unknown>[] = []
  for (let count = 0; count < 60; count++) {
    await sim.run(497)
    replies.push(
      sim
        .cluster('m40')
        .ask('m0', 'ping')
        .catch(({ code }) => code),
    )
  }
  expect(new Set(await sim.settle(Promise.all(replies)))).toEqual(new Set(['pong']))
})
