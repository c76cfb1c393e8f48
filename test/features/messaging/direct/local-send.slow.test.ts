/** `send()` to the member's own name. */
import { describe, expect, it } from 'vitest'
import { oldestOf } from '../../../../src/index.ts'
import { startMembers, warningsOf } from '../../../support/members.ts'

describe.each([false, true])('With thread: %s, a message to the member itself', (thread) => {
  async function world() {
    const { sim, members } = await startMembers({ options: () => ({ thread }) })
    const [member] = members
    const got = []
    member.on('message', ({ data }) => got.push(data))
    return { sim, members, member, got, name: member.self.name }
  }

  it('arrives in a later turn, as a copy', async () => {
    const { sim, member, name, got } = await world()
    const messages = []
    member.on('message', (message) => messages.push(message))
    const order = { id: 7 }
    expect(member.send(name, order)).toBe(true)
    order.id = 8
    await Promise.resolve()
    expect(got).toEqual([])
    await sim.run(5)
    expect(got).toEqual([{ id: 7 }])
    expect(messages).toMatchObject([{ how: 'send', from: { name } }])
    expect(member.stats().messaging).toMatchObject({ sent: 1, received: 1 })
  })

  it('keeps its order with local calls, also at a leave', async () => {
    const { sim, member, name, got } = await world()
    member.method('note').handle((data) => void got.push(data))
    function sendFive() {
      for (const step of [0, 1, 2, 3, 4])
        void (step % 2 === 0 ? member.send(name, step) : member.method('note').call(name, step))
    }
    sendFive()
    await sim.run(5)
    sendFive()
    await sim.settle(member.leave())
    expect(got).toEqual([0, 1, 2, 3, 4, 0, 1, 2, 3, 4])
  })

  it('arrives if a handler sends it during a leave', async () => {
    const { sim, member, name, got } = await world()
    member.on('message', async ({ data }) => {
      if (data !== 'debit') return
      await new Promise((resolve) => sim.at(sim.now + 500, resolve))
      member.send(name, 'credit')
    })
    member.send(name, 'debit')
    await sim.settle(member.leave())
    expect(got).toEqual(['debit', 'credit'])
  })

  it('reaches the leader after a failover has made the sender the leader', async () => {
    const { sim, members } = await world()
    const leader = members.find(({ self }) => self.name === oldestOf(members[0].members()).name)
    const other = members.find((member) => member !== leader)
    const got = []
    other.on('message', ({ data }) => got.push(data))
    await sim.settle(leader.leave())
    await sim.run(100)
    other.send(oldestOf(other.members()).name, 'report')
    await sim.run(5)
    expect(got).toEqual(['report'])
  })

  it('does not stop time in an endless chain', async () => {
    const { sim, member, name, got } = await world()
    member.on('message', () => got.length < 100_000 && member.send(name, 1))
    member.send(name, 1)
    await sim.run(10)
    expect(got.length).toBeLessThan(1000)
  })

  it('is refused at a full queue, with a warning, and all that were accepted arrive', async () => {
    const { sim, member, name, got } = await world()
    const warnings = warningsOf(member)
    const data = new Uint8Array(1 << 20)
    let accepted = 0
    while (accepted < 1000 && member.send(name, data)) accepted++
    await sim.run(100)
    expect(accepted).toBeLessThan(1000)
    expect([got.length, warnings.map(({ code }) => code)]).toEqual([accepted, ['ROLLCALL_OVERFLOW']])
    expect(member.send(name, data)).toBe(true)
  })

  it('is counted if close() drops it', async () => {
    const { sim, member, name, got } = await world()
    member.send(name, 1)
    await sim.settle(member.close())
    expect(got.length + member.stats().messaging.unhandled).toBe(1)
  })
})
