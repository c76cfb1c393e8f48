/** A sender that leaves waits for a full receiver, for as long as that makes progress. */
import { describe, expect, it } from 'vitest'
import { range } from '../../features/topics/support.ts'
import { never } from '../../model/failures.ts'
import { useLeastBudget } from '../../support/least-budget.ts'
import { startMembers, warningsOf } from '../../support/members.ts'

const BODY = new Uint8Array(125_000)

async function loop(store, work) {
  for await (const { message } of store.events()) if (message !== undefined) await work(message.data[0])
}

/** Its calls wait for one connection to a database. */
function handler(store, work) {
  let last = Promise.resolve()
  store.on('message', ({ data: [id] }) => (last = last.then(() => work(id))))
}

/** With this in its decoded message, a call counts as 2 MB. So a handler has memory for about 65 of them. */
const HEAVY = range(125_000)

/** The receiver is full at 24 MiB, or at about 200 messages. Large datagrams make those cheap to simulate. */
async function start({ senders: count = 4, thread = false, loss = 0 }, listen, durationMs, each = 75) {
  useLeastBudget()
  const readMessage = listen === handler ? ([id]) => [id, HEAVY] : undefined
  const options = () => ({ mtu: 65_535, thread, readMessage, leaveOn: ['SIGTERM'], onShutdown() {} })
  const network = { mtu: 65_535, loss }
  const { sim, names, members } = await startMembers({ members: count + 1, checks: false, network, options })
  const [store, ...senders] = members
  const sleep = (ms) => new Promise<void>((resolve) => sim.at(sim.now + ms, resolve))
  const stored = []
  const pace = { durationMs }
  const work = (id) => (pace.durationMs === Infinity ? never() : sleep(pace.durationMs).then(() => stored.push(id)))
  void listen(store, work, sleep)
  warningsOf(...members)
  const accepted = senders.flatMap((sender, index) =>
    range(each)
      .map((id) => index * each + id)
      .filter((id) => sender.send(names[0], [id, BODY])),
  )
  await sim.run(500)

  async function leaveAll(leaveOptions = {}) {
    const beganAt = sim.now
    const leaves = senders.map((sender) => sender.leave(leaveOptions).then(() => 'resolved', String))
    const outcomes = await sim.settle(Promise.all(leaves), { withinMs: 200_000 })
    return { outcomes: [...new Set(outcomes)], tookMs: sim.now - beganAt }
  }

  async function expectAllStored() {
    pace.durationMs = 1
    await sim.run(3000)
    expect([store.stats().messaging.unhandled, stored.toSorted((one, other) => one - other)]).toEqual([0, accepted])
  }
  return { sim, names, senders, sleep, leaveAll, expectAllStored }
}

const DROPPED = expect.stringMatching(/run out of time, and has dropped accepted sends to "checkout/)

describe.each([false, true])('Leaving senders, with thread: %s,', (thread) => {
  it.each([
    ['loop', loop],
    ['message handler', handler],
  ])('wait for a full %s, and lose nothing', async (_, listen) => {
    const { leaveAll, expectAllStored } = await start({ thread, senders: 5 }, listen, 100)
    const { outcomes, tookMs } = await leaveAll()
    expect([outcomes, tookMs > 9000]).toEqual([['resolved'], true])
    await expectAllStored()
  })

  it.each([
    ['loop', loop],
    ['message handler', handler],
  ])('give up on a full %s that hangs, and reject', async (_, listen) => {
    const { outcomes, tookMs } = await (await start({ thread, senders: 5 }, listen, Infinity)).leaveAll()
    expect([outcomes, tookMs < 10_000]).toEqual([[DROPPED], true])
  })
})

describe('Leaving senders', () => {
  it('lose nothing if they are fifty', async () => {
    const { leaveAll, expectAllStored } = await start({ senders: 50 }, loop, 50, 6)
    expect((await leaveAll()).outcomes).toEqual(['resolved'])
    await expectAllStored()
  })

  it('lose nothing under packet loss, and while the receiver stalls', async () => {
    const { sim, names, leaveAll, expectAllStored } = await start({ loss: 0.02 }, loop, 100)
    sim.at(sim.now + 10, () => sim.pause(names[0], 1200))
    expect((await leaveAll()).outcomes).toEqual(['resolved'])
    await expectAllStored()
  })

  it('wait for the first handler of a full receiver', async () => {
    const late = (store, work, sleep) => sleep(5000).then(() => store.on('message', ({ data }) => work(data[0])))
    const { leaveAll, expectAllStored } = await start({}, late, 1)
    expect((await leaveAll()).outcomes).toEqual(['resolved'])
    await expectAllStored()
  })

  it('do not wait for a receiver that is only nearly full', async () => {
    const { leaveAll, expectAllStored } = await start({ senders: 2 }, loop, 1000)
    const { outcomes, tookMs } = await leaveAll()
    expect([outcomes, tookMs < 1000]).toEqual([['resolved'], true])
    await expectAllStored()
  })

  it('keep a timeoutMs, and reject', async () => {
    const { outcomes, tookMs } = await (await start({}, loop, 1000)).leaveAll({ timeoutMs: 3000 })
    expect([outcomes, tookMs <= 3000]).toEqual([[DROPPED], true])
  })

  it('reject if their signal ends the wait', async () => {
    const { sim, leaveAll } = await start({}, loop, 1000)
    const controller = new AbortController()
    sim.at(sim.now + 3000, () => controller.abort())
    const { outcomes } = await leaveAll({ signal: controller.signal })
    expect(outcomes).toEqual([expect.stringContaining('has closed during its leave, and has dropped accepted sends')])
  })

  it.each(['crash', 'vanish'])('only warn at a %s of the full receiver', async (fault) => {
    const { sim, names, senders, leaveAll } = await start({}, loop, 1000)
    sim.at(sim.now + 3000, () => sim[fault](names[0]))
    expect((await leaveAll()).outcomes).toEqual(['resolved'])
    expect(senders.every((sender) => sender.stats().messaging.lost > 0)).toBe(true)
  })

  /** Resolves when all processes have ended, or the first one has failed. */
  async function terminate(durationMs, closeMs) {
    const { sim, names, senders, sleep } = await start({ senders: 5 }, loop, durationMs)
    let closed = 0
    for (const sender of senders) sender.on('close', () => sleep(closeMs).then(() => closed++))
    for (const name of names.slice(1)) sim.signal(name, 'SIGTERM')
    const haveEnded = () => names.slice(1).every((name) => !sim.process(name).running)
    const error = await sim.runUntil(haveEnded, { withinMs: 60_000 }).then(() => undefined, String)
    return { error, closed }
  }

  it('have the usual time for the handlers of close after a long wait', async () => {
    expect(await terminate(100, 3000)).toEqual({ error: undefined, closed: 5 })
  })

  it('have that time after giving up too, and then fail their process', async () => {
    const { error, closed } = await terminate(Infinity, 3000)
    expect([error, closed > 0]).toEqual([DROPPED, true])
  })
})
