/** The guarantees of `send`, `ask` and replies, at the public API. */
import { describe, expect, it } from 'vitest'
import { Simulation } from '../../../../sim/index.ts'
import { Cluster } from '../../../../src/index.ts'
import { sample } from '../../../full.ts'
import { Town } from '../../../cluster/virtual-clusters.ts'
import { cloningPort } from '../../../runtime/cloning-port.ts'

const LARGE = '0123456789abcdef'.repeat(65_536)
const range = (length) => Array.from({ length }, (_, index) => index)
const codeOf = (promise) => promise.catch(({ code }) => code)

/** Records what arrives, and replies with `answer(data)`. */
function listen(cluster, answer = (data) => data) {
  const received = []
  cluster.on('message', ({ data, reply }) => {
    received.push(data)
    reply(answer(data))
  })
  return received
}

function warningsOf(cluster) {
  const messages = []
  cluster.on('warning', ({ code, message }) => code === 'ROLLCALL_OVERFLOW' && messages.push(message))
  return messages
}

async function collect(answers) {
  const all = []
  for await (const { data } of answers) all.push(data)
  return all
}

describe.each(
  sample([
    ['with keys', { keys: [new Uint8Array(32).fill(7)] }],
    ['without keys', {}],
  ]),
)('Direct messages %s', (_, options) => {
  async function trio(seed = 1) {
    const sim = new Simulation({ seed, members: 3, options: () => options })
    await sim.run(3000)
    return { sim, a: sim.cluster('m0'), b: sim.cluster('m1'), c: sim.cluster('m2') }
  }

  async function trioBehind(openPort) {
    const town = new Town()
    const all = []
    for (const name of ['m0', 'm1', 'm2']) {
      const surroundings = town.process(name)
      all.push(
        new Cluster(
          { ...options, name, seeds: all.map(({ self }) => self.address) },
          surroundings,
          openPort(surroundings),
        ),
      )
      await town.settled(all.at(-1).start())
    }
    await town.run(2000)
    return { town, a: all[0], b: all[1], c: all[2] }
  }

  it('arrive once and in order under loss, duplication and reordering', async () => {
    const { sim, a, b } = await trio()
    const received = listen(b)
    sim.network({ loss: 0.2, duplication: 0.1, reordering: { chance: 0.2, byMs: 10 } })
    const calls = range(5000).map(async (index) =>
      index % 2 ? a.send('m1', index) : a.ask('m1', index, { timeoutMs: 30_000 }),
    )
    expect(await sim.settle(Promise.all(calls))).toEqual(range(5000).map((index) => (index % 2 ? true : index)))
    await sim.run(2000)
    expect(received).toEqual(range(5000))
  })

  it('carry 1 MiB in messages, requests and replies', async () => {
    const { sim, a, b } = await trio()
    const received = listen(b)
    expect(a.send('m1', LARGE)).toBe(true)
    const reply = await sim.settle(a.ask('m1', LARGE))
    expect([...received, reply].map((data) => data === LARGE)).toEqual([true, true, true])
  })

  it.each([
    [0, 1500],
    [0, 995],
    [900, 400],
  ])('count a 1 MiB reply when the caller stalls at %i ms for %i ms', async (atMs, forMs) => {
    // With a few seeds, a relay's probe beats the direct ack after the stall, and the reply takes that slower path.
    const { sim, a, b } = await trio(2)
    b.on('message', ({ reply }) => sim.at(sim.now + atMs + 5, () => reply(LARGE)))
    for (const call of [() => a.ask('m1', 1), async () => (await a.askAll(1).next()).value.data]) {
      sim.at(sim.now + atMs + 2, () => sim.pause('m0', forMs))
      expect((await sim.settle(call()))?.length).toBe(LARGE.length)
      await sim.run(5000)
    }
  })

  it.each([
    [0, 1000],
    [300, 1300],
    [1500, 2500],
  ])('time out, with a stall of %i ms, after %i ms', async (stallMs, afterMs) => {
    const { sim, a } = await trio()
    const [began, asked] = [sim.now, codeOf(a.ask('m1', 1))]
    if (stallMs > 0) sim.pause('m0', stallMs)
    expect(await sim.settle(asked)).toBe('ROLLCALL_TIMEOUT')
    expect(sim.now - began).toBeCloseTo(afterMs, -1)
  })

  it('are refused at a full queue, which delays no other peer, and are counted when its peer is removed', async () => {
    const { sim, a, c } = await trio()
    const warnings = warningsOf(a)
    listen(c)
    sim.vanish('m1')
    expect(range(87).filter(() => a.send('m1', LARGE))).toEqual(range(85))
    const waiting = codeOf(a.ask('m1', LARGE, { timeoutMs: 60_000 }))
    expect(await sim.settle(a.ask('m2', 'quick', { timeoutMs: 5 }))).toBe('quick')
    expect(await sim.settle(waiting)).toBe('ROLLCALL_NO_MEMBER')
    expect(a.stats()).toMatchObject({ messaging: { rejected: 2, lost: 85 }, streams: { queuedBytes: 0 } })
    expect(warnings).toEqual([
      expect.stringContaining('a message to "m1": its queue is full'),
      expect.stringContaining('85 messages to "m1"'),
    ])
    sim.restart('m1')
    await sim.settle(a.waitFor('m1'))
    expect(range(87).filter(() => a.send('m1', LARGE))).toEqual(range(85))
  })

  it('wait for room if they are requests or replies, also across an asynchronous port', async () => {
    const { town, a, b } = await trioBehind((surroundings) => (runtimeOptions, onEvent) => {
      const delayed = (call) => (value) => void surroundings.timer(1, () => call(value), { unref: false })
      const port = cloningPort(surroundings)(runtimeOptions, delayed(onEvent))
      return { ...port, post: delayed(port.post) }
    })
    const received = listen(b, ({ length }) => length)
    listen(a, () => LARGE)
    const calls = [
      ...range(16).map(() => a.ask('m1', LARGE, { timeoutMs: 20_000 })),
      b.ask('m0', 1, { timeoutMs: 20_000 }).then(({ length }) => length),
    ]
    expect(a.stats().messaging.sent).toBe(15)
    expect(await town.settled(Promise.all(calls))).toEqual(range(17).map(() => LARGE.length))
    expect([received.length, a.stats().messaging.lost]).toEqual([16, 0])
  })

  it('drop and count the replies that exceed the waiting limit', async () => {
    const { sim, a, b } = await trio()
    const [warnings, replies, bytes] = [warningsOf(b), [], new Uint8Array(LARGE.length)]
    b.on('message', ({ reply }) => replies.push(reply))
    for (const index of range(140)) void codeOf(a.ask('m1', index))
    await sim.run(100)
    for (const reply of replies) reply(bytes)
    expect([b.stats().messaging.lost, warnings]).toEqual([140 - 15 - 80, [expect.stringContaining('queue is full')]])
  })

  it('are not transmitted once their caller has given up', async () => {
    const { sim, a, b } = await trio()
    const received = listen(b)
    sim.pause('m1', 400)
    for (const index of range(5000)) void codeOf(a.ask('m1', 'x'.repeat(1100), { timeoutMs: 100 + (index % 100) }))
    await sim.settle(a.ask('m1', 'wanted'))
    // Only the first flight has left, and the message that was being cut.
    expect(received.length).toBeLessThan(40)
    expect(received.at(-1)).toBe('wanted')
  })

  it('never give a restarted member the reply to its predecessor', async () => {
    const { sim, a, b } = await trio()
    const replies = []
    b.on('message', ({ data, reply }) => replies.push(() => reply(data)))
    await expect(sim.settle(collect(a.askAll('old')))).rejects.toMatchObject({ code: 'ROLLCALL_TIMEOUT' })
    sim.cluster('m2').on('message', ({ data, reply }) => data === 'new' && reply('also new'))
    sim.restart('m0')
    await sim.run(3000)
    const answers = collect(sim.cluster('m0').askAll('new'))
    await sim.run(100)
    for (const reply of replies) reply()
    expect(await sim.settle(answers)).toEqual(['also new', 'new'])
  })

  it.each([
    ['leave', 0],
    ['close', 500],
    ['exit', 500],
  ])('arrive when followed by %s, with %i unconfirmed', async (how, lost) => {
    const { sim, a, b } = await trio()
    const [received, warnings] = [listen(b), warningsOf(a)]
    for (const index of range(500)) a.send('m1', index)
    if (how === 'exit') sim.exit('m0')
    else void a[how]()
    await sim.run(2000)
    expect([received, a.stats().messaging.lost, warnings.length]).toEqual([range(500), lost, Math.sign(lost)])
  })

  it('are counted when leave() runs out of time', async () => {
    const { sim, a } = await trio()
    const warnings = warningsOf(a)
    sim.vanish('m1')
    a.send('m1', 1)
    await sim.settle(a.leave())
    expect([a.stats().messaging.lost, warnings]).toEqual([1, [expect.stringContaining('timeoutMs')]])
  })

  it.each(range(5))('arrive from a member that starts, sends and leaves (seed %i)', async (seed) => {
    const town = new Town(seed)
    const members = await town.members(8, options)
    const received = members.map((member) => listen(member))
    const job = town.make('job', { ...options, seeds: [members[0].self.address] })
    await town.settled(job.start())
    for (const { self } of members) for (const index of range(50)) expect(job.send(self.name, index)).toBe(true)
    await town.settled(job.leave())
    expect(received).toEqual(members.map(() => range(50)))
  })

  it('wait for a handler, and are counted if none comes in time', async () => {
    const { sim, a, b, c } = await trio()
    const warnings = warningsOf(c)
    for (const name of ['m1', 'm2']) for (const index of range(300)) a.send(name, index)
    await sim.run(59_900)
    const received = listen(b)
    await sim.run(1000)
    expect(received).toEqual(range(300))
    expect([b, c].map((cluster) => cluster.stats().messaging.unhandled)).toEqual([0, 300])
    expect(warnings).toEqual([
      expect.stringMatching(/^messages are waiting/),
      expect.stringMatching(/dropped: there is no handler/),
    ])
  })
})
