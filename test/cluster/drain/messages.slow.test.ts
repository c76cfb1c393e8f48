/** Messages to a member that leaves, and those that it still sends. */
import { describe, expect, it } from 'vitest'
import { serve } from '../../features/socket-io/stand-in.ts'
import { sample } from '../../full.ts'
import { podName } from '../../ordinary.ts'
import { warningsOf } from '../../support/members.ts'
import { answersNode } from '../../sim/node/hosts.ts'
import { range, SAMPLED_SETUPS, sleep, SMALL_SETUPS, startWorkers } from './support.ts'

answersNode()

const WORKER = podName(1)

const publish = (from, _to, data) => void from.topic('orders').publish(data)
const send = (from, to, data) => from.send(to, data)
const subscriber = (options) => (cluster, save) => cluster.topic('orders').subscribe(save, options)

async function read(cluster, save) {
  for await (const event of cluster.events()) if (event.type === 'message') await save(event.message.data)
}

describe.each(SAMPLED_SETUPS)('A leave ($members members, thread: $thread)', (setup) => {
  it.each([
    ['a subscriber', 20, 300, subscriber({}), publish],
    ['a subscriber with concurrency 1', 200, 10, subscriber({ concurrency: 1 }), publish],
    ['a subscriber with concurrency 8', 500, 10, subscriber({ concurrency: 8 }), publish],
    ['a message handler', 20, 300, (cluster, save) => cluster.on('message', ({ data }) => save(data)), send],
    ['a loop over events()', 200, 10, read, send],
  ])('waits for %s, which can still publish', async (_title, count, workMs, consume, produce) => {
    const announced = []
    function service({ cluster, name }) {
      if (name !== WORKER) return
      void consume(cluster, (id) => sleep(workMs).then(() => cluster.topic('saved').publish(id)))
    }
    const { sim, caller, worker, stop } = await startWorkers({ ...setup, service })
    const warnings = warningsOf(caller, worker)
    const saved = caller.topic('saved').on('gap', () => announced.push('gap'))
    saved.subscribe((id) => announced.push(id))
    await sim.run(500)
    for (const id of range(count)) produce(caller, WORKER, id)
    await sim.run(100)
    expect(announced.length).toBeLessThan(count / 2)
    await stop()
    expect([announced, warnings]).toEqual([range(count), []])
  })
})

describe.each(SMALL_SETUPS)('A leaving member (thread: $thread)', (setup) => {
  it('keeps the cache of a synchronous subscriber fresh', async () => {
    const { sim, names, caller, worker, occupy } = await startWorkers(setup)
    const prices = []
    worker.topic('price').subscribe((price) => void prices.push(price))
    await occupy(names[1], 3000)
    sim.leave(names[1])
    for (const price of range(28)) {
      void caller.topic('price').publish(price)
      await sim.run(100)
      expect(prices.at(-1)).toBe(price)
    }
  })

  it.each(sample([1, 2, 3, 4, 5]))(
    'gets its last messages through a lossy link before its leave event, seed %i',
    async (seed) => {
      const network = { latencyMs: [2, 4], loss: 0.03 }
      const { names, caller, worker, occupy, stop } = await startWorkers({ ...setup, seed, network })
      const events = []
      caller.on('message', () => events.push('message')).on('leave', () => events.push('leave'))
      await occupy(names[1], 3000)
      for (const _ of range(300)) worker.send(names[0], 'x'.repeat(1000))
      await stop()
      expect([events.indexOf('leave'), events.length]).toEqual([300, 301])
    },
  )

  it.each([false, true])('emits the Socket.IO event of a finishing handler (server closed: %s)', async (isClosed) => {
    const { sim, names, caller, worker } = await startWorkers({ ...setup, members: 2 })
    const [stays, leaves] = [serve(caller), serve(worker)]
    worker.method('ship').handle(() => sleep(1000).then(() => leaves.main.emit('shipped')))
    await sim.run(500)
    const reply = caller.method('ship').call(names[1], 1)
    await sim.run(100)
    if (isClosed) await sim.settle(leaves.main.adapter.close())
    sim.leave(names[1])
    await sim.run(100)
    expect(await sim.settle(stays.main.fetchSockets(), { withinMs: 100 })).toContain(names[0])
    await sim.settle(reply)
    await sim.run(1000)
    expect([stays.main.heard, stays.gaps, stays.errors, leaves.errors]).toEqual([[['shipped']], [], [], []])
  })
})

it.each(SMALL_SETUPS)(
  'A first publish that crosses a leave reaches its async subscriber (thread: $thread)',
  async (setup) => {
    const { sim, caller, worker } = await startWorkers({ ...setup, network: { latencyMs: 20 } })
    const saved = []
    worker.topic('orders').subscribe(async (order) => saved.push(await sleep(5).then(() => order)))
    await sim.run(100)
    const leaving = worker.leave()
    await sim.run(10)
    // It is held until the worker has reported its subscriptions, which is after the caller has seen the flag.
    void caller.topic('orders').publish('first')
    await sim.settle(leaving)
    expect(saved).toEqual(['first'])
  },
)
