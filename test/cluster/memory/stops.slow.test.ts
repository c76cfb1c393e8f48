/** What a nearly full receiver does, and a member without a handler. */
import { expect, it } from 'vitest'
import { range } from '../../features/topics/support.ts'
import { useLeastBudget } from '../../support/least-budget.ts'
import { startMembers, warningsOf } from '../../support/members.ts'

const BODY = new Uint8Array(125_000)

/** Large datagrams make megabytes cheap to simulate. */
async function start({ members = 2, thread = false, loss = 0 } = {}) {
  useLeastBudget()
  const options = () => ({ mtu: 65_535, thread })
  const setup = await startMembers({ members, checks: false, network: { mtu: 65_535, loss }, options })
  const { sim } = setup
  const sleep = (ms) => new Promise<void>((resolve) => sim.at(sim.now + ms, resolve))
  return { ...setup, sleep, warnings: setup.members.map((member) => warningsOf(member)) }
}

/** Repeats each refused send(), as the manual says. */
async function sendAll(sleep, from, to, ids) {
  for (const id of ids) while (!from.send(to.self.name, [id, BODY])) await sleep(100)
}

/** A loop that looks at its first message, and then hangs until the result's `recover()`. */
function hungLoop(member) {
  const { promise, resolve } = Promise.withResolvers<void>()
  const ids = []
  void (async () => {
    for await (const event of member.events()) {
      if (event.type !== 'message') continue
      const [id] = event.message.data
      await promise
      ids.push(id)
    }
  })()
  return { ids, recover: resolve }
}

const lostBy = (member) => member.stats().messaging.unhandled

it.each([
  ['with a thread', { thread: true }],
  ['under packet loss', { loss: 0.02 }],
])('A hung loop stops its sender, warns, and later gets all in order: %s', async (_, setup) => {
  const { sim, sleep, members, warnings } = await start(setup)
  const { ids, recover } = hungLoop(members[1])
  void sendAll(sleep, members[0], members[1], range(140))
  await sim.runUntil(() => warnings[1].length > 0, { withinMs: 120_000 })
  await sim.run(10_000)
  expect(warnings[1][0]).toMatchObject({ code: 'ROLLCALL_TIMEOUT', message: expect.stringMatching(/^a loop over ev/) })
  recover()
  await sim.runUntil(() => ids.length + lostBy(members[1]) >= 140, { withinMs: 120_000 })
  expect(ids).toEqual(range(140))
})

it('Two members that flood each other stop each other', async () => {
  const { sim, sleep, members } = await start()
  const loops = members.map(hungLoop)
  for (const [index, member] of members.entries()) void sendAll(sleep, member, members[1 - index], range(140))
  await sim.run(10_000)
  expect(members.map(lostBy)).toEqual([0, 0])
  expect(members.map((member) => member.stats().memory.receivedBytes < 7.5e6)).toEqual([true, true])
  expect(loops.map(({ ids }) => ids)).toEqual([[], []])
})

it.each([1, 2, 3])('Nearly full loops that repeat a send() to each other finish, in a ring of %i', async (count) => {
  const { sim, sleep, members } = await start({ members: count })
  let results = 0
  for (const [index, member] of members.entries()) {
    const next = members[(index + 1) % count]
    void sendAll(sleep, member, next, range(100))
    void (async () => {
      for await (const event of member.events()) {
        if (event.type !== 'message') continue
        if (event.message.data === 'result') results++
        else
          do await sleep(50)
          while (!member.send(next.self.name, 'result'))
      }
    })()
  }
  await sim.run(30_000)
  expect(results).toBe(100 * count)
})

/** Has no handler until the result's `recover()`. */
function lateHandler(member) {
  const ids = []
  return { ids, recover: () => member.on('message', ({ data: [id] }) => ids.push(id)) }
}

it.each([
  ['hung loop', hungLoop],
  ['late handler', lateHandler],
])('Fifty senders lose nothing to one %s', async (_, receive) => {
  const { sim, sleep, members } = await start({ members: 51 })
  const { ids, recover } = receive(members[0])
  for (const sender of members.slice(1)) void sendAll(sleep, sender, members[0], range(3))
  await sim.run(1000)
  recover()
  await sim.runUntil(() => ids.length + lostBy(members[0]) >= 150, { withinMs: 30_000 })
  expect(ids).toHaveLength(150)
})

it('Calls and replies pass a full queue of stopped sends', async () => {
  const { sim, sleep, members, names } = await start({ members: 3 })
  hungLoop(members[0])
  for (const member of members) member.method('echo').handle((data) => data)
  void sendAll(sleep, members[1], members[0], range(55))
  await sim.run(3000)
  while (members[2].send(names[0], [0, BODY]));
  await sim.run(1000)
  const calls = [members[0].method('echo').call(names[2], BODY), members[2].method('echo').call(names[0], BODY)]
  const more = range(3).map(() => members[0].method('echo').call(names[2], BODY))
  const replies = await sim.settle(Promise.all([...calls, ...more]))
  expect(replies.map(({ length }) => length)).toEqual(range(5).map(() => BODY.length))
})

