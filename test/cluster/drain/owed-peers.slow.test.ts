/** A leave that owes sends to a peer that does not answer. */
import { describe, expect, it } from 'vitest'
import { range } from '../../features/topics/support.ts'
import { startMembers, warningsOf } from '../../support/members.ts'

async function start(size) {
  const { sim, names, members } = await startMembers({ members: size, checks: false })
  const [sender, store] = members
  const seen = []
  warningsOf(...members)
  store.on('message', () => seen.push('message')).on('leave', (_, reason) => seen.push(reason))
  const send = () => range(5).every(() => sender.send(names[1], new Uint8Array(5000)))
  return { sim, names, sender, seen, send }
}

describe('A leaving sender', () => {
  it.each([2, 4].flatMap((size) => [0, 10, 300].map((waitMs) => [size, waitMs])))(
    'finds a closed port after its sends have used up the ICMP errors (%i members, %i ms later)',
    async (size, waitMs) => {
      const { sim, names, sender, send } = await start(size)
      sim.crash(names[1])
      expect(send()).toBe(true)
      await sim.run(waitMs)
      const beganAt = sim.now
      await sim.settle(sender.leave())
      expect(sim.now - beganAt).toBeLessThan(2100)
    },
  )

  it.each([2400, 2500, 2600])('tells its only peer of the leave after an outage of %i ms', async (outageMs) => {
    const { sim, names, sender, seen, send } = await start(2)
    sim.partition([names[0]])
    sim.at(sim.now + outageMs, () => sim.heal())
    expect(send()).toBe(true)
    await sim.settle(sender.leave())
    await sim.run(100)
    expect(seen.filter((what) => what === 'message')).toHaveLength(5)
    expect(seen.filter((what) => what !== 'message')).toEqual(['left'])
  })
})
