import { on, once } from 'node:events'
import { describe, expect, it, vi } from 'vitest'
import { startMembers } from '../../support/members.ts'

describe('node:events', () => {
  it("gives a simulation's next event", async () => {
    const { sim, names } = await startMembers()
    sim.crash(names[1])
    expect(await sim.settle(once(sim, 'leave'))).toMatchObject([names[0], { name: names[1] }, 'failed'])
  })

  it('iterates over its events, until the signal aborts', async () => {
    const { sim, names } = await startMembers({ members: 3 })
    const controller = new AbortController()
    const leaves = on(sim, 'leave', { signal: controller.signal })
    sim.leave(names[2])
    await sim.run(1000)
    controller.abort()
    const hosts = []
    const reading = async () => {
      for await (const [host] of leaves) hosts.push(host)
    }
    await expect(reading()).rejects.toMatchObject({ name: 'AbortError' })
    expect(hosts).toHaveLength(2)
    expect(new Set(hosts)).toEqual(new Set(names.slice(0, 2)))
  })

  it.each(['leave', 'datagram', 'packet', 'trace'])(
    'leaves no handler of %s behind, and keeps the others',
    async (event) => {
      const { sim, names } = await startMembers({ members: 3 })
      const [first, removed, kept] = [vi.fn(), vi.fn(), vi.fn()]
      sim.once(event, first).on(event, removed).on(event, kept).removeListener(event, removed)
      sim.leave(names[2])
      await sim.run(1000)
      expect([first.mock.calls.length, removed.mock.calls.length]).toEqual([1, 0])
      expect(kept.mock.calls.length).toBeGreaterThan(1)
    },
  )

  it('takes a cluster, a lease, a topic and presence', async () => {
    const { sim, names, members } = await startMembers()
    const [one, other] = members
    const [term] = await sim.settle(once(one.lease('job', { voters: [names[0]], leaseMs: 100 }), 'gain'))
    expect(term.token).toBeGreaterThan(0)

    const changes = on(one.presence, 'change')
    other.presence.set('user', 1)
    expect((await sim.settle(changes.next())).value).toMatchObject([{ changed: ['user'] }])
    await changes.return()

    one.topic('news').subscribe(() => {})
    await sim.run(1000)
    await sim.settle(other.topic('news').publish('hello'))
    await sim.run(100)
    sim.crash(names[1])
    const events = await sim.settle(Promise.all([once(one.topic('news'), 'gap'), once(one, 'leave')]))
    expect(events).toMatchObject([[{ from: { name: names[1] } }], [{ name: names[1] }, 'failed']])
  })
})
