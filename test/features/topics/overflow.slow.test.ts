/** `publish()` rejects for the messages that its own queue drops. */
import { expect, it } from 'vitest'
import { useLeastBudget } from '../../support/least-budget.ts'
import { startMembers, warningsOf } from '../../support/members.ts'
import { range, record } from './support.ts'

const BODY = new Uint8Array(125_000)
const OVERFLOW = { code: 'ROLLCALL_OVERFLOW' }

/** The first member publishes. Large datagrams make megabytes cheap to simulate. */
async function start({ members: size = 2, thread = false, isKnown = true, network = {} } = {}) {
  useLeastBudget()
  const options = () => ({ mtu: 65_535, thread })
  const setup = await startMembers({ members: size, checks: false, network: { mtu: 65_535, ...network }, options })
  const [publisher, ...peers] = setup.members
  const warnings = warningsOf(publisher)
  const logs = peers.map((peer) => record(peer, 't', { read: ([id]) => id }))
  if (isKnown) await setup.sim.settle(publisher.topic('other').publish(0))
  await setup.sim.run(100)
  const publish = (id, body = BODY) => publisher.topic('t').publish([id, body])
  return { ...setup, publisher, peers, warnings, logs, publish }
}

const idsWith = (status, results) => results.flatMap((result, id) => (result.status === status ? [id] : []))

it.each([
  ['whose subscriptions are known', {}],
  ['whose subscriptions are unknown', { isKnown: false }],
  ['with a thread', { thread: true }],
])('Exactly the dropped calls reject, and their retry finds room: a subscriber %s', async (_, setup) => {
  const { sim, logs, publish, names } = await start(setup)
  // The queue overflows among small messages, which share their promises.
  const bodyOf = (id) => (id < 78 ? BODY : BODY.subarray(0, 10_000))
  const results = await sim.settle(Promise.allSettled(range(400).map((id) => publish(id, bodyOf(id)))))
  const [resolved, rejected] = [idsWith('fulfilled', results), idsWith('rejected', results)]
  expect(results.at(-1).reason).toMatchObject(OVERFLOW)
  await sim.settle(Promise.all(rejected.map((id) => publish(id, bodyOf(id)))))
  await sim.run(1000)
  expect(logs[0]).toEqual([...resolved, `gap ${names[0]}`, ...rejected])
})

it('Awaited calls on another topic are not lost in silence beside a burst', async () => {
  const { sim, publisher, peers, publish } = await start()
  const orders = record(peers[0], 'orders')
  await sim.run(100)
  for (const id of range(100)) void publish(id)
  const rejected = []
  async function order() {
    for (const id of range(200))
      await publisher
        .topic('orders')
        .publish(id)
        .catch(() => rejected.push(id))
  }
  await sim.settle(order())
  await sim.run(1000)
  expect([rejected, orders.filter(Number.isInteger)]).toEqual([[0], range(200).slice(1)])
})

it('A subscriber that freezes after its overflow gets a gap, and fails no call', async () => {
  const { sim, logs, names, publish } = await start({ thread: true })
  sim.blockService(names[1], 8000)
  await sim.settle(Promise.all(range(100).map((id) => publish(id))))
  await sim.run(5000)
  expect(logs[0].at(-1)).toBe(`gap ${names[0]}`)
})

it('A burst that nobody subscribes to resolves without a warning', async () => {
  const { sim, publisher, warnings } = await start({ isKnown: false })
  await sim.settle(Promise.all(range(100).map(() => publisher.topic('unread').publish(BODY))))
  expect(warnings).toEqual([])
})

it('Calls settle while a flood keeps one subscriber or the other overflowed', async () => {
  const { sim, names, publish } = await start({ members: 3 })
  sim.link(names[0], names[2], { latencyMs: [8, 9] })
  sim.link(names[0], names[1], { latencyMs: [5, 6] })
  let isSettled = false
  for (const id of range(90)) void publish(id)
  void Promise.allSettled([publish(90)]).then(() => (isSettled = true))
  for (let round = 0; round < 20 && !isSettled; round++) {
    await sim.run(500)
    for (const id of range(90)) void publish(id)
  }
  expect(isSettled).toBe(true)
})

it.each(['close', 'leave'])('A dropped message rejects even if %s() follows at once', async (end) => {
  const { sim, publisher, publish } = await start()
  const results = Promise.allSettled(range(100).map((id) => publish(id)))
  await sim.settle(publisher[end]())
  expect((await results).at(-1).reason).toMatchObject(OVERFLOW)
})