it('An iterator that is no loop stops nobody, since it may have been abandoned', async () => {
  const { sim, members, names } = await start()
  const events = members[1].events()
  members[0].send(names[1], 'first')
  await sim.run(100)
  await events.next()
  expect((await events.next()).value.message.data).toBe('first')
  for (const _ of range(60)) members[0].send(names[1], BODY)
  await sim.run(3000)
  expect(members[0].send(names[1], 'more')).toBe(true)
})

it('A stop lapses if it is not repeated', async () => {
  const { sim, members, names } = await start({ thread: true })
  hungLoop(members[1])
  for (const id of range(60)) members[0].send(names[1], [id, BODY])
  await sim.run(3000)
  const stoppedBytes = members[0].stats().memory.sendingBytes
  sim.blockService(names[1], 8000)
  await sim.run(7000)
  expect(members[0].stats().memory.sendingBytes).toBeLessThan(stoppedBytes)
})

it("A member's sends to itself wait for its hung loop, and an ask() waits behind them", async () => {
  const { sim, members } = await start({ members: 1 })
  const [member] = members
  const { name } = member.self
  const { ids, recover } = hungLoop(member)
  for (const id of range(80)) member.send(name, [id, BODY])
  member.ask(name, ['ask'], { local: true, timeoutMs: 5000 }).catch(() => {})
  await sim.run(1000)
  const accepted = range(80).filter((id) => member.send(name, [80 + id, BODY]))
  expect(accepted.length).toBeLessThan(80)
  expect(member.stats().memory.receivedBytes).toBeLessThan(7.5e6)
  recover()
  await sim.run(1000)
  expect(ids).toEqual([...range(80), 'ask', ...accepted.map((id) => 80 + id)])
})

async function publishToHung(hasGapHandler, hungMs) {
  const { sim, sleep, members } = await start()
  const [ids, hung] = [[], sleep(hungMs)]
  const rows = members[1].topic('rows')
  if (hasGapHandler) rows.on('gap', () => {})
  rows.subscribe(([id]) => hung.then(() => ids.push(id)), { concurrency: 1 })
  const beganAt = sim.now
  await sim.settle(
    (async () => {
      for (const id of range(100)) await members[0].topic('rows').publish([id, BODY])
    })(),
    { withinMs: 100_000 },
  )
  const seconds = (sim.now - beganAt) / 1000
  await sim.run(1000)
  return { ids, seconds, gaps: members[1].stats().topics.gaps }
}

it('A subscription without a gap handler loses nothing in a failover of 55 s', async () => {
  expect(await publishToHung(false, 55_000)).toMatchObject({ ids: range(100), gaps: 0 })
})

it.each([
  ['without a gap handler for 60 s', false, 60],
  ['with one for 5 s', true, 5],
])('A hung subscription holds its publisher: %s', async (_, hasGapHandler, least) => {
  const { seconds, gaps } = await publishToHung(hasGapHandler, 200_000)
  expect([seconds > least, seconds < least + 4, gaps > 0]).toEqual([true, true, true])
})

it('Sends wait 60 s for the first handler, with a warning at 5 s, while a request expires behind them', async () => {
  const { sim, members, names, warnings } = await start()
  members[0].send(names[1], 'job')
  const asked = members[0].ask(names[1], 'status', { timeoutMs: 20_000 }).catch(({ remote }) => remote.reason)
  await sim.run(4900)
  expect(warnings[1]).toEqual([])
  await sim.run(200)
  expect(warnings[1].map(({ message }) => message)).toContainEqual(expect.stringMatching(/^messages are waiting/))
  expect(await asked).toBe('no-handler')
  await sim.run(54_000)
  const received = []
  members[1].on('message', ({ data }) => received.push(data))
  await sim.run(10)
  expect(received).toEqual(['job'])
})

it('After that minute, and after the first handler, a send waits 5 s', async () => {
  const { sim, members, names } = await start({ members: 3 })
  const handler = () => {}
  members[2].on('message', handler).off('message', handler)
  for (const name of names.slice(1)) members[0].send(name, 'first')
  await sim.run(6000)
  expect(members.map(lostBy)).toEqual([0, 0, 1])
  await sim.run(55_000)
  members[0].send(names[1], 'second')
  await sim.run(6000)
  expect(lostBy(members[1])).toBe(2)
})

it('More than the budget waits at its sender for the first handler, and the receiver warns at once', async () => {
  const { sim, sleep, members, warnings } = await start()
  void sendAll(sleep, members[0], members[1], range(140))
  await sim.run(4000)
  expect(warnings[1].map(({ message }) => message)).toEqual([expect.stringMatching(/^messages are waiting/)])
  await sim.run(16_000)
  const ids = []
  members[1].on('message', ({ data: [id] }) => ids.push(id))
  await sim.run(10_000)
  expect(ids).toEqual(range(140))
})
