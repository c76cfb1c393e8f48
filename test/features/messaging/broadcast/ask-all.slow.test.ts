/** Only a graceful leave excuses a missing reply to `askAll()`. */
import { describe, expect, it } from 'vitest'
import { startMembers } from '../../../support/members.ts'

const MODES = [
  { members: 4, thread: false, to: undefined },
  { members: 4, thread: false, to: () => true },
  { members: 4, thread: true, to: undefined },
  { members: 4, thread: true, to: () => true },
  { members: 51, thread: false, to: undefined },
]

describe.each(MODES)('askAll() ($members members, thread: $thread, to: $to)', ({ members: size, thread, to }) => {
  /** The second member never replies, and the third takes 12 s. */
  async function ask() {
    const { sim, names, members } = await startMembers({ members: size, options: () => ({ thread }), checks: false })
    for (const member of members.slice(3)) member.on('message', ({ reply }) => reply(1))
    members[1].on('message', () => {})
    members[2].on('message', ({ reply }) => sim.at(sim.now + 12_000, () => reply(1)))
    const outcome = (async () => {
      let count = 0
      try {
        for await (const _ of members[0].askAll('count', { timeoutMs: 30_000, to })) count++
        return { count }
      } catch (error) {
        return { count, error }
      }
    })()
    await sim.run(500)
    return { sim, names, members, outcome: () => sim.settle(outcome, { withinMs: 20_000 }) }
  }

  const failureOf = (name) => ({
    count: size - 2,
    error: expect.objectContaining({
      code: 'ROLLCALL_NO_MEMBER',
      message: expect.stringContaining(`no reply from "${name}" (`),
    }),
  })

  it.each(['crash', 'vanish', 'exit'])('throws after the other replies at a %s', async (fault) => {
    const { sim, names, outcome } = await ask()
    sim[fault](names[1])
    expect(await outcome()).toEqual(failureOf(names[1]))
  })

  it('throws although the successor of a crashed member leaves gracefully', async () => {
    const { sim, names, outcome } = await ask()
    sim.crash(names[1])
    sim.restart(names[1])
    await sim.run(3000)
    sim.leave(names[1])
    expect(await outcome()).toEqual(failureOf(names[1]))
  })

  it('ends quietly after a graceful leave, although the successor crashes', async () => {
    const { sim, names, outcome } = await ask()
    sim.leave(names[1])
    await sim.runUntil(() => !sim.process(names[1]).running)
    sim.restart(names[1])
    await sim.run(2000)
    sim.crash(names[1])
    expect(await outcome()).toEqual({ count: size - 2 })
  })

  it('ignores a crash after the reply', async () => {
    const { sim, names, members, outcome } = await ask()
    sim.crash(names[3])
    void members[1].leave()
    expect(await outcome()).toEqual({ count: size - 2 })
  })
})
