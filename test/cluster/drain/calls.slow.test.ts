/** Calls to a member that leaves, and those of its handlers. */
import { describe, expect, it } from 'vitest'
import { ownersOf } from '../../../src/index.ts'
import { sample } from '../../full.ts'
import { answersNode } from '../../sim/node/hosts.ts'
import { outcomeOf, repeated, SETUPS, sleep, SMALL_SETUPS, startWorkers, storyOf } from './support.ts'

answersNode()

const FAR = { latencyMs: 20 }

describe.each(SETUPS)('A leaving member ($members members, thread: $thread)', (setup) => {
  it('finishes a running method, and is listed as leaving until then', async () => {
    const { sim, names, members, worker, occupy } = await startWorkers(setup)
    const stories = members.filter((member) => member !== worker).map((member) => storyOf(member, names[1]))
    const { outcome } = await occupy(names[1], 3000)
    sim.leave(names[1])
    await sim.run(2800)
    expect([worker.state, worker.self.leaving]).toEqual(['leaving', true])
    expect(stories).toEqual(repeated(setup.members - 1, ['leaving']))
    await sim.run(500)
    expect([await outcome, worker.state]).toEqual(['done', 'closed'])
    expect(stories).toEqual(repeated(setup.members - 1, ['leaving', 'left']))
  })

  it.each([
    ['the very first call, sent while the news of the leave is in transit', 0, 15],
    ['a later call, sent as the leave begins', 1, 0],
  ])('answers %s', async (_title, earlierCalls, afterMs) => {
    const { sim, names, caller, worker } = await startWorkers({ ...setup, network: FAR })
    worker.method('price').handle(() => 7)
    const call = (name, data) => outcomeOf(caller.method(name).call(names[1], data))
    if (earlierCalls > 0) await sim.settle(call('price', 1))
    await sim.run(300)
    sim.leave(names[1])
    await sim.run(afterMs)
    expect(caller.member(names[1]).leaving).toBeUndefined()
    expect(await sim.settle(Promise.all([call('price', 1), call('sleep', 2000)]))).toEqual([7, 'done'])
  })
})

describe.each(SMALL_SETUPS)('A leaving member (thread: $thread)', (setup) => {
  it('serves a caller that chose it before it saw the flag', async () => {
    const { sim, names, caller, occupy } = await startWorkers(setup)
    await occupy(names[1], 1000)
    sim.leave(names[1])
    await sim.run(50)
    expect(caller.member(names[1]).leaving).toBe(true)
    expect(await sim.settle(caller.method('sleep').call(names[1], 10))).toBe('done')
  })

  it('answers every quick call of a caller that ignores the flag', async () => {
    const { sim, names, caller, worker } = await startWorkers({ ...setup, network: FAR })
    worker.method('price').handle(() => 7)
    const calls: Promise<unknown>[] = []
    sim.at(sim.now + 102, () => sim.leave(names[1]))
    while (caller.member(names[1]) !== undefined && calls.length < 400) {
      calls.push(outcomeOf(caller.method('price').call(names[1], 1)))
      await sim.run(5)
    }
    expect(new Set(await sim.settle(Promise.all(calls)))).toEqual(new Set([7]))
    expect(caller.member(names[1])).toBeUndefined()
  })

  it('lets its handlers get answers, by a call back and by a message', async () => {
    const { sim, names, members, caller, worker, stop } = await startWorkers(setup)
    const store = members[2]
    store.method('store').handle((_, { from }) => store.method('sleep').call(from.name, 10))
    store.on('message', ({ from }) => store.send(from.name, 'answer'))
    worker.method('by-call').handle(() => sleep(300).then(() => worker.method('store').call(names[2], 1)))
    worker.method('by-message').handle(async () => {
      await sleep(600)
      worker.send(names[2], 'question')
      return new Promise((resolve) => worker.once('message', ({ data }) => resolve(data)))
    })
    const calls = ['by-call', 'by-message'].map((name) => outcomeOf(caller.method(name).call(names[1], 1)))
    await sim.run(100)
    await stop()
    expect(await sim.settle(Promise.all(calls))).toEqual(['done', 'answer'])
  })

  it('awaits its own call, and lets a timer publish until it closes', async () => {
    const publishes: Promise<unknown>[] = []
    function service({ cluster }) {
      const timer = setInterval(() => publishes.push(outcomeOf(cluster.topic('load').publish(1))), 500)
      cluster.on('close', () => clearInterval(timer))
    }
    const { sim, names, worker, stop } = await startWorkers({ ...setup, service })
    const own = outcomeOf(worker.method('sleep').call(names[0], 2200, { timeoutMs: 5000 }))
    await sim.run(100)
    expect(await stop()).toBeGreaterThan(2000)
    expect(await own).toBe('done')
    expect(new Set(await sim.settle(Promise.all(publishes)))).toEqual(new Set([undefined]))
  })
})

const DEPLOYMENTS = [
  { members: 4, atOnce: 1, thread: false, everyMs: 50 },
  { members: 4, atOnce: 2, thread: true, everyMs: 50 },
  { members: 50, atOnce: 12, thread: false, everyMs: 500 },
]

it.each(sample(DEPLOYMENTS, 2))(
  'A deployment of $members members, $atOnce at a time, fails no call (thread: $thread)',
  async (row) => {
    const { atOnce, everyMs, ...setup } = row
    const orders: Promise<unknown>[] = []
    let isLoaded = false
    let finished = 0
    function service({ cluster }) {
      cluster.method('stock').handle(() => 1)
      cluster.topic('ordered').subscribe(() => {})
      cluster.method('order').handle(async (id) => {
        await sleep(300)
        await cluster.topic('ordered').publish(id)
        await cluster.method('stock').call(ownersOf(cluster.peers(), id)[0].name, id)
        finished++
        return 'ordered'
      })
      setInterval(() => {
        if (!isLoaded || cluster.state !== 'running') return
        const id = orders.length
        orders.push(outcomeOf(cluster.method('order').call(ownersOf(cluster.members(), id)[0].name, id)))
      }, everyMs)
    }
    const { sim, names } = await startWorkers({ ...setup, service, network: { latencyMs: [0.5, 3] } })
    isLoaded = true
    for (let first = 0; first < Math.min(names.length, 24); first += atOnce) {
      const batch = names.slice(first, first + atOnce)
      await sim.run(1000)
      for (const name of batch) sim.leave(name)
      await sim.runUntil(() => batch.every((name) => !sim.process(name).running))
      for (const name of batch) sim.restart(name)
    }
    isLoaded = false
    expect(new Set(await sim.settle(Promise.all(orders)))).toEqual(new Set(['ordered']))
    expect(finished).toBe(orders.length)
    expect(finished).toBeGreaterThan(150)
  },
)
