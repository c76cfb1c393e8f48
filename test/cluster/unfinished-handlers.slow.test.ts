/** Correct programs that the tracking of open work must not harm. */
import { describe, expect, it } from 'vitest'
import { range } from '../features/topics/support.ts'
import { startMembers, warningsOf } from '../support/members.ts'

const never = () => new Promise(() => {})
const sleepIn = (sim, ms) => new Promise((resolve) => sim.at(sim.now + ms, resolve))

describe('Promises that never settle', () => {
  it('do not slow down the publisher of a subscriber that debounces', async () => {
    const { sim, members } = await startMembers()
    let count = 0
    members[1].topic('changed').subscribe(() => (++count % 50 === 0 ? sleepIn(sim, 100) : never()))
    for (const _ of range(200)) {
      const began = sim.now
      for (const _message of range(2))
        await sim.settle(Promise.all(range(50).map((id) => members[0].topic('changed').publish({ id }))))
      expect(sim.now - began).toBeLessThan(100)
      await sim.run(500)
    }
    expect(count).toBe(20_000)
  })

  it('do not slow down a publisher of large messages either', async () => {
    const { sim, members } = await startMembers()
    let count = 0
    members[1].topic('changed').subscribe(() => (++count % 10 === 0 ? sleepIn(sim, 100) : never()))
    for (const _ of range(600)) {
      const began = sim.now
      await sim.settle(members[0].topic('changed').publish(new Uint8Array(50_000)))
      expect(sim.now - began).toBeLessThan(100)
      await sim.run(100)
    }
    expect(count).toBe(600)
  })

  it('are not confused with one long job, for which a leave still waits', async () => {
    const { sim, members } = await startMembers()
    const done = []
    members[1].topic('jobs').subscribe((ms) => sleepIn(sim, ms).then(() => done.push(ms)))
    await sim.run(100)
    await sim.settle(Promise.all([15_000, ...range(1100).fill(100)].map((ms) => members[0].topic('jobs').publish(ms))))
    await sim.run(12_000)
    await sim.settle(members[1].leave())
    expect(done.at(-1)).toBe(15_000)
  })
})

describe('During a leave', () => {
  it.each(['publish', 'broadcast'])('a %s() beside a late handler rejects, and may be ignored', async (call) => {
    const { sim, members, names } = await startMembers()
    const [caller, worker] = members
    const warnings = warningsOf(worker)
    worker.method('work').handle((ms) => sleepIn(sim, ms).then(() => 'done'))
    const first = caller.method('work').call(names[1], 500)
    void worker.leave()
    await sim.run(200)
    const late = caller.method('work').call(names[1], 2000)
    await sim.run(800)
    expect(caller.member(names[1])).toBeUndefined()
    const send = () => (call === 'publish' ? worker.topic('status').publish('up') : worker.broadcast('up'))
    // An unhandled rejection would fail the test.
    void send()
    await expect(send()).rejects.toMatchObject({ code: 'ROLLCALL_STATE' })
    expect(warnings).toMatchObject([{ message: expect.stringContaining(`${call}() has refused a message`) }])
    expect(await sim.settle(Promise.all([first, late]))).toEqual(['done', 'done'])
  })

  it('a join handler can call the newcomer, although no other work is open', async () => {
    const { sim, members, names } = await startMembers()
    const [peer, leaver] = members
    peer.method('slow').handle(() => sleepIn(sim, 3000))
    const greetings = []
    leaver.on('join', async ({ name }) => greetings.push(await leaver.method('hello').call(name, 0)))
    void leaver.method('slow').call(names[0], 0, { timeoutMs: 5000 })
    const leaving = leaver.leave()
    await sim.run(300)
    sim.add('newcomer')
    sim
      .cluster('newcomer')
      .method('hello')
      .handle(() => 'hello')
    await sim.settle(leaving)
    expect(greetings).toEqual(['hello'])
  })

  it('a job that has released its lease may await the leave', async () => {
    const { sim, members, names } = await startMembers()
    const lease = members[0].lease('migration', { voters: [names[0]] })
    let leaveMs
    lease.on('gain', async () => {
      await sleepIn(sim, 500)
      await lease.release()
      const began = sim.now
      await members[0].leave()
      leaveMs = sim.now - began
    })
    await sim.runUntil(() => leaveMs !== undefined, { withinMs: 30_000 })
    expect(leaveMs).toBeLessThan(100)
  })
})
