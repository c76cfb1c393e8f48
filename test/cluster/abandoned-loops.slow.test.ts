/** A loop over `events()` that ends early reports the messages that nobody else gets. */
import { describe, expect, it } from 'vitest'
import { range } from '../features/topics/support.ts'
import { startMembers, warningsOf } from '../support/members.ts'

describe.each([false, true])('A loop over events(), with thread: %s,', (thread) => {
  async function start() {
    const { sim, names, members } = await startMembers({ options: () => ({ thread }), checks: false })
    const [sender, store] = members
    const warnings = warningsOf(store)

    /** Takes 50 ms for each message, and ends once `isLast` holds for one. */
    async function loop(isLast = (_id) => false, options = {}) {
      for await (const event of store.events(options)) {
        if (event.type !== 'message') continue
        const { data } = event.message
        await new Promise((resolve) => sim.at(sim.now + 50, resolve))
        if (isLast(data)) break
      }
    }

    async function send(ids, runMs) {
      for (const id of ids) sender.send(names[1], id)
      await sim.run(runMs)
    }

    const losses = () => [store.stats().messaging.unhandled, warnings.map(({ message }) => message)]
    return { sim, store, loop, send, losses }
  }

  const lossOf = (count) => [count, [expect.stringContaining(`has ended, and dropped ${count} unread messages`)]]

  it('counts its unread messages at a break, and warns', async () => {
    const { loop, send, losses } = await start()
    void loop((id) => id === 9)
    await send(range(100), 6000)
    expect(losses()).toEqual(lossOf(90))
  })

  it('counts them at an error, although another loop takes its place', async () => {
    const { loop, send, losses } = await start()
    void loop((id) => id === 9 && JSON.parse('{')).catch(() => loop())
    await send(range(100), 6000)
    expect(losses()).toEqual(lossOf(90))
  })

  it('counts them at a break after its signal', async () => {
    const { loop, send, losses } = await start()
    const controller = new AbortController()
    void loop(() => controller.signal.aborted, { signal: controller.signal })
    await send(range(100), 480)
    controller.abort()
    await send([], 1000)
    expect(losses()).toEqual(lossOf(90))
  })

  it.each([
    [9, 49],
    [49, 9],
  ])('counts only what neither of two loops has read (up to %i and %i)', async (...lasts) => {
    const { loop, send, losses } = await start()
    for (const last of lasts) void loop((id) => id === last)
    await send(range(100), 6000)
    expect(losses()).toEqual(lossOf(50))
  })

  it.each([
    ['handler', ({ store }) => store.on('message', () => {})],
    ['loop', ({ loop }) => void loop()],
    ['loop that has ended', ({ loop }) => void loop((id) => id === 109)],
  ])('counts what came before a later %s', async (_, add) => {
    const setup = await start()
    void setup.loop((id) => id === 49)
    await setup.send(range(100), 100)
    add(setup)
    await setup.send(range(110).slice(100), 6000)
    expect(setup.losses()).toEqual(lossOf(50))
  })

  it('counts them beside a loop that follows only the members', async () => {
    const { store, loop, send, losses } = await start()
    void (async () => {
      for await (const _ of store.events());
    })()
    void loop((id) => id === 9)
    await send(range(100), 6000)
    expect(losses()).toEqual(lossOf(90))
  })

  it.each([
    ['handler', ({ store }) => store.on('message', () => {})],
    ['second loop', ({ loop }) => void loop()],
  ])('is quiet beside a %s', async (_, add) => {
    const setup = await start()
    add(setup)
    void setup.loop((id) => id === 9)
    await setup.send(range(100), 6000)
    expect(setup.losses()).toEqual([0, []])
  })

  describe('beside a loop that is still busy with a join', () => {
    async function startBusy(onMessage) {
      const setup = await start()
      const { sim, store, loop, send } = setup
      void (async () => {
        for await (const event of store.events()) {
          if (event.type === 'join') await new Promise((resolve) => sim.at(sim.now + 4000, resolve))
          else if (onMessage(event)) break
        }
      })()
      void loop((id) => id === 0)
      await send(range(20), 1000)
      expect(setup.losses()).toEqual([0, []])
      return setup
    }

    it.each([
      ['is quiet if that one reads them', ({ message }) => message.data < 0, [0, []]],
      ['counts what that one leaves too', ({ message }) => message.data === 9, lossOf(10)],
      ['counts them once that one has ignored them', () => false, lossOf(19)],
      ['counts them once that one has ended', () => true, lossOf(19)],
    ])('%s', async (_, onMessage, expected) => {
      const { sim, losses } = await startBusy(onMessage)
      await sim.run(5000)
      expect(losses()).toEqual(expected)
    })

    it('counts them if the cluster closes first', async () => {
      const { sim, store, losses } = await startBusy(() => false)
      await sim.settle(store.close())
      expect(losses()).toEqual(lossOf(19))
    })
  })

  it('counts them at once beside an iterator that nobody reads', async () => {
    const { store, loop, send, losses } = await start()
    store.events()
    void loop((id) => id === 9)
    await send(range(100), 1000)
    expect(losses()).toEqual(lossOf(90))
  })

  it('is quiet if it has read everything', async () => {
    const { loop, send, losses } = await start()
    void loop((id) => id === 99)
    await send(range(100), 6000)
    expect(losses()).toEqual([0, []])
  })

  it('is quiet if it follows only the members', async () => {
    const { store, send, losses } = await start()
    const events = store.events()
    await send(range(100), 100)
    await events.return()
    expect(losses()).toEqual([0, []])
  })
})
