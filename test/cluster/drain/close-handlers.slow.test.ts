/** The wait for a silent peer that is owed sends takes no time from the handlers of `close`, and gives them none. */
import { describe, expect, it } from 'vitest'
import { never } from '../../model/failures.ts'
import { startMembers, warningsOf } from '../../support/members.ts'

describe.each([false, true])('A handler of close, with thread: %s,', (thread) => {
  async function start(size, closeMs) {
    const options = () => ({ thread, leaveOn: ['SIGTERM'], onShutdown() {} })
    const { sim, names, members } = await startMembers({ members: size, options, checks: false })
    const [sender] = members
    let hasFinished = false
    warningsOf(...members)
    sender.on('close', async () => {
      await new Promise<void>((resolve) => sim.at(sim.now + closeMs, resolve))
      hasFinished = true
    })

    async function terminate() {
      sim.vanish(names[1])
      sender.send(names[1], 'load')
      const beganAt = sim.now
      sim.signal(names[0], 'SIGTERM')
      await sim.runUntil(() => !sim.process(names[0]).running, { withinMs: 30_000 })
      return { hasFinished, tookMs: sim.now - beganAt }
    }
    return { sim, names, members, terminate }
  }

  it.each([2, 4, 50])('gets its 7 s after the wait for a silent peer among %i members', async (size) => {
    const { terminate } = await start(size, 6900)
    expect((await terminate()).hasFinished).toBe(true)
  })

  it('gets no more than that', async () => {
    const { terminate } = await start(2, 7100)
    expect((await terminate()).hasFinished).toBe(false)
  })

  it('does not get back the time that a hung handler has used', async () => {
    const { sim, names, members, terminate } = await start(3, 5000)
    members[0].on('message', never)
    members[2].send(names[0], 'job')
    await sim.run(100)
    const { hasFinished, tookMs } = await terminate()
    expect([hasFinished, tookMs <= 8100]).toEqual([false, true])
  })
})
