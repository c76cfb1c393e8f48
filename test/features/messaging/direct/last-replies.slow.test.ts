import { afterEach, describe, expect, it } from 'vitest'
import { Simulation } from '../../../../sim/index.ts'
import { sample } from '../../../full.ts'
import { KEYS, range, WITH_KEYS } from '../../topics/support.ts'

let sim

/** `m0` is the worker, and `m1` the caller. Every other peer has a thread. */
async function start(members: number, options = {}): Promise<void> {
  const optionsOf = (name: string) => ({ thread: name > 'm1' && Number(name.slice(1)) % 2 === 1, ...options })
  sim = new Simulation({ seed: 1, members, warm: true, options: optionsOf })
  await sim.run(1234)
}

/** Returns the requests that the worker has received by then, and how each call has ended so far. */
async function ask(caller: string, count: number, timeoutMs = 60_000) {
  const [requests, outcomes] = [[], []]
  const handler = (request) => request.from.name === caller && requests.push(request)
  sim.cluster('m0').on('message', handler)
  for (const index of range(count)) {
    const call = sim.cluster(caller).ask('m0', index, { timeoutMs })
    void call.then(
      (reply) => outcomes.push(reply.length),
      (error) => outcomes.push(error.code),
    )
  }
  await sim.runUntil(() => requests.length === count, { withinMs: 1000 })
  await sim.run(37)
  // With a handler, a drain would come before the leave that is under test.
  sim.cluster('m0').off('message', handler)
  return { requests, outcomes }
}

function replyAndLeave(requests, bytes: number, timeoutMs = 10_000) {
  for (const { reply } of requests) reply('x'.repeat(bytes))
  return sim.cluster('m0').leave({ timeoutMs })
}

afterEach(() => sim[Symbol.asyncDispose]())

describe.each([...sample(KEYS), ['with threads', { thread: true }]])(
  'Replies before a leave, %s,',
  (_title, options) => {
    it.each([
      [2, 300, 2000, 613],
      [3, 1, 1_000_000, 2345],
      [51, 300, 2000, 613],
    ])(
      'arrive although the caller stalls: %i members, %i of %i bytes, %i ms',
      async (members, count, bytes, stallMs) => {
        await start(members, options)
        const { requests, outcomes } = await ask('m1', count)
        sim.pause('m1', stallMs)
        const began = sim.now
        await sim.settle(replyAndLeave(requests, bytes))
        expect(sim.now - began).toBeLessThan(stallMs + 1000)
        await sim.run(100)
        expect(outcomes).toEqual(range(count).map(() => bytes))
      },
    )

    it('arrive after an outage that begins once the caller has seen the leave', async () => {
      await start(3, options)
      const { requests, outcomes } = await ask('m1', 3)
      sim.pause('m1', 300)
      sim.cluster('m1').on('leave', () => sim.disconnect('m0', 4321))
      await sim.settle(replyAndLeave(requests, 900_000))
      await sim.run(100)
      expect(outcomes).toEqual([900_000, 900_000, 900_000])
    })

    it('are awaited for as long as they keep arriving', async () => {
      await start(3, options)
      const { requests, outcomes } = await ask('m1', 3)
      sim.uplink('m0', { bytesPerSecond: 200_000 })
      sim.pause('m1', 1777)
      const leaving = replyAndLeave(requests, 900_000, 60_000)
      await sim.runUntil(() => sim.cluster('m1').member('m0') === undefined, { withinMs: 3000 })
      const leftAt = sim.now
      await sim.runUntil(() => outcomes.length === 3, { withinMs: 30_000 })
      expect(outcomes).toEqual([900_000, 900_000, 900_000])
      // A silent member would have been given up after half of this.
      expect(sim.now - leftAt).toBeGreaterThan(10_000)
      await sim.settle(leaving)
    })

    it('arrive in the last burst if it times out, and other requests are rejected at once', async () => {
      await start(3, options)
      const { requests, outcomes } = await ask('m1', 2)
      sim.pause('m1', 1777)
      void replyAndLeave(requests.slice(1), 50_000, 913)
      await sim.run(1777 + 100)
      expect(outcomes).toEqual([50_000, 'ROLLCALL_NO_MEMBER'])
    })

    it('reach askAll()', async () => {
      await start(3, options)
      const worker = sim.cluster('m0').once('message', (request) => {
        sim.pause('m1', 433)
        void replyAndLeave([request], 200_000)
      })
      sim.cluster('m2').on('message', ({ reply }) => reply('short'))
      const collect = async () => {
        const lengths = []
        for await (const { data } of sim.cluster('m1').askAll('report', { timeoutMs: 9000 })) lengths.push(data.length)
        return lengths.toSorted((a, b) => a - b)
      }
      expect(await sim.settle(collect())).toEqual([5, 200_000])
      expect(sim.cluster('m1').member(worker.self.name)).toBeUndefined()
    })
  },
)

it('Replies beyond the queue of a stream arrive too', async () => {
  await start(2)
  const { requests, outcomes } = await ask('m1', 20)
  sim.pause('m1', 456)
  await sim.settle(replyAndLeave(requests, 1_000_000, 30_000))
  await sim.run(100)
  expect(outcomes).toEqual(range(20).map(() => 1_000_000))
})

describe('A request without a reply', () => {
  it('is rejected as soon as the leave is known, if no reply is in transit', async () => {
    await start(3)
    const { outcomes } = await ask('m1', 1)
    void replyAndLeave([], 0)
    await sim.runUntil(() => sim.cluster('m1').member('m0') === undefined, { withinMs: 50 })
    expect(outcomes).toEqual(['ROLLCALL_NO_MEMBER'])
  })

  it('is rejected as soon as the replies to its own caller have arrived', async () => {
    await start(3, WITH_KEYS)
    const [stalled, healthy] = [await ask('m1', 2), await ask('m2', 1)]
    sim.pause('m1', 1777)
    void replyAndLeave(stalled.requests.slice(1), 100_000)
    await sim.run(300)
    expect([stalled.outcomes, healthy.outcomes]).toEqual([[], ['ROLLCALL_NO_MEMBER']])
    await sim.run(1600)
    expect(stalled.outcomes).toEqual([100_000, 'ROLLCALL_NO_MEMBER'])
  })

  it.each([
    ['after five silent intervals', 60_000, 5600],
    ['at its own timeout', 2000, 2600],
  ])('is rejected %s if the leaving member crashes', async (_title, timeoutMs, withinMs) => {
    await start(3)
    const { requests, outcomes } = await ask('m1', 1, timeoutMs)
    sim.pause('m1', 500)
    void replyAndLeave(requests, 500_000)
    await sim.run(400)
    sim.crash('m0')
    await sim.run(withinMs - 400)
    expect(outcomes).toEqual(['ROLLCALL_NO_MEMBER'])
  })

  it('is rejected when a successor joins, whose own requests stay open', async () => {
    await start(3, { seeds: ['m2'] })
    const { requests, outcomes } = await ask('m1', 1)
    sim.pause('m1', 500)
    void replyAndLeave(requests, 500_000)
    await sim.run(400)
    sim.crash('m0')
    await sim.run(300)
    const next = new Promise((resolve) => sim.cluster('m1').on('join', () => resolve(sim.cluster('m1').ask('m0', 1))))
    sim.restart('m0')
    sim.cluster('m0').on('message', ({ reply }) => reply('new'))
    expect([await sim.settle(next), outcomes]).toEqual(['new', ['ROLLCALL_NO_MEMBER']])
  })
})
