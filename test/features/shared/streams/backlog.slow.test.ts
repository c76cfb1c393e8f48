/** How long a request waits behind topic messages for a slow handler, at the public API. */
import { expect, it } from 'vitest'
import { Simulation } from '../../../../sim/index.ts'
import { range, WITH_KEYS } from '../../topics/support.ts'

const TEXT = 'x'.repeat(80)

/** m0 subscribes to `slow` and `fast`, and replies to requests. */
async function started({ publishers = 1, handlerMs = 1, options = {}, network = {} }) {
  const members = 1 + publishers
  const sim = new Simulation({ seed: 1, members, warm: true, checks: false, options: () => options, network })
  await sim.run(1013)
  const handled = { slow: 0, fast: 0 }
  const subscriber = sim.cluster('m0').on('message', ({ reply }) => reply('pong'))
  subscriber.topic('fast').subscribe(() => handled.fast++)
  subscriber.topic('slow').subscribe(() => {
    handled.slow++
    sim.surroundingsOf('m0').compute(handlerMs)
  })
  return Object.assign(sim, { handled })
}

async function publish(topic, count, data: unknown = TEXT) {
  for (let sent = 0; sent < count; sent++) await topic.publish(data)
}

/** Asks again and again from the start of a burst. Returns the number of messages handled per millisecond. */
async function askBehindBurst(sim, data?) {
  const startedAt = sim.now
  for (const name of sim.hosts.slice(1))
    publish(sim.cluster(name).topic('slow'), Infinity, data).catch(({ code }) => expect(code).toBe('ROLLCALL_STATE'))
  const replies: Promise<unknown>[] = []
  for (const _ of range(20)) {
    replies.push(
      sim
        .cluster('m1')
        .ask('m0', 'ping')
        .catch(({ code }) => code),
    )
    await sim.run(73)
  }
  expect(new Set(await sim.settle(Promise.all(replies)))).toEqual(new Set(['pong']))
  return sim.handled.slow / (sim.now - startedAt)
}

const LARGE = { options: { mtu: 65_000 }, network: { mtu: 65_000 } }

it.each([
  ['small datagrams', {}],
  ['large datagrams', LARGE],
  ['the thread and keys', { options: { thread: true, ...WITH_KEYS } }],
  [
    'four publishers, the thread and large datagrams',
    { ...LARGE, publishers: 4, options: { mtu: 65_000, thread: true } },
  ],
  ['a handler of 5 ms', { handlerMs: 5 }],
  ['messages of 5 kB and a handler of 10 ms', { ...LARGE, handlerMs: 10, data: 'x'.repeat(5000) }],
])('Requests meet their default timeout and the handler stays busy, with %s', async (_title, setup) => {
  await using sim = await started(setup)
  expect((await askBehindBurst(sim, setup.data)) * (setup.handlerMs ?? 1)).toBeGreaterThan(0.9)
})

it('The pace of a fast handler is forgotten before the next burst', async () => {
  await using sim = await started(LARGE)
  await sim.settle(publish(sim.cluster('m1').topic('fast'), 5000))
  await sim.run(1300)
  await askBehindBurst(sim)
})

it.each([false, true])('A fast handler is not held back on a path that reorders, thread: %s', async (thread) => {
  await using sim = await started({ options: { thread }, network: { latencyMs: [1, 3] } })
  for (const burst of [1, 2, 3, 4]) {
    void publish(sim.cluster('m1').topic('fast'), 1000, 1)
    await sim.runUntil(() => sim.handled.fast === burst * 1000, { withinMs: 60 })
    await sim.run(1700)
  }
})
