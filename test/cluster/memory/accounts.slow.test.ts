/** How queues share the budget, which is 256 MiB in the simulator. */
import { expect, it } from 'vitest'
import { MIB, range } from '../../features/topics/support.ts'
import { startMembers, warningsOf } from '../../support/members.ts'

const BODY = new Uint8Array(1_000_000)

/** Large datagrams make megabytes cheap to simulate. */
const start = (members, network = {}) =>
  startMembers({ members, checks: false, network: { mtu: 65_535, ...network }, options: () => ({ mtu: 65_535 }) })

const accepted = (sender, name, count) => range(count).filter(() => sender.send(name, BODY)).length

it('One queue takes a third of the budget, and its warning names that', async () => {
  const { members, names } = await start(2)
  const warnings = warningsOf(members[0])
  expect(accepted(members[0], names[1], 100)).toBe(Math.floor((256 * MIB) / 3 / BODY.length))
  await Promise.resolve()
  expect(warnings).toMatchObject([
    { code: 'ROLLCALL_OVERFLOW', message: expect.stringContaining('is 256 MiB, which is the maximum') },
  ])
})

it('Four stalled peers leave room for 10 MB to a healthy one, and give theirs back', async () => {
  const { sim, members, names } = await start(6)
  warningsOf(members[0])
  let received = 0
  members[5].on('message', () => received++)
  for (const name of names.slice(1, 5)) {
    sim.vanish(name)
    accepted(members[0], name, 150)
  }
  expect(accepted(members[0], names[5], 10)).toBe(10)
  await sim.run(20_000)
  expect([received, members[0].stats().memory.sendingBytes]).toEqual([10, 0])
})

it('A publish counts once for 50 paused subscribers', async () => {
  const { sim, members, names } = await start(51)
  for (const member of members.slice(1)) member.topic('rows').subscribe(() => {})
  const rows = members[0].topic('rows')
  await sim.settle(rows.publish('first'))
  await sim.run(1000)
  for (const name of names.slice(1)) sim.pause(name, 1000)
  for (const _ of range(20_000)) void rows.publish('x'.repeat(100))
  for (const _ of range(60)) void rows.publish(BODY)
  await sim.run(100)
  expect(members[0].stats().topics.overflows).toBe(0)
  expect(members[0].stats().memory.sendingBytes).toBeLessThan(85 * MIB)
})

it('A flood on a topic leaves room for sends to the same peer', async () => {
  const { sim, members, names } = await start(2, { latencyMs: [25, 26] })
  warningsOf(...members)
  members[1].on('message', () => {})
  members[1].topic('frames').subscribe(() => {})
  for (const _ of range(60)) {
    for (const _frame of range(3)) void members[0].topic('frames').publish(BODY)
    expect(members[0].send(names[1], new Uint8Array(10_000))).toBe(true)
    await sim.run(100)
  }
  expect(members[0].stats().topics.overflows).toBeGreaterThan(0)
})

it('Bursts of 60 MB from two features fit together, also for two slow handlers and a reader', async () => {
  const { sim, members, names } = await start(2)
  const warnings = warningsOf(...members)
  // Each consumer takes 10 MB a second, so it falls behind by half of its burst.
  sim.uplink(names[0], { bytesPerSecond: 40_000_000 })
  const counts = [0, 0, 0]
  const work = (index) => new Promise((resolve) => sim.at(sim.now + 100, () => resolve(counts[index]++)))
  for (const index of [0, 1]) members[1].topic('rows').subscribe(() => work(index), { concurrency: 1 })
  void (async () => {
    for await (const { type } of members[1].events()) if (type === 'message') await work(2)
  })()
  for (const _ of range(60)) {
    members[0].send(names[1], BODY)
    void members[0].topic('rows').publish(BODY)
  }
  await sim.run(10_000)
  expect([counts, warnings]).toEqual([[60, 60, 60], []])
  // The reader has not looked at the messages, so some wait for the first handler.
  await sim.run(60_000)
  expect(members.map((member) => member.stats().memory)).toMatchObject([{ sendingBytes: 0 }, { receivedBytes: 0 }])
})

it('A long wait for the first handler keeps its messages encoded, and in order', async () => {
  const { sim, members, names } = await start(2)
  const rows = range(1000).map((row) => ({ row, tags: [row] }))
  for (const index of range(100)) members[0].send(names[1], { index, rows })
  await sim.run(1000)
  // Decoded, they would count 24 MiB.
  expect(members[1].stats().memory.receivedBytes).toBeLessThan(10 * MIB)
  const received = []
  members[1].on('message', ({ data }) => received.push([data.index, data.rows.length]))
  await sim.run(100)
  expect(received).toEqual(range(100).map((index) => [index, 1000]))
})

it('A message counts once for 300 handlers with concurrency', async () => {
  const { sim, members } = await start(2)
  const warnings = warningsOf(...members)
  let handled = 0
  const work = () => new Promise((resolve) => sim.at(sim.now + 100, () => resolve(handled++)))
  for (const _ of range(300)) members[1].topic('rows').subscribe(work, { concurrency: 1 })
  for (const _ of range(30)) await sim.settle(members[0].topic('rows').publish(new Uint8Array(100_000)))
  await sim.run(4000)
  expect([handled, warnings, members[1].stats().memory.receivedBytes]).toEqual([9000, [], 0])
})

it('A burst that takes three seconds reaches a subscriber that needs twenty', async () => {
  const { sim, members, names } = await start(2)
  const warnings = warningsOf(...members)
  let received = 0
  members[1].topic('rows').subscribe(() => received++)
  sim.uplink(names[0], { bytesPerSecond: 3_000_000 })
  for (const _ of range(600)) {
    void members[0].topic('rows').publish(new Uint8Array(100_000))
    await sim.run(5)
  }
  await sim.run(30_000)
  expect([received, warnings]).toEqual([600, []])
})

it('Readers that are aborted, and subscriptions that end, give their room back', async () => {
  const { sim, members, names } = await start(2)
  warningsOf(...members)
  const controller = new AbortController()
  const { signal } = controller
  for (const _ of range(6)) members[1].events({ signal })
  members[1].topic('rows').subscribe(() => new Promise(() => {}), { concurrency: 1, signal })
  accepted(members[0], names[1], 30)
  for (const _ of range(10)) void members[0].topic('rows').publish(BODY)
  await sim.run(3000)
  expect(members[1].stats().memory.receivedBytes).toBeGreaterThan(100 * MIB)
  controller.abort()
  // No reader has looked at the first messages, so they still wait for a handler.
  expect(members[1].stats().memory.receivedBytes).toBeLessThan(10 * MIB)
  await sim.run(60_000)
  expect(members[1].stats().memory.receivedBytes).toBe(0)
})
