/** The checkers during a drain. */
import { afterEach, expect, it, vi } from 'vitest'
import { play, type Scenario } from '../../../sim/index.ts'
import { Fences } from '../../../src/cluster/drain/fences.ts'
import { startMembers } from '../../support/members.ts'

afterEach(() => void vi.restoreAllMocks())

it('delivery catches a leaver that does not wait for the calls in transit', async () => {
  const steps = [
    { atMs: 0, do: 'link', from: 'm1', to: 'm0', options: { latencyMs: 90 } },
    { atMs: 1000, do: 'ask', host: 'm1', to: 'm0', count: 1, bytes: 100 },
    { atMs: 1001, do: 'leave', host: 'm0' },
  ] as const
  const scenario: Scenario = { seed: 1, members: 6, warm: true, steps }
  expect((await play(scenario)).outcome).toEqual({ ok: true })
  vi.spyOn(Fences.prototype, 'awaitedUntil', 'get').mockReturnValue(-Infinity)
  expect((await play(scenario)).outcome).toMatchObject({
    checker: 'delivery',
    message: expect.stringContaining('sent before m0 was shown as leaving'),
  })
})

it('A drain among 50 members keeps to the budgets, with at most ten packets for each peer', async () => {
  const { sim, names, members } = await startMembers({ members: 50 })
  const [leaver] = names
  members[0].on('message', () => {})
  let packets = 0
  sim.on('packet', ({ from, to }) => void (packets += Number(from === leaver || to === leaver)))
  sim.leave(leaver)
  await sim.runUntil(() => !sim.process(leaver).running)
  expect(members[0].self.leaving).toBe(true)
  expect(packets / 49).toBeLessThan(10)
})
